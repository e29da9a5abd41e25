//! The tests on Stormglass, with its default faults.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use peer_tests::{GOSSIP, HOSTS, PERIOD, next_request, peer_of};
use peers_service::Protocol;
use stormglass::host;
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::time::{interval, sleep};

#[stormglass::test]
async fn small() -> io::Result<()> {
    host("server", serve);
    Protocol::Bytes.ask(TcpStream::connect("server:7000").await?, next_request).await
}

async fn serve() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(Protocol::Bytes.serve(stream));
    }
}

#[stormglass::test]
async fn hosts() {
    let known = Vec::from_iter((0..HOSTS).map(|index| Arc::new(AtomicU32::new(index))));
    for (index, largest) in (0..).zip(known.clone()) {
        host(format!("host-{index}"), move || gossip(index, Arc::clone(&largest)));
    }
    sleep(GOSSIP).await;
    assert!(known.iter().all(|largest| largest.load(Relaxed) == HOSTS - 1));
}

async fn gossip(index: u32, largest: Arc<AtomicU32>) -> io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:7000").await?;
    let (mut ticks, mut round, mut bytes) = (interval(PERIOD), 0, [0; 4]);
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                let peer = (peer_of(index, round), 7000);
                _ = socket.send_to(&largest.load(Relaxed).to_be_bytes(), peer).await;
                round += 1;
            }
            Ok(_) = socket.recv_from(&mut bytes) => {
                largest.fetch_max(u32::from_be_bytes(bytes), Relaxed);
            }
        }
    }
}
