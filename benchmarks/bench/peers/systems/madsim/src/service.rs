//! A service with its clients.

use std::net::SocketAddr;

use madsim::Config;
use madsim::net::{TcpListener, TcpStream};
use madsim::runtime::Runtime;
use madsim::time::{Duration, sleep};
use peers_harness::{CLIENTS, EACH};
use peers_service::Protocol;

pub fn run(protocol: Protocol, seed: u64) {
    let runtime = Runtime::with_seed_and_config(seed, Config::default());
    let server = SocketAddr::from(([10, 0, 0, 100], 7000));
    runtime.create_node().ip(server.ip()).build().spawn(async move {
        let listener = TcpListener::bind(server).await.expect("the port is free");
        while let Ok((stream, _)) = listener.accept().await {
            madsim::task::spawn(protocol.serve(stream));
        }
    });
    let clients: Vec<_> = (0..CLIENTS as u8)
        .map(|client| {
            let node = runtime.create_node().ip([10, 0, 0, client + 1].into()).build();
            node.spawn(async move {
                // By then, the service listens.
                sleep(Duration::from_secs(1)).await;
                let stream = TcpStream::connect(server).await.expect("it listens");
                let mut asked = 0;
                let next = |_| {
                    asked += 1;
                    (asked <= EACH).then_some(asked)
                };
                protocol.ask(stream, next).await.expect("each request is answered");
            })
        })
        .collect();
    runtime.block_on(async {
        for client in clients {
            client.await.expect("a client comes to its end");
        }
    });
}
