//! Deterministic simulation testing of distributed systems.
//!
//! You write a [`Machine`]. A [`Scenario`] describes a cluster of such machines and the properties that
//! must hold. [`check`] simulates the cluster with other faults for each seed. It shrinks a failure,
//! prints it as a story, and writes a log that can be replayed.
//!
//! ```
//! use std::time::Duration;
//!
//! use stormglass::{Env, Input, Machine, NodeId, Plain, check, ensure};
//!
//! /// Remembers the largest number, and sends it to the next node ten times a second.
//! struct Gossip {
//!     largest: u64,
//! }
//!
//! impl Machine for Gossip {
//!     type Message = u64;
//!     type Request = u64;
//!     type Response = ();
//!     type Timer = ();
//!     type Record = u64;
//!     fn restore(&mut self, record: u64) {
//!         self.largest = record;
//!     }
//!     fn state(&self) -> &'static str {
//!         "Gossiping"
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         match input {
//!             Input::Message { message: number, .. } | Input::Request { request: number, .. } => {
//!                 self.largest = self.largest.max(number);
//!                 env.persist(self.largest);
//!             }
//!             Input::Start | Input::Timer(()) => {
//!                 env.send(NodeId((env.node().0 + 1) % 3), self.largest);
//!                 env.set_timer((), Duration::from_millis(100));
//!             }
//!         }
//!     }
//! }
//!
//! let rumours = Plain::new("rumours", 3, |_| Gossip { largest: 0 })
//!     .ask(5, |rng| 1 + rng.below(100))
//!     .finally("all nodes agree", |world| {
//!         let known: Vec<_> = world.live().map(|(_, node)| node.largest).collect();
//!         ensure(known.iter().all(|number| *number == known[0]), || format!("{known:?}"))
//!     });
//! check(&rumours, 0..500);
//! ```
//!
//! # Where to find what
//!
//! The root has the names of a first test. The modules have the rest:
//!
//! | task | module |
//! |---|---|
//! | write a state machine | [`machine`] |
//! | describe a cluster and its workload | [`scenarios`], [`clients`], [`faults`] |
//! | state what must hold | [`properties`], [`checkers`], [`history`] |
//! | observe or script a single run | [`runs`] |
//! | run many seeds, and read the results | [`campaigns`], [`reports`] |
//! | replay, shrink and explain a failure | [`logs`], [`shrinker`] |
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `cli` (default) | the modules `cli` and `incident`: the command for your scenarios; tests do without it |
//! | `test` | `#[stormglass::test]` with `host` and `inject_faults`, and the items of `process` |
//! | `process` | `Programs`, `Executable` and the module `process`: unmodified programs as nodes; it implies `sql` |
//! | `s3` | `Executable::s3`: a simulated S3 as a node, and the items of `process` |
//! | `sql` | with `test` or `s3`: a parser that finds the tables of SQL statements for the sweep |
//! | `proptest` | `checkers::strategy`: requests from the strategies of proptest |
//! | `upgrades` | the module `upgrades`: clusters of several releases |
//! | `nats` | campaigns over NATS |
//!
//! The package contains the manual: the README, and the folder `docs`.

// The code in these pages is compiled and run.
#![cfg_attr(doctest, doc = include_str!("../docs/guide/scripts.md"))]
#![cfg_attr(doctest, doc = include_str!("../docs/machines/workflow.md"))]
#![forbid(unsafe_code)]

#[cfg(feature = "_process")]
#[doc(inline)]
pub use process::Executable;
#[cfg(feature = "test")]
#[doc(inline)]
pub use process::{host, inject_faults};
pub use stormglass_campaign::check;
pub use stormglass_machine::{Env, Input, Kind, Machine, NodeId, Time};
#[cfg(all(
    feature = "_process",
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
pub use stormglass_process::Programs;
pub use stormglass_replay::script;
pub use stormglass_simulator::{
    Faults, Plain, Property, Scenario, Settings, Verdict, Violation, World, ensure,
};

#[cfg(all(
    feature = "_process",
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#[doc(inline)]
pub use stormglass_process as process;
#[cfg(feature = "upgrades")]
#[doc(inline)]
pub use stormglass_upgrades as upgrades;
#[doc(inline)]
pub use {
    stormglass_checkers as checkers, stormglass_history as history, stormglass_machine as machine,
    stormglass_shrinker as shrinker,
};
#[cfg(feature = "cli")]
#[doc(inline)]
pub use {stormglass_cli as cli, stormglass_incident as incident};

/// Runs a test in the simulator, with other orders and delays for each seed. It replaces `#[tokio::test]`, or `#[test]`
/// for threads.
///
/// ```no_run
/// #[stormglass::test]
/// async fn the_value_arrives() {
///     let (sender, receiver) = tokio::sync::oneshot::channel();
///     tokio::spawn(async { sender.send(7) });
///     assert_eq!(receiver.await, Ok(7));
/// }
/// ```
///
/// The body must end, and may return a `Result`. Its sockets, files, clocks and random numbers are simulated, so a sleep
/// takes no real time. It can start a [`host`], and can [`inject_faults`]. A failure is shrunk and logged as with
/// [`check`], whose variables work, too.
///
/// | argument | meaning |
/// |---|---|
/// | `seeds = 0..1000` | The seeds. The default is 256, or down to 8 if a run is slow. |
/// | `with = \|it\| it.allow_panic("closed")` | A function that changes the test's `Programs`. |
/// | `flavor`, `worker_threads`, `start_paused` | As for `#[tokio::test]`. |
///
/// With `#[should_panic]`, the body must panic in each seed. Except on x86-64 Linux with glibc, the test is ignored.
#[cfg(feature = "test")]
#[doc(inline)]
pub use stormglass_derive::simulated_test as test;

/// Items for the expansion of the attribute. They may change in any release.
#[cfg(all(feature = "test", target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
#[doc(hidden)]
#[path = "attribute.rs"]
pub mod internal;

#[cfg(all(
    feature = "_process",
    not(all(
        target_os = "linux",
        target_env = "gnu",
        any(target_arch = "x86_64", target_arch = "aarch64")
    ))
))]
#[path = "elsewhere.rs"]
pub mod process;

/// The parts of a [`Scenario`]: requests, knobs, redundancy, and the description of its machines.
pub mod scenarios {
    pub use stormglass_simulator::{
        Asked, Isolation, Knob, Knobs, LoggedRequest, MachineInfo, Redundancy, RequestOf,
    };
}

/// Simulated clients, which wait for responses, retry, and follow redirections.
pub mod clients {
    pub use stormglass_simulator::{Attempt, ClientEvent, Clients, Earlier, Generator, Reply};
}

/// The faults of a run. Each is a `Deviation` from the fault-free run.
///
/// [`Faults`] selects the families that seeds draw.
pub mod faults {
    pub use stormglass_machine::{FaultFamily, FaultSwitch};
    pub use stormglass_simulator::{
        AIMED_FAULTS, Candidates, Deviation, Family, LONG_OUTAGES, LONGEST_SPAN, MAX_DRIFT_PPM,
        Nonsense, RequestNumber, simpler,
    };
    // Network.
    pub use stormglass_simulator::{
        ClientLink, Clog, Cut, Fate, Impaired, MessageFault, Plane, Shape, SlowLink, Throttle, Way,
    };
    // Disks.
    pub use stormglass_simulator::{
        FailedWriteBack, FailingFlush, FullDisk, LostFlush, MisdirectedWrite, ReadError,
        ReplacedDisk, RottenRecord, SlowDisk, SlowFlush, TornRecord,
    };
    // Nodes and clocks.
    pub use stormglass_simulator::{
        Breakage, Broken, ClockStep, Crash, Degraded, GrayFailure, KnownFailure, LateTimer, Pause,
        SiteFires, Tuned, Upgrade, WrongClock,
    };
}

/// Checkers, counters and failures of a [`Property`], and the properties that every run has.
pub mod properties {
    pub use stormglass_simulator::{
        BOUNDED_EVENTS, Checker, Counters, Difference, Distribution, Failure, FatalStep, Findings,
        Holds, KNOWN_RECEIVER, NO_INTERNAL_PANIC, NO_PANIC, NOT_DETERMINISTIC, ORACLES, Oracle,
        SIMULATED_CALLS, STEP_RETURNS, Seeds, Signature, Step, TIME_GOES_ON, TOLERATED_PANICS,
        Tally, UNDECIDED, first_difference,
    };
}

/// A single run of a [`World`] or a [`script`]: its cluster, its events and its outcome.
pub mod runs {
    pub use stormglass_simulator::{
        Checkpoints, Cluster, DiskFault, Event, Happened, Outcome, Process, Recorded, Replayed,
        Script, StoryOf, Watch,
    };
}

/// Many seeds on all cores, and the `Registry` of scenarios for the command.
///
/// In `cargo test`, use [`check`].
pub mod campaigns {
    pub use stormglass_campaign::{
        Certificate, Counterexample, Entry, ExhaustError, Incident, IncidentReplay, Options,
        OtherPath, RecordedNode, Recordings, Registry, Repair, Replay, ResumeError, Run, Runnable,
        SHRINK_ATTEMPTS, SeedsError, Shrink, SmallWorld, UnknownName, campaign,
        campaign_with_sweep, is_worker, parse_seeds, serve,
    };
    pub use stormglass_replay::{Build, Catalogue, Listed, Planted};
}

/// The `Report` of a campaign, and its comparison with an earlier one.
pub mod reports {
    pub use stormglass_campaign::{
        Between, Change, Changes, Compared, Coverage, Earlier, EarlierFailure, EarlierReports,
        Found, Gap, Novelty, Omission, Recovery, Report, Scope, SeedSet, ShrunkSize, Size,
        SweptShare, Symptoms, Trend, compare,
    };
    pub use stormglass_simulator::GapKind;
}

/// The `Log` of a failure: its file, its replay, its story and its explanation.
pub mod logs {
    // Files.
    pub use stormglass_replay::{
        Context, Distance, EffectName, Expected, FORMAT, Head, Known, Log, LogError, LogOf, Place,
        RawLog, Sort, StepName, log_of, write,
    };
    // Replays.
    pub use stormglass_replay::{
        Comparison, Drift, Moved, Repaired, StepNow, Unmatched, Verdict, repair, replay,
    };
    // Stories.
    pub use stormglass_replay::{
        DecisiveSteps, Divergence, Form, Need, NodeState, Picture, Step, StoredStory, Story,
        Summary, Timeline,
    };
    // Shrinking and explanations.
    pub use stormglass_campaign::{
        Closest, Explanation, Likelihood, Margin, Measured, Order, Proof, Proving, Shrunk,
        TurningPoint, prove, shrink,
    };
}

// Former paths.
#[cfg(all(
    feature = "_process",
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#[doc(hidden)]
pub use stormglass_process::Node;
#[doc(hidden)]
pub use {
    stormglass_campaign::{Options, Planted, Registry, Report, SmallWorld, campaign, is_worker},
    stormglass_machine::{Dice, Effect, Foreign, RequestId},
    stormglass_replay::{Log, LogError, RawLog, Story, log_of, replay},
    stormglass_simulator as simulator,
    stormglass_simulator::{
        Asked, Attempt, ClientEvent, Clients, Cluster, Deviation, Event, Facts, Fate, Knob, Knobs,
        MachineInfo, Outcome, Reply, Script, Shape, Watch,
    },
};
