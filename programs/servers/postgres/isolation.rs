//! Each level of isolation allows the anomalies that the manual names, and no others.

use std::io::{self, ErrorKind};
use std::time::Duration;

use stormglass_checkers::{Data, Level, Step, Transactions};
use stormglass_process::{Programs, TransactionAnswer};
use stormglass_simulator::{Faults, Scenario, Settings};
use tokio::time::sleep;

use super::client::Connection;
use super::{postgres, warm_up};
use crate::support::{Loss, assert_no_false_alarm, narrowed};

/// Runs a transaction, with a round trip for each step. Returns the lists that it has read.
async fn attempt(connection: &mut Connection, steps: &[Step]) -> io::Result<Vec<Vec<u64>>> {
    let mut reads = Vec::new();
    connection.query("begin").await?;
    for step in steps {
        let key = step.key();
        if let Some(value) = step.value() {
            let append =
                "on conflict (key) do update set value = lists.value || ' ' || excluded.value";
            connection
                .query(&format!("insert into lists values ({key}, '{value}') {append}"))
                .await?;
        } else {
            let rows =
                connection.query(&format!("select value from lists where key = {key}")).await?;
            let elements = rows.iter().flat_map(|row| row.split(' '));
            reads.push(elements.map(|element| element.parse().expect("it is a number")).collect());
        }
    }
    connection.query("commit").await?;
    Ok(reads)
}

async fn client(steps: Vec<Step>) -> TransactionAnswer {
    let writes = steps.iter().any(|step| step.value().is_some());
    loop {
        if let Ok(mut connection) = Connection::get().await {
            match attempt(&mut connection, &steps).await {
                Ok(reads) => {
                    connection.release();
                    return TransactionAnswer::Committed(reads);
                }
                Err(_) if !writes => {}
                Err(error) if error.kind() == ErrorKind::Deadlock => {
                    return TransactionAnswer::Aborted;
                }
                Err(_) => return TransactionAnswer::Unknown,
            }
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// PostgreSQL at one of its levels, with the promise of a level of the checker.
fn lists(
    name: &'static str,
    setting: &str,
    promise: Level,
    faults: Faults,
) -> impl Scenario + use<> {
    let server = postgres(&[&format!("default_transaction_isolation={setting}")]);
    Programs::executables(name, 1, move |_| server.clone())
        .named("db")
        .warm_up(warm_up(&faults))
        .settings(Settings { faults, ..Settings::default() })
        .transactions(promise, Data::Lists, 40, |transaction| client(transaction.steps))
}

fn assert_keeps(name: &'static str, setting: &str, promise: Level) {
    assert_no_false_alarm(&lists(name, setting, promise, Faults::ALL), 1);
}

/// Asserts that a level shows an anomaly, with so many transactions and without any fault.
fn assert_shows(setting: &str, anomaly: &str, requests: usize) {
    let scenario = lists("postgres-anomaly", setting, Level::Serializable, narrowed(Faults::NONE));
    let expected = &format!("{} [{anomaly}]", Transactions::ISOLATED);
    Loss { expected, others: &[Transactions::ISOLATED], faults: 0, requests }
        .assert_found(&scenario);
}

#[test]
#[ignore = "slow"]
fn read_committed_keeps_its_promise() {
    assert_keeps("postgres-read-committed", "read committed", Level::ReadCommitted);
}

#[test]
#[ignore = "slow"]
fn repeatable_read_keeps_its_promise() {
    assert_keeps("postgres-repeatable-read", "repeatable read", Level::SnapshotIsolation);
}

#[test]
#[ignore = "slow"]
fn serializable_keeps_its_promise() {
    assert_keeps("postgres-serializable", "serializable", Level::Serializable);
}

#[test]
#[ignore = "slow"]
fn read_committed_allows_non_repeatable_reads() {
    assert_shows("read committed", "non-repeatable-read", 2);
}

/// The manual counts this and write skew as serialization anomalies.
#[test]
#[ignore = "slow"]
fn read_committed_allows_read_skew() {
    assert_shows("read committed", "G-single", 3);
}

#[test]
#[ignore = "slow"]
fn repeatable_read_allows_write_skew() {
    assert_shows("repeatable read", "G2-item", 2);
}
