//! A counter over HTTP: `axum` asked by `reqwest`.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::ensure;
use tokio::net::TcpListener;

/// Adds one to the counter.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub struct Increment;

/// An answer names the process that gave it: another one begins at zero.
type Answer = Result<String, String>;

/// The first number of a new process, to tell it from others.
#[expect(clippy::disallowed_methods, reason = "a program reads the simulated clock")]
fn start() -> u128 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_nanos()
}

async fn serve(is_atomic: bool) {
    let (start, counter) = (start(), Arc::new(Mutex::new(0)));
    let increment = async move |State(counter): State<Arc<Mutex<u64>>>| {
        let mut count = *counter.lock().unwrap();
        tokio::time::sleep(Duration::from_millis(3)).await;
        let mut counter = counter.lock().unwrap();
        if is_atomic {
            count = *counter;
        }
        *counter = count + 1;
        format!("{start}: {counter}")
    };
    let service = Router::new().route("/increment", post(increment)).with_state(counter);
    axum::serve(TcpListener::bind("0.0.0.0:80").await.unwrap(), service).await.unwrap();
}

async fn ask(_: Increment) -> Answer {
    let client = reqwest::Client::builder().timeout(Duration::from_secs(1)).build().unwrap();
    let answer =
        client.post("http://node-0/increment").send().await.map_err(|error| error.to_string())?;
    answer.text().await.map_err(|error| error.to_string())
}

/// One server and two clients. With the bug, an increment may overwrite another.
pub fn counter(bug: Option<&str>) -> Programs<Increment, Answer> {
    let is_atomic = bug.is_none();
    Programs::new("counter", 1, move |_| serve(is_atomic))
        .clients(2, ask)
        .ask(20, |_| Increment)
        .always("no number is given twice", |world, _| {
            let calls = world.history().calls().iter();
            let mut given = BTreeSet::new();
            let mut numbers = calls.filter_map(|call| call.result()?.as_ref().ok());
            let twice = numbers.find(|number| !given.insert(*number));
            ensure(twice.is_none(), || format!("{twice:?}"))
        })
}
