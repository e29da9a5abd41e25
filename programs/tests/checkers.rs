//! The checkers pass correct clients of a function and of an executable, and find a planted bug.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_checkers::{Bank, Identifiers, Set, Stream};
use stormglass_history::Outcome;
use stormglass_process::faults::CANCELLATION;
use stormglass_process::{
    Answers, BankAnswer, BankRequest, CounterAnswer, CounterRequest, Programs, SetAnswer,
    SetRequest, StoreAnswer, StoreRequest, StreamAnswer, StreamRequest,
};
use stormglass_simulator::Scenario;

use crate::journal::{append, read, with_each_server};
use crate::{each_seed, search};

/// No seed fails, although clients give up. The server may still carry out their requests.
fn assert_passes_with_cancellations(scenario: impl Scenario) {
    let unknown = each_seed(&scenario, 12, |world, seed| {
        assert_eq!(world.search(seed).failure, None);
        world
            .history()
            .calls()
            .iter()
            .filter(|it| matches!(it.outcome, Outcome::Unknown { .. }))
            .count()
    });
    assert!(unknown.sum::<usize>() > 0);
}

/// Only this property fails, and only if `scenario` gets true for the bug.
fn assert_finds<S: Scenario>(property: &str, scenario: impl Fn(Programs, bool) -> S) {
    with_each_server(|server| {
        assert_eq!(search(&scenario(server(), false), 3), []);
        assert_passes_with_cancellations(scenario(server().switch(CANCELLATION.on()), false));
        let failures = search(&scenario(server(), true), 3).into_iter();
        assert_eq!(
            BTreeSet::from_iter(failures.map(|it| it.property)),
            [property.to_owned()].into()
        );
    });
}

/// Its bug: the money rests in a further account between the debit and the credit.
async fn bank(request: BankRequest, has_bug: bool) -> BankAnswer {
    let BankRequest::Transfer { from, to, amount } = request else {
        return BankAnswer::Balances(balances(&read().await)[..Bank::ACCOUNTS].to_vec());
    };
    let path: &[usize] = if has_bug { &[from, Bank::ACCOUNTS, to] } else { &[from, to] };
    for pair in path.windows(2) {
        let entries = append(amount as u64 * 100 + (pair[0] * 10 + pair[1]) as u64).await;
        if balances(&entries[..entries.len() - 1])[pair[0]] < amount {
            return BankAnswer::Refused;
        }
    }
    BankAnswer::Transferred
}

fn balances(entries: &[u64]) -> [i64; Bank::ACCOUNTS + 1] {
    let mut balances = [Bank::BALANCE; Bank::ACCOUNTS + 1];
    for &entry in entries {
        let (from, to, amount) =
            (entry as usize / 10 % 10, entry as usize % 10, entry as i64 / 100);
        if balances[from] >= amount {
            balances[from] -= amount;
            balances[to] += amount;
        }
    }
    balances
}

#[test]
#[ignore = "slow"]
fn a_bank_notices_a_transfer_in_two_steps() {
    assert_finds(Bank::TOTAL, |server, has_bug| server.bank(30, move |it| bank(it, has_bug)));
}

#[test]
#[ignore = "slow"]
fn a_set_notices_a_number_that_is_not_read() {
    assert_finds(Set::KEPT, |server, has_bug| {
        server.set(10, move |request| async move {
            let SetRequest::Add(number) = request else {
                return SetAnswer::Numbers(read().await.into_iter().skip(has_bug.into()).collect());
            };
            append(number).await;
            SetAnswer::Added
        })
    });
}

#[test]
#[ignore = "slow"]
fn identifiers_notice_a_read_before_the_increment() {
    assert_finds(Identifiers::UNIQUE, |server, has_bug| {
        server.identifiers(10, move || async move {
            let (before, after) = (read().await, append(1).await);
            Some(if has_bug { before.len() } else { after.len() } as u128)
        })
    });
}

/// A watch polls three times. Its bug: it goes on one position too late.
async fn stream(request: StreamRequest, answers: Answers<StreamAnswer>, has_bug: bool) {
    match request {
        StreamRequest::Publish(number) => {
            append(number).await;
            answers.send(StreamAnswer::Published);
        }
        StreamRequest::Watch(mut next) => {
            for _ in 0..3 {
                let events = Vec::from_iter((0..).zip(read().await).skip(next as usize));
                next = events.last().map_or(next, |(last, _)| last + 1 + u64::from(has_bug));
                answers.send(StreamAnswer::Events(events));
                tokio::time::sleep(Duration::from_millis(300)).await;
            }
        }
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn a_stream_notices_a_gap_between_the_answers_of_a_watch() {
    assert_finds(Stream::COMPLETE, |server, has_bug| {
        server.stream(30, move |request, answers| stream(request, answers, has_bug))
    });
}

#[test]
#[ignore = "slow"]
fn a_store_and_a_counter_allow_for_cancelled_calls() {
    let store = async |request| match request {
        StoreRequest::Write { key, value } => {
            append(value << 8 | key).await;
            StoreAnswer::Written
        }
        StoreRequest::Read { key } => {
            let latest = read().await.into_iter().rfind(|entry| entry & 255 == key);
            StoreAnswer::Value(latest.map(|entry| entry >> 8))
        }
    };
    let counter = async |request| match request {
        CounterRequest::Read => CounterAnswer::Count(read().await.len() as i64),
        _ => {
            append(1).await;
            CounterAnswer::Incremented
        }
    };
    with_each_server(|server| {
        assert_passes_with_cancellations(server().switch(CANCELLATION.on()).store(20, store));
        assert_passes_with_cancellations(server().switch(CANCELLATION.on()).counter(20, counter));
    });
}
