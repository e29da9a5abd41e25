//! Disk faults are found, shrunk, described and replayed, within and beyond tolerance.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_campaign::{Options, Report};
use stormglass_machine::{Env, Input, NodeId};
use stormglass_replay::{LogOf, log_of};
use stormglass_simulator::{
    Cluster, Crash, Deviation, Event, FailedWriteBack, Faults, Property, ReadError, Redundancy,
    Scenario, Settings, Violation,
};

use crate::support::{Node, TICK, exact_log, nodes, run_with};

const PERIOD: Duration = Duration::from_millis(100);

/// Writes a record ten times a second.
fn writes(_: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    if let Input::Timer(_) = input {
        env.persist(0);
    }
    env.set_timer(TICK, PERIOD);
}

/// Two scribes whose disks must do what they are asked.
struct Scribes {
    faults: Faults,
    losable: u32,
}

impl Scenario for Scribes {
    type Machine = Node;
    /// A disk did something else.
    type Ghost = bool;

    fn name(&self) -> &str {
        "scribes"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        2..=3
    }

    fn machine(&self, _: NodeId, _: u32) -> Node {
        Node::new(writes)
    }

    fn settings(&self) -> Settings {
        let flush = Duration::from_millis(5);
        Settings { faults: self.faults.clone(), flush, ..Settings::default() }
    }

    fn tolerates(&self, count: u32) -> Vec<Redundancy> {
        let holders = (0..count).map(NodeId).collect();
        vec![Redundancy { holders, losable: self.losable }]
    }

    fn observe(&self, odd: &mut bool, _: &Cluster<Node>, event: Event<'_, Node>) {
        *odd |= matches!(event, Event::Slow { .. } | Event::Disk { .. } | Event::Replaced { .. });
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("disks do what they are asked", |world, _| match world.ghost() {
                true => Err(Violation::new("one does not")),
                false => Ok(()),
            }),
            Property::finally("there is no end", |_| Err(Violation::new("there is one"))),
        ]
    }
}

fn family(name: &str) -> Faults {
    let family = Faults::FAMILIES.iter().find(|family| family.name == name).expect("it is listed");
    let mut faults = Faults { crash: name == "torn record", ..Faults::NONE };
    (family.switch)(&mut faults, true);
    faults
}

/// Runs a campaign and reads the log of the failure of this property.
fn find(scenario: &Scribes, property: &str, beyond: bool) -> (Report, LogOf<Scribes>) {
    let (report, _out) = run_with(scenario, Options { beyond, ..Options::new(0..100) });
    let found = report.failures.iter().find(|found| found.property == property);
    let found = found.unwrap_or_else(|| panic!("{report}"));
    assert!(found.shrunk.expect("it was shrunk").minimal);
    let log = exact_log(scenario, found);
    (report, log)
}

#[test]
#[ignore = "slow"]
fn each_disk_fault_is_found_shrunk_described_and_replayed() {
    let families = [
        ("failing flush", 1, "the disk of node 0 fails to flush; the machine stops"),
        ("full disk", 1, "the disk of node 0 has no room to flush; the machine stops"),
        ("slow disk", 1, "the disk of node 0 takes 1ms longer"),
        ("torn record", 2, "the disk of node 0 has only half of record"),
        ("lost flush", 1, "the disk of node 0 says it has flushed, and has not"),
        ("rotten record", 1, "the disk of node 0 spoils record"),
        ("misdirected write", 1, "the disk of node 0 puts record"),
        ("replaced disk", 1, "the disk of node 0 is replaced by an empty one"),
    ];
    for (name, deviations, words) in families {
        let scribes = Scribes { faults: family(name), losable: 1 };
        let (_, log) = find(&scribes, "disks do what they are asked", false);
        let story = log.story.join("\n").replace("node 1", "node 0");
        assert_eq!(log.deviations.len(), deviations, "{name}: {:?}", log.deviations);
        assert!(story.contains(words), "{name}: {words:?} is not in\n{story}");
    }
}

#[test]
fn a_story_describes_the_records_that_a_start_cannot_read() {
    let node = NodeId(0);
    let scribe = nodes("scribe", 1, writes)
        .tolerates(&[node], 1)
        .finally("there is no end", |_| Err(Violation::new("there is one")));
    let crash =
        Crash { nodes: vec![node], at: 5 * PERIOD, after_effects: None, down: PERIOD, lose: 0 };
    let failed = FailedWriteBack { node, nth: 1, times: 2 };
    let stories = [
        (vec![Deviation::FailedWriteBack(failed)], "node 0 fails to flush; the machine stops", 2),
        (
            vec![Deviation::ReadError(ReadError { node, nth: 1 }), Deviation::Crash(crash)],
            "node 0 cannot read 1 record in between: refuses to start",
            1,
        ),
    ];
    for (deviations, words, times) in stories {
        let story = log_of(&scribe, 0, deviations).expect("it fails").story;
        let told = story.iter().filter(|line| line.ends_with(words)).count();
        assert_eq!(told, times, "{words:?} in\n{}", story.join("\n"));
    }
}

#[test]
fn a_fault_that_is_not_tolerated_happens_beyond_tolerance_only_and_its_log_says_so() {
    let rot = |losable| Scribes { faults: family("rotten record"), losable };
    let (report, _) = find(&rot(0), "there is no end", false);
    assert_eq!((report.failures.len(), report.beyond), (1, false), "{report}");
    let (report, log) = find(&rot(0), "disks do what they are asked", true);
    assert_eq!((report.failures.len(), report.beyond), (1, true), "{report}");
    assert!(log.deviations.contains(&Deviation::Beyond), "{:?}", log.deviations);
    // A failure that also happens within tolerance has a log like any other.
    let (_, log) = find(&rot(1), "disks do what they are asked", true);
    assert!(!log.deviations.contains(&Deviation::Beyond), "{:?}", log.deviations);
}
