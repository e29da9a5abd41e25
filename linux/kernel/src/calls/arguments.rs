//! Converts registers to the arguments of functions, and their results back.

use super::{Call, Done, Outcome, Stop, Sysno};
use crate::Errno;

/// An integer that is passed in a register.
pub(crate) trait Register {
    fn from_register(value: u64) -> Self;
    fn to_register(self) -> i64;
}

macro_rules! integers {
    ($($type:ty)*) => {$(
        impl Register for $type {
            fn from_register(value: u64) -> Self {
                value as $type
            }

            fn to_register(self) -> i64 {
                self as i64
            }
        }
    )*};
}

integers!(i32 u32 i64 u64 usize);

impl Register for () {
    fn from_register(_: u64) {}

    fn to_register(self) -> i64 {
        0
    }
}

/// The implementation of a call. For a function, `A` is the list of its arguments.
pub(super) trait Handler<A>: Sized {
    fn handle(self, call: &mut Call<'_>, name: Sysno) -> Done<i64>;

    /// The error with which the call always fails.
    fn error(self) -> Option<Errno> {
        None
    }
}

/// A call that needs a feature or a privilege that nodes lack.
impl Handler<Errno> for Errno {
    fn handle(self, call: &mut Call<'_>, name: Sysno) -> Done<i64> {
        match name {
            // The C library tries these in each program, so the report leaves them out.
            Sysno::rseq | Sysno::clone3 => Err(self.into()),
            _ => call.lack(name.name(), self),
        }
    }

    fn error(self) -> Option<Errno> {
        Some(self)
    }
}

/// A call that has no effect, and always returns this value.
pub(super) struct Returns(pub(super) i64);

impl Handler<Returns> for Returns {
    fn handle(self, _: &mut Call<'_>, _: Sysno) -> Done<i64> {
        Ok(self.0)
    }
}

/// A call that the kernel [leaves to its caller](Outcome::Native).
pub(super) struct Native;

impl Handler<Native> for Native {
    fn handle(self, _: &mut Call<'_>, name: Sysno) -> Done<i64> {
        Err(Stop::Other(Outcome::Native(name)))
    }
}

/// A function that implements several calls, and gets the name of each.
pub(super) struct ByName(pub(super) fn(&mut Call<'_>, Sysno) -> Done<i64>);

impl Handler<ByName> for ByName {
    fn handle(self, call: &mut Call<'_>, name: Sysno) -> Done<i64> {
        self.0(call, name)
    }
}

macro_rules! handlers {
    ($(($($type:ident $index:literal),*))*) => {$(
        impl<H, R: Register, $($type: Register),*> Handler<($($type,)*)> for H
        where
            H: FnOnce(&mut Call<'_>, $($type),*) -> Done<R>,
        {
            // Keeps the stack frames of the most frequent calls out of `Kernel::call`.
            #[inline(never)]
            fn handle(self, call: &mut Call<'_>, _: Sysno) -> Done<i64> {
                let _arguments = call.arguments;
                self(call, $($type::from_register(_arguments[$index])),*).map(R::to_register)
            }
        }
    )*};
}

handlers! {
    ()
    (A 0)
    (A 0, B 1)
    (A 0, B 1, C 2)
    (A 0, B 1, C 2, D 3)
    (A 0, B 1, C 2, D 3, E 4)
    (A 0, B 1, C 2, D 3, E 4, F 5)
}
