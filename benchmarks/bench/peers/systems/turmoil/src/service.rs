//! A service with its clients.

use std::cell::Cell;
use std::net::Ipv4Addr;
use std::rc::Rc;
use std::time::Duration;

use peers_harness::{CLIENTS, EACH};
use peers_service::Protocol;
use turmoil::Builder;
use turmoil::net::{TcpListener, TcpStream};

use crate::PORT;

pub fn run(protocol: Protocol, builder: &mut Builder, seed: u64) {
    // Far more than the requests take.
    builder.simulation_duration(Duration::from_secs(24 * 60 * 60));
    let mut sim = builder.rng_seed(seed).build();
    sim.host("server", move || async move {
        let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
        loop {
            let (stream, _) = listener.accept().await?;
            tokio::spawn(protocol.serve(stream));
        }
    });
    let answered = Rc::new(Cell::new(0));
    for client in 0..CLIENTS {
        let answered = Rc::clone(&answered);
        sim.client(format!("client-{client}"), async move {
            let stream = TcpStream::connect(("server", PORT)).await?;
            let mut asked = 0;
            let next = |number: Option<u64>| {
                answered.set(answered.get() + u64::from(number.is_some()));
                asked += 1;
                (asked <= EACH).then_some(asked)
            };
            Ok(protocol.ask(stream, next).await?)
        });
    }
    sim.run().expect("each request is answered");
    assert_eq!(answered.get(), EACH * CLIENTS as u64);
}
