use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{
    Asked, Attempt, Clients, Cluster, Event, Facts, Fate, Faults, Knob, Knobs, MachineInfo,
    Property, Reply, Scenario, Settings, World,
};
use stormglass_workflow::{Bug, Config, Node, Phase, Planted, Request, Response, Worker, site};

use super::example::{Example, OwnBug};
use super::ghost::{Ghost, SYSTEM, WORKER, pair_name};
use super::options;
use super::print::queued;
use super::properties;

/// The scenario of a workflow: a worker, an unreliable external system, and a few clients.
pub struct Flow<E: Example> {
    /// The planted bug.
    pub planted: Option<Plant<E::Bug>>,
    has_options: bool,
    example: PhantomData<fn() -> E>,
}

/// A planted bug.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Plant<B> {
    /// A bug of the runtime.
    Runtime(Bug),
    /// A mistake in the user's state machine or in its external system.
    Own(B),
}

impl<B: OwnBug> Plant<B> {
    /// The name, for command lines and logs.
    pub fn name(self) -> &'static str {
        match self {
            Plant::Runtime(bug) => bug.name(),
            Plant::Own(bug) => bug.name(),
        }
    }

    /// The mistake, in one sentence.
    pub fn description(self) -> &'static str {
        match self {
            Plant::Runtime(bug) => bug.description(),
            Plant::Own(bug) => bug.description(),
        }
    }
}

const FAULT_PHASE: Duration = Duration::from_secs(5);
const CLIENTS: u64 = 3;

impl<E: Example> Flow<E> {
    /// Creates the scenario, with a bug if there is one.
    pub fn new(planted: Option<Plant<E::Bug>>) -> Self {
        Flow { planted, has_options: false, example: PhantomData }
    }

    /// Creates the scenario in which knobs vary every option of the runtime. More clients send
    /// bursts of requests, with and without sessions, and repeat them. Corrupted answers of the
    /// external system arrive with other results.
    pub fn with_options() -> Self {
        Flow { has_options: true, ..Flow::new(None) }
    }

    fn own_bug(&self) -> Option<E::Bug> {
        match self.planted {
            Some(Plant::Own(bug)) => Some(bug),
            _ => None,
        }
    }

    fn config(&self, knobs: &Knobs) -> Config {
        let planted = match self.planted {
            Some(Plant::Runtime(bug)) => Planted::new(bug),
            _ => Planted::default(),
        };
        Config {
            queue: knobs.get("queue") as usize,
            window: knobs.get("window") as usize,
            answer_timeout: Duration::from_millis(knobs.get("answer timeout ms")),
            planted,
            ..if self.has_options { options::config(knobs) } else { Config::default() }
        }
    }

    fn node(&self, node: NodeId, config: Config) -> Node<E> {
        match node {
            WORKER => Node::worker(E::initial(self.own_bug()), config),
            _ => Node::system(E::external(self.own_bug()), &config),
        }
    }
}

impl<E: Example> Scenario for Flow<E> {
    type Machine = Node<E>;
    type Ghost = Ghost<E>;

    fn name(&self) -> &str {
        if self.has_options { E::WITH_OPTIONS } else { E::NAME }
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        2..=2
    }

    fn machine(&self, node: NodeId, _count: u32) -> Node<E> {
        self.node(node, Config::default())
    }

    fn tuned_machine(&self, node: NodeId, _count: u32, knobs: &Knobs) -> Node<E> {
        self.node(node, self.config(knobs))
    }

    fn knobs(&self) -> Vec<Knob> {
        let mut knobs = vec![
            Knob::one_of("queue", 16, [4, 1]),
            Knob::one_of("window", 8, [2, 1]),
            Knob::one_of("answer timeout ms", 30, [500, 100, 5]),
        ];
        if self.has_options {
            knobs.extend(options::knobs());
        }
        knobs
    }

    fn sites(&self) -> Vec<&'static str> {
        let is_reached = |site: &&str| match *site {
            site::SLOW_READ | site::STALLS => E::AWAITS_STORE,
            site::COMPLETION_CONFLICT => E::IS_TRACKED,
            _ => true,
        };
        site::ALL.into_iter().filter(is_reached).collect()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut all = properties::all();
        if self.has_options {
            all.extend(properties::with_options());
        }
        all
    }

    fn settings(&self) -> Settings {
        Settings {
            latency: Duration::from_millis(5),
            flush: Duration::from_millis(1),
            storm: FAULT_PHASE,
            calm: properties::BOUND + Duration::from_secs(1),
            max_events: 50_000,
            faults: Faults::ALL,
            ..Settings::default()
        }
    }

    fn requests(&self, _count: u32, rng: &mut Rng, asked: &mut Vec<Asked<Request<E::Input>>>) {
        if self.has_options {
            return options::requests::<E>(FAULT_PHASE, rng, asked);
        }
        let most = 4 << rng.below(5);
        for _ in 0..rng.within(1..=most) {
            let client = rng.below(CLIENTS) as u32;
            let latest = FAULT_PHASE.as_millis() as u64 >> rng.below(3);
            let at = Duration::from_millis(rng.below(latest));
            asked.push(Asked { client, at, node: WORKER, request: options::request::<E>(rng) });
        }
    }

    fn clients(&self) -> Option<Clients<Node<E>>> {
        let clients = Clients::new(|_, response| match response {
            Response::Consumed { .. } => Reply::Done,
            Response::Busy => Reply::Elsewhere(None),
            Response::Elsewhere(node) => Reply::Elsewhere(Some(*node)),
            Response::Stale => Reply::Failed,
        });
        let stamp = |attempt: Attempt, request: &Request<E::Input>| {
            request.clone().in_session(attempt.client.into(), attempt.nth.into())
        };
        let clients = clients.repeat(|_| true).timeout(Duration::from_millis(300));
        Some(match self.has_options {
            // Clients that are always rejected give up well within the recovery phase.
            true => clients.stamp(options::stamp).pause(Duration::from_millis(20)).attempts(8),
            false => clients.stamp(stamp),
        })
    }

    fn machine_info(&self) -> MachineInfo<Self> {
        let simpler = |request: &Request<E::Input>| {
            let inputs = E::simpler(&request.input).into_iter();
            inputs.map(|input| Request { session: request.session, input }).collect()
        };
        let info = MachineInfo { describe, simpler, ..MachineInfo::default() };
        match self.has_options {
            true => MachineInfo { corrupt: options::contradict::<E>, ..info },
            false => info,
        }
    }

    fn observe(&self, ghost: &mut Ghost<E>, cluster: &Cluster<Node<E>>, event: Event<'_, Node<E>>) {
        match event {
            Event::Started { node: WORKER } => ghost.config = self.config(cluster.knobs()),
            Event::Fated { from: SYSTEM, fate: Fate::Corrupted { .. }, .. } => {
                ghost.is_misled = self.has_options;
            }
            _ => {}
        }
        ghost.observe(cluster, event);
    }

    fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
        world.ghost().facts(facts);
    }

    fn expected_facts(&self) -> Vec<String> {
        let pairs = if self.has_options { Vec::new() } else { E::pairs() };
        pairs.into_iter().map(pair_name).collect()
    }

    fn planted(&self) -> Option<&str> {
        self.planted.map(Plant::name)
    }
}

fn describe<E: Example>(node: &Node<E>) -> String {
    match (node.as_worker(), node.as_system()) {
        (Some(worker), _) => describe_worker(worker),
        (None, Some(system)) => format!("ledger {:?}", system.ledger()),
        (None, None) => String::new(),
    }
}

/// The state of a worker for the stories of failures.
fn describe_worker<E: Example>(worker: &Worker<E>) -> String {
    let unfinished = worker.outstanding().iter().map(|(id, _, phase)| {
        let phase = match phase {
            Phase::Waiting(_) => "waits",
            Phase::UnderWay(_) => "is under way",
            Phase::Answered => "is answered",
        };
        format!("{id:?} {phase}")
    });
    // Empty lists are printed: a story does not show a clause that disappears.
    let unfinished = match E::IS_TRACKED {
        true => format!(", unfinished [{}]", unfinished.collect::<Vec<_>>().join(", ")),
        false => String::new(),
    };
    let (state, queue) = (E::describe(worker.committed()), queued(worker.waiting()));
    format!("{} committed, state {state}{unfinished}, queue {queue}", worker.number())
}
