//! The tests on Turmoil, in its fastest configuration: a tick is as long as the latency.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use peer_tests::{GOSSIP, HOSTS, PERIOD, next_request, peer_of};
use peers_service::Protocol;
use tokio::time::{interval, sleep};
use turmoil::net::{TcpListener, TcpStream, UdpSocket};
use turmoil::{Builder, Sim};

/// A simulation for each seed. Their number is in the variable `PEERS_SEEDS`.
fn simulations(tick: Duration) -> impl Iterator<Item = Sim<'static>> {
    let seeds = std::env::var("PEERS_SEEDS").map_or(1, |it| it.parse().expect("it is a number"));
    let mut builder = Builder::new();
    builder.tick_duration(tick).min_message_latency(tick).max_message_latency(tick);
    builder.simulation_duration(2 * GOSSIP);
    (0..seeds).map(move |seed| builder.rng_seed(seed).build())
}

#[test]
fn small() -> turmoil::Result {
    for mut sim in simulations(Duration::from_millis(1)) {
        sim.host("server", serve);
        sim.client("client", async {
            let stream = TcpStream::connect("server:7000").await?;
            Ok(Protocol::Bytes.ask(stream, next_request).await?)
        });
        sim.run()?;
    }
    Ok(())
}

async fn serve() -> turmoil::Result {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(Protocol::Bytes.serve(stream));
    }
}

#[test]
fn hosts() -> turmoil::Result {
    // With longer ticks, the gossip would not reach all hosts in time.
    for mut sim in simulations(PERIOD) {
        let known = Vec::from_iter((0..HOSTS).map(|index| Rc::new(Cell::new(index))));
        for (index, largest) in (0..).zip(known.clone()) {
            sim.host(format!("host-{index}"), move || gossip(index, Rc::clone(&largest)));
        }
        sim.client("client", async {
            sleep(GOSSIP).await;
            Ok(())
        });
        sim.run()?;
        assert!(known.iter().all(|largest| largest.get() == HOSTS - 1));
    }
    Ok(())
}

async fn gossip(index: u32, largest: Rc<Cell<u32>>) -> turmoil::Result {
    let socket = UdpSocket::bind("0.0.0.0:7000").await?;
    let (mut ticks, mut round, mut bytes) = (interval(PERIOD), 0, [0; 4]);
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                let peer = (peer_of(index, round), 7000);
                _ = socket.send_to(&largest.get().to_be_bytes(), peer).await;
                round += 1;
            }
            Ok(_) = socket.recv_from(&mut bytes) => {
                largest.set(largest.get().max(u32::from_be_bytes(bytes)));
            }
        }
    }
}
