//! One small HTTP server in JavaScript and in Java. It promises to give no number twice.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Settings, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::numbers::{attempt, insist};
use crate::support::{
    POWER_FAILURES, assert_found, assert_no_false_alarm, assert_repeats, narrowed,
};

const PROMISE: &str = "no number is given twice";
/// Number of requests during the faults.
const TRIES: u32 = 12;

/// With the argument `--no-sync`, a power failure repeats numbers.
const NODEJS: &str = r#"
const fs = require("node:fs/promises");
const sync = async (path) => {
  const file = await fs.open(path);
  if (!process.argv.includes("--no-sync")) await file.sync().finally(() => file.close());
  else await file.close();
};
let last = Number(require("node:fs").readFileSync("number", "utf8")) || 0;
let queue = Promise.resolve();
require("node:http").createServer((_, response) => {
  queue = queue.then(async () => {
    await fs.writeFile("number.new", String(++last));
    await sync("number.new");
    await fs.rename("number.new", "number");
    await sync(".");
    response.end(`${last}\n`);
  }).catch((error) => response.writeHead(503).end(error.message));
}).listen(8080);
"#;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    /// Makes one attempt.
    Try,
    /// Makes attempts until it has a number. Comes after the faults.
    Insist,
}

fn nodejs() -> Executable {
    Executable::new("node").file("tickets.js", NODEJS).arg("tickets.js")
}

/// The runtime has the compiler as a module, so this needs no JDK.
fn java() -> Executable {
    Executable::new("java")
        .file("Tickets.java", include_str!("Tickets.java"))
        .prepare(["java", "--module", "jdk.compiler/com.sun.tools.javac.Main", "Tickets.java"])
        .arg("Tickets")
}

/// Asks for a number. `None` if the answer is an error.
async fn draw() -> Option<u64> {
    let (mut stream, mut answer) = (TcpStream::connect("node-0:8080").await.ok()?, String::new());
    stream.write_all(b"POST / HTTP/1.0\r\nContent-Length: 0\r\n\r\n").await.ok()?;
    stream.read_to_string(&mut answer).await.ok()?;
    answer.split_once("\r\n\r\n")?.1.strip_suffix('\n')?.parse().ok()
}

async fn client(request: Request) -> Option<u64> {
    match request {
        Request::Try => attempt(draw()).await,
        Request::Insist => Some(insist(|_| draw()).await),
    }
}

fn tickets(name: &'static str, server: Executable) -> Programs<Request, Option<u64>> {
    let server = server.working_folder("/app").file("number", "0").ready_at(8080);
    Programs::executables(name, 1, move |_| server.clone())
        .clients(2, client)
        .ask_numbered(
            TRIES,
            |nth, _| if nth > TRIES.into() { Request::Insist } else { Request::Try },
        )
        .ask_later(1)
        .always(PROMISE, |world, _| {
            let calls = world.history().calls().iter();
            let numbers: Vec<_> = calls.filter_map(|call| *call.result()?).collect();
            let different: BTreeSet<_> = numbers.iter().collect();
            ensure(different.len() == numbers.len(), || format!("{numbers:?}"))
        })
        .finally("the server answers after the faults", |world| {
            let mut calls = world.history().calls().iter();
            let waits =
                calls.any(|call| call.operation == Request::Insist && call.result().is_none());
            ensure(!waits, || "a client still waits".to_owned())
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
    assert_no_false_alarm(&tickets("nodejs", nodejs()), 6);
}

#[test]
#[ignore = "slow"]
fn nodejs_repeats_a_number_without_syncs() {
    let faults = narrowed(POWER_FAILURES);
    let settings = Settings { faults, storm: Duration::from_secs(2), ..Settings::default() };
    let scenario = tickets("nodejs-no-sync", nodejs().arg("--no-sync")).settings(settings);
    assert_found(&scenario, PROMISE, 5);
}

#[test]
#[ignore = "slow"]
fn java_repeats() {
    assert_repeats(&tickets("java", java()), 2);
}

#[test]
#[ignore = "slow"]
fn java_keeps_its_promise() {
    assert_no_false_alarm(&tickets("java", java()), 3);
}
