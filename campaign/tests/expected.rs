//! `sometimes` properties and counters that a scenario expects, and that no seed reaches.

use std::ops::RangeInclusive;
use std::sync::atomic::AtomicBool;

use stormglass_campaign::{Options, Report, Trend, check};
use stormglass_machine::NodeId;
use stormglass_simulator::{Facts, Faults, Property, Scenario, World};

use crate::support::rumours::{repeats, rumours};
use crate::support::{
    Node, adds, assert_has, compared, has_run_with_own_seeds, message_of, nodes, only, options,
    run, run_with,
};

#[test]
#[ignore = "slow"]
fn a_sometimes_property_that_no_seed_shows_fails_the_campaign() {
    let scenario = rumours(repeats)
        .sometimes("a node is asked", |world, node| world.machine(node).value > 0)
        .sometimes("a node knows more than anybody said", |world, node| {
            world.machine(node).value > 1_000
        });
    let (few, _out) = run(&scenario, 0..200);
    assert!(few.passed, "{few}");
    let (report, _out) = run(&scenario, 0..1_000);
    assert!(!report.passed);
    assert_eq!(report.never_seen().collect::<Vec<_>>(), ["a node knows more than anybody said"]);
    assert!(report.sometimes["a node is asked"] > 100);
    let text = report.to_string();
    let first = "rumours: FAILED: nothing is violated, but never seen in 1000 seeds: a node knows \
                 more than anybody said";
    assert_eq!(text.lines().next(), Some(first));
}

#[test]
#[ignore = "slow"]
fn an_expected_counter_that_no_seed_raises_fails_the_campaign() {
    if has_run_with_own_seeds() {
        return;
    }
    let run = |seeds, scenario: &Expecting| run(scenario, seeds).0;
    let report = run(0..500, &Expecting::these(&["a crash", "a start"]));
    assert!(report.passed && report.unreached.is_empty(), "{report}");

    let more = Expecting::these(&["a crash", "a miracle"]);
    let failed = run(0..10_000, &more);
    assert!(!failed.passed, "{failed}");
    assert_eq!(failed.missed().collect::<Vec<_>>(), ["a miracle"]);
    assert!(failed.to_string().contains("NEVER REACHED: a miracle"), "{failed}");
    assert_has(&message_of(|| check(&more, 0..2_500)), &["never seen in 10000 seeds: a miracle"]);

    // These need not show everything.
    assert_eq!(run(7..8, &more).inconclusive().count(), 0, "a single seed");
    let few = run(0..500, &more);
    assert!(few.passed && few.inconclusive().eq([("a miracle", 10_000)]), "{few}");
    let planted = Expecting { planted: Some("bug"), ..Expecting::these(&["a miracle"]) };
    assert_eq!(run(0..100, &planted).inconclusive().count(), 0, "a planted bug may prevent it");
    static STOP: AtomicBool = AtomicBool::new(true);
    let (interrupted, _) = run_with(&more, Options { stop: &STOP, ..options(0..200, 2) });
    assert_eq!(interrupted.missed().count(), 0);
}

#[test]
fn seeds_that_miss_a_rare_state_by_chance_pass() {
    let scenario = nodes("lottery", 1, |node, _, env| node.value = env.rng().below(100))
        .settings(only(Faults::NONE))
        .sometimes("a node is lucky", |world, node| world.machine(node).value == 0);
    let reports = (0..400).step_by(20).map(|start| run(&scenario, start..start + 20).0);
    let unlucky = Vec::from_iter(reports.filter(|report| report.never_seen().count() > 0));
    assert!(unlucky.len() > 5, "{}", unlucky.len());
    unlucky.iter().for_each(|report| assert!(report.passed, "{report}"));
    assert_eq!(
        unlucky[0].verdict().to_string(),
        "lottery: passed, but no seed has reached this state, which may be chance: a node is lucky\n"
    );
    check(&scenario, unlucky[0].first_seed..unlucky[0].first_seed + 20);
}

#[test]
fn an_expected_counter_that_is_no_longer_raised_is_worse() {
    let (report, _) = run(&Expecting::these(&["a crash", "a start"]), 0..200);
    let mut lost = report.clone();
    lost.reached.retain(|name| name != "a start");
    lost.unreached.push("a start".to_owned());
    let trend = |then: &Report, now: &Report| compared(then, now, |_| {}).trend;
    assert_eq!(trend(&report, &lost), Trend::Worse);
    lost.facts.remove("a start");
    assert_eq!(trend(&lost, &report), Trend::Better);
    assert_eq!(trend(&lost, &lost), Trend::Same);
}

/// A scenario that expects these counters.
struct Expecting {
    expected: &'static [&'static str],
    planted: Option<&'static str>,
}

impl Expecting {
    fn these(expected: &'static [&'static str]) -> Self {
        Expecting { expected, planted: None }
    }
}

impl Scenario for Expecting {
    type Machine = Node;
    type Ghost = ();

    fn name(&self) -> &str {
        "expecting"
    }

    fn planted(&self) -> Option<&str> {
        self.planted
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        1..=1
    }

    fn machine(&self, _: NodeId, _: u32) -> Node {
        Node::new(adds)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }

    fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
        let crashed = world.ids().any(|node| world.crashes(node) > 0);
        facts.add("a crash", crashed.into());
        facts.add("a start", 1);
    }

    fn expected_facts(&self) -> Vec<String> {
        self.expected.iter().map(|name| (*name).to_owned()).collect()
    }
}
