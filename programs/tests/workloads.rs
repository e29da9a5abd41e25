//! Programs have the workloads of state machines.

use std::collections::BTreeSet;
use std::time::Duration;

use proptest::prelude::Strategy as _;
use serde::{Deserialize, Serialize};
use stormglass_campaign::{Options, campaign};
use stormglass_checkers::strategy;
use stormglass_machine::{Kind, Rng};
use stormglass_process::Programs;
use stormglass_simulator::{Faults, Scenario, ensure};

use crate::journal::{append, with_each_server};
use crate::{assert_contains, each_seed, search, with};

const SECOND: Duration = Duration::from_secs(1);

fn idle() -> Programs {
    Programs::new("workloads", 1, |_| async {}).settings(with(Faults::NONE))
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    Append(u64),
    Read,
}

async fn ask(request: Request) -> Vec<u64> {
    append(if let Request::Append(number) = request { number } else { 0 }).await
}

#[test]
fn some_seeds_leave_out_a_kind() {
    let scenario = idle()
        .clients(1, ask)
        .ask(30, |rng| rng.pick(&[Request::Append(1), Request::Read]).clone());
    let kinds = (0..100).map(|seed| {
        let mut asked = Vec::new();
        scenario.requests(2, &mut Rng::new(seed, "test", 0), &mut asked);
        BTreeSet::from_iter(asked.iter().map(|it| it.request.kind()))
    });
    assert_eq!(BTreeSet::from_iter(kinds).len(), 3);
}

#[test]
fn a_client_asks_with_its_last_answer() {
    with_each_server(|server| {
        let doubling = server().clients(1, append).ask(5, |_| 1).recall(|first, earlier| {
            Some(earlier.last(|_, numbers| Some(2 * numbers.last()?)).unwrap_or(*first))
        });
        let mut asked = each_seed(&doubling, 1, |world, seed| {
            world.search(seed);
            Vec::from_iter(world.history().calls().iter().map(|call| call.operation))
        });
        assert_eq!(asked.next(), Some(vec![1, 2, 4, 8, 16]));
    });
}

#[test]
#[ignore = "slow"]
fn a_payload_shrinks_within_its_strategy() {
    with_each_server(|server| {
        let requests = strategy((100..1_000_u64).prop_map(Request::Append));
        let scenario = server().clients(1, ask).ask_from(10, requests).finally("small", |world| {
            let answers = world.history().calls().iter().filter_map(|call| call.result());
            let largest = answers.flatten().max();
            ensure(largest <= Some(&700), || format!("it has {largest:?}"))
        });
        let folder = tempfile::tempdir().unwrap();
        let options =
            Options { out: folder.path().into(), shrink_attempts: 150, ..Options::new(0..1) };
        let log = campaign(&scenario, &options).failures.remove(0).log.unwrap();
        assert_contains(&std::fs::read_to_string(log).unwrap(), &["it has Some(701)"]);
    });
}

#[test]
#[ignore = "slow"]
fn a_server_takes_a_steady_load() {
    with_each_server(|server| {
        let failures = |latency| {
            let loaded = server().clients(2, ask).steady_load(4, |_, _| Request::Read);
            search(&loaded.throughput_returns(SECOND, latency), 1).len()
        };
        assert_eq!([SECOND, SECOND / 100].map(failures), [0, 1]);
    });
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
    let outcomes = BTreeSet::from_iter(outcomes);
    assert_eq!(outcomes, [(true, 2), (true, 3)].into());
}

#[test]
fn the_node_of_a_client_is_never_faulty() {
    let scenario = idle().clients(3, ask).faulty(2);
    let faulty = each_seed(&scenario, 8, |world, seed| {
        world.search(seed);
        Vec::from_iter(world.ids().filter(|node| world.is_faulty(*node)).map(|node| node.0))
    });
    assert_eq!(BTreeSet::from_iter(faulty), [vec![], vec![0]].into());
}
