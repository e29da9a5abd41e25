//! Logs of failing runs: written, read, replayed, compared, and described as stories and pictures.
//!
//! A [`Log`] contains the deviations of a failing run, the violation, and the story of the run as
//! text. It is stored as JSON, which people can read and edit, or in a compact form with the same
//! content.
//!
//! ```
//! use std::time::Duration;
//!
//! use stormglass_machine::{Env, Input, Machine, NodeId};
//! use stormglass_replay::{Verdict, log_of, replay};
//! use stormglass_simulator::{Deviation, Plain, ensure};
//!
//! /// Stores numbers, and never sends them to the other node.
//! struct Store(u64);
//!
//! impl Machine for Store {
//!     type Message = ();
//!     type Request = u64;
//!     type Response = ();
//!     type Timer = ();
//!     type Record = u64;
//!     fn restore(&mut self, record: u64) {
//!         self.0 = record;
//!     }
//!     fn state(&self) -> &'static str {
//!         "Storing"
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         if let Input::Request { request, .. } = input {
//!             self.0 = request;
//!             env.persist(request);
//!         }
//!     }
//! }
//!
//! let stores = Plain::new("stores", 2, |_| Store(0)).finally("all nodes are equal", |world| {
//!     let numbers: Vec<_> = world.live().map(|(_, node)| node.0).collect();
//!     ensure(numbers[0] == numbers[1], || format!("{numbers:?}"))
//! });
//! let (at, node) = (Duration::from_secs(1), NodeId(0));
//! let request = Deviation::Request { client: 0, nth: 0, at, node, request: 7 };
//! let log = log_of(&stores, 0, vec![request]).expect("node 1 does not know the number");
//! assert_eq!(replay(&stores, &log).verdict, Verdict::Exact);
//! println!("{}", log.story.join("\n"));
//! ```
//!
//! # Invariants of this crate
//!
//! * Logs are untrusted input. Sizes are bounded before memory is allocated, all of a log is
//!   checked before it is used, every error names the file and the place in it, and no log causes a
//!   panic.
//! * A file is written completely or not at all.
//! * A replay does not depend on how its log was found.
//! * A log reproduces only if a run of the current code violates the same property for the same
//!   cause. Adapting or repairing a log only selects the runs to try.

#![forbid(unsafe_code)]

mod child;
mod dynamic;
mod executor;
mod files;
mod log;
mod matching;
mod picture;
mod story;
mod text;
mod trace;

pub use child::events::Reported;
pub use dynamic::catalogue::{Build, Catalogue, Listed, Planted, bug_called};
pub use dynamic::future::{Future, Orders};
pub use dynamic::runs::{RunOf, most_events};
pub use dynamic::totals::Totals;
pub use dynamic::typed::TypedWorld;
pub use dynamic::world::{AnyWorld, Simulate};
pub use files::error::LogError;
pub use log::context::{Context, Known, Place};
pub use log::format::{Expected, FORMAT, Head, Log, LogOf, is_same_panic};
pub use log::name::{Distance, EffectName, Sort, StepName};
pub use log::read::RawLog;
pub use log::write::write;
pub use matching::divergence::Divergence;
pub use matching::drift::{Drift, Moved, StepNow, Unmatched};
pub use matching::repair::RepairedLog;
pub use matching::replay::Comparison;
pub use matching::typed::{Repaired, log_of, repair, replay};
pub use matching::verdict::Verdict;
pub use picture::drawing::Picture;
pub use picture::stored::StoredStory;
pub use story::decisive::DecisiveSteps;
pub use story::lines::Form;
pub use story::stored::Need;
pub use story::summary::Summary;
pub use story::timeline::{NodeState, Step, Timeline};
pub use story::watch::{Story, script};
// Hidden items that 0.1.1 has at these paths.
#[doc(hidden)]
pub use {
    child::events::LatestStep,
    files::numbered::{free_name, numbered, without_copy, write_new},
    files::read::{EMPTY_FILE, HISTORY, LOG, REPORT, YAML, check_kind, read_text},
    files::write::{probe, target, write_whole},
    story::deviations::in_words as words_of,
    text::escape::{escaped, misleads, shown},
};

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use stormglass_simulator::internal::is_disk_full;
    pub use stormglass_simulator::span_in_words;

    pub use crate::dynamic::runs::{Run, Traced, Until};
    pub use crate::dynamic::totals::as_list;
    pub use crate::executor::interface::{Engine, Executed, Executor, Paused, View};
    pub use crate::executor::kept::KeptStart;
    pub use crate::files::read::unicode;
    pub use crate::files::write::{Readers, WholeFiles};
    pub use crate::matching::repair::OtherSearch;
    pub use crate::matching::replay::is_story;
    pub use crate::story::clues::{Clues, Role};
    pub use crate::story::programs::interleaving::Interleaving;
    pub use crate::story::programs::symptom::Symptom;
    pub use crate::story::stored::SummaryStep;
    pub use crate::text::escape::{shown_line, shown_lines};
    pub use crate::text::github;
    pub use crate::text::heading::heading;
    pub use crate::text::wrap::{shortened, wrap};
    pub use crate::trace::gravity::is_fault;
    pub use crate::trace::printed::Printed;

    pub mod child {
        pub use crate::child::*;
    }
}
