//! An embedded database: `redb`, which keeps numbers for clients.

use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::routing::{get, put};
use axum::{Json, Router};
use redb::{
    Database, Durability, ReadableDatabase as _, ReadableTable as _, TableDefinition,
    WriteTransaction,
};
use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::ensure;
use tokio::net::TcpListener;

const TABLE: TableDefinition<u64, ()> = TableDefinition::new("numbers");

/// A request of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum Request {
    /// Keeps a number.
    Keep(u64),
    /// Reads all of them.
    Read,
}

/// The numbers that are kept.
type Answer = Result<Vec<u64>, String>;

fn keep(database: &Database, number: u64, durability: Durability) -> Result<(), redb::Error> {
    let mut transaction = database.begin_write()?;
    transaction.set_durability(durability)?;
    transaction.open_table(TABLE)?.insert(number, ())?;
    Ok(transaction.commit()?)
}

fn read(database: &Database) -> Result<Vec<u64>, redb::Error> {
    let table = database.begin_read()?.open_table(TABLE)?;
    table.iter()?.map(|entry| Ok(entry?.0.value())).collect()
}

/// Opens a database. It gets its name once it is complete: after a crash, redb does not open a file that it
/// was creating.
fn open(
    name: &str,
    tables: impl FnOnce(&WriteTransaction) -> Result<(), redb::Error>,
) -> Result<Database, redb::Error> {
    if !std::fs::exists(name)? {
        let _ = std::fs::remove_file("new");
        let new = Database::create("new")?;
        let transaction = new.begin_write()?;
        tables(&transaction)?;
        transaction.commit()?;
        std::fs::rename("new", name)?;
        std::fs::File::open(".")?.sync_all()?;
        // It stays open: `drop` could not report a failed sync, and `open` would trust the page cache.
        return Ok(new);
    }
    write_again(name)?;
    Ok(Database::open(name)?)
}

/// Makes a file durable as it reads now. After a failed sync, Linux shows pages that it will never write. The recovery of
/// redb would accept their commit, and the file would not open after the next power failure.
fn write_again(name: &str) -> std::io::Result<()> {
    let file = std::fs::File::options().write(true).open(name)?;
    file.write_all_at(&std::fs::read(name)?, 0)?;
    file.sync_data()
}

async fn serve(durability: Durability) {
    let tables = |new: &WriteTransaction| new.open_table(TABLE).map(drop).map_err(Into::into);
    let database = Arc::new(open("numbers.redb", tables).unwrap());
    let service = Router::new()
        .route(
            "/{number}",
            put(async move |State(database): State<Arc<Database>>, Path(number)| {
                keep(&database, number, durability).unwrap();
            }),
        )
        .route(
            "/",
            get(async |State(database): State<Arc<Database>>| Json(read(&database).unwrap())),
        )
        .with_state(database);
    axum::serve(TcpListener::bind("0.0.0.0:80").await.unwrap(), service).await.unwrap();
}

async fn ask(request: Request) -> Answer {
    let client = reqwest::Client::builder().timeout(Duration::from_secs(1)).build().unwrap();
    let asking = async {
        match request {
            Request::Keep(number) => {
                let answer = client.put(format!("http://node-0/{number}")).send().await?;
                answer.error_for_status()?;
                Ok(vec![number])
            }
            Request::Read => client.get("http://node-0/").send().await?.json().await,
        }
    };
    asking.await.map_err(|error: reqwest::Error| error.to_string())
}

/// One server with a disk, and two clients. With the bug, it does not wait for its disk.
pub fn database(bug: Option<&str>) -> Programs<Request, Answer> {
    let durability = if bug.is_some() { Durability::None } else { Durability::Immediate };
    Programs::new("database", 1, move |_| serve(durability))
        // After an error of the disk, redb refuses all further work with this error.
        .allow_panic("PreviousIo")
        .clients(2, ask)
        .ask(20, |rng| match rng.below(2) {
            0 => Request::Read,
            _ => Request::Keep(rng.below(1_000)),
        })
        .always("a kept number stays", |world, _| {
            let calls = world.history().calls();
            let lost = calls.iter().find_map(|read| {
                let (Request::Read, Some(Ok(numbers))) = (&read.operation, read.result()) else {
                    return None;
                };
                calls.iter().find(|kept| {
                    let Request::Keep(number) = kept.operation else { return false };
                    matches!(kept.result(), Some(Ok(_)))
                        && kept.precedes(read)
                        && !numbers.contains(&number)
                })
            });
            ensure(lost.is_none(), || format!("{lost:?}"))
        })
}
