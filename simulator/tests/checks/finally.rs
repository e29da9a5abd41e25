//! A counter that drifts away and says so to nobody.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Verdict, World, ensure};

use crate::same_run::violated;
use crate::toy::{Behaviour, Input, SECOND, Toy, Toys, from_fn, toys, under};

/// Node 0 counts requests and tells node 1 its count whenever it changes, and once a second; with
/// the bug, only when it changes.
fn counter(planted: bool) -> impl Behaviour {
    from_fn(move |count, input, env| match input {
        Input::Message { message, .. } => *count = u64::max(*count, message),
        Input::Request { .. } if env.node() == NodeId(0) => {
            *count += 1;
            env.send(NodeId(1), *count);
        }
        Input::Start | Input::Timer(_) if env.node() == NodeId(0) && !planted => {
            env.send(NodeId(1), *count);
            env.set_timer("tick", SECOND);
        }
        _ => {}
    })
}

fn counters(planted: bool) -> Toys {
    let drops = under(Faults { drop: true, ..Faults::NONE });
    let counters = toys(2, drops, move || counter(planted)).ask(5, |_| 1);
    counters.always("the copy is never ahead", |world, _| {
        let [count, copy] = [0, 1].map(|node| world.get(NodeId(node)).map_or(0, Toy::number));
        ensure(copy <= count, || format!("{copy} of {count}"))
    })
}

fn alike(world: &World<'_, Toys>) -> Verdict {
    let [count, copy] = [0, 1].map(|node| world.machine(NodeId(node)).number());
    ensure(copy == count, || format!("{copy} of {count}"))
}

#[test]
fn finally_finds_what_may_be_on_the_way_until_the_end() {
    let checked = |planted| counters(planted).finally("both count the same", alike);
    assert_eq!(violated(checked(true)).as_deref(), Some("both count the same"));
    assert_eq!(violated(counters(true)), None);
    assert_eq!(violated(checked(false)), None);
}
