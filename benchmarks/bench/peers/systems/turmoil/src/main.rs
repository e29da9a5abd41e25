//! Ping-pong on Turmoil: five hosts, each with a UDP socket.

use std::cell::Cell;
use std::net::Ipv4Addr;
use std::process::ExitCode;
use std::rc::Rc;
use std::time::Duration;

use peers_harness::{NODES, Rules, Way, Work, right};
use peers_service::Protocol;
use turmoil::Builder;
use turmoil::net::UdpSocket;

mod service;

const PORT: u16 = 7000;

fn main() -> ExitCode {
    peers_harness::main(&[
        Way::ping_pong("defaults", |work| run(work, &mut Builder::new())),
        Way::ping_pong("tick-of-latency", tick_of_latency),
        Way::echo("echo", |seeds| {
            seeds.for_each(|seed| service::run(Protocol::Bytes, &mut Builder::new(), seed))
        }),
        Way::echo("echo-tick-of-latency", |seeds| {
            seeds.for_each(|seed| service::run(Protocol::Bytes, &mut ticks_of_latency(), seed));
        }),
        Way::http("http", |seeds| {
            seeds.for_each(|seed| service::run(Protocol::Http, &mut Builder::new(), seed))
        }),
        Way::http("http-tick-of-latency", |seeds| {
            seeds.for_each(|seed| service::run(Protocol::Http, &mut ticks_of_latency(), seed));
        }),
    ])
}

/// The fastest configuration: a tick is as long as the latency, so that each tick of a host
/// delivers a message.
fn tick_of_latency(work: &Work) -> u64 {
    run(work, &mut ticks_of_latency())
}

fn ticks_of_latency() -> Builder {
    let latency = Duration::from_millis(10);
    let mut builder = Builder::new();
    builder.tick_duration(latency).min_message_latency(latency).max_message_latency(latency);
    builder
}

fn run(work: &Work, builder: &mut Builder) -> u64 {
    let rules = work.rules();
    // Far more than the games take, so that only a lost message can exceed it.
    builder.simulation_duration(Duration::from_secs(24 * 60 * 60));
    work.each_seed(|seed| {
        let mut sim = builder.rng_seed(seed).build();
        let received: [Rc<Cell<u64>>; NODES] = Default::default();
        for (node, received) in received.iter().enumerate() {
            sim.client(name(node), play(node, rules, Rc::clone(received)));
        }
        sim.run().expect("every node receives its share");
        rules.delivered(&received.map(|received| received.get()))
    })
}

fn name(node: usize) -> String {
    format!("node-{node}")
}

async fn play(node: usize, rules: Rules, received: Rc<Cell<u64>>) -> turmoil::Result {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    // By then, all nodes have bound their sockets.
    tokio::time::sleep(Duration::from_secs(1)).await;
    let first: u64 = 0;
    socket.send_to(&first.to_le_bytes(), (turmoil::lookup(name(right(node))), PORT)).await?;
    let mut buffer = [0; 8];
    while received.get() < rules.share {
        let (_, from) = socket.recv_from(&mut buffer).await?;
        received.set(received.get() + 1);
        if let Some(answer) = rules.answer(u64::from_le_bytes(buffer)) {
            socket.send_to(&answer.to_le_bytes(), from).await?;
        }
    }
    Ok(())
}
