//! What a user describes: nodes, their machines, requests, and the faults that they tolerate.

pub mod builder;
pub(crate) mod closures;
pub(crate) mod generator;
pub(crate) mod hooks;
pub(crate) mod isolation;
pub(crate) mod knob;
pub(crate) mod machine_info;
pub mod measurements;
mod mix;
pub(crate) mod names;
pub(crate) mod plain;
pub(crate) mod program_info;
mod settings;
pub(crate) mod thread_notes;
pub(crate) mod tolerance;
mod workload;

use std::ops::RangeInclusive;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_machine::{FaultSwitch, Machine, NodeId, Rng, Time};

use self::hooks::Hooks;
pub use self::settings::Settings;
use crate::faults::Crash;
use crate::scenario::machine_info::MessageOf;
use crate::world::clock::USUAL_START_DATE;
use crate::{
    Clients, Closures, Cluster, Copies, Counters, Event, Isolation, Knob, Knobs, MachineInfo,
    Property, Redundancy, RequestOf, World,
};

/// The default of [`Scenario::step_limit`].
#[doc(hidden)]
pub const USUAL_STEP_LIMIT: Duration = Duration::from_secs(5);

/// Describes a world and the properties that must hold in it.
///
/// Only `Machine`, `Ghost`, `name`, `nodes`, `machine` and `properties` are required.
///
/// The event loop is generic in this one type, so that machines and checks are inlined into it.
/// [`Plain`](crate::Plain) is a scenario that is put together in place, for short tests.
///
/// ```
#[doc = include_str!("../example_machine.txt")]
/// struct Sums;
///
/// impl Scenario for Sums {
///     type Machine = Sum;
///     type Ghost = ();
///     fn name(&self) -> &str {
///         "sums"
///     }
///     fn nodes(&self) -> std::ops::RangeInclusive<u32> {
///         1..=5
///     }
///     fn machine(&self, _: NodeId, _: u32) -> Sum {
///         Sum { total: 0 }
///     }
///     fn properties(&self) -> Vec<Property<Self>> {
///         vec![Property::always("no request, no total", |world, node| {
///             ensure(world.machine(node).total == 0, || "it has added a number")
///         })]
///     }
/// }
/// ```
pub trait Scenario: Sized + Sync {
    /// The machine on each node.
    type Machine: Machine<Request: LoggedRequest>;
    /// Ghost state of a run, for properties that need memory: counters, shadows, histories. `()` if
    /// none do.
    type Ghost: Default;

    /// The name in lists, logs and reports.
    fn name(&self) -> &str;

    /// Possible numbers of nodes. Each seed draws one. The fault-free run has the fewest.
    fn nodes(&self) -> RangeInclusive<u32>;

    /// Creates the machine of a node in a cluster of `count` nodes, as it is before it has read its
    /// disk.
    fn machine(&self, node: NodeId, count: u32) -> Self::Machine;

    /// Tunables of the machines that seeds may vary. Called once for each world.
    fn knobs(&self) -> Vec<Knob> {
        Vec::new()
    }

    /// Creates a machine with the knobs of this run. Scenarios without knobs do not need it.
    fn tuned_machine(&self, node: NodeId, count: u32, _knobs: &Knobs) -> Self::Machine {
        self.machine(node, count)
    }

    /// Names of the versions of the machine that nodes can run, oldest first, such as releases.
    /// Nodes begin with the first. Seeds let them stop and start again with others. By default there
    /// is only one version.
    fn versions(&self) -> &[&'static str] {
        &[]
    }

    /// Creates a machine of one of the [`versions`](Scenario::versions), by its position.
    fn versioned_machine(
        &self,
        _version: usize,
        node: NodeId,
        count: u32,
        knobs: &Knobs,
    ) -> Self::Machine {
        self.tuned_machine(node, count, knobs)
    }

    /// Descriptions for stories, simpler requests for the shrinker, and other functions of the
    /// machine that all its scenarios share.
    fn machine_info(&self) -> MachineInfo<Self> {
        MachineInfo::default()
    }

    /// Names of the buggify points that a campaign should reach. It lists those that it did not.
    fn sites(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Switches of the [fault families](stormglass_machine::FaultFamily) that machines or programs
    /// declare. The last switch of a family decides. Without one, a family follows [`Faults::sites`](crate::Faults::sites),
    /// unless it is off by default.
    fn fault_switches(&self) -> Vec<FaultSwitch> {
        Vec::new()
    }

    /// The properties that must hold.
    fn properties(&self) -> Vec<Property<Self>>;

    /// Latencies, durations, bounds and allowed faults.
    fn settings(&self) -> Settings {
        Settings::default()
    }

    /// The first part of the fault phase, in which the nodes start. Faults and requests have no effect in it,
    /// except for wrong clocks and knobs. By default there is none.
    fn warm_up(&self) -> Duration {
        Duration::ZERO
    }

    /// Reading of correct wall clocks at the start of a run, as time since the Unix epoch. The default is
    /// 2024-01-01 00:00:00 UTC. A log keeps the date of its run.
    fn start_date(&self) -> Time {
        USUAL_START_DATE
    }

    /// Redundancies of a cluster of `count` nodes. Faults that destroy durable data affect at most
    /// as many nodes as all of these allow. By default they affect none.
    fn tolerates(&self, _count: u32) -> Vec<Redundancy> {
        Vec::new()
    }

    /// True if the disk of a node may be replaced now, in addition to the limits of
    /// [`tolerates`](Scenario::tolerates). For example, the operator of a consensus group first
    /// removes the node from its group, and adds it again afterwards.
    fn replaceable(&self, _world: &World<'_, Self>, _node: NodeId) -> bool {
        true
    }

    /// Draws the requests of clients and operators: adds them to `asked` in any order, for the
    /// nodes from 0 to `count` - 1, within a year.
    fn requests(&self, _count: u32, _dice: &mut Rng, _asked: &mut Vec<Asked<RequestOf<Self>>>) {}

    /// Number of requests per second of a steady load, from 1 to a million. It lasts for the whole run, also for
    /// the recovery phase, and is one deviation. No request of it waits for another. By default there is none.
    fn load(&self) -> Option<u32> {
        None
    }

    /// Draws the nth request of the [`load`](Scenario::load), with the node that gets it. `None` ends the load.
    fn load_request(
        &self,
        _nth: u32,
        _count: u32,
        _rng: &mut Rng,
    ) -> Option<(NodeId, RequestOf<Self>)> {
        None
    }

    /// Most nodes of a cluster of `count` that are faulty in a run. By default none.
    ///
    /// In the fault phase, a faulty node replays old messages, and sends those of
    /// [`MachineInfo::corrupt`] in place of its own: other ones to each receiver. The messages of the other
    /// nodes are then never changed. Properties are about the nodes of [`Cluster::honest`].
    fn most_faulty(&self, _count: u32) -> u32 {
        0
    }

    /// Behaviour of clients that wait for answers. If given, each request is an operation of its
    /// client. The client begins it when it is due and the previous one is over, asks the given
    /// node first, follows redirects, retries or gives up. The [history](Cluster::history) has the
    /// results. By default requests are only sent, and no client waits.
    fn clients(&self) -> Option<Clients<Self::Machine>> {
        None
    }

    /// Restarts by an operator, such as a rolling upgrade. They happen even if crashes are no
    /// allowed fault. Each is a crash of nodes from 0 to `count` - 1 during the fault phase.
    fn restarts(&self, _count: u32, _dice: &mut Rng) -> Vec<Crash> {
        Vec::new()
    }

    /// Failure domains of a cluster of `count` nodes, such as racks and zones. Each list is in
    /// ascending order. A node may be in several or in none. Called once for each size.
    fn domains(&self, _count: u32) -> Vec<Vec<NodeId>> {
        Vec::new()
    }

    /// Updates the ghost state after an event.
    fn observe(
        &self,
        _ghost: &mut Self::Ghost,
        _cluster: &Cluster<Self::Machine>,
        _event: Event<'_, Self::Machine>,
    ) {
    }

    /// True if an `always` property may be violated. A ghost state that checks each event itself
    /// can save the calls of all these properties after each event.
    fn has_findings(&self, _ghost: &Self::Ghost) -> bool {
        true
    }

    /// Adds to the counters of a campaign at the end of each run. After a violation, nodes may be
    /// down. A panic here is no failure of the run, but is counted with its place.
    fn counters(&self, world: &World<'_, Self>, counters: &mut Counters) {
        self.facts(world, counters);
    }

    /// Former name of [`counters`](Scenario::counters).
    #[doc(hidden)]
    fn facts(&self, _world: &World<'_, Self>, _counters: &mut Counters) {}

    /// Names of the counters that each campaign should see at least once. It lists those that it
    /// did not. One that is missing in 10,000 seeds or more fails the campaign, so at least 1 seed in
    /// 1,000 should raise each.
    fn expected_counters(&self) -> Vec<String> {
        self.expected_facts()
    }

    /// Former name of [`expected_counters`](Scenario::expected_counters).
    #[doc(hidden)]
    fn expected_facts(&self) -> Vec<String> {
        Vec::new()
    }

    /// Number of nodes of a cluster of `count` that must be enough for liveness, whichever they
    /// are, such as a majority. If given, in some seeds only so many or more heal at the end of the
    /// fault phase, and the others stay broken for ever. Liveness properties must then be about the
    /// nodes of [`Cluster::core`].
    fn core(&self, _count: u32) -> Option<u32> {
        None
    }

    /// False if the cluster is unrecoverable by design, for example after it has lost a majority of
    /// its disks. Called at the end of the fault phase, and before a liveness violation is
    /// reported. Such a run is counted, and its liveness is not checked.
    fn recoverable(&self, _world: &World<'_, Self>) -> bool {
        true
    }

    /// True if a run may end before its recovery phase does, which halves the cost of many seeds. Called when all
    /// properties that must hold in the end have held for a while, and no request, restart or client is waited for.
    ///
    /// By default false, since only you know whether your machines do more than repeat themselves from then on. They
    /// may have timeouts that no property is about.
    fn settled(&self, _world: &World<'_, Self>) -> bool {
        false
    }

    /// Starts a process for each run. By default, all runs take place in the process that asks for
    /// them.
    ///
    /// Only for machines with state outside of themselves, such as statics and counters of
    /// libraries: a new world does not reset it, and a run would depend on the runs before it.
    /// Campaigns, tests, logs and stories use it. A [`World`] that a program creates itself does
    /// not.
    fn isolation(&self) -> Option<&dyn Isolation> {
        None
    }

    /// Does the work that all runs share, and that may fail. Tests and campaigns call it before their first run,
    /// in each of their processes, and maybe more than once.
    ///
    /// # Errors
    ///
    /// The reason for which no run can be made, for people.
    fn prepare(&self) -> Result<(), String> {
        Ok(())
    }

    /// Names and versions of the inputs on which runs depend, such as executables and their hashes. Called
    /// after a run, in its process. A log stores them, and a replay reports those that have changed.
    fn inputs(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    /// Real time after which a step counts as one that never returns. The default is 5 s. The variable
    /// `STORMGLASS_STEP_LIMIT` overrides it.
    fn step_limit(&self) -> Duration {
        USUAL_STEP_LIMIT
    }

    /// Name of the planted bug, if there is one. Logs contain it.
    fn planted(&self) -> Option<&str> {
        None
    }

    /// The methods that only the scenarios of Stormglass itself have.
    #[doc(hidden)]
    #[inline(always)]
    fn hooks(&self) -> &dyn Hooks<Self> {
        &()
    }

    /// The closures that properties of this scenario call.
    #[doc(hidden)]
    fn closures(&self) -> Option<&Closures<Self>> {
        None
    }

    // The fields of the machine info, one by one. The simulator calls only these methods, since a
    // scenario may override them instead, for example to forward to the scenario that it wraps.

    #[doc(hidden)]
    fn describe(&self, machine: &Self::Machine) -> String {
        (self.machine_info().describe)(machine)
    }

    #[doc(hidden)]
    fn fingerprint(&self, machine: &Self::Machine, now: Time) -> Option<u64> {
        self.machine_info().fingerprint.map(|fingerprint| fingerprint(machine, now))
    }

    #[doc(hidden)]
    fn simpler(&self, request: &RequestOf<Self>) -> Vec<RequestOf<Self>> {
        (self.machine_info().simpler)(request)
    }

    #[doc(hidden)]
    fn corrupt(&self, message: &MessageOf<Self>, value: u64) -> Option<MessageOf<Self>> {
        (self.machine_info().corrupt)(message, value)
    }

    #[doc(hidden)]
    fn planes(&self) -> &[&'static str] {
        self.machine_info().planes
    }

    #[doc(hidden)]
    fn copies(&self) -> Option<Copies<Self>> {
        self.machine_info().copies
    }
}

/// A request that can be written to logs, read and compared. Implemented for all types with these
/// traits.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the request of a simulated machine",
    label = "cannot be written to a log and read again",
    note = "write `#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]` above it"
)]
pub trait LoggedRequest: Serialize + DeserializeOwned + Eq {}

#[diagnostic::do_not_recommend]
impl<R: Serialize + DeserializeOwned + Eq> LoggedRequest for R {}

/// A request of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked<R> {
    /// Which client.
    pub client: u32,
    /// Time since the start.
    pub at: Duration,
    /// The receiver.
    pub node: NodeId,
    /// The request.
    pub request: R,
}
