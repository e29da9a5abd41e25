//! Three releases, of which the second migrates the records. A node must not skip it.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{Deviation, Plain, Script, Upgrade};
use stormglass_upgrades::{Versioned, compatible, versions};

use crate::planted::shrunk_failure;
use crate::releases::{First, Message, NODES, Nested, Register, Release, Stored, Write};

/// Reads both forms of records, and rewrites them in the new one.
enum Second {}

impl Release for Second {
    type Message = Message<Write>;
    type Record = Stored;

    const MIGRATES: bool = true;
}

/// Reads only the new form.
enum Third {}

impl Release for Third {
    type Message = Message<Write>;
    type Record = Nested;
}

versions! {
    enum Node {
        First("1", Register<First>),
        Second("2", Register<Second>),
        Third("3", Register<Third>),
    }
}

fn registers() -> Plain<Node> {
    let releases: [fn(NodeId) -> Node; 3] = [
        |_| Node::First(Register::default().into()),
        |_| Node::Second(Register::default().into()),
        |_| Node::Third(Register::default().into()),
    ];
    Plain::new("registers", NODES, releases[0])
        .versions(Node::VERSIONS, &releases)
        .ask(5, |rng| rng.below(4))
        .property(compatible())
}

#[test]
fn a_skipped_migration_is_found() {
    let log = shrunk_failure(&registers());
    let text = "version 3 cannot read a record of version 1: missing field `write`";
    assert!(log.expected.detail.contains(text), "{}", log.expected.detail);
    let mut faults = log.deviations;
    faults.retain(|deviation| !matches!(deviation, Deviation::Request { .. }));
    let skips =
        matches!(&faults[..], [Deviation::Upgrade(Upgrade { version, .. })] if version == "3");
    assert!(skips, "{faults:?}");
}

#[test]
fn an_upgrade_through_all_releases_passes() {
    let (scenario, node) = (registers(), NodeId(0));
    let mut cluster = Script::new(&scenario, NODES);
    cluster.ask(node, 7);
    for version in ["2", "3"] {
        cluster.run_for(Duration::from_secs(1));
        cluster.upgrade(node, version);
    }
    assert_eq!(cluster.finish().failure, None);
    assert!(matches!(cluster.machine(node), Node::Third(register) if register.value() == 7));
}
