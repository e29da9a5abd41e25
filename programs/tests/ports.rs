//! Names and faults of single ports.

use std::time::Duration;

use stormglass_campaign::Runnable as _;
use stormglass_process::faults::SHARED_PORT;
use stormglass_process::{Node, Programs};
use stormglass_simulator::Faults;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpSocket, TcpStream, UdpSocket};
use tokio::time::{sleep, timeout};

use crate::{assert_contains, search, with};

/// Node 0 sends a datagram to two ports of node 1 in turn, which expects them in this order.
async fn alternate(node: Node) {
    let first = UdpSocket::bind("0.0.0.0:7000").await.unwrap();
    let second = UdpSocket::bind("0.0.0.0:7001").await.unwrap();
    for round in 0..100 {
        if node.id() == 0 {
            first.send_to(&[round], "10.0.0.2:7000").await.unwrap();
            second.send_to(&[round], "10.0.0.2:7001").await.unwrap();
            sleep(Duration::from_millis(100)).await;
        } else {
            let mut number = [0];
            second.recv(&mut number).await.unwrap();
            assert!(number == [round], "port 7001 has lost a datagram");
            assert!(first.try_recv(&mut number).is_ok(), "port 7000 is silent");
        }
    }
}

#[test]
#[ignore = "slow"]
fn only_declared_ports_are_cut_or_clogged() {
    let failures = |ports| {
        let settings = with(Faults { plane: true, ..Faults::NONE });
        search(&Programs::new("pair", 2, alternate).settings(settings).ports(ports), 50)
    };
    assert_eq!(failures(&[]), []);
    let failures = failures(&[7000]);
    assert!(!failures.is_empty());
    for failure in failures {
        assert!(failure.violation.detail.contains("port 7000 is silent"), "{failure:?}");
    }
}

/// Node 0 asks node 1 over TCP and then over UDP. It fails, so that the story has all steps.
async fn converse(node: Node) {
    if node.id() == 0 {
        let mut stream = TcpStream::connect("10.0.0.2:7000").await.unwrap();
        stream.write_u8(0).await.unwrap();
        stream.read_u8().await.unwrap();
        let socket = UdpSocket::bind("0.0.0.0:0").await.unwrap();
        socket.send_to(&[2], "10.0.0.2:7000").await.unwrap();
        socket.recv(&mut [0]).await.unwrap();
        panic!("the end");
    }
    let socket = UdpSocket::bind("0.0.0.0:7000").await.unwrap();
    let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
    let (mut stream, _) = listener.accept().await.unwrap();
    stream.read_u8().await.unwrap();
    stream.write_u8(1).await.unwrap();
    let (_, client) = socket.recv_from(&mut [0]).await.unwrap();
    socket.send_to(&[3], client).await.unwrap();
}

#[test]
fn a_classifier_names_the_data_of_its_port() {
    let pair = Programs::new("pair", 2, converse)
        .settings(with(Faults::NONE))
        .classify(7001, |_| Some("Other"))
        .classify(7000, |bytes| ["Ask", "Answer", "Ping"].get(usize::from(bytes[0])).copied());
    let story = pair.run(0, true).story.join("\n");
    assert_contains(&story, &["Ask <00>", "Answer <01>", "Ping <02>", "from 7000 <03>"]);
}

/// Expects that each of two listeners on one port gets one of three connections, which Linux does not promise.
async fn share_port(_: Node) {
    let listeners = [(); 2].map(|()| {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_reuseport(true).unwrap();
        socket.bind("127.0.0.1:7000".parse().unwrap()).unwrap();
        socket.listen(8).unwrap()
    });
    let _clients = [(); 3].map(|()| std::net::TcpStream::connect("127.0.0.1:7000").unwrap());
    for listener in &listeners {
        let accepted = timeout(Duration::from_millis(100), listener.accept()).await;
        assert!(accepted.is_ok(), "one listener has all connections");
    }
    std::future::pending().await
}

#[test]
fn a_seed_chooses_how_listeners_share_a_port() {
    let server = || Programs::new("server", 1, share_port).settings(with(Faults::NONE));
    assert_eq!(search(&server(), 4), []);
    // Linux fails one run in four.
    let failures = search(&server().switch(SHARED_PORT.on()), 40);
    assert!((4..=18).contains(&failures.len()), "{}", failures.len());
    assert!(failures.iter().all(|it| it.violation.detail.contains("has all connections")));
}
