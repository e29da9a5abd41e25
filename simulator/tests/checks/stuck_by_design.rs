//! A loss that was not to be expected, told from one that was.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Property, World, ensure};

use crate::same_run::violated;
use crate::toy::{Behaviour, Input, MS, SECOND, Toys, from_fn, toys, under};

const NODES: u32 = 3;
const TELL_ME: u64 = 0;
/// What is on the disk of a node that has started before.
const FORGOTTEN: u64 = 1;

/// All know a number from the beginning, and keep it in memory. Whoever starts again asks the
/// others until one tells; with the bug, it asks nobody.
fn knower(planted: bool) -> impl Behaviour {
    from_fn(move |known, input, env| match input {
        Input::Start | Input::Timer(_) => {
            if *known == 0 {
                *known = 7;
                env.persist(FORGOTTEN);
            }
            if *known == FORGOTTEN && !planted {
                (0..NODES).for_each(|to| env.send(NodeId(to), TELL_ME));
                env.set_timer("tick", 100 * MS);
            }
        }
        Input::Message { from, message: TELL_ME } if *known > FORGOTTEN => {
            env.send(from, *known);
        }
        Input::Message { message, .. } => *known = u64::max(*known, message),
        Input::Request { .. } => {}
    })
}

fn knowers(planted: bool) -> Toys {
    let crashes = Faults { crash: true, blackout: true, ..Faults::NONE };
    let all_know = Property::<Toys>::eventually("all know", 2 * SECOND, |world| {
        ensure(world.live().all(|(_, node)| node.number() == 7), || "somebody does not")
    });
    toys(NODES, under(crashes), move || knower(planted)).property(all_know)
}

fn somebody_knows(world: &World<'_, Toys>) -> bool {
    world.live().any(|(_, node)| node.number() == 7)
}

#[test]
fn what_cannot_be_recovered_is_counted_and_not_blamed() {
    let by_design = |planted| knowers(planted).recoverable(somebody_knows);
    assert_eq!(violated(by_design(true)).as_deref(), Some("all know"));
    assert_eq!(violated(by_design(false)), None);
    assert_eq!(violated(knowers(false)).as_deref(), Some("all know"), "a false alarm");
    let scenario = by_design(false);
    let mut world = World::new(&scenario);
    assert!((0..100).all(|seed| world.search(seed).failure.is_none()));
    let (_, spans) = world.recoveries().next().expect("something must come true");
    assert!(world.stuck_by_design() > 0);
    assert_eq!(spans.count() + world.stuck_by_design(), 100);
}
