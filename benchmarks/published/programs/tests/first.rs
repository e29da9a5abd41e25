//! The first test of docs/guide/programs.md, whose service has a bug.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::{Router, extract::State, routing::post};
use serde::{Deserialize, Serialize};
use stormglass::{Faults, Kind, Programs, Settings, ensure};
use tokio::{net::TcpListener, time::sleep};

/// The service: each request gets the next number.
async fn serve(address: &str) {
    let next = async |State(last): State<Arc<Mutex<u64>>>| {
        let number = *last.lock().unwrap() + 1;
        sleep(Duration::from_millis(3)).await; // It asks another service.
        *last.lock().unwrap() = number;
        number.to_string()
    };
    let service = Router::new().route("/next", post(next)).with_state(Arc::default());
    axum::serve(TcpListener::bind(address).await.unwrap(), service).await.unwrap();
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Next;

async fn ask(_: Next) -> Option<String> {
    let answer = reqwest::Client::new().post("http://node-0/next").send().await;
    answer.ok()?.text().await.ok()
}

#[test]
#[should_panic(expected = "VIOLATED: numbers are unique")]
fn numbers_are_unique() {
    let counter = Programs::new("counter", 1, |_| serve("0.0.0.0:80"))
        .clients(2, ask)
        .ask(20, |_| Next)
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .always("numbers are unique", |world, _| {
            let calls = world.history().calls().iter();
            let mut numbers: Vec<_> = calls.filter_map(|call| call.result()?.clone()).collect();
            numbers.sort();
            ensure(numbers.is_sorted_by(|one, next| one != next), || format!("{numbers:?}"))
        });
    stormglass::check(&counter, 0..100);
}
