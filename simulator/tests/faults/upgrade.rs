//! Upgrades: a unit that two releases understand differently.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{Deviation, Plain, Script, Upgrade, World, ensure};

use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, SECOND, Toy, Toys, peer, under};

const SPAN: Duration = Duration::from_secs(5);

/// Tells the other node ten times a second how long a lease lasts.
struct Lease {
    /// The unit of the spans that it sends and reads.
    unit: Duration,
    heard: Duration,
}

fn lease(unit: Duration) -> Toy {
    Toy::new(Lease { unit, heard: SPAN })
}

impl Behaviour for Lease {
    fn step(&mut self, input: Input, env: &mut Env) {
        if let Input::Message { message, .. } = input {
            self.heard = self.unit * message as u32;
        } else {
            env.send(peer(env.node()), (SPAN.as_millis() / self.unit.as_millis()) as u64);
            env.set_timer("tick", 100 * MS);
        }
    }
}

/// Both releases. With the bug, the newer one counts in milliseconds.
fn releases(planted: bool) -> Toys {
    let older = |_| lease(SECOND);
    let newer = if planted { |_| lease(MS) } else { older };
    Plain::new("leases", 2, older).versions(&["1.0", "1.1"], &[older, newer])
}

#[test]
fn only_an_upgrade_finds_a_unit_that_two_releases_understand_differently() {
    only_finds("upgrade", 0..200, |faults, planted| {
        let scenario = releases(planted).settings(under(faults));
        scenario.always("a lease lasts five seconds", |world, node| {
            let heard = world.machine(node).inner::<Lease>().heard;
            ensure(heard == SPAN, || format!("that of node {node} lasts {heard:?}"))
        })
    });
}

#[test]
fn nodes_change_to_newer_and_older_versions_in_a_script() {
    let scenario = releases(true);
    let mut cluster = Script::new(&scenario, 2);
    let node = NodeId(1);
    cluster.upgrade(node, "1.1");
    cluster.step();
    assert_eq!(cluster.machine(node).inner::<Lease>().unit, MS);
    cluster.upgrade(node, "1.0");
    cluster.step();
    assert_eq!(cluster.machine(node).inner::<Lease>().unit, SECOND);
    assert_eq!(cluster.crashes(node), 2);
    // It runs this version already.
    cluster.upgrade(node, "1.0");
    assert_eq!(cluster.crashes(node), 2);
}

#[test]
fn a_node_that_is_down_starts_with_the_new_version() {
    let scenario = releases(true);
    let mut cluster = Script::new(&scenario, 2);
    let node = NodeId(1);
    cluster.crash(node);
    cluster.upgrade(node, "1.1");
    assert!(!cluster.is_up(node));
    cluster.restart(node);
    cluster.step();
    assert_eq!(cluster.machine(node).inner::<Lease>().unit, MS);
}

#[test]
fn an_unknown_version_in_a_log_has_no_effect() {
    let scenario = releases(true);
    let (node, at, version) = (NodeId(1), Duration::ZERO, "2.0".to_owned());
    let upgrade = Deviation::Upgrade(Upgrade { node, at, version, down: Duration::ZERO });
    let replayed = World::new(&scenario).replay(0, &[upgrade], u64::MAX);
    assert_eq!((replayed.outcome.failure, replayed.matched), (None, vec![false]));
}
