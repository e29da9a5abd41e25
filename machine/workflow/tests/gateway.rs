//! The queue of a gateway, step by step.

#[path = "../examples/payment/wallet.rs"]
mod wallet;

use stormglass_machine::{Effect, Env, Input, Machine, NodeId, RequestId, Rng, Time};
use stormglass_workflow::{Action, Execute, GatewayRequest, Message, Transmission};

use crate::wallet::{Charge, Payments};

type Gateway = stormglass_workflow::Gateway<Payments>;

const WORKER: NodeId = NodeId(2);

fn step(gateway: &mut Gateway, input: Input<Gateway>) -> Vec<Effect<Gateway>> {
    let (mut rng, mut effects) = (Rng::new(0, "gateway", 0), Vec::new());
    gateway.step(input, &mut Env::new(NodeId(1), Time::ZERO, Time::ZERO, &mut rng, &mut effects));
    effects
}

fn execute(gateway: &mut Gateway, from: NodeId, id: u64, action: u64) {
    let message = Message::Execute(Execute { id, action, transmission: Transmission::default() });
    step(gateway, Input::Message { from, message });
}

fn take_all(gateway: &mut Gateway) -> Vec<Action<(), Charge>> {
    let take = || {
        let had_actions = gateway.has_actions();
        let request = Input::Request { id: RequestId(7), request: GatewayRequest::Take };
        let [Effect::Respond { id: RequestId(7), response }] = &step(gateway, request)[..] else {
            panic!("the gateway only responds");
        };
        assert_eq!(response.is_some(), had_actions);
        response.clone()
    };
    std::iter::from_fn(take).collect()
}

#[test]
fn a_repetition_replaces_a_queued_action_even_in_a_full_queue() {
    let mut gateway = Gateway::new(WORKER, 2);
    execute(&mut gateway, WORKER, 1, 100);
    step(&mut gateway, Input::Message { from: WORKER, message: Message::Untracked(()) });
    execute(&mut gateway, WORKER, 2, 200);
    execute(&mut gateway, WORKER, 1, 101);
    assert_eq!(take_all(&mut gateway), [Action::new_tracked(1, 101), Action::Untracked(())]);
}

#[test]
fn a_taken_action_is_handed_out_again_when_the_worker_repeats_it() {
    let mut gateway = Gateway::new(WORKER, 2);
    for _ in 0..2 {
        execute(&mut gateway, WORKER, 1, 100);
        assert_eq!(take_all(&mut gateway), [Action::new_tracked(1, 100)]);
    }
}

#[test]
fn the_gateway_talks_only_to_its_worker() {
    let mut gateway = Gateway::new(WORKER, 2);
    execute(&mut gateway, NodeId(0), 1, 100);
    assert_eq!(take_all(&mut gateway), []);

    let request = GatewayRequest::Complete { id: 1, result: 9 };
    let effects = step(&mut gateway, Input::Request { id: RequestId(7), request });
    assert!(
        matches!(
            effects[..],
            [
                Effect::Send { to: WORKER, message: Message::Completed { id: 1, result: 9 } },
                Effect::Respond { id: RequestId(7), response: None },
            ]
        ),
        "{effects:?}"
    );
}
