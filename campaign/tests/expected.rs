//! Counters that a scenario expects, and that no seed raises.

use std::num::NonZeroUsize;
use std::ops::RangeInclusive;
use std::panic::catch_unwind;
use std::sync::atomic::AtomicBool;

use stormglass_campaign::{Options, Report, Trend, campaign, check, compare};
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Facts, Faults, Plain, Property, Scenario, Settings, World};
use tempfile::{TempDir, tempdir};

/// Is lucky in 1 start of 100.
#[derive(Default)]
struct Gambler {
    is_lucky: bool,
}

impl Machine for Gambler {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, _: Input<Self>, env: &mut Env<Self>) {
        self.is_lucky = env.rng().below(100) == 0;
    }

    fn state(&self) -> &'static str {
        "Idle"
    }
}

fn options(jobs: usize, out: &TempDir) -> Options {
    let jobs = NonZeroUsize::new(jobs).expect("some");
    Options { jobs, out: out.path().to_owned(), ..Options::new(0..200) }
}

#[test]
fn an_expected_counter_that_no_seed_raises_fails_the_campaign() {
    let out = tempdir().expect("a folder");
    let run =
        |seeds, scenario: &Expecting| campaign(scenario, &Options { seeds, ..options(2, &out) });
    let report = run(0..500, &Expecting::these(&["a crash", "a start"]));
    assert!(report.passed && report.unreached.is_empty(), "{report}");

    let more = Expecting::these(&["a crash", "a miracle"]);
    let failed = run(0..10_000, &more);
    assert!(!failed.passed, "{failed}");
    assert_eq!(failed.missed().collect::<Vec<_>>(), ["a miracle"]);
    assert!(failed.to_string().contains("NEVER REACHED: a miracle"), "{failed}");
    let panicked = catch_unwind(|| check(&more, 0..2_500)).expect_err("it fails");
    let text = panicked.downcast_ref::<String>().expect("a panic has a message");
    assert!(text.contains("never seen in 10000 seeds: a miracle"), "{text}");

    // These need not show everything.
    assert_eq!(run(7..8, &more).inconclusive().count(), 0, "a single seed");
    let few = run(0..500, &more);
    assert!(few.passed && few.inconclusive().eq([("a miracle", 10_000)]), "{few}");
    let planted = Expecting { planted: Some("bug"), ..Expecting::these(&["a miracle"]) };
    assert_eq!(run(0..100, &planted).inconclusive().count(), 0, "a planted bug may prevent it");
    static STOP: AtomicBool = AtomicBool::new(true);
    let interrupted = campaign(&more, &Options { stop: &STOP, ..options(2, &out) });
    assert_eq!(interrupted.missed().count(), 0);
}

#[test]
fn seeds_that_miss_a_rare_state_by_chance_pass() {
    let scenario = Plain::new("lottery", 1, |_| Gambler::default())
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .sometimes("a node is lucky", |world, node| world.machine(node).is_lucky);
    let out = tempdir().expect("a folder");
    let run =
        |start| campaign(&scenario, &Options { seeds: start..start + 20, ..options(1, &out) });
    let reports = (0..400).step_by(20).map(run);
    let unlucky = Vec::from_iter(reports.filter(|report| report.never_seen().count() > 0));
    assert!(unlucky.len() > 5, "{}", unlucky.len());
    unlucky.iter().for_each(|report| assert!(report.passed, "{report}"));
    assert_eq!(
        unlucky[0].verdict().to_string(),
        "lottery: passed; not seen, which may be chance in fewer than 1000 seeds: a node is lucky\n"
    );
    check(&scenario, unlucky[0].first_seed..unlucky[0].first_seed + 20);
}

#[test]
fn an_expected_counter_that_is_no_longer_raised_is_worse() {
    let out = tempdir().expect("a folder");
    let report = campaign(&Expecting::these(&["a crash", "a start"]), &options(2, &out));
    let mut lost = report.clone();
    lost.reached.retain(|name| name != "a start");
    lost.unreached.push("a start".to_owned());
    let trend = |then: &Report, now: &Report| {
        let then = serde_json::to_string(then).expect("a report is JSON");
        compare(&serde_json::from_str(&then).expect("it was a report"), now).trend
    };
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
    type Machine = Gambler;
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

    fn machine(&self, _: NodeId, _: u32) -> Gambler {
        Gambler::default()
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
