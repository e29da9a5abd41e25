use std::ops::RangeInclusive;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use stormglass_machine::{Dice, FaultSwitch, Machine, NodeId, Time};

use crate::scenario::closures::Stored;
use crate::{
    Asked, Checker, Clients, Closures, Cluster, Event, Isolation, Knob, Knobs, LoggedRequest,
    MachineInfo, Property, Redundancy, Scenario, Settings, Verdict, World,
};

/// A scenario for tests of a few lines: all nodes have the same machine, and the only ghost state
/// is that of a [`Checker`], if there is one. For anything else, implement [`Scenario`].
///
/// The methods that end in `_fn` take closures that capture values, such as a parameter of the test.
pub struct Plain<M: Machine<Request: LoggedRequest>, C: Checker<M> = ()> {
    name: &'static str,
    nodes: RangeInclusive<u32>,
    machine: Create<M>,
    knobs: Vec<Knob>,
    tuned: Option<fn(NodeId, &Knobs) -> M>,
    versions: &'static [&'static str],
    /// Create the machines of these versions.
    versioned: Vec<fn(NodeId) -> M>,
    ask: Questions<M>,
    clients: Option<(u32, Clients<M>)>,
    /// Each client has a node of its own.
    sticky: bool,
    properties: Vec<Property<Self>>,
    closures: Closures<Self>,
    settings: Settings,
    switches: Vec<FaultSwitch>,
    domains: fn(u32) -> Vec<Vec<NodeId>>,
    core: Option<u32>,
    recoverable: fn(&World<'_, Self>) -> bool,
    settled: fn(&World<'_, Self>) -> bool,
    tolerates: Vec<Redundancy>,
    isolation: Option<&'static dyn Isolation>,
    info: MachineInfo<Self>,
    /// An `always` property is not one of the checker.
    has_own: bool,
}

/// The function that creates the machine of a node.
enum Create<M> {
    Pointer(fn(NodeId) -> M),
    Closure(Stored<dyn Fn(NodeId) -> M + Send + Sync>),
}

/// The requests of a scenario.
struct Questions<M: Machine> {
    /// Number of requests in the fault phase.
    times: u32,
    /// Number of requests after it.
    later: u32,
    /// Number of requests in a burst.
    burst: u32,
    draw: Draw<M>,
}

/// The function that draws a request.
enum Draw<M: Machine> {
    Nothing,
    Any(fn(&mut Dice) -> M::Request),
    /// It gets the number of the request, from 1.
    Numbered(fn(u64, &mut Dice) -> M::Request),
    Closure(DrawClosure<M::Request>),
}

type DrawClosure<R> = Stored<dyn Fn(&mut Dice) -> R + Send + Sync>;

/// The requests after the faults are sent within this time.
const SOON: Duration = Duration::from_secs(1);

impl<M: Machine<Request: LoggedRequest>> Plain<M> {
    /// Creates a scenario with this number of nodes. `machine` creates the machine of each.
    pub fn new(name: &'static str, nodes: u32, machine: fn(NodeId) -> M) -> Self {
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
            name,
            nodes: nodes..=nodes,
            machine,
            knobs: Vec::new(),
            tuned: None,
            versions: &[],
            versioned: Vec::new(),
            ask: Questions { times: 0, later: 0, burst: 1, draw: Draw::Nothing },
            clients: None,
            sticky: false,
            properties: C::properties(),
            closures: Closures::default(),
            settings: Settings::default(),
            switches: Vec::new(),
            domains: |_| Vec::new(),
            core: None,
            recoverable: |_| true,
            settled: |_| false,
            tolerates: Vec::new(),
            isolation: None,
            info: MachineInfo::default(),
            has_own: false,
        }
    }

    /// Adds knobs that seeds vary. `machine` creates the machines from their values.
    #[must_use]
    pub fn tuned(self, knobs: impl Into<Vec<Knob>>, machine: fn(NodeId, &Knobs) -> M) -> Self {
        Plain { knobs: knobs.into(), tuned: Some(machine), ..self }
    }

    /// Lets nodes change to other versions of the machine; see [`Scenario::versions`]. `machines`
    /// has a function for each version. Nodes begin with the first.
    ///
    /// # Panics
    ///
    /// If there are more or fewer machines than names.
    #[must_use]
    pub fn versions(self, names: &'static [&'static str], machines: &[fn(NodeId) -> M]) -> Self {
        let (named, created) = (names.len(), machines.len());
        assert_eq!(named, created, "there are {named} versions, and machines for {created}");
        Plain { versions: names, versioned: machines.to_vec(), ..self }
    }

    /// Lets clients send requests to random nodes at random times of the fault phase. `request`
    /// draws each.
    #[must_use]
    pub fn ask(self, times: u32, request: fn(&mut Dice) -> M::Request) -> Self {
        Plain { ask: Questions { times, draw: Draw::Any(request), ..self.ask }, ..self }
    }

    /// Like [`ask`](Plain::ask), with a closure.
    #[must_use]
    pub fn ask_fn(
        self,
        times: u32,
        request: impl Fn(&mut Dice) -> M::Request + Send + Sync + 'static,
    ) -> Self {
        let draw = Draw::Closure(AssertUnwindSafe(Box::new(request)));
        Plain { ask: Questions { times, draw, ..self.ask }, ..self }
    }

    /// Like [`ask`](Plain::ask), for requests that must differ: `request` also gets the number of
    /// each, from 1.
    #[must_use]
    pub fn ask_numbered(self, times: u32, request: fn(u64, &mut Dice) -> M::Request) -> Self {
        Plain { ask: Questions { times, draw: Draw::Numbered(request), ..self.ask }, ..self }
    }

    /// Adds requests in the first second of the recovery phase.
    #[must_use]
    pub fn ask_later(self, times: u32) -> Self {
        Plain { ask: Questions { later: times, ..self.ask }, ..self }
    }

    /// Sends the requests of the fault phase in bursts of this size, so that they overlap. A burst
    /// lasts for at most four latencies.
    ///
    /// # Panics
    ///
    /// If the size is 0.
    #[must_use]
    pub fn bursts(self, size: u32) -> Self {
        assert!(size > 0, "a burst has at least one request");
        Plain { ask: Questions { burst: size, ..self.ask }, ..self }
    }

    /// Sets the requests that the shrinker tries in place of one; see [`MachineInfo::simpler`].
    #[must_use]
    pub fn simpler(self, simpler: fn(&M::Request) -> Vec<M::Request>) -> Self {
        Plain { info: MachineInfo { simpler, ..self.info }, ..self }
    }

    /// Distributes the requests to `count` clients that wait for answers; see
    /// [`Scenario::clients`].
    ///
    /// # Panics
    ///
    /// If there is no client.
    #[must_use]
    pub fn clients(self, count: u32, clients: Clients<M>) -> Self {
        assert!(count > 0, "there is at least one client");
        Plain { clients: Some((count, clients)), ..self }
    }

    /// Lets each client ask the same node first, for all its requests.
    #[must_use]
    pub fn sticky(self) -> Self {
        Plain { sticky: true, ..self }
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

    /// Like [`always`](Plain::always), with a closure.
    #[must_use]
    pub fn always_fn(
        mut self,
        name: &'static str,
        check: impl Fn(&World<'_, Self>, NodeId) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.always(name, check);
        self.property(property)
    }

    /// Like [`finally`](Plain::finally), with a closure.
    #[must_use]
    pub fn finally_fn(
        mut self,
        name: &'static str,
        check: impl Fn(&World<'_, Self>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.finally(name, check);
        self.property(property)
    }

    /// Like [`sometimes`](Plain::sometimes), with a closure.
    #[must_use]
    pub fn sometimes_fn(
        mut self,
        name: &'static str,
        check: impl Fn(&World<'_, Self>, NodeId) -> bool + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.sometimes(name, check);
        self.property(property)
    }

    /// Like [`eventually`](Plain::eventually), with a closure.
    #[must_use]
    pub fn eventually_fn(
        mut self,
        name: &'static str,
        within: Duration,
        check: impl Fn(&World<'_, Self>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        let property = self.closures.eventually(name, within, check);
        self.property(property)
    }

    /// Sets the number of nodes that must be enough for liveness; see [`Scenario::core`].
    #[must_use]
    pub fn core(self, size: u32) -> Self {
        Plain { core: Some(size), ..self }
    }

    /// Sets the digest of a machine's state; see [`MachineInfo::fingerprint`].
    #[must_use]
    pub fn fingerprint(self, fingerprint: fn(&M, Time) -> u64) -> Self {
        Plain { info: MachineInfo { fingerprint: Some(fingerprint), ..self.info }, ..self }
    }

    /// Sets the function that recognises unrecoverable clusters; see [`Scenario::recoverable`].
    #[must_use]
    pub fn recoverable(self, recoverable: fn(&World<'_, Self>) -> bool) -> Self {
        Plain { recoverable, ..self }
    }

    /// Lets runs end early once nothing more can happen; see [`Scenario::settled`].
    #[must_use]
    pub fn settled(self, settled: fn(&World<'_, Self>) -> bool) -> Self {
        Plain { settled, ..self }
    }

    /// Sets the settings.
    #[must_use]
    pub fn settings(self, settings: Settings) -> Self {
        Plain { settings, ..self }
    }

    /// Switches a fault family on or off, as in `switch(SHORT_WRITE.off())`; see
    /// [`Scenario::fault_switches`].
    #[must_use]
    pub fn switch(mut self, switch: FaultSwitch) -> Self {
        self.switches.push(switch);
        self
    }

    /// Sets the planes of the network that can fail alone; see [`MachineInfo::planes`].
    #[must_use]
    pub fn planes(self, planes: &'static [&'static str]) -> Self {
        Plain { info: MachineInfo { planes, ..self.info }, ..self }
    }

    /// Sets the failure domains; see [`Scenario::domains`].
    #[must_use]
    pub fn domains(self, domains: fn(u32) -> Vec<Vec<NodeId>>) -> Self {
        Plain { domains, ..self }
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

    /// Adds a property.
    #[must_use]
    pub fn property(mut self, property: Property<Self>) -> Self {
        self.has_own |= property.is_always();
        self.properties.push(property);
        self
    }
}

impl<M: Machine<Request: LoggedRequest>, C: Checker<M>> Scenario for Plain<M, C> {
    type Machine = M;
    type Ghost = C;

    fn name(&self) -> &str {
        self.name
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        self.nodes.clone()
    }

    fn machine(&self, node: NodeId, _: u32) -> M {
        match &self.machine {
            Create::Pointer(create) => create(node),
            Create::Closure(create) => create.0(node),
        }
    }

    fn knobs(&self) -> Vec<Knob> {
        self.knobs.clone()
    }

    fn tuned_machine(&self, node: NodeId, count: u32, knobs: &Knobs) -> M {
        match self.tuned {
            Some(machine) => machine(node, knobs),
            None => self.machine(node, count),
        }
    }

    fn versions(&self) -> &[&'static str] {
        self.versions
    }

    fn versioned_machine(&self, version: usize, node: NodeId, _: u32, _: &Knobs) -> M {
        self.versioned[version](node)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.properties.clone()
    }

    fn closures(&self) -> Option<&Closures<Self>> {
        Some(&self.closures)
    }

    fn settings(&self) -> Settings {
        self.settings.clone()
    }

    fn fault_switches(&self) -> Vec<FaultSwitch> {
        self.switches.clone()
    }

    fn clients(&self) -> Option<Clients<M>> {
        self.clients.map(|(_, clients)| clients)
    }

    fn machine_info(&self) -> MachineInfo<Self> {
        MachineInfo { copies: None, ..self.info }
    }

    fn domains(&self, count: u32) -> Vec<Vec<NodeId>> {
        (self.domains)(count)
    }

    fn core(&self, _: u32) -> Option<u32> {
        self.core
    }

    fn recoverable(&self, world: &World<'_, Self>) -> bool {
        (self.recoverable)(world)
    }

    fn settled(&self, world: &World<'_, Self>) -> bool {
        (self.settled)(world)
    }

    fn tolerates(&self, _: u32) -> Vec<Redundancy> {
        self.tolerates.clone()
    }

    fn isolation(&self) -> Option<&dyn Isolation> {
        self.isolation
    }

    fn observe(&self, checker: &mut C, cluster: &Cluster<M>, event: Event<'_, M>) {
        checker.observe(cluster, event);
    }

    fn has_findings(&self, checker: &C) -> bool {
        self.has_own || checker.has_findings()
    }

    fn requests(&self, count: u32, rng: &mut Dice, asked: &mut Vec<Asked<M::Request>>) {
        let Questions { times, later, burst, draw } = &self.ask;
        let Settings { storm, latency, .. } = self.settings;
        let mut begun = Duration::ZERO;
        for number in 0..times + later {
            let (start, span) = match number < *times {
                true if number % burst == 0 => (Duration::ZERO, storm),
                true => (begun, (latency * 4).min(storm - begun)),
                false => (storm, SOON),
            };
            let at = start + Duration::from_millis(rng.below(span.as_millis() as u64 + 1));
            if number % burst == 0 {
                begun = at;
            }
            let node = NodeId(rng.below(u64::from(count)) as u32);
            let request = match draw {
                Draw::Nothing => return,
                Draw::Any(draw) => draw(rng),
                Draw::Closure(draw) => draw.0(rng),
                Draw::Numbered(draw) => draw(u64::from(number) + 1, rng),
            };
            let client = self.clients.map_or(0, |(count, _)| rng.below(u64::from(count)) as u32);
            let node = if self.sticky { NodeId(client % count) } else { node };
            asked.push(Asked { client, at, node, request });
        }
    }
}
