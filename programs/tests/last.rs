//! The last requests of the checkers, on a journal with flaws.

use std::time::{Duration, UNIX_EPOCH};

use stormglass_checkers::{Bank, Data, Identifiers, Level, Set, Store};
use stormglass_process::{
    BankAnswer, BankRequest, CounterAnswer, CounterRequest, Programs, SetAnswer, SetRequest,
    StoreAnswer, StoreRequest, StreamAnswer, StreamRequest, TransactionAnswer,
};
use stormglass_simulator::{Faults, Scenario};
use tokio::net::UdpSocket;

use crate::{search, with};

const CHANGES: &str = "changes complete after the faults";
const EFFECTS: &str = "confirmed changes take effect";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    /// Every third request gets an error, also if it has taken effect.
    Errors,
    /// Reads after the faults are empty for some seconds.
    Lags,
    Refuses,
    Ignores,
    /// It loses all entries once, after the faults.
    Forgets,
}

type Entries = Vec<[u64; 3]>;

async fn serve(flaw: Flaw) {
    let socket = UdpSocket::bind("0.0.0.0:80").await.unwrap();
    let (mut entries, mut bytes, mut has_forgotten) = (Entries::new(), [0; 1024], false);
    for nth in 0..u32::MAX {
        let (length, client) = socket.recv_from(&mut bytes).await.unwrap();
        let new: Entries = serde_json::from_slice(&bytes[..length]).unwrap();
        let seconds = UNIX_EPOCH.elapsed().unwrap().as_secs();
        if flaw == Flaw::Forgets && seconds >= 3 && !std::mem::replace(&mut has_forgotten, true) {
            entries.clear();
        }
        let answer = match flaw {
            Flaw::Errors if nth.is_multiple_of(3) => None,
            Flaw::Refuses if !new.is_empty() => None,
            Flaw::Lags if new.is_empty() && seconds < 7 => Some(&[][..]),
            _ => Some(&entries[..]),
        };
        socket.send_to(&serde_json::to_vec(&answer).unwrap(), client).await.unwrap();
        if !matches!(flaw, Flaw::Refuses | Flaw::Ignores) {
            entries.extend(new);
        }
    }
}

/// Appends entries, and returns the earlier ones.
async fn append(new: &[[u64; 3]]) -> Option<Entries> {
    let (socket, mut bytes) = (UdpSocket::bind("0.0.0.0:0").await.unwrap(), [0; 4096]);
    socket.send_to(&serde_json::to_vec(new).unwrap(), "10.0.0.1:80").await.unwrap();
    let length = socket.recv(&mut bytes).await.unwrap();
    serde_json::from_slice(&bytes[..length]).unwrap()
}

fn values(entries: &Entries, key: u64) -> Vec<u64> {
    entries.iter().filter(|entry| entry[0] == key).map(|entry| entry[1]).collect()
}

fn journal(flaw: Flaw) -> Programs {
    let settings = with(Faults::NONE).with_fault_phase(Duration::from_secs(2));
    Programs::new("journal", 1, move |_| serve(flaw)).settings(settings).start_date(UNIX_EPOCH)
}

/// `refused` and `lost` are the properties that notice refused and lost changes.
fn assert_judges<S: Scenario>(refused: &str, lost: &str, checked: fn(Programs) -> S) {
    let failures = |flaw| search(&checked(journal(flaw)), 3);
    assert_eq!(failures(Flaw::Errors), []);
    if lost == EFFECTS {
        assert_eq!(failures(Flaw::Lags), []);
    }
    for (flaw, property) in [(Flaw::Refuses, refused), (Flaw::Ignores, lost), (Flaw::Forgets, lost)]
    {
        let failures = failures(flaw);
        assert!(failures.iter().any(|it| it.property == property), "{flaw:?}: {failures:?}");
    }
}

async fn store(request: StoreRequest) -> StoreAnswer {
    match request {
        StoreRequest::Read { key } => {
            append(&[]).await.map(|all| StoreAnswer::Value(values(&all, key).pop()))
        }
        StoreRequest::Write { key, value } => {
            append(&[[key, value, 0]]).await.map(|_| StoreAnswer::Written)
        }
    }
    .unwrap_or(StoreAnswer::Unknown)
}

#[test]
fn a_store_must_take_and_keep_writes() {
    assert_judges(CHANGES, Store::CONSISTENT, |journal| journal.store(8, store));
    assert_eq!(search(&journal(Flaw::Refuses).store(8, store).ask_later(0), 1), []);
}

#[test]
fn a_counter_must_take_and_keep_increments() {
    assert_judges(CHANGES, Store::CONSISTENT, |journal| {
        journal.counter(8, |request| async move {
            match request {
                CounterRequest::Increment => {
                    append(&[[0; 3]]).await.map(|_| CounterAnswer::Incremented)
                }
                _ => append(&[]).await.map(|all| CounterAnswer::Count(all.len() as i64)),
            }
            .unwrap_or(CounterAnswer::Unknown)
        })
    });
}

#[test]
fn a_set_must_take_and_keep_numbers() {
    assert_judges(CHANGES, Set::KEPT, |journal| {
        journal.set(8, |request| async move {
            match request {
                SetRequest::Add(number) => {
                    append(&[[0, number, 0]]).await.map(|_| SetAnswer::Added)
                }
                _ => append(&[]).await.map(|all| SetAnswer::Numbers(values(&all, 0))),
            }
            .unwrap_or(SetAnswer::Unknown)
        })
    });
}

#[test]
fn identifiers_must_be_handed_out_and_remembered() {
    assert_judges(Identifiers::PROGRESS, Identifiers::UNIQUE, |journal| {
        journal.identifiers(8, || async { Some(append(&[[0; 3]]).await?.len() as u128) })
    });
}

#[test]
fn a_bank_must_take_and_keep_transfers() {
    fn balances(entries: Entries) -> Vec<i64> {
        let mut balances = vec![Bank::BALANCE; Bank::ACCOUNTS];
        for [from, to, amount] in entries {
            if balances[from as usize] >= amount as i64 {
                balances[from as usize] -= amount as i64;
                balances[to as usize] += amount as i64;
            }
        }
        balances
    }
    assert_judges(CHANGES, EFFECTS, |journal| {
        journal.bank(12, |request| async move {
            let BankRequest::Transfer { from, to, amount } = request else {
                return append(&[])
                    .await
                    .map(balances)
                    .map_or(BankAnswer::Unknown, BankAnswer::Balances);
            };
            match append(&[[from as u64, to as u64, amount as u64]]).await.map(balances) {
                Some(before) if before[from] >= amount => BankAnswer::Transferred,
                Some(_) => BankAnswer::Refused,
                None => BankAnswer::Unknown,
            }
        })
    });
}

#[test]
fn a_stream_must_take_and_deliver_publications() {
    assert_judges(CHANGES, EFFECTS, |journal| {
        journal.stream(8, |request, answers| async move {
            let answer = match request {
                StreamRequest::Publish(number) => {
                    append(&[[0, number, 0]]).await.map(|_| StreamAnswer::Published)
                }
                StreamRequest::Watch(from) => append(&[]).await.map(|all| {
                    StreamAnswer::Events((0..).zip(values(&all, 0)).skip(from as usize).collect())
                }),
                other => panic!("{other:?}"),
            };
            answers.send(answer.unwrap_or(StreamAnswer::Unknown));
        })
    });
}

#[test]
fn serializable_transactions_must_commit_and_become_visible() {
    assert_judges(CHANGES, EFFECTS, |journal| {
        journal.transactions(Level::Serializable, Data::Lists, 3, |transaction| async move {
            let steps = transaction.steps;
            let new =
                Vec::from_iter(steps.iter().filter_map(|it| Some([*it.key(), *it.value()?, 0])));
            let Some(mut all) = append(&new).await else { return TransactionAnswer::Unknown };
            let mut reads = Vec::new();
            for step in steps {
                match step.value() {
                    Some(value) => all.push([*step.key(), *value, 0]),
                    None => reads.push(values(&all, *step.key())),
                }
            }
            TransactionAnswer::Committed(reads)
        })
    });
}

#[test]
#[should_panic(expected = "in 2 seeds no request of a client has succeeded")]
fn a_check_fails_if_no_request_has_succeeded() {
    let store = journal(Flaw::Refuses).store(3, |_| async { StoreAnswer::Unknown });
    stormglass_campaign::check(&store.ask_later(0), 0..2);
}
