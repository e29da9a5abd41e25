//! The faults of a run: a plan of episodes that is drawn before it begins, and the odds by which
//! the outcome of each message, timer and flush is drawn as it goes.
//!
//! Each seed turns whole families off and draws wild odds for the rest (swarm testing, Groce et al.
//! 2012): a bug that needs many crashes and no lost messages is found by a seed with just that.
//!
//! The list below is closed, since [`Deviation`] and [`Faults`] are exhaustive. **A new family** is a
//! [`FaultFamily`](stormglass_machine::FaultFamily), declared beside the code that carries it out. Its
//! faults are logged as [`SiteFires`].
//!
//! All faults end with the fault phase. Links are whole again, nodes start or continue, and delayed
//! messages, timers and flushes happen at once, or when they would have happened without a fault.
//! Deviations of later events are ignored. So no liveness property fails because of a fault in the
//! recovery phase, even if the shrinker has moved a deviation there.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use crate::decisions::deviation::Nonsense;
use crate::decisions::requests::RequestNumber;
use crate::internal::Names;
use crate::scenario::Scenario;

#[macro_use]
mod declare;

mod aim;
mod broken;
mod client_link;
mod clock;
mod clock_step;
mod clog;
mod crash;
mod crash_loop;
mod cut;
mod domain;
mod entry;
mod failed_write_back;
mod failing_flush;
mod family;
mod faulty_node;
mod flush;
mod full_disk;
mod gray_failure;
mod knob;
mod known_failure;
mod load;
mod long_outage;
mod lost_flush;
mod message;
mod misdirected_write;
mod onset;
mod pause;
mod plane;
mod planner;
mod read_error;
mod replaced_disk;
mod rotten_record;
mod shape;
mod site;
mod size;
mod slow_disk;
mod slow_link;
mod throttle;
mod timer;
mod torn_record;
mod upgrade;
mod words;

use declare::Switch;

pub use aim::AIMED_FAULTS;
pub(crate) use aim::{Aim, JUST_AFTER, Step, Strike};
pub use broken::{Breakage, Broken};
pub use client_link::{ClientLink, Way};
pub use clock::WrongClock;
pub use clock_step::ClockStep;
pub use clog::Clog;
pub use crash::Crash;
pub use cut::Cut;
pub(crate) use entry::{Drawn, Entry};
pub use failed_write_back::FailedWriteBack;
pub use failing_flush::FailingFlush;
pub use family::Family;
pub(crate) use faulty_node::{FAULTY_NODE, FaultyNodes, Lies};
pub use flush::SlowFlush;
pub use full_disk::FullDisk;
pub use gray_failure::{Degraded, GrayFailure};
pub use knob::Tuned;
pub use known_failure::KnownFailure;
#[doc(hidden)]
pub use load::FIRST_LOAD_CLIENT;
pub(crate) use load::{LOAD, MOST_LOAD, load_gap};
pub use long_outage::LONG_OUTAGES;
pub(crate) use long_outage::{LongOutage, LongOutages, Survey};
pub use lost_flush::LostFlush;
pub use message::{Fate, MessageFault};
pub use misdirected_write::MisdirectedWrite;
pub(crate) use onset::{Change, DiskState, Episode, Onset, Setting};
pub use pause::Pause;
pub use plane::{Impaired, Plane};
use planner::millis;
pub(crate) use planner::{Episodes, Odds, Planner};
pub use read_error::ReadError;
pub use replaced_disk::ReplacedDisk;
pub use rotten_record::RottenRecord;
pub use shape::Shape;
pub(crate) use shape::{Handling, Impairment, Links, in_order};
pub use site::{SiteFires, point_of};
pub(crate) use site::{in_words, parameters};
#[doc(hidden)]
pub use size::Size;
pub use slow_disk::SlowDisk;
pub use slow_link::SlowLink;
pub use throttle::Throttle;
pub use timer::LateTimer;
pub use torn_record::TornRecord;
pub use upgrade::Upgrade;
pub(crate) use words::Words;
#[doc(hidden)]
pub use words::{ordinal, span_in_words};

// The order of the variants is part of the compact form of logs, and the order of the modules that
// of episodes in plans.
families! {
    /// A message does not simply arrive after the base latency.
    message: Message(MessageFault) {
        /// Messages take longer than the base latency, and overtake each other.
        delay: bool = true,
        /// Messages are lost.
        drop: bool = true,
        /// Number of messages in a million that are lost with every seed. If zero, each seed draws
        /// its own odds. For measurements, which want the same load in each run.
        loss_ppm: u32 = 0,
        /// Messages arrive twice.
        duplicate: bool = true,
        /// Messages are corrupted.
        corrupt: bool = true,
    }
    /// A timer fires late.
    timer: Timer(LateTimer) {
        /// Timers fire late.
        late_timer: bool = true,
    }
    /// A flush takes longer than usual.
    flush: Flush(SlowFlush) {
        /// Flushes are slow.
        slow_flush: bool = true,
    }
    /// Nodes crash, and start again.
    crash: Crash(Crash) {
        /// Nodes crash and start again.
        crash: bool = true,
        /// A crash may lose records that were not flushed.
        lose_unflushed: bool = true,
        /// The whole cluster crashes at once.
        blackout: bool = true,
    }
    /// Links are cut for a while.
    cut: Cut;
    /// A node stands still for a while.
    pause: Pause;
    /// A node's clocks are wrong.
    clock: Clock(WrongClock) {
        /// Largest offset of a wall clock, ahead or behind.
        clock_offset: Duration = Duration::from_secs(1),
        /// Largest drift of a node's clocks, fast or slow, in parts per million.
        clock_drift_ppm: u32 = 200,
    }
    /// Links are clogged for a while.
    clog: Clog;
    /// Links have little bandwidth for a while.
    throttle: Throttle;
    /// One plane of the network is cut or clogged for a while, of those that the scenario names.
    plane: Plane;
    /// A node crashes again and again.
    crash_loop: _;
    /// A whole failure domain crashes, is cut off or clogged, of those that the scenario names.
    domain: _;
    /// A node's wall clock is set.
    clock_step: ClockStep(ClockStep) {
        /// Largest offset to which a wall clock is set during a run, ahead or behind.
        clock_step: Duration = Duration::from_secs(1),
    }
    /// Nodes stay broken after the fault phase.
    broken: Broken(Broken) {
        /// Only a core of the nodes heals, if the scenario says how many must be enough.
        core: bool = true,
    }
    /// A flush fails.
    failing_flush: FailingFlush;
    /// A flush is acknowledged, and nothing is durable. Applied as far as the scenario
    /// [tolerates](Scenario::tolerates) it.
    lost_flush: LostFlush;
    /// A crash tears a record that was not flushed.
    torn_record: TornRecord;
    /// A record goes bad on the disk. Applied as far as the scenario
    /// [tolerates](Scenario::tolerates) it.
    rotten_record: RottenRecord;
    /// A record is written in the place of another. Applied as far as the scenario
    /// [tolerates](Scenario::tolerates) it.
    misdirected_write: MisdirectedWrite;
    /// A disk is full for a while.
    full_disk: FullDisk;
    /// A disk is slow for a while.
    slow_disk: SlowDisk;
    /// A disk is replaced by an empty one. Applied as far as the scenario
    /// [tolerates](Scenario::tolerates) it.
    replaced_disk: ReplacedDisk;
    /// Durable data may be destroyed beyond what the scenario tolerates. Only `always` properties
    /// are checked.
    _: Beyond;
    /// The request of a client, or the answer to it, is late or lost.
    client_link: ClientLink;
    /// A tunable of the machines is not at its usual value.
    knob: Knob(Tuned) {
        /// Tunables that the scenario declares are set to unusual values.
        knobs: bool = true,
    }
    /// A buggify point fires, or a fault of a [`FaultFamily`](stormglass_machine::FaultFamily) occurs.
    site: Site(SiteFires) {
        /// Buggify points fire. Also the default for each
        /// [`FaultFamily`](stormglass_machine::FaultFamily): see [`Scenario::fault_switches`].
        sites: bool = true,
    }
    /// A flush fails, and only the page cache has the records. If `failing_flush` is forbidden,
    /// seeds do not draw it.
    failed_write_back: FailedWriteBack;
    /// A record cannot be read at one start. If `rotten_record` is forbidden, seeds do not draw it.
    /// Applied as far as the scenario [tolerates](Scenario::tolerates) it.
    read_error: ReadError;
    /// A node outside the core stays partly broken after the fault phase, if the scenario says how
    /// many nodes must be enough.
    gray_failure: GrayFailure;
    /// Links have a longer latency for a while.
    slow_link: SlowLink;
    /// A node changes to another version of its program, of those that the scenario names.
    upgrade: Upgrade;
    /// A known failure does not end the run.
    known_failure: KnownFailure(KnownFailure) {}
}

/// A fault, as the rest of the simulator sees it.
pub(crate) trait Fault {
    /// When it takes effect, and on what.
    fn onset(&self) -> Onset<'_>;

    /// The values that can be changed or taken one by one.
    fn fields(&mut self) -> Fields<'_>;

    /// Checks the values that make sense or not in any cluster.
    fn check(&self) -> Result<(), Nonsense> {
        Ok(())
    }

    /// Simpler faults to try in its place, boldest first.
    fn simpler(&self) -> Vec<Self>
    where
        Self: Sized;

    /// Adds its values to the size of a list, except for its time: the shrinker prefers smaller
    /// ones.
    fn measure(&self, size: &mut Size);

    /// The fault in words.
    fn words(&self, names: &Names) -> Words;
}

/// Values of a fault. Each fault fills in those that it has.
#[derive(Default)]
pub(crate) struct Fields<'a> {
    /// When it begins.
    pub(crate) at: Option<&'a mut Duration>,
    /// How long it lasts. Of a crash: how long the node is down.
    pub(crate) lasts: Option<&'a mut Duration>,
    /// The only node that it affects.
    pub(crate) node: Option<&'a mut NodeId>,
    pub(crate) nodes: Option<&'a mut Vec<NodeId>>,
    pub(crate) links: Option<&'a mut Vec<(NodeId, NodeId)>>,
    pub(crate) shape: Option<&'a mut Shape>,
    /// The kind of message or timer, or the name of a knob or a buggify point.
    pub(crate) name: Option<&'a mut String>,
    /// Number of the event that it changes, of those of its kind.
    pub(crate) nth: Option<&'a mut u32>,
}

/// True if a list is sorted and has no duplicates.
fn is_ascending<T: Ord>(list: &[T]) -> bool {
    list.is_sorted_by(|one, next| one < next)
}

/// The longest delay of a message, a timer or a flush, in base latencies.
#[doc(hidden)]
pub const LONGEST_DELAY: u32 = 1 << 7;

/// In clusters with more nodes, shapes are not drawn link by link.
const LARGE: u32 = 64;

/// The request type of a scenario's machines.
pub type RequestOf<S> = <<S as Scenario>::Machine as stormglass_machine::Machine>::Request;
