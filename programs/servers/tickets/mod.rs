//! One small HTTP server in JavaScript and in Java. It promises to give no number twice.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::ensure;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::support::{assert_found, assert_no_false_alarm, assert_repeats};

const PROMISE: &str = "no number is given twice";

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Draw;

fn nodejs() -> Executable {
    Executable::new("node").file("tickets.js", include_str!("tickets.js")).arg("tickets.js")
}

/// The runtime has the compiler as a module, so this needs no JDK.
fn java() -> Executable {
    Executable::new("java")
        .file("Tickets.java", include_str!("Tickets.java"))
        .prepare(["java", "--module", "jdk.compiler/com.sun.tools.javac.Main", "Tickets.java"])
        .arg("Tickets")
}

/// Asks for a number. `None` if the answer is an error, or does not come.
async fn draw(Draw: Draw) -> Option<u64> {
    let asking = async {
        let (mut stream, mut answer) = (TcpStream::connect("node-0:8080").await?, String::new());
        stream.write_all(b"POST / HTTP/1.0\r\nContent-Length: 0\r\n\r\n").await?;
        stream.read_to_string(&mut answer).await?;
        io::Result::Ok(answer)
    };
    let answer = tokio::time::timeout(Duration::from_secs(2), asking).await.ok()?.ok()?;
    answer.split_once("\r\n\r\n")?.1.strip_suffix('\n')?.parse().ok()
}

fn tickets(name: &'static str, server: Executable) -> Programs<Draw, Option<u64>> {
    let server = server.working_folder("/app").file("number", "0").ready_at(8080);
    Programs::executables(name, 1, move |_| server.clone())
        .clients(2, draw)
        .ask(12, |_| Draw)
        .always(PROMISE, |world, _| {
            let calls = world.history().calls().iter();
            let numbers: Vec<_> = calls.filter_map(|call| *call.result()?).collect();
            let different: BTreeSet<_> = numbers.iter().collect();
            ensure(different.len() == numbers.len(), || format!("{numbers:?}"))
        })
        .finally("the last request gets a number", |world| {
            let last = world.history().calls().last().and_then(|call| *call.result()?);
            ensure(last.is_some(), || "it has failed".to_owned())
        })
}

#[test]
#[ignore = "slow"]
fn nodejs_repeats() {
    assert_repeats(&tickets("nodejs", nodejs()), 4);
}

#[test]
#[ignore = "slow"]
fn nodejs_keeps_its_promise() {
    assert_no_false_alarm(&tickets("nodejs", nodejs()), 10);
}

#[test]
#[ignore = "slow"]
fn nodejs_repeats_a_number_without_syncs() {
    assert_found(&tickets("nodejs-no-sync", nodejs().arg("--no-sync")), PROMISE, 3, 40);
}

#[test]
#[ignore = "slow"]
fn java_repeats() {
    assert_repeats(&tickets("java", java()), 4);
}

#[test]
#[ignore = "slow"]
fn java_keeps_its_promise() {
    assert_no_false_alarm(&tickets("java", java()), 5);
}
