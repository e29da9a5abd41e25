//! Programs have the workloads of state machines.

use std::time::Duration;

use stormglass_process::Programs;
use stormglass_simulator::{Faults, ensure};

use crate::{each_seed, search, with};

const SECOND: Duration = Duration::from_secs(1);

fn idle() -> Programs {
    Programs::new("workloads", 1, |_| async {}).settings(with(Faults::NONE))
}

#[test]
fn a_client_asks_with_its_last_answer() {
    let doubling = idle()
        .clients(1, |number: u64| async move { 2 * number })
        .ask(5, |_| 1)
        .recall(|first, earlier| Some(earlier.last(|_, answer| Some(*answer)).unwrap_or(*first)));
    let mut asked = each_seed(&doubling, 1, |world, seed| {
        world.search(seed);
        Vec::from_iter(world.history().calls().iter().map(|call| call.operation))
    });
    assert_eq!(asked.next(), Some(vec![1, 2, 4, 8, 16]));
}

#[test]
fn the_requests_of_a_load_overlap_and_must_be_answered_in_time() {
    let failures = |takes: Duration| {
        let slow = idle().clients(1, move |_: u64| tokio::time::sleep(takes));
        search(&slow.steady_load(4, |number, _| number).throughput_returns(SECOND, SECOND), 1)
    };
    assert_eq!(failures(SECOND / 2), []);
    assert_eq!(failures(2 * SECOND)[0].property, "throughput returns");
}

#[test]
fn a_program_knows_that_it_is_faulty() {
    let liars = Programs::new("liars", 3, |node| async move {
        stormglass_process::publish(node.is_faulty());
    })
    .settings(with(Faults::NONE))
    .faulty(1)
    .finally("it knows", |world| {
        let knows = |(id, node): (_, &stormglass_process::Program<_, _>)| {
            node.published() == Some(&world.is_faulty(id))
        };
        ensure(world.live().all(knows), String::new)
    });
    let outcomes = each_seed(&liars, 8, |world, seed| {
        (world.search(seed).failure.is_none(), world.honest().count())
    });
    let outcomes = std::collections::BTreeSet::from_iter(outcomes);
    assert_eq!(outcomes, [(true, 2), (true, 3)].into());
}
