//! The order of the methods of `Plain`.

use std::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Clients, Knob, Plain, Reply, Settings, World, ensure};

/// Answers each request. Its number comes from its version and its knobs.
struct Server(u64);

impl Machine for Server {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { id, .. } = input {
            env.respond(id, ());
        }
    }

    fn state(&self) -> &'static str {
        "Answering"
    }
}

#[test]
fn methods_work_in_any_order_and_versions_read_knobs() {
    let steps: [fn(Plain<Server>) -> Plain<Server>; 8] = [
        |plain| plain.ask_numbered(6, |number, _| number),
        |plain| plain.ask_later(2),
        |plain| plain.bursts(3),
        |plain| plain.clients(2, Clients::new(|_, ()| Reply::Done)),
        |plain| plain.sticky(),
        |plain| plain.settings(Settings { storm: Duration::from_secs(1), ..Settings::default() }),
        |plain| plain.tuned([Knob::one_of("start", 0, [1_000])], |_, _| Server(0)),
        |plain| {
            plain.tuned_versions(
                &["1", "2"],
                &[|_, _| Server(0), |_, knobs| Server(knobs.get("start"))],
            )
        },
    ];
    let runs = |first: usize| {
        let order = steps.iter().cycle().skip(first).take(steps.len());
        let scenario =
            order.fold(Plain::new("servers", 2, |_| Server(0)), |plain, step| step(plain));
        let scenario = scenario
            .finally("small", |world| ensure(world.machine(NodeId(0)).0 == 0, || "it is large"));
        let mut world = World::new(&scenario);
        (0..100).map(|seed| world.search(seed)).collect::<Vec<_>>()
    };
    let first = runs(0);
    assert!(first.iter().any(|outcome| outcome.failure.is_some()));
    assert!((1..steps.len()).all(|step| runs(step) == first));
}
