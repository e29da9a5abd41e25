//! Tests of the outside world, without a simulation.

mod aws;
mod once;
mod protocols;
mod tls;

use std::time::Duration;

use stormglass_outside::{Caller, Config, Fault, Ledger, Providers, Session};

const ROUND_TRIP: Duration = Duration::from_millis(20);

/// Providers, with a clock and the lines of their story.
struct World {
    providers: Providers,
    now: Duration,
    connections: u32,
    lines: Vec<String>,
}

impl World {
    fn new(config: Config) -> World {
        let providers = Providers::new(config.into(), Ledger::new(ROUND_TRIP, true));
        World { providers, now: Duration::ZERO, connections: 0, lines: Vec::new() }
    }

    fn connect(&mut self, port: u16) -> Session {
        self.connections += 1;
        Session::new(
            Caller { node: 0, connection: self.connections },
            port,
            self.connections.into(),
        )
    }

    /// Sends bytes, and returns those that come back.
    fn exchange(&mut self, session: &mut Session, bytes: &[u8], fault: Option<Fault>) -> Vec<u8> {
        session.receive(bytes);
        while let Some(served) = self.providers.serve(session, self.now, |_| fault) {
            self.lines.push(format!("{} → {}", served.call, served.outcome));
        }
        std::mem::take(session.output())
    }

    fn say(&mut self, session: &mut Session, text: &str) -> String {
        String::from_utf8(self.exchange(session, text.as_bytes(), None)).expect("it is text")
    }

    /// Makes a call on a new connection, which receives its answer if there is one.
    fn call(&mut self, request: &str, fault: Option<Fault>) -> String {
        let session = &mut self.connect(80);
        let answer = self.exchange(session, request.as_bytes(), fault);
        self.providers.ledger.note_received(self.connections);
        self.now += ROUND_TRIP;
        String::from_utf8(answer).expect("it is text")
    }

    fn patterns(&self) -> Vec<&str> {
        self.providers.ledger.effects().iter().map(|it| &*it.pattern).collect()
    }
}

/// A request to `pay.test`. Each of the further headers ends with its line.
fn request(line: &str, headers: &str, body: &str) -> String {
    let length = body.len();
    format!("{line} HTTP/1.1\r\nHost: pay.test\r\n{headers}Content-Length: {length}\r\n\r\n{body}")
}
