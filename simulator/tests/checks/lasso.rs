//! Two nodes that hand a token to each other for ever.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Property, ensure};

use crate::same_run::{first_failure, violated};
use crate::toy::{Env, Input, SECOND, Toys, from_fn, toys, under};

/// A token is handed on a thousand times, and counted on its way; with the bug, it is not counted.
/// Each hop begins with `also`.
fn holders(planted: bool, also: fn(&mut Env)) -> Toys {
    let holder = move || {
        from_fn(move |keeps, input, env| match input {
            Input::Start if env.node() == NodeId(0) => env.send(NodeId(1), 0),
            Input::Message { from, message: hops } if hops < 1_900 => {
                also(env);
                env.send(from, hops + u64::from(!planted));
            }
            Input::Message { .. } => *keeps = 1,
            _ => {}
        })
    };
    toys(2, under(Faults::NONE), holder)
}

const KEPT: &str = "a node keeps the token";

fn kept() -> Property<Toys> {
    Property::<Toys>::inevitable(KEPT, |world| {
        ensure(world.live().any(|(_, holder)| holder.number() == 1), || "none does")
    })
}

fn with_fingerprints(scenario: Toys) -> Toys {
    scenario.fingerprint(|holder, _| holder.number())
}

#[test]
#[ignore = "slow"]
fn a_loop_is_told_from_what_is_only_slow() {
    let looks = |planted, also| with_fingerprints(holders(planted, also)).property(kept());
    let failure = first_failure(looks(true, |_| {})).expect("it is found");
    assert_eq!(failure.property, KEPT);
    let detail = &failure.violation.detail;
    assert!(detail.contains("as it was 20ms before"), "{detail}");
    assert!(detail.ends_with("u64 from 1 to 0, u64 from 0 to 1"), "{detail}");
    assert_eq!(violated(looks(false, |_| {})), None);
    assert_eq!(violated(holders(true, |_| {}).property(kept())), None, "it is not looked for");
    let with_checkpoints = looks(true, |env| env.checkpoint(7));
    assert_eq!(violated(with_checkpoints).as_deref(), Some(KEPT), "its disk is as it was");
    let with_rng = looks(true, |env| _ = env.rng().next_u64());
    assert_eq!(violated(with_rng), None, "chance may end it");
}

#[test]
fn a_loop_ends_the_run() {
    let looks = with_fingerprints(holders(true, |_| {})).property(kept());
    let failure = first_failure(looks).expect("it is found");
    assert!(failure.event < 1_100, "{failure:?}");
}

#[test]
fn what_has_a_bound_may_come_true_by_time_alone() {
    let scenario = holders(true, |_| {}).eventually("a calm second", 2 * SECOND, |world| {
        ensure(world.calm() >= Some(SECOND), || "not yet")
    });
    assert_eq!(violated(with_fingerprints(scenario)), None);
}
