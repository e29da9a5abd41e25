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

mod abridge;
mod align;
mod any;
mod catalogue;
mod causes;
mod changed;
mod compact;
mod context;
mod decisive;
mod divergence;
mod drift;
mod ending;
mod error;
mod file;
mod future;
mod isolated;
mod judge;
mod latest_step;
mod log;
mod name;
mod numbered;
mod picture;
mod reader;
mod repair;
mod repetition;
mod replay;
mod requests;
mod runs;
mod script;
mod shown;
mod steps;
mod stored;
mod story;
mod summary;
mod text;
mod timeline;
mod totals;
mod trace;
mod typed;
mod untyped;
mod words;
mod wrap;

pub use any::{AnyWorld, Simulate, TypedWorld};
pub use catalogue::{Build, Catalogue, Listed, Planted, bug_called};
pub use context::{Context, Known, Place};
pub use decisive::DecisiveSteps;
pub use divergence::Divergence;
pub use drift::{Drift, Moved, StepNow, Unmatched};
pub use error::LogError;
pub use file::{Head, RawLog, probe, target, write, write_whole};
pub use future::{Future, Orders};
pub use latest_step::LatestStep;
pub use log::{Expected, FORMAT, Log, LogOf, is_same_panic};
pub use name::{Distance, EffectName, Sort, StepName};
pub use numbered::{free_name, numbered, without_copy, write_new};
pub use picture::{Picture, escaped};
pub use repair::RepairedLog;
pub use replay::{Comparison, Verdict, most_events};
pub use runs::{Reported, RunOf};
pub use script::script;
pub use shown::{misleads, shown, shown_line, shown_lines};
pub use stored::StoredStory;
pub use story::{Form, Story};
pub use summary::{Need, Summary};
pub use text::{EMPTY_FILE, HISTORY, LOG, REPORT, YAML, check_kind, read_text};
pub use timeline::{NodeState, Step, Timeline};
pub use totals::Totals;
pub use typed::{Repaired, log_of, repair, replay};
pub use words::in_words as words_of;
