//! Compares the checker with a search that executes the transactions in every order.

use std::collections::BTreeSet;

use stormglass_history::Call;
use stormglass_history::isolation::{Level, Step, TransactionHistory, check};

use crate::support::database::{Data, Database};
use crate::support::rng::TestRng;
use crate::support::script::add_call;

type Transaction = Call<Vec<Step>, Vec<Vec<u64>>>;

/// The levels that the simulated database implements.
const IMPLEMENTED: [Level; 4] = [
    Level::ReadCommitted,
    Level::SnapshotIsolation,
    Level::Serializable,
    Level::StrictSerializable,
];

/// True if `order` can be continued with all completed transactions of `rest`, and any of those of
/// unknown outcome.
fn has_order<'a>(level: Level, order: &mut Vec<&'a Transaction>, rest: &[&'a Transaction]) -> bool {
    rest.iter().all(|call| call.result().is_none())
        || (0..rest.len()).any(|position| {
            let next = rest[position];
            let overtakes = rest.iter().any(|other| other.precedes(next));
            if level == Level::StrictSerializable && overtakes || !can_commit(level, order, next) {
                return false;
            }
            order.push(next);
            let found =
                has_order(level, order, &[&rest[..position], &rest[position + 1..]].concat());
            order.pop();
            found
        })
}

/// The value of a key after these transactions and steps.
fn state(order: &[&Transaction], own: &[Step], key: u64) -> Vec<u64> {
    let mut values = Vec::new();
    for step in order.iter().flat_map(|call| &call.operation).chain(own) {
        match *step {
            Step::Append(to, value) if to == key => values.push(value),
            Step::Write(to, value) if to == key => values = vec![value],
            _ => {}
        }
    }
    values
}

fn can_commit(level: Level, order: &[&Transaction], next: &Transaction) -> bool {
    let Some(results) = next.result() else { return true };
    let steps = &next.operation;
    let reads = || (0..steps.len()).filter(|&step| steps[step].value().is_none()).zip(results);
    let returns = |commits: usize, (step, result): (usize, &Vec<u64>)| {
        state(&order[..commits], &steps[..step], *steps[step].key()) == *result
    };
    let writes =
        |steps: &[Step], key| steps.iter().any(|it| *it.key() == key && it.value().is_some());
    match level {
        Level::ReadCommitted => {
            reads().all(|read| match writes(&steps[..read.0], *steps[read.0].key()) {
                true => returns(order.len(), read),
                false => (0..=order.len()).any(|commits| returns(commits, read)),
            })
        }
        Level::SnapshotIsolation => (0..=order.len()).any(|snapshot| {
            let mut concurrent = order[snapshot..].iter().flat_map(|call| &call.operation);
            !concurrent.any(|step| step.value().is_some() && writes(steps, *step.key()))
                && reads().all(|read| returns(snapshot, read))
        }),
        _ => reads().all(|read| returns(order.len(), read)),
    }
}

/// Changes the results of some reads to other values of their keys.
fn corrupt(history: &TransactionHistory, data: Data, rng: &mut TestRng) -> TransactionHistory {
    let all: Vec<Step> = history.calls().iter().flat_map(|call| call.operation.clone()).collect();
    let change = |steps: &Vec<Step>, results: &Vec<Vec<u64>>| {
        let mut results = results.clone();
        for (read, values) in steps.iter().filter(|step| step.value().is_none()).zip(&mut results) {
            let written = all.iter().filter(|step| step.key() == read.key());
            let written: Vec<u64> = written.filter_map(|step| step.value().copied()).collect();
            let other = written.get(rng.below(written.len().max(1))).copied();
            match rng.below(16) {
                0 => _ = values.pop(),
                1 if data == Data::Lists => values.extend(other),
                1 | 2 if data != Data::Lists => *values = Vec::from_iter(other),
                2 => values.reverse(),
                _ => {}
            }
        }
        results
    };
    history.map(|steps| Some(steps.clone()), change)
}

/// True if no list has two committed appends that no read has returned.
fn appends_are_read(history: &TransactionHistory) -> bool {
    let mut read = BTreeSet::new();
    for call in history.calls() {
        let reads = call.operation.iter().filter(|step| step.value().is_none());
        for (step, values) in reads.zip(call.result().into_iter().flatten()) {
            read.extend(values.iter().map(|value| (*step.key(), *value)));
        }
    }
    let calls = history.calls().iter().filter(|call| call.may_have_happened());
    let appends =
        calls.flat_map(|call| &call.operation).filter_map(|it| Some((*it.key(), *it.value()?)));
    let mut keys = BTreeSet::new();
    appends.filter(|append| !read.contains(append)).all(|(key, _)| keys.insert(key))
}

/// True if the checker must find each violation of this history.
fn is_complete(database: &Database, history: &TransactionHistory, level: Level) -> bool {
    let unknown = |call: &Transaction| call.may_have_happened() && call.result().is_none();
    match (database.data, level) {
        (_, Level::ReadCommitted) => true,
        (Data::Lists, Level::SnapshotIsolation) => appends_are_read(history),
        (Data::Lists, _) => true,
        // The reads of such a transaction are unknown, so its writes are blind.
        (Data::Updates, _) => !history.calls().iter().any(unknown),
        (Data::Registers, _) => level == Level::StrictSerializable && database.most_steps == 1,
    }
}

#[test]
#[ignore = "slow"]
fn verdicts_equal_those_of_a_search_of_all_orders() {
    let (mut names, mut valid) = (BTreeSet::new(), 0);
    for seed in 0..20_000 {
        let rng = &mut TestRng::new(seed);
        let database = Database {
            level: IMPLEMENTED[rng.below(4)],
            data: [Data::Lists, Data::Registers, Data::Updates][rng.below(3)],
            transactions: 2 + rng.below(5),
            clients: 1 + rng.below(4),
            keys: 1 + rng.below(3),
            most_steps: 1 + rng.below(4),
            unknown: 200 * rng.below(2),
        };
        let mut history = database.history(rng);
        if rng.below(3) > 0 {
            history = corrupt(&history, database.data, rng);
        }
        let calls: Vec<_> =
            history.calls().iter().filter(|call| call.may_have_happened()).collect();
        for &level in Level::ALL {
            let found = check(&history, level).expect("it can be judged");
            // Read uncommitted has no execution to search for, and allows all that read committed does.
            let searched =
                if level == Level::ReadUncommitted { Level::ReadCommitted } else { level };
            if has_order(searched, &mut Vec::new(), &calls) {
                valid += 1;
                assert_eq!(found, [], "seed {seed} is accused at {level}: {history:?}");
            } else if level == searched && is_complete(&database, &history, level) {
                assert_ne!(found, [], "seed {seed} passes at {level}: {history:?}");
            }
            names.extend(found.iter().map(|anomaly| anomaly.name()));
        }
    }
    assert!(valid > 50_000 && names.len() >= 16, "{valid} are valid, the others show {names:?}");
}

#[test]
#[ignore = "slow"]
fn long_histories_pass_at_the_level_of_their_database_and_fail_at_the_next() {
    for data in [Data::Lists, Data::Registers, Data::Updates] {
        for (position, level) in IMPLEMENTED.into_iter().enumerate() {
            let history = Database::large(level, data, 5_000).history(&mut TestRng::new(1));
            assert_eq!(check(&history, level), Ok(vec![]), "{data:?} at {level}");
            if let Some(&next) = IMPLEMENTED.get(position + 1) {
                assert_ne!(check(&history, next), Ok(vec![]), "{data:?} at {next}");
            }
        }
    }
}

#[test]
fn many_reads_that_miss_many_writes_need_few_edges() {
    let mut history = TransactionHistory::new();
    for value in 0..100_000 {
        let (step, results) = match value % 2 {
            0 => (Step::Append(0, value), vec![]),
            _ => (Step::Read(0), vec![vec![]]),
        };
        add_call(&mut history, 0, vec![step], results);
    }
    assert_eq!(check(&history, Level::Serializable), Ok(vec![]));
    let found = check(&history, Level::StrictSerializable).expect("it can be judged");
    assert_eq!((&*found[0].name(), found[0].transactions.len()), ("G-single-realtime", 2));
}
