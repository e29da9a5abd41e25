//! The columns of the table of system calls.
#![doc(hidden)]

/// The kind of an argument, by which a trace shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Argument {
    Int,
    Long,
    /// An address, or flags.
    Hex,
    /// The permissions of a file.
    Mode,
    /// The descriptor of a directory, or `AT_FDCWD`.
    At,
    Path,
    /// A list of strings that ends with a null pointer.
    Strings,
    Signal,
    Timespec,
    /// A socket address. The next argument is its length.
    Address,
    /// A list of `iovec` with data for the call. The next argument is its length.
    Vectors,
    /// Data for the call. The next argument is its length.
    Data,
    /// Room for data from the call. The result is its length.
    Buffer,
}

/// The role of a call in the scheduling of threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Ordinary,
    /// It concerns no other thread, so no thread is preempted at it.
    Private,
    /// A private call that reads a clock.
    Clock,
    /// A private call of an allocator. Functions share theirs with the simulator, so the number of these calls differs
    /// between runs, and nothing may count them.
    Allocation,
    /// It waits for several descriptors, and returns 0 if none is ready. `SA_RESTART` does not apply.
    Poll,
    /// It waits for a signal. `SA_RESTART` does not apply.
    SignalWait,
}

/// The condition under which `SIGPIPE` accompanies the error `EPIPE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sigpipe {
    Never,
    Always,
    /// Unless the argument with this index has `MSG_NOSIGNAL`.
    ByFlags(usize),
}

/// All that is known of a system call, besides its handler.
#[derive(Clone, Copy, Debug)]
pub struct CallRow {
    pub arguments: &'static [Argument],
    pub returns_address: bool,
    /// The operations that its handler refuses, for the manual.
    pub refuses: Option<&'static str>,
    pub(super) role: Role,
    pub(super) sigpipe: Sigpipe,
}

impl CallRow {
    /// The row of the calls whose arguments the table lacks.
    pub const UNKNOWN: &CallRow = &CallRow::new(&[Argument::Hex; 6]);

    pub(super) const fn new(arguments: &'static [Argument]) -> CallRow {
        CallRow {
            arguments,
            returns_address: false,
            refuses: None,
            role: Role::Ordinary,
            sigpipe: Sigpipe::Never,
        }
    }

    pub(super) const fn returns_address(self) -> CallRow {
        CallRow { returns_address: true, ..self }
    }

    pub(super) const fn refuses(self, operations: &'static str) -> CallRow {
        CallRow { refuses: Some(operations), ..self }
    }

    pub(super) const fn role(self, role: Role) -> CallRow {
        CallRow { role, ..self }
    }

    pub(super) const fn sigpipe(self, sigpipe: Sigpipe) -> CallRow {
        CallRow { sigpipe, ..self }
    }

    /// True if a thread can be preempted before and after the call.
    pub(super) fn is_place(&self) -> bool {
        !matches!(self.role, Role::Private | Role::Clock | Role::Allocation)
    }
}

/// Declares the table. A row has the only processor with the call, if any, and then the
/// name of the call, its [arguments](Argument), its handler, and methods of [`CallRow`].
macro_rules! calls {
    (
        $($($only:literal:)? $name:ident($($argument:ident),*) => $handler:expr $(, $column:ident($($value:expr)?))*;)*
        $(@$error:ident $($only_failing:literal)?: $($failing:ident),+;)*
    ) => {
        const fn handler_of(name: Sysno) -> fn(&mut Call<'_>, Sysno) -> Done<i64> {
            match name {
                $($(#[cfg(target_arch = $only)])? Sysno::$name => |call, name| $handler.handle(call, name),)*
                $($(#[cfg(target_arch = $only_failing)])? $(Sysno::$failing)|+ => |call, name| Errno::$error.handle(call, name),)*
                #[allow(unreachable_patterns, reason = "a later release of `syscalls` knows further calls")]
                _ => |call, name| Errno::ENOSYS.handle(call, name),
            }
        }

        impl CallRow {
            /// The row of a call.
            #[inline]
            pub fn of(name: Sysno) -> &'static CallRow {
                match name {
                    $($(#[cfg(target_arch = $only)])? Sysno::$name => &const { CallRow::new(&[$(Argument::$argument),*])$(.$column($($value)?))* },)*
                    _ => CallRow::UNKNOWN,
                }
            }

            /// The calls of the table, each with the error that it always returns.
            pub fn all() -> Vec<(Sysno, Option<Errno>)> {
                let mut all = Vec::new();
                $(
                    // Each processor compiles all handlers.
                    let _error = $handler.error();
                    $(#[cfg(target_arch = $only)])?
                    all.push((Sysno::$name, _error));
                )*
                $(
                    $(#[cfg(target_arch = $only_failing)])?
                    all.extend([$((Sysno::$failing, Some(Errno::$error))),+]);
                )*
                all
            }
        }
    };
}

pub(super) use calls;
