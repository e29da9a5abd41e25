//! Servers on well-known crates, as functions. They take minutes to build, so they need the feature `crates`.
#![allow(clippy::disallowed_methods, reason = "the programs run in virtual time")]

mod limiter;
mod quic;
mod tls;
mod web;

use std::error::Error;
use std::time::Duration;

use stormglass_process::{Executable, Programs, publish};
use stormglass_simulator::{Settings, ensure};
use tokio::time::{sleep, timeout};

type Fallible = Result<(), Box<dyn Error>>;

const SECOND: Duration = Duration::from_secs(1);

/// The result of the client's last attempt.
struct Attempt(Result<(), String>);

/// A server, and a client that asks it again and again. It panics at a wrong answer, and must get one after the faults.
fn served<F: Future<Output = Fallible> + 'static>(
    name: &'static str,
    server: Executable,
    ask: fn() -> F,
) -> Programs {
    let client = Executable::from_async(move || keep_asking(ask));
    Programs::executables(name, 1, move |_| server.clone())
        .beside("client", 1, move |_| client.clone())
        .settings(Settings { calm: 30 * SECOND, ..Settings::default() })
        .eventually_published("the client gets an answer", 20 * SECOND, |published| {
            let last = published.all::<Attempt>().next().map(|(_, attempt)| &attempt.0);
            ensure(last == Some(&Ok(())), || format!("its last attempt: {last:?}"))
        })
        .end_early()
}

async fn keep_asking<F: Future<Output = Fallible>>(ask: fn() -> F) {
    loop {
        let result = timeout(3 * SECOND, ask()).await.unwrap_or_else(|late| Err(late.into()));
        publish(Attempt(result.map_err(|error| error.to_string())));
        sleep(SECOND).await;
    }
}
