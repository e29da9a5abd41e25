//! A service in Rust keeps its data in PostgreSQL. Each write that it acknowledges must last.

use std::io;
use std::time::Duration;

use stormglass_process::{Executable, Programs, StoreAnswer, StoreRequest};
use stormglass_simulator::Scenario;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use super::client::Connection;
use super::postgres;
use crate::support::{assert_no_false_alarm, assert_repeats};

async fn service() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        tokio::task::spawn_local(answer(listener.accept().await?.0));
    }
}

/// Answers one request. Closes the connection without an answer if the database fails.
async fn answer(mut stream: TcpStream) -> io::Result<()> {
    let [key, value] = [stream.read_u64().await?, stream.read_u64().await?];
    let statement = match value {
        0 => format!("select value from registers where key = {key}"),
        _ => format!(
            "insert into registers values ({key}, {value}) on conflict (key) do update set value = {value}"
        ),
    };
    let mut connection = Connection::get().await?;
    let rows = connection.query(&statement).await?;
    connection.release();
    stream.write_u64(rows.first().map_or(0, |row| row.parse().expect("it is a number"))).await
}

/// Asks the service once. The value 0 stands for a read, and for a key without a value.
async fn attempt(key: u64, value: u64) -> io::Result<u64> {
    let exchange = async {
        let mut stream = TcpStream::connect("service-0:7000").await?;
        stream.write_all([key, value].map(u64::to_be_bytes).as_flattened()).await?;
        stream.read_u64().await
    };
    timeout(Duration::from_secs(1), exchange).await?
}

async fn client(request: StoreRequest) -> StoreAnswer {
    match request {
        StoreRequest::Write { key, value } => {
            attempt(key, value).await.map_or(StoreAnswer::Unknown, |_| StoreAnswer::Written)
        }
        StoreRequest::Read { key } => loop {
            match attempt(key, 0).await {
                Ok(value) => return StoreAnswer::Value((value != 0).then_some(value)),
                Err(_) => sleep(Duration::from_millis(200)).await,
            }
        },
    }
}

fn durable() -> impl Scenario {
    Programs::executables("postgres", 1, |_| postgres(&[]))
        .named("db")
        .beside("service", 1, |_| Executable::from_async(service).ready_at(7000))
        .store(20, client)
}

#[test]
fn runs_repeat() {
    assert_repeats(&durable(), 2);
}

#[test]
fn each_acknowledged_commit_lasts() {
    assert_no_false_alarm(&durable(), 4);
}
