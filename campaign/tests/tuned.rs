//! A bug that needs a knob and a buggify point: found, shrunk to these, and counted.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_campaign::{Options, Trend};
use stormglass_machine::{Env, Input, NodeId};
use stormglass_replay::{Verdict, log_of, replay, script};
use stormglass_simulator::{
    Deviation, Knob, Knobs, Property, Scenario, Script, SiteFires, Tuned, ensure,
};

use crate::support::{
    Node, TICK, assert_has, compared, exact_log, only_failure, run, run_with, written,
};

const GROWS: &str = "the table grows early";
const SHRINKS: &str = "the table shrinks early";
const LIMIT: &str = "table size";

/// Doubles its value, the size of a table, which must not exceed a hundred.
fn grows(table: &mut Node, _: Input<Node>, env: &mut Env<'_, Node>) {
    env.set_timer(TICK, Duration::from_secs(1));
    if env.sometimes_here(GROWS) {
        table.value *= 2;
    }
    if table.value > 1_000_000 && env.sometimes_here(SHRINKS) {
        table.value /= 2;
    }
}

struct Tables;

impl Scenario for Tables {
    type Machine = Node;
    type Ghost = ();

    fn name(&self) -> &str {
        "tables"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        1..=3
    }

    fn machine(&self, _: NodeId, _: u32) -> Node {
        unreachable!("every table is tuned")
    }

    fn knobs(&self) -> Vec<Knob> {
        vec![Knob::within(LIMIT, 1, 1..=100), Knob::one_of("colour", 0, [1, 2, 3])]
    }

    fn tuned_machine(&self, _: NodeId, _: u32, knobs: &Knobs) -> Node {
        Node { value: knobs.get(LIMIT), ..Node::new(grows) }
    }

    fn sites(&self) -> Vec<&'static str> {
        vec![GROWS, SHRINKS]
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("the table is small", |world, node| {
            let size = world.machine(node).value;
            ensure(size <= 100, || format!("its size is {size}"))
        })]
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_is_shrunk_to_the_least_knob_and_the_firings_that_it_needs() {
    let (report, _out) = run(&Tables, 0..1_000);
    let found = only_failure(&report);
    let log = exact_log(&Tables, found);
    let knobs = log.deviations.iter().filter_map(|deviation| match deviation {
        Deviation::Knob(Tuned { name, value }) => Some((name.as_str(), *value)),
        _ => None,
    });
    let site = |deviation: &&Deviation<u64>| matches!(deviation, Deviation::Site(_));
    let firings = log.deviations.iter().filter(site).count();
    assert!(found.shrunk.expect("it was shrunk").minimal, "{report}");
    let size = |deviation: &&Deviation<u64>| matches!(deviation, Deviation::Nodes { .. });
    let nodes = log.deviations.iter().filter(size).count();
    assert_eq!(log.deviations.len(), nodes + 1 + firings, "{:?}", log.deviations);
    // With one doubling less, or the next smaller size, it would be small.
    let [(name, size)] = knobs.collect::<Vec<_>>()[..] else { panic!("{:?}", log.deviations) };
    assert_eq!(name, LIMIT);
    assert!(size << firings > 100 && size << (firings - 1) <= 100, "{size}, {firings}");
    assert!((size - 1) << firings <= 100, "{size}, {firings}");
    assert!(log.story[0].ends_with(&format!("knob {LIMIT:?} is at {size}")), "{:?}", log.story);
    let run = log.story.iter().take_while(|line| !line.is_empty());
    let told = run.filter(|line| line.ends_with("triggers buggify point: the table grows early"));
    assert_eq!(told.count(), firings, "{:?}", log.story);
}

#[test]
fn a_report_lists_the_buggify_points_that_were_reached() {
    let (report, _) = run_with(&Tables, Options { shrink_attempts: 0, ..Options::new(0..100) });
    let sites = &report.coverage.sites;
    assert!(sites[GROWS].fired > 0 && sites[GROWS].reached > sites[GROWS].fired);
    assert_eq!(sites[SHRINKS].reached, 0);
    let text = report.to_string();
    assert!(text.contains("\n  buggify point NEVER REACHED: the table shrinks early\n"), "{text}");
    let fired = format!("fired {}: the table grows early\n", sites[GROWS].fired);
    assert!(report.details().to_string().contains(&fired) && !text.contains(&fired));
}

#[test]
fn a_buggify_point_that_is_no_longer_reached_is_worse() {
    let (earlier, _) = run_with(&Tables, Options { shrink_attempts: 0, ..Options::new(0..100) });
    let mut report = earlier.clone();
    assert_ne!(compared(&earlier, &report, |_| {}).trend, Trend::Worse);
    report.coverage.sites.remove(GROWS).expect("it was reached");
    let changes = compared(&earlier, &report, |_| {});
    assert_eq!(changes.trend, Trend::Worse);
    let lost = "WORSE   no longer reached: buggify point the table grows early";
    assert_has(&changes.to_string(), &[&format!("{lost}\n"), &format!("{lost}, fired")]);
}

#[test]
fn a_script_becomes_a_log_that_replays_exactly() {
    let mut cluster = script(&Tables, 2).knob(LIMIT, 60);
    cluster.run_for(Duration::from_millis(1_500));
    cluster.misbehave_next(NodeId(1), GROWS);
    let failure = cluster.run_to_violation();
    assert_eq!(failure.violation.detail, "its size is 120");
    let log = log_of(&Tables, Script::<Tables>::SEED, cluster.deviations()).expect("it fails");
    let expected = [
        Deviation::Nodes { count: 2 },
        Deviation::Knob(Tuned { name: LIMIT.to_owned(), value: 60 }),
        Deviation::Site(SiteFires { node: NodeId(1), site: GROWS.to_owned(), nth: 2 }),
    ];
    assert_eq!(log.deviations, expected);
    assert_eq!(log.expected.chain, cluster.chain());

    for name in ["a.json", "a.bin"] {
        let read = written(&log, name).read(&Tables).expect("it makes sense");
        assert_eq!(replay(&Tables, &read).verdict, Verdict::Exact);
    }
}

#[test]
#[should_panic(expected = "VIOLATED: the table is small: its size is 120\n\n           0s   \
                           1  knob \"table size\" is at 60\n           0s   2  node 0 [Running] starts")]
fn a_script_that_violates_a_property_fails_with_its_story() {
    let mut cluster = script(&Tables, 1).knob(LIMIT, 60);
    cluster.misbehave_next(NodeId(0), GROWS);
    cluster.finish();
}
