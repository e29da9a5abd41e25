//! A service and its clients on Stormglass, as ordinary tokio programs.

use std::cell::Cell;
use std::ops::Range;
use std::process::ExitCode;
use std::time::Duration;

use peers_harness::{CLIENTS, EACH, Way};
use peers_service::Protocol;
use stormglass_machine::NodeId;
use stormglass_process::{Node, Programs, publish};
use stormglass_replay::Simulate;
use stormglass_simulator::{Faults, Settings, ensure};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

fn main() -> ExitCode {
    peers_harness::main(&[
        Way::echo("echo", |seeds| run(Protocol::Bytes, Faults::NONE, seeds)),
        Way::echo("echo-all-faults", |seeds| run(Protocol::Bytes, Faults::ALL, seeds)),
        Way::http("http", |seeds| run(Protocol::Http, Faults::NONE, seeds)),
        Way::http("http-all-faults", |seeds| run(Protocol::Http, Faults::ALL, seeds)),
        Way::start("functions", start),
        Way::start("fork", forks),
    ])
}

/// Runs three functions that sleep for a second.
fn start(seeds: u64) {
    let sleepers = Programs::new("sleepers", 3, |_| async {
        sleep(Duration::from_secs(1)).await;
        publish(());
    })
    .settings(Settings { faults: Faults::NONE, ..Settings::default() })
    .finally("each node has slept", |world| {
        let has_slept = |node| world.machine(NodeId(node)).published::<()>().is_some();
        ensure((0..3).all(has_slept), || "a node still sleeps".to_owned())
    });
    search(&sleepers, 0..seeds);
}

/// Runs seeds as a worker of a campaign does.
fn search(scenario: &dyn Simulate, seeds: Range<u64>) {
    let world = scenario.world(false);
    world.use_snapshots();
    for seed in seeds {
        assert_eq!(world.search(seed).failure, None, "seed {seed}");
    }
}

/// Starts processes that end at once.
fn forks(seeds: u64) {
    for _ in 0..seeds {
        let status = stormglass_symbols::fork(&mut |_| {}, &mut |_| {});
        assert!(status.expect("a process can be started").success());
    }
}

fn run(protocol: Protocol, faults: Faults, seeds: Range<u64>) {
    let settings = Settings {
        latency: Duration::from_millis(1),
        storm: Duration::from_secs(5),
        calm: Duration::from_secs(10),
        faults,
        ..Settings::default()
    };
    let service = Programs::new("service", 1 + CLIENTS as u32, move |node| program(protocol, node))
        .settings(settings)
        .finally("each client has its answers", |world| {
            let answers = |node: u32| {
                let client = world.machine(NodeId(node));
                client.published::<u64>().copied().unwrap_or(0)
            };
            let missing = (1..=CLIENTS as u32).find(|node| answers(*node) < EACH);
            ensure(missing.is_none(), || format!("client {missing:?} has too few"))
        });
    search(&service, seeds);
}

/// Node 0 serves, the others ask.
async fn program(protocol: Protocol, node: Node) {
    if node.id() == 0 {
        let listener = TcpListener::bind("0.0.0.0:7000").await.expect("the port is free");
        loop {
            if let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(protocol.serve(stream));
            }
        }
    }
    let answered = Cell::new(0);
    // A connection may be refused, break or fall silent.
    while answered.get() < EACH {
        let asking = async {
            let stream = TcpStream::connect("node-0:7000").await?;
            protocol.ask(stream, |number| next(&answered, number)).await
        };
        if timeout(Duration::from_secs(4), asking).await.is_err() {
            sleep(Duration::from_millis(10)).await;
        }
    }
}

/// Counts an answer. Returns the number of the next request.
// `guard.py` counts the instructions between its calls.
#[inline(never)]
fn next(answered: &Cell<u64>, number: Option<u64>) -> Option<u64> {
    if number.is_some() {
        answered.set(answered.get() + 1);
    }
    if answered.get() == EACH {
        publish(EACH);
        return None;
    }
    Some(answered.get())
}
