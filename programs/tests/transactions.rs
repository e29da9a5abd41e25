//! The checker of transactions, with a store that clients reach over TCP.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use stormglass_checkers::{Data, Level, Step, Transactions};
use stormglass_process::{Programs, Transaction, TransactionAnswer};
use stormglass_simulator::Faults;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use crate::{search, with};

type Lists = [Vec<u64>; 4];

/// Sends a snapshot, and commits the client's appends unless one of their keys has changed since.
async fn serve(mut stream: TcpStream, lists: Rc<RefCell<Lists>>) -> io::Result<()> {
    let snapshot = lists.borrow().clone();
    let words = snapshot.iter().flat_map(|list| list.iter().copied().chain([0]));
    stream.write_all(&words.flat_map(u64::to_be_bytes).collect::<Vec<_>>()).await?;
    let mut appends = Vec::new();
    for _ in 0..stream.read_u64().await? {
        appends.push((stream.read_u64().await? as usize, stream.read_u64().await?));
    }
    let commits = appends.iter().all(|&(key, _)| lists.borrow()[key] == snapshot[key]);
    for (key, value) in appends.into_iter().filter(|_| commits) {
        lists.borrow_mut()[key].push(value);
    }
    stream.write_u8(commits.into()).await
}

async fn attempt(steps: &[Step]) -> io::Result<TransactionAnswer> {
    let (mut stream, mut lists) = (TcpStream::connect("10.0.0.1:7000").await?, Lists::default());
    for list in &mut lists {
        while let value @ 1.. = stream.read_u64().await? {
            list.push(value);
        }
    }
    let (mut reads, mut words) = (Vec::new(), vec![0]);
    for step in steps {
        let list = &mut lists[*step.key() as usize];
        match step.value() {
            None => reads.push(list.clone()),
            Some(&value) => {
                list.push(value);
                words[0] += 1;
                words.extend([*step.key(), value]);
            }
        }
    }
    stream.write_all(&words.into_iter().flat_map(u64::to_be_bytes).collect::<Vec<_>>()).await?;
    Ok(match stream.read_u8().await? {
        0 => TransactionAnswer::Aborted,
        _ => TransactionAnswer::Committed(reads),
    })
}

async fn client(transaction: Transaction) -> TransactionAnswer {
    loop {
        match attempt(&transaction.steps).await {
            Ok(answer) => return answer,
            Err(_) if transaction.steps.iter().any(|step| step.value().is_some()) => {
                return TransactionAnswer::Unknown;
            }
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_store_with_snapshots_passes_at_its_level_and_shows_write_skew() {
    let failures = |level| {
        let store = Programs::new("store", 1, |_| async {
            let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
            let lists = Rc::new(RefCell::new(Lists::default()));
            while let Ok((stream, _)) = listener.accept().await {
                tokio::task::spawn_local(serve(stream, lists.clone()));
            }
        });
        // The store has no disk.
        let store = store.settings(with(Faults::NONE));
        search(&store.transactions(level, Data::Lists, 40, client), 30)
    };
    assert_eq!(failures(Level::SnapshotIsolation), []);
    let failures = failures(Level::Serializable);
    assert!(!failures.is_empty());
    for failure in failures {
        assert_eq!(failure.property, Transactions::ISOLATED);
        assert_eq!(failure.violation.cause, "G2-item");
    }
}
