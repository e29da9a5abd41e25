use std::ops::RangeInclusive;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use stormglass_machine::{FaultSwitch, Machine, NodeId, Rng, Time};

use crate::scenario::builder::{Checks, Draw, Receivers, Setup, Workload};
use crate::scenario::closures::Stored;
use crate::scenario::hooks::{AnyHooks, Hooks};
use crate::{
    Asked, Checker, Clients, Cluster, Event, Isolation, Knob, Knobs, LoggedRequest, MachineInfo,
    Property, Redundancy, Scenario, Settings, Verdict, World,
};

/// A scenario for tests of a few lines: all nodes have the same machine, and the only ghost state
/// is that of a [`Checker`], if there is one. For anything else, implement [`Scenario`].
///
/// The methods work in any order. Those that end in `_fn` take closures that capture values, such as a
/// parameter of the test.
///
/// ```
#[doc = include_str!("../example_machine.txt")]
/// let limit = 45;
/// let sums = Plain::new("sums", 3, |_| Sum { total: 0 })
///     .ask(5, |rng| rng.below(10))
///     .always_fn("totals stay small", move |world, node| {
///         ensure(world.machine(node).total <= limit, || "too large")
///     });
/// # assert_eq!(sums.properties().len(), 1);
/// ```
pub struct Plain<M: Machine<Request: LoggedRequest>, C: Checker<M> = ()> {
    setup: Setup,
    workload: Workload<M::Request>,
    checks: Checks<Self>,
    machine: Create<M>,
    tuned: Option<fn(NodeId, &Knobs) -> M>,
    /// Create the machines of the versions.
    versioned: Vec<Create<M>>,
    clients: Option<Clients<M>>,
    tolerates: Vec<Redundancy>,
    isolation: Option<&'static dyn Isolation>,
    info: MachineInfo<Self>,
}

/// The function that creates the machine of a node.
enum Create<M> {
    Pointer(fn(NodeId) -> M),
    Closure(Stored<dyn Fn(NodeId) -> M + Send + Sync>),
    Tuned(fn(NodeId, &Knobs) -> M),
}

impl<M> Create<M> {
    fn machine(&self, node: NodeId, knobs: &Knobs) -> M {
        match self {
            Create::Pointer(create) => create(node),
            Create::Closure(create) => create.0(node),
            Create::Tuned(create) => create(node, knobs),
        }
    }
}

impl<M: Machine<Request: LoggedRequest>> Plain<M> {
    /// Creates a scenario with this number of nodes. `machine` creates the machine of each. For a closure that captures
    /// values, use [`from_fn`](Plain::from_fn).
    // A stored closure needs `M: 'static`, which generic callers may lack. The compiler's error shows the line with the name.
    #[rustfmt::skip]
    pub fn new( // For a closure that captures values, use `Plain::from_fn`.
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Self {
        Plain::checked(name, nodes, machine)
    }

    /// Like [`new`](Plain::new), with a closure.
    pub fn from_fn(
        name: &'static str,
        nodes: u32,
        machine: impl Fn(NodeId) -> M + Send + Sync + 'static,
    ) -> Self {
        Plain::with(name, nodes, Create::Closure(AssertUnwindSafe(Box::new(machine))))
    }
}

impl<M: Machine<Request: LoggedRequest>, C: Checker<M>> Plain<M, C> {
    /// Creates a scenario with the ghost state and the properties of a [`Checker`].
    pub fn checked(name: &'static str, nodes: u32, machine: fn(NodeId) -> M) -> Self {
        Plain::with(name, nodes, Create::Pointer(machine))
    }

    fn with(name: &'static str, nodes: u32, machine: Create<M>) -> Self {
        Plain {
            setup: Setup::new(name, nodes),
            workload: Workload::default(),
            checks: Checks::new(C::properties()),
            machine,
            tuned: None,
            versioned: Vec::new(),
            clients: None,
            tolerates: Vec::new(),
            isolation: None,
            info: MachineInfo::default(),
        }
    }

    /// Adds knobs that seeds vary. `machine` creates the machines from their values, unless there are
    /// versions: see [`tuned_versions`](Plain::tuned_versions).
    #[must_use]
    pub fn tuned(mut self, knobs: impl Into<Vec<Knob>>, machine: fn(NodeId, &Knobs) -> M) -> Self {
        self.setup.knobs = knobs.into();
        Plain { tuned: Some(machine), ..self }
    }

    /// Lets nodes change to other versions of the machine; see [`Scenario::versions`]. `machines`
    /// has a function for each version. Nodes begin with the first.
    ///
    /// # Panics
    ///
    /// If there are more or fewer machines than names.
    #[must_use]
    pub fn versions(self, names: &'static [&'static str], machines: &[fn(NodeId) -> M]) -> Self {
        self.with_versions(names, machines.iter().copied().map(Create::Pointer).collect())
    }

    /// Like [`versions`](Plain::versions), for machines that read the knobs of [`tuned`](Plain::tuned).
    ///
    /// # Panics
    ///
    /// If there are more or fewer machines than names.
    #[must_use]
    pub fn tuned_versions(
        self,
        names: &'static [&'static str],
        machines: &[fn(NodeId, &Knobs) -> M],
    ) -> Self {
        self.with_versions(names, machines.iter().copied().map(Create::Tuned).collect())
    }

    fn with_versions(mut self, names: &[&'static str], versioned: Vec<Create<M>>) -> Self {
        let (named, created) = (names.len(), versioned.len());
        assert_eq!(named, created, "there are {named} versions, and machines for {created}");
        self.setup.versions = names.to_vec();
        Plain { versioned, ..self }
    }

    /// Lets clients send requests to random nodes at random times of the fault phase. `request`
    /// draws each.
    #[must_use]
    pub fn ask(self, times: u32, request: fn(&mut Rng) -> M::Request) -> Self {
        self.drawing(times, Draw::Any(request))
    }

    /// Like [`ask`](Plain::ask), for requests that must differ: `request` also gets the number of
    /// each, from 1.
    #[must_use]
    pub fn ask_numbered(self, times: u32, request: fn(u64, &mut Rng) -> M::Request) -> Self {
        self.drawing(times, Draw::Numbered(request))
    }

    /// Distributes the requests to `count` clients that wait for answers; see
    /// [`Scenario::clients`].
    ///
    /// # Panics
    ///
    /// If there is no client.
    #[must_use]
    pub fn clients(mut self, count: u32, clients: Clients<M>) -> Self {
        assert!(count > 0, "there is at least one client");
        self.workload.clients = Some(count);
        Plain { clients: Some(clients), ..self }
    }

    /// Lets each client ask the same node first, for all its requests.
    #[must_use]
    pub fn sticky(mut self) -> Self {
        self.workload.receivers = Receivers::Sticky;
        self
    }

    /// Adds a property that holds after every event; see [`Property::always`].
    #[must_use]
    pub fn always(
        self,
        name: &'static str,
        check: fn(&World<'_, Self>, NodeId) -> Verdict,
    ) -> Self {
        self.property(Property::always(name, check))
    }

    /// Adds a property that holds at the end of the run; see [`Property::finally`].
    #[must_use]
    pub fn finally(self, name: &'static str, check: fn(&World<'_, Self>) -> Verdict) -> Self {
        self.property(Property::finally(name, check))
    }

    /// Adds a state that some seed reaches; see [`Property::sometimes`].
    #[must_use]
    pub fn sometimes(
        self,
        name: &'static str,
        check: fn(&World<'_, Self>, NodeId) -> bool,
    ) -> Self {
        self.property(Property::sometimes(name, check))
    }

    /// Adds a property that holds within a time after the fault phase; see
    /// [`Property::eventually`].
    #[must_use]
    pub fn eventually(
        self,
        name: &'static str,
        within: Duration,
        check: fn(&World<'_, Self>) -> Verdict,
    ) -> Self {
        self.property(Property::eventually(name, within, check))
    }

    /// Sets the digest of a machine's state; see [`MachineInfo::fingerprint`].
    #[must_use]
    pub fn fingerprint(self, fingerprint: fn(&M, Time) -> u64) -> Self {
        Plain { info: MachineInfo { fingerprint: Some(fingerprint), ..self.info }, ..self }
    }

    /// Sets the planes of the network that can fail alone; see [`MachineInfo::planes`].
    #[must_use]
    pub fn planes(self, planes: &'static [&'static str]) -> Self {
        Plain { info: MachineInfo { planes, ..self.info }, ..self }
    }

    /// Sets the function that corrupts messages; see [`MachineInfo::corrupt`].
    #[must_use]
    pub fn corrupt(self, corrupt: fn(&M::Message, u64) -> Option<M::Message>) -> Self {
        Plain { info: MachineInfo { corrupt, ..self.info }, ..self }
    }

    /// Lets `losable` of these nodes lose durable data; see [`Scenario::tolerates`].
    #[must_use]
    pub fn tolerates(mut self, holders: &[NodeId], losable: u32) -> Self {
        self.tolerates.push(Redundancy { holders: holders.to_vec(), losable });
        self
    }

    /// Sets the description of a machine for stories; see [`MachineInfo::describe`].
    #[must_use]
    pub fn describe(self, describe: fn(&M) -> String) -> Self {
        Plain { info: MachineInfo { describe, ..self.info }, ..self }
    }

    /// Runs each seed in a process of its own; see [`Scenario::isolation`].
    #[must_use]
    pub fn isolation(self, isolation: &'static dyn Isolation) -> Self {
        Plain { isolation: Some(isolation), ..self }
    }

    /// The shared methods call this after a change. Only programs derive values from their options.
    fn replanned(self) -> Self {
        self
    }

    crate::builder_methods!(M::Request, ask_fn, always_fn, finally_fn, sometimes_fn, eventually_fn);
}

impl<M: Machine<Request: LoggedRequest>, C: Checker<M>> Scenario for Plain<M, C> {
    type Machine = M;
    type Ghost = C;

    crate::scenario_methods!();

    fn requests(&self, count: u32, rng: &mut Rng, asked: &mut Vec<Asked<M::Request>>) {
        self.workload.requests(&self.setup.settings, count, rng, asked);
    }

    fn observe(&self, checker: &mut C, cluster: &Cluster<M>, event: Event<'_, M>) {
        checker.observe(cluster, event);
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        self.setup.nodes..=self.setup.nodes
    }

    fn machine(&self, node: NodeId, _: u32) -> M {
        self.machine.machine(node, &Knobs::default())
    }

    fn tuned_machine(&self, node: NodeId, _: u32, knobs: &Knobs) -> M {
        self.tuned.map_or_else(|| self.machine.machine(node, knobs), |tuned| tuned(node, knobs))
    }

    fn versioned_machine(&self, version: usize, node: NodeId, _: u32, knobs: &Knobs) -> M {
        self.versioned[version].machine(node, knobs)
    }

    fn settings(&self) -> Settings {
        self.setup.settings.clone()
    }

    fn clients(&self) -> Option<Clients<M>> {
        self.clients
    }

    fn machine_info(&self) -> MachineInfo<Self> {
        MachineInfo { simpler: self.workload.simpler, copies: None, ..self.info }
    }

    fn tolerates(&self, _: u32) -> Vec<Redundancy> {
        self.tolerates.clone()
    }

    fn isolation(&self) -> Option<&dyn Isolation> {
        self.isolation
    }
}

impl<M: Machine<Request: LoggedRequest>, C: Checker<M>> AnyHooks for Plain<M, C> {
    crate::hook_methods!();

    fn aims_by_default(&self) -> bool {
        true
    }

    fn has_movable_requests(&self) -> bool {
        matches!(self.workload.receivers, Receivers::Random) && self.workload.burst.is_none()
    }
}

impl<M: Machine<Request: LoggedRequest>, C: Checker<M>> Hooks<Self> for Plain<M, C> {}
