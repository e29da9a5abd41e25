//! A repair uses only faults that the scenario allows. A replay confirms a fix only if its faults still occur.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_replay::{Verdict, log_of, repair, replay};
use stormglass_simulator::internal::strategy::{Limits, NodeFaults, Strategy};
use stormglass_simulator::internal::{AnyHooks, Hooks, USUAL_START_DATE};
use stormglass_simulator::{Crash, Deviation, Faults, Property, Scenario, Settings, World, ensure};

/// Must remember its first start. It never flushes.
struct Node {
    writes: bool,
    remembers: bool,
}

impl Machine for Node {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {
        self.remembers = true;
    }

    fn step(&mut self, _: Input<Self>, env: &mut Env<'_, Self>) {
        self.remembers |= env.wall() == USUAL_START_DATE;
        if self.writes {
            env.write(());
        }
    }

    fn state(&self) -> &'static str {
        "Running"
    }
}

#[derive(Default)]
struct Pair {
    writes: [bool; 2],
    lose_unflushed: bool,
    strategy: Option<Strategy>,
}

impl Scenario for Pair {
    type Machine = Node;
    type Ghost = ();

    fn name(&self) -> &'static str {
        "pair"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        2..=2
    }

    fn machine(&self, node: NodeId, _: u32) -> Node {
        Node { writes: self.writes[node.index()], remembers: false }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("nodes remember", |world: &World<'_, Self>, node| {
            ensure(world.machine(node).remembers, String::new)
        })]
    }

    fn settings(&self) -> Settings {
        let faults = Faults { lose_unflushed: self.lose_unflushed, ..Faults::ALL };
        Settings { faults, ..Settings::default() }
    }

    fn hooks(&self) -> &dyn Hooks<Self> {
        self
    }
}

impl AnyHooks for Pair {
    fn strategy(&self) -> Option<&Strategy> {
        self.strategy.as_ref()
    }
}

impl Hooks<Pair> for Pair {}

/// True if a repair finds the violation again that a kill of node 0 has caused.
fn fails_again(fixed: &Pair) -> bool {
    let (nodes, second) = (vec![NodeId(0)], Duration::from_secs(1));
    let kill = Crash { nodes, at: second, after_effects: None, down: second, lose: 0 };
    let log = log_of(&Pair::default(), 0, vec![Deviation::Crash(kill)]).expect("it forgets");
    repair(fixed, &log, &|_| true).log.is_some()
}

fn limited(nodes: [NodeFaults; 2]) -> Strategy {
    Strategy { limits: Limits { nodes: nodes.into(), ..Limits::default() }, ..Strategy::default() }
}

#[test]
fn a_kill_becomes_a_power_failure_only_where_that_is_allowed() {
    let fixed = |lose_unflushed, strategy| Pair { writes: [true; 2], lose_unflushed, strategy };
    assert!(fails_again(&fixed(true, None)));
    assert!(!fails_again(&fixed(false, None)));
    let faults = Faults { lose_unflushed: false, ..Faults::ALL };
    let with_battery = NodeFaults { faults, ..NodeFaults::ALL };
    assert!(!fails_again(&fixed(true, Some(limited([with_battery, NodeFaults::ALL])))));
}

#[test]
fn a_crash_does_not_move_to_a_node_that_is_spared() {
    let fixed = |other| {
        let strategy = Some(limited([NodeFaults::ALL, other]));
        Pair { writes: [true, false], strategy, ..Pair::default() }
    };
    assert!(fails_again(&fixed(NodeFaults::ALL)));
    assert!(!fails_again(&fixed(NodeFaults::OF_TEST)));
}

#[test]
fn a_replay_that_passes_without_its_fault_is_inconclusive() {
    let (nodes, at) = (vec![NodeId(0)], Duration::from_secs(1));
    let kill = Crash { nodes, at, after_effects: None, down: at, lose: 0 };
    let (silent, writing) = (Pair::default(), Pair { writes: [true; 2], ..Pair::default() });
    let reason = |broken: &Pair, crash: Crash, fixed: &Pair| {
        let request =
            Deviation::Request { client: 0, nth: 0, at: 3 * at, node: NodeId(0), request: 7 };
        let log = log_of(broken, 0, vec![request, Deviation::Crash(crash)]).expect("it forgets");
        let replayed = replay(fixed, &log);
        assert_eq!(replayed.verdict, Verdict::Absent);
        replayed.timeline.inconclusive().map(str::to_owned)
    };
    assert_eq!(reason(&silent, kill.clone(), &writing), None);
    // This power failure waits for a write, which the new code does not make.
    let before_write = Crash { after_effects: Some(0), lose: 9, ..kill };
    let reason = reason(&writing, before_write, &silent).expect("it confirms nothing");
    assert!(reason.contains("node 0 crashes"), "{reason}");
}
