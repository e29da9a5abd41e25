//! A server that keeps numbers, its clients, and its promise.
//!
//! A client sends one line: a number to keep, or nothing. The server answers with one line: that number, or all
//! numbers. If its store fails, it closes the connection.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Settings, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::sleep;

use crate::support::{POWER_FAILURES, assert_found, narrowed};

pub const PORT: u16 = 7000;
pub const KEPT: &str = "a kept number stays";
const ANSWERS: &str = "the store answers after the faults";
/// Number of requests during the faults.
const TIMES: u32 = 40;
/// The data beside each number, so that writes span sectors and pages.
pub const FILLING: &[u8] = &[b'x'; 1500];

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum Request {
    Keep(u64),
    Read,
    /// Reads until it succeeds. Comes after the faults.
    ReadAgain,
}

pub type Numbers = Programs<Request, Option<Vec<u64>>>;

/// An embedded store. It panics if it cannot continue.
pub trait Store {
    /// Returns true once the number is durable.
    fn keep(&mut self, number: u64) -> bool;
    fn read(&mut self) -> Option<Vec<u64>>;
}

/// The server as a function.
pub fn server<S: Store>(open: impl Fn() -> S + Send + Sync + 'static) -> Executable {
    Executable::from_fn(move || {
        let mut store = open();
        for stream in TcpListener::bind(("0.0.0.0", PORT)).unwrap().incoming().flatten() {
            let mut line = String::new();
            stream.set_read_timeout(Some(Duration::from_millis(200))).unwrap();
            if BufReader::new(&stream).read_line(&mut line).is_err() || !line.ends_with('\n') {
                continue;
            }
            let numbers = match line.trim().parse() {
                Ok(number) => store.keep(number).then(|| vec![number]),
                Err(_) => store.read(),
            };
            if let Some(numbers) = numbers {
                let _ = (&stream).write_all(format!("{numbers:?}\n").as_bytes());
            }
        }
    })
}

async fn ask(request: Request) -> Option<Vec<u64>> {
    loop {
        match attempt(&request).await {
            None if request == Request::ReadAgain => sleep(Duration::from_millis(200)).await,
            answer => return answer,
        }
    }
}

async fn attempt(request: &Request) -> Option<Vec<u64>> {
    let line =
        if let Request::Keep(number) = request { format!("{number}\n") } else { "\n".into() };
    let asking = async {
        let (mut stream, mut answer) =
            (TcpStream::connect(("node-0", PORT)).await.ok()?, String::new());
        stream.write_all(line.as_bytes()).await.ok()?;
        stream.read_to_string(&mut answer).await.ok()?;
        serde_json::from_str(&answer).ok()
    };
    tokio::time::timeout(Duration::from_secs(1), asking).await.ok()?
}

/// One server and two clients.
pub fn numbers(name: &'static str, server: Executable) -> Numbers {
    Programs::executables(name, 1, move |_| server.clone().ready_at(PORT))
        .clients(2, ask)
        .ask_numbered(TIMES, |nth, rng| match rng.below(4) {
            _ if nth > TIMES.into() => Request::ReadAgain,
            0 => Request::Read,
            _ => Request::Keep(nth),
        })
        .ask_later(1)
        .always(KEPT, |world, _| {
            let calls = world.history().calls();
            let lost = calls.iter().find_map(|read| {
                let (Request::Read | Request::ReadAgain, Some(Some(numbers))) =
                    (&read.operation, read.result())
                else {
                    return None;
                };
                calls.iter().find(|kept| {
                    matches!(kept.operation, Request::Keep(number) if !numbers.contains(&number))
                        && matches!(kept.result(), Some(Some(_)))
                        && kept.precedes(read)
                })
            });
            ensure(lost.is_none(), || format!("{lost:?}"))
        })
        .finally(ANSWERS, |world| {
            let mut calls = world.history().calls().iter();
            let waits =
                calls.any(|call| call.operation == Request::ReadAgain && call.result().is_none());
            ensure(!waits, || "a client still waits")
        })
}

/// Asserts that power failures lose a number, and that few of them suffice.
#[track_caller]
pub fn assert_loses(numbers: Numbers) {
    let settings = Settings { faults: narrowed(POWER_FAILURES), ..Settings::default() };
    assert_found(&numbers.settings(settings), KEPT, 5);
}
