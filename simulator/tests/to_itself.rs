//! What a node sends to itself is lost if it crashes, and meets no other fault.

use stormglass_machine::NodeId;
use stormglass_simulator::{
    Cluster, Crash, Deviation, Event, Fate, MessageFault, Settings, Watch, World,
};

use crate::toy::{Behaviour, Input, MS, Toy, Toys, from_fn, toys};

/// Reminds itself of something every 50 ms.
fn forgetful() -> impl Behaviour {
    from_fn(|_, input, env| match input {
        Input::Start => env.set_timer("tick", 50 * MS),
        Input::Timer(_) => {
            env.send(env.node(), 0);
            env.set_timer("tick", 50 * MS);
        }
        _ => {}
    })
}

fn scenario() -> Toys {
    toys(1, Settings::default(), forgetful)
}

/// At which milliseconds a node heard from itself.
#[derive(Default)]
struct Heard(Vec<u64>);

impl Watch<Toy> for Heard {
    fn event(&mut self, cluster: &Cluster<Toy>, event: Event<'_, Toy>) {
        if let Event::Input { input: Input::Message { .. }, .. } = event {
            self.0.push(cluster.now().as_nanos() / 1_000_000);
        }
    }
}

#[test]
fn it_dies_with_the_process() {
    let crash =
        Crash { nodes: vec![NodeId(0)], at: 55 * MS, after_effects: None, down: MS, lose: 0 };
    let (scenario, mut heard) = (scenario(), Heard::default());
    World::new(&scenario).replay_watched(1, &[Deviation::Crash(crash)], u64::MAX, &mut heard);
    assert_eq!(heard.0[..2], [116, 166]);
}

#[test]
fn nobody_is_asked_for_its_fate() {
    let scenario = scenario();
    let mut world = World::new(&scenario);
    let is_fated = |one: &Deviation<u64>| matches!(one, Deviation::Message(_));
    for seed in 0..20 {
        assert!(!world.record(seed).deviations.iter().any(is_fated));
    }
    assert!(!world.menu(1, &[], u64::MAX).deviations.iter().any(is_fated));
    let (from, to, kind) = (NodeId(0), NodeId(0), "u64".to_owned());
    let lost = Deviation::Message(MessageFault { from, to, kind, nth: 0, fate: Fate::Dropped });
    assert_eq!(world.replay(1, &[lost], u64::MAX).matched, [false]);
}
