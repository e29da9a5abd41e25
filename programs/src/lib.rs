//! Unmodified programs in the simulated world.
//!
//! [`Programs`] is a cluster whose nodes run a program as it is: its sockets, files, clocks, threads and
//! random numbers are those of a simulated operating system. So it meets the same faults as a state
//! machine, and a failure is shrunk and explained in the same way.
//!
//! ```no_run
//! use std::time::Duration;
//! use stormglass_process::Programs;
//!
//! let beat = Programs::new("beat", 3, |node| async move {
//!     loop {
//!         println!("node {} is alive", node.id());
//!         tokio::time::sleep(Duration::from_secs(1)).await;
//!     }
//! });
//! stormglass_campaign::check(&beat, 0..100);
//! ```
//!
//! A node can also be any [`Executable`], such as a database server, beside functions in the same cluster.
//!
//! The crate is empty except on Linux with glibc, for x86-64 or ARM64. Functions run only on x86-64.
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#![forbid(unsafe_code)]

mod agent;
mod antithesis;
mod boot;
mod cache;
mod calendar;
mod cancellation;
mod checkers;
mod clients;
mod damage;
mod deadlock;
mod desk;
mod driver;
mod duty;
mod ends;
mod executable;
mod files;
mod format;
mod gaps;
mod groups;
mod hooks;
mod http;
mod inspection;
mod installations;
mod installed;
mod isolation;
mod kept_runs;
mod last;
mod learning;
mod loaded;
mod lookups;
mod must_end;
mod node;
mod output;
mod outside;
mod places;
mod preemption;
mod preparation;
mod program;
mod programs;
mod published;
mod running;
mod scenario;
mod servers;
mod signals;
mod stalls;
mod startup;
mod stop;
mod strategy;
mod tasks;
mod temporary;
mod testing;
mod timed_work;
mod topology;
mod volumes;
mod wiretap;

// This crate only switches on its feature `sweep`.
use stormglass_searchers as _;

pub use checkers::{
    BankAnswer, BankRequest, CounterAnswer, CounterRequest, Members, NewIdentifier, SetAnswer,
    SetRequest, StoreAnswer, StoreRequest, StreamAnswer, StreamRequest, Transaction,
    TransactionAnswer,
};
pub use clients::Answers;
pub use executable::Executable;
pub use node::Node;
pub use places::Aim;
pub use program::{NoRequest, Program, Wake};
pub use programs::Programs;
pub use published::Published;
pub use stormglass_kernel::files::Files;
pub use stormglass_kernel::{Classifier, CrashModel, NodeLimits};
pub use stormglass_symbols::{fault, publish};
pub use testing::{FaultPhase, Host, HostProgram, host, inject_faults};
pub use volumes::Volume;

/// The fault families of programs. Each has its own switch, as in `.switch(CONNECTION_RESET.off())`.
///
/// The page *Faults* of the manual's reference lists the setting of `Faults` that each needs without its switch.
pub mod faults {
    pub use stormglass_kernel::faults::*;

    pub use crate::cancellation::CANCELLATION;
}

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use stormglass_kernel::internal::Owners;

    pub use crate::agent::{Agent, Peers};
    pub use crate::cache::{Entry as CacheEntry, Key, Moment, Sources, folder as cache_folder};
    pub use crate::checkers::Translated;
    pub use crate::driver::Driver;
    pub use crate::duty::{Duty, Protocol};
    pub use crate::ends::Rules;
    pub use crate::groups::check_host_name;
    pub use crate::http::{Exchange, Failure, HttpRequest, Url};
    pub use crate::installations::Installations;
    pub use crate::last::{CHANGES, EFFECTS, Last, LastWorkload, Tries};
    pub use crate::must_end::{LONGEST_TIME_TO_END, USUAL_TIME_TO_END};
    #[cfg(feature = "providers")]
    pub use crate::outside::server::{Server as OutsideServer, not_simulated};
    pub use crate::outside::{Fires, Service, ServicePlan};
    pub use crate::places::NotedStep;
    pub use crate::preparation::{
        Branch, Commits, Laboratory, Outlet, Study, SweepFacts, Unprepared, observe_activities,
    };
    pub use crate::program::exec::{Console, Exec};
    pub use crate::program::jobs::{Job, JobEnd, Wanted};
    pub use crate::program::orders::{Disk, Orders, Replacement, Server, Task, TaskResult};
    pub use crate::program::sharing::undecoded_connections;
    pub use crate::scenario::families_of;
    pub use crate::signals::signal_named;
    pub use crate::testing::{Body, BoxedBody, Runtime, Test};
    pub use crate::wiretap::Undecoded;

    /// The features of this computer, for `stormglass doctor`.
    pub mod computer {
        pub use stormglass_host::internal::{Interception, can_protect_visits, probe};
        pub use stormglass_symbols::try_to_fix_addresses;

        pub use super::cache_folder;
    }
}

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[doc(hidden)]
pub mod tested {
    pub use crate::calendar::zones::Zone;
    pub use crate::ends::rules::has_whole_parts;
    pub use crate::output::{describe, lines_of};
    pub use crate::preemption::names::parse;
}
