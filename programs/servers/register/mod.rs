//! An executable on tokio's threads, `server.rs`, is a linearizable store if it syncs its folder.

use std::time::Duration;

use stormglass_checkers::Store;
use stormglass_process::{Executable, Programs, StoreAnswer, StoreRequest};
use stormglass_simulator::Scenario;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::support::{assert_found, assert_no_false_alarm, assert_repeats};

async fn send(line: String) -> Option<String> {
    let exchange = async {
        let mut stream = TcpStream::connect("node-0:7000").await.ok()?;
        stream.write_all(line.as_bytes()).await.ok()?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.ok()?;
        answer.strip_suffix('\n').map(str::to_owned)
    };
    timeout(Duration::from_secs(1), exchange).await.ok()?
}

async fn ask(request: StoreRequest) -> StoreAnswer {
    match request {
        StoreRequest::Write { key, value } => {
            let answer = send(format!("{key} {value}\n")).await;
            answer.map_or(StoreAnswer::Unknown, |_| StoreAnswer::Written)
        }
        StoreRequest::Read { key } => loop {
            if let Some(value) = send(format!("{key}\n")).await {
                return StoreAnswer::Value(value.parse().ok());
            }
            sleep(Duration::from_millis(100)).await;
        },
    }
}

fn registers(arguments: &'static [&str]) -> impl Scenario {
    let server = Executable::new(env!("CARGO_BIN_EXE_tokio-registers"));
    let server = server.args(arguments).working_folder("/data").ready_at(7000);
    Programs::executables("registers", 1, move |_| server.clone()).store(20, ask)
}

#[test]
fn runs_repeat() {
    assert_repeats(&registers(&[]), 10);
}

#[test]
#[ignore = "slow"]
fn is_linearizable() {
    assert_no_false_alarm(&registers(&[]), 30);
}

#[test]
#[ignore = "slow"]
fn loses_writes_without_a_sync_of_its_folder() {
    assert_found(&registers(&["--no-sync"]), Store::CONSISTENT, 5);
}
