//! An axum service keeps its data in PostgreSQL. Each write that it acknowledges must last.

use std::io;

use axum::Router;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::routing::get;
use stormglass_checkers::Store;
use stormglass_process::{Executable, Programs, StoreAnswer, StoreRequest};
use stormglass_simulator::{Faults, Scenario, Settings};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::client::Connection;
use super::{postgres, warm_up};
use crate::numbers::{attempt, insist};
use crate::support::{Loss, POWER_FAILURES, assert_no_false_alarm, assert_repeats, narrowed};

async fn service() -> io::Result<()> {
    let routes = Router::new().route("/{key}", get(read).put(write));
    axum::serve(TcpListener::bind("0.0.0.0:7000").await?, routes).await
}

async fn read(Path(key): Path<u64>) -> Result<String, StatusCode> {
    run(format!("select value from registers where key = {key}")).await
}

async fn write(Path(key): Path<u64>, body: String) -> Result<String, StatusCode> {
    let value: u64 = body.parse().or(Err(StatusCode::BAD_REQUEST))?;
    let update = "on conflict (key) do update set value = excluded.value";
    run(format!("insert into registers values ({key}, {value}) {update}")).await
}

/// Runs a statement. Returns its value, if it has one, and a line break.
async fn run(statement: String) -> Result<String, StatusCode> {
    let mut connection = Connection::get().await.or(Err(StatusCode::SERVICE_UNAVAILABLE))?;
    let rows = connection.query(&statement).await.or(Err(StatusCode::SERVICE_UNAVAILABLE))?;
    connection.release();
    Ok(rows.concat() + "\n")
}

/// Asks the service. Returns the line of a successful response.
async fn request(method: &str, key: u64, body: &str) -> Option<String> {
    let (mut stream, mut response) =
        (TcpStream::connect("service:7000").await.ok()?, String::new());
    let head = format!("{method} /{key} HTTP/1.0\r\nContent-Length: {}", body.len());
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await.ok()?;
    stream.read_to_string(&mut response).await.ok()?;
    let (_, body) = response.strip_prefix("HTTP/1.0 200")?.split_once("\r\n\r\n")?;
    body.strip_suffix('\n').map(str::to_owned)
}

async fn client(asked: StoreRequest) -> StoreAnswer {
    match asked {
        StoreRequest::Write { key, value } => {
            let line = attempt(request("PUT", key, &value.to_string())).await;
            line.map_or(StoreAnswer::Unknown, |_| StoreAnswer::Written)
        }
        StoreRequest::Read { key } => {
            StoreAnswer::Value(insist(|_| request("GET", key, "")).await.parse().ok())
        }
    }
}

fn store(name: &'static str, setting: &'static str, faults: Faults) -> impl Scenario {
    let server = postgres(&[setting]);
    Programs::executables(name, 1, move |_| server.clone())
        .named("db")
        .beside("service", 1, |_| Executable::from_async(service).ready_at(7000))
        .warm_up(warm_up(&faults))
        .settings(Settings { faults, ..Settings::default() })
        .store(20, client)
}

fn durable() -> impl Scenario {
    store("postgres", "fsync=on", Faults::ALL)
}

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats(&durable(), 2);
}

#[test]
#[ignore = "slow"]
fn each_acknowledged_commit_lasts() {
    assert_no_false_alarm(&durable(), 4);
}

#[test]
#[ignore = "slow"]
fn without_fsync_a_commit_is_lost() {
    let scenario = store("postgres-without-fsync", "fsync=off", narrowed(POWER_FAILURES));
    // The manual also warns of corruption, after which the server does not start, or refuses writes.
    Loss {
        others: &[Store::PROGRESS, "changes complete after the faults"],
        ..Loss::new(Store::CONSISTENT, 5)
    }
    .assert_found(&scenario);
}
