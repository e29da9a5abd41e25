//! Stand-ins for a platform on which programs cannot run, so that the ignored tests of a package still compile.
//!
//! Programs need Linux with glibc, for x86-64 or ARM64. `Programs` exists only there. These types keep no options.

use std::any::Any;
use std::ffi::OsStr;
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::process::Termination;
use std::time::Duration;

use stormglass_machine::FaultFamily;

const REFUSAL: &str = "hosts and their faults need x86-64 Linux with glibc";

/// Defines methods that ignore their arguments.
macro_rules! options {
    ($(fn $name:ident($($argument:ty),*);)*) => {
        $(
            /// Has no effect on this platform.
            pub fn $name(self, $(_: $argument),*) -> Self {
                self
            }
        )*
    };
}

/// Defines constructors that ignore their arguments.
macro_rules! constructors {
    ($(fn $name:ident($($argument:ty),*);)*) => {
        $(
            /// Creates a description that cannot run on this platform.
            pub fn $name($(_: $argument),*) -> Self {
                Self(())
            }
        )*
    };
}

/// Defines the methods of a type that has no value on this platform.
macro_rules! unreachable_methods {
    ($($($word:ident)+ ($($argument:ty),*) $(-> $result:ty)?;)*) => {
        $(
            /// Cannot be called on this platform.
            pub $($word)+ (&self, $(_: $argument),*) $(-> $result)? {
                panic!("{REFUSAL}")
            }
        )*
    };
}

/// The description of a node's program.
#[derive(Clone, Debug, Hash)]
#[must_use]
pub struct Executable(());

impl Executable {
    constructors! {
        fn new(impl AsRef<Path>);
    }

    /// Creates a description that cannot run on this platform.
    #[cfg(feature = "s3")]
    pub fn s3() -> Self {
        Self(())
    }

    /// Creates a description that cannot run on this platform.
    pub fn from_fn<T: Termination>(_: impl Fn() -> T + Send + Sync + 'static) -> Self {
        Self(())
    }

    /// Creates a description that cannot run on this platform.
    pub fn from_async<F: Future<Output: Termination>>(
        _: impl Fn() -> F + Send + Sync + 'static,
    ) -> Self {
        Self(())
    }

    options! {
        fn address(Ipv4Addr);
        fn alias(impl Into<String>);
        fn arg(impl AsRef<OsStr>);
        fn args(impl IntoIterator<Item: AsRef<OsStr>>);
        fn cache(bool);
        fn depends_on(impl Into<String>);
        fn env(impl AsRef<OsStr>, impl AsRef<OsStr>);
        fn expose(u16);
        fn extra_host(impl Into<String>, IpAddr);
        fn file(impl AsRef<Path>, impl AsRef<[u8]>);
        fn host_name(impl Into<String>);
        fn limits(NodeLimits);
        fn mount(impl AsRef<Path>, impl AsRef<Path>);
        fn network(impl Into<String>);
        fn new_address(bool);
        fn once(bool);
        fn post_start(Executable);
        fn prepare(impl IntoIterator<Item: AsRef<OsStr>>);
        fn python_lines(bool);
        fn read_only(bool);
        fn ready_after(impl Into<String>);
        fn ready_at(u16);
        fn ready_at_url(impl Into<String>);
        fn ready_if(impl IntoIterator<Item: AsRef<OsStr>>);
        fn recreate(bool);
        fn restart(bool);
        fn root(impl AsRef<Path>);
        fn service(impl Into<String>, u16);
        fn starts_after(impl Into<String>);
        fn stop_signal(i32);
        fn user(impl Into<String>);
        fn volume(impl AsRef<Path>, Volume);
        fn work_takes_time(bool);
        fn working_folder(impl AsRef<Path>);
    }
}

/// The description of a file system that a node mounts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[must_use]
pub struct Volume(());

impl Volume {
    constructors! {
        fn anonymous();
        fn bind(impl AsRef<Path>);
        fn named(impl Into<String>);
        fn tmpfs();
    }

    options! {
        fn mode(u32);
        fn no_copy(bool);
        fn read_only(bool);
        fn size(u64);
        fn subpath(impl AsRef<Path>);
    }
}

/// The limits of one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[must_use]
pub struct NodeLimits(());

impl NodeLimits {
    options! {
        fn calls(u32);
        fn disk(u64);
        fn memory(u64);
        fn processes(u32);
        fn threads(u32);
    }
}

/// The program of a [`host`]: an [`Executable`], or a function that returns a future.
pub trait HostProgram {}

impl HostProgram for Executable {}

impl<M: Fn() -> F + Send + Sync + 'static, F: Future<Output: Termination>> HostProgram for M {}

/// Panics on this platform.
pub fn host(_: impl Into<String>, _: impl HostProgram) -> Host {
    panic!("{REFUSAL}")
}

/// A simulated computer of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host(());

impl Host {
    /// Panics on this platform.
    pub fn of_test() -> Host {
        panic!("{REFUSAL}")
    }

    unreachable_methods! {
        fn crash();
        fn heal();
        fn ip() -> Ipv4Addr;
        fn is_ready() -> bool;
        fn isolate();
        fn lose_power();
        fn name() -> &str;
        fn partition(&Host);
        fn partition_one_way(&Host);
        async fn ready();
        fn restart();
    }
}

impl fmt::Display for Host {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// Panics on this platform.
pub fn inject_faults(_: Duration) -> FaultPhase {
    panic!("{REFUSAL}")
}

/// The time in which a seed chooses faults.
#[derive(Clone, Copy, Debug)]
pub struct FaultPhase(());

impl FaultPhase {
    unreachable_methods! {
        fn is_over() -> bool;
        async fn over();
    }
}

/// Does nothing, as outside of a simulation.
pub fn publish<T: Any>(_: T) {}

/// Returns `None`, as outside of a simulation.
pub fn fault<const N: usize>(_: &FaultFamily<N>) -> Option<[u64; N]> {
    None
}
