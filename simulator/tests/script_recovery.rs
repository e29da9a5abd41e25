//! What must come true in the calm, in runs that are written down by hand.

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{Breakage, Property, Script, Settings, Verdict, World, ensure};

use crate::same_run::assert_replayable;
use crate::toy::{Behaviour, Input, SECOND, Toys, from_fn, peer, toys};

const A: NodeId = NodeId(0);
const B: NodeId = NodeId(1);
const TOLD: &str = "node 1 is told";

/// Hands what it is asked to the other, ten times a second.
fn teller() -> impl Behaviour {
    from_fn(|known, input, env| match input {
        Input::Request { request: news, .. } | Input::Message { message: news, .. } => {
            *known = u64::max(*known, news);
        }
        Input::Start | Input::Timer(_) => {
            env.send(peer(env.node()), *known);
            env.set_timer("tick", SECOND / 10);
        }
    })
}

fn tellers(property: Property<Toys>) -> Toys {
    let scenario = toys(2, Settings::default(), teller).property(property).core(1);
    scenario.fingerprint(|teller, _| teller.number())
}

fn is_told(world: &World<'_, Toys>) -> Verdict {
    let known = world.machine(B).number();
    ensure(known == 7, || format!("it knows {known}"))
}

#[test]
fn a_loop_is_no_loop_while_there_may_be_more_to_come() {
    let scenario = tellers(Property::inevitable(TOLD, is_told));
    let mut cluster = Script::new(&scenario, 2);
    cluster.run_for(15 * SECOND);
    cluster.ask(A, 7);
    cluster.finish();
    assert_replayable(&cluster);
}

#[test]
fn a_loop_is_found_when_nothing_more_is_to_come() {
    let scenario = tellers(Property::inevitable(TOLD, is_told));
    let mut cluster = Script::new(&scenario, 2);
    cluster.run_for(15 * SECOND);
    let failure = cluster.run_to_violation();
    assert_eq!(failure.property, TOLD);
    let detail = &failure.violation.detail;
    assert!(detail.contains("it goes round in circles"), "{detail}");
    assert!(cluster.now() < Time::ZERO + 11 * SECOND, "{}", cluster.now());
    assert_replayable(&cluster);
}

#[test]
fn a_deadline_that_has_passed_is_noticed_in_the_end() {
    let scenario = tellers(Property::eventually(TOLD, SECOND, is_told));
    for (asked_after, fails) in [(10, false), (15, true)] {
        let mut cluster = Script::new(&scenario, 2);
        cluster.run_for(asked_after * SECOND);
        cluster.ask(A, 7);
        cluster.run_until(|world| world.machine(B).number() == 7);
        cluster.run_for(SECOND);
        if fails {
            let failure = cluster.run_to_violation();
            assert_eq!(failure.property, TOLD);
            assert_eq!(failure.violation.detail, "it knows 0");
        } else {
            cluster.finish();
        }
        assert_replayable(&cluster);
    }
}

#[test]
#[should_panic(expected = "VIOLATED: node 1 is told: it knows 0")]
fn a_deadline_that_has_passed_fails_the_test() {
    let scenario = tellers(Property::eventually(TOLD, SECOND, is_told));
    let mut cluster = Script::new(&scenario, 2);
    cluster.run_for(12 * SECOND);
    cluster.ask(A, 7);
    cluster.finish();
}

#[test]
fn the_earlier_of_two_violations_is_told() {
    let scenario = tellers(Property::eventually(TOLD, SECOND, is_told))
        .always("nobody knows 666", |world, node| {
            ensure(world.machine(node).number() != 666, || "somebody does")
        });
    let mut cluster = Script::new(&scenario, 2);
    cluster.run_for(15 * SECOND);
    let run = std::panic::AssertUnwindSafe(|| cluster.ask(A, 666));
    let panic = std::panic::catch_unwind(run).expect_err("it fails");
    let text = panic.downcast::<String>().expect("a panic has a text");
    assert!(text.starts_with("VIOLATED: node 1 is told: it knows 0"), "{text}");
    assert_replayable(&cluster);
}

#[test]
fn who_is_broken_stays_broken() {
    let scenario = toys(2, Settings::default(), teller).core(1);
    let mut cluster = Script::new(&scenario, 2).broken(vec![A], Breakage::Down);
    cluster.run_for(9 * SECOND);
    assert!(cluster.is_up(A));
    cluster.run_for(2 * SECOND);
    assert!(!cluster.is_up(A));
    cluster.finish();
    assert!(!cluster.is_up(A));
    assert_replayable(&cluster);
}
