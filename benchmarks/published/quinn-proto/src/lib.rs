//! A QUIC stream of `quinn-proto` as a queue: node 0 sends numbers to node 1.

use std::fmt::{self, Debug};
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use links::Stream;
use quinn_proto::{
    AckFrequencyConfig, Connection, ConnectionHandle, DatagramEvent, Dir, Endpoint, Event,
    StreamId, TransportConfig,
};
use stormglass_campaign::Registry;
use stormglass_checkers::{MessageQueue, Queue};
use stormglass_machine::{Env, Foreign, Input, Machine, NodeId};
use stormglass_simulator::{Faults, Knob, Plain, Reply, Settings};

mod tls;

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("quinn-proto", "a QUIC stream of quinn-proto", || stream("quinn-proto", FAULTS))
        .with("quinn-proto-delays", "quinn-proto on a network that reorders packets", || {
            stream("quinn-proto-delays", Faults { delay: true, ..Faults::NONE })
        })
        .with("quinn-proto-tuned", "quinn-proto with small windows and fewer ACKs", || {
            let knobs =
                [Knob::one_of("window", 4_000, [500, 20_000]), Knob::within("acks", 2, 0..=5)];
            stream("quinn-proto-tuned", FAULTS).tuned(knobs, |_, knobs| {
                let (mut host, mut acks) = (Host::default(), AckFrequencyConfig::default());
                acks.ack_eliciting_threshold((knobs.get("acks") as u32).into());
                host.transport.ack_frequency_config(Some(acks));
                host.transport.stream_receive_window((knobs.get("window") as u32).into());
                host
            })
        })
}

/// A crash would end the connection.
const FAULTS: Faults = Faults { crash: false, crash_loop: false, blackout: false, ..Faults::ALL };

fn stream(name: &'static str, faults: Faults) -> Plain<Host, Queue> {
    let settings = Settings { faults, calm: Duration::from_secs(300), ..Settings::default() };
    Queue::scenario(name, 2, |_| Host::default()).settings(settings)
}

/// Encrypted bytes. They differ in each run, so stories and hashes have only their length.
#[derive(Clone)]
struct Datagram(Vec<u8>);

impl Debug for Datagram {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} bytes", self.0.len())
    }
}

#[derive(Default)]
struct Host {
    transport: TransportConfig,
    endpoint: Option<Endpoint>,
    connection: Option<(ConnectionHandle, Connection)>,
    id: Option<StreamId>,
    stream: Stream<2_000>,
}

const CLIENT: NodeId = NodeId(0);

#[expect(clippy::disallowed_methods, reason = "only differences to it are used")]
static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

fn address(node: NodeId) -> SocketAddr {
    ([192, 0, 2, node.0 as u8 + 1], 443).into()
}

impl Host {
    fn start(&mut self, now: Instant, env: &mut Env<'_, Self>) {
        self.transport.max_idle_timeout(None);
        let transport = Arc::new(std::mem::take(&mut self.transport));
        let seed = std::array::from_fn(|_| env.rng().below(256) as u8);
        let endpoint = self.endpoint.insert(Endpoint::new(Arc::default(), None, true, Some(seed)));
        if env.node() == CLIENT {
            let config = tls::client().transport_config(transport).clone();
            let connection = endpoint.connect(now, config, address(NodeId(1)), tls::NAME);
            self.connection = Some(connection.expect("the configuration is valid"));
        } else {
            let config = tls::server().transport_config(transport).clone();
            endpoint.set_server_config(Some(Arc::new(config)));
        }
    }

    fn receive(&mut self, now: Instant, from: NodeId, bytes: &[u8], env: &mut Env<'_, Self>) {
        let (endpoint, mut reply) = (self.endpoint.as_mut().expect("it has started"), Vec::new());
        match endpoint.handle(now, address(from), None, None, bytes.into(), &mut reply) {
            Some(DatagramEvent::NewConnection(incoming)) if self.connection.is_none() => {
                let connection = endpoint.accept(incoming, now, &mut reply, None);
                self.connection = Some(connection.expect("the client is valid"));
            }
            Some(DatagramEvent::NewConnection(late)) => endpoint.ignore(late),
            Some(DatagramEvent::ConnectionEvent(_, event)) => {
                self.connection.as_mut().expect("it is connected").1.handle_event(event);
            }
            Some(DatagramEvent::Response(_)) => {
                env.send(from, Foreign::new("Stateless", Datagram(reply)))
            }
            None => {}
        }
    }

    /// Lets the client write to the stream, and the server read from it.
    fn transfer(&mut self) {
        let Some((_, connection)) = &mut self.connection else { return };
        if connection.side().is_client() {
            self.id = self.id.or_else(|| connection.streams().open(Dir::Uni));
            let Some(id) = self.id else { return };
            return self
                .stream
                .write_with(|bytes| connection.send_stream(id).write(bytes).unwrap_or(0));
        }
        self.id = self.id.or_else(|| connection.streams().accept(Dir::Uni));
        let Some(mut stream) = self.id.map(|id| connection.recv_stream(id)) else { return };
        let mut chunks = stream.read(true).expect("the stream is open");
        while let Ok(Some(chunk)) = chunks.next(usize::MAX) {
            self.stream.receive(&chunk.bytes);
        }
        let _ = chunks.finalize();
    }

    fn finish(&mut self, now: Instant, env: &mut Env<'_, Self>) {
        let endpoint = self.endpoint.as_mut().expect("it has started");
        let Some((handle, connection)) = &mut self.connection else { return };
        connection.handle_timeout(now);
        while let Some(event) = connection.poll_endpoint_events() {
            if let Some(event) = endpoint.handle_event(*handle, event) {
                connection.handle_event(event);
            }
        }
        while let Some(event) = connection.poll() {
            assert!(!matches!(event, Event::ConnectionLost { .. }), "{event:?}");
        }
        let mut bytes = Vec::new();
        while connection.poll_transmit(now, 1, &mut bytes).is_some() {
            let kind = if bytes[0] & 0x80 == 0 { "Data" } else { "Handshake" };
            let datagram = Datagram(std::mem::take(&mut bytes));
            env.send(NodeId(1 - env.node().0), Foreign::new(kind, datagram));
        }
        match connection.poll_timeout() {
            Some(due) => env.set_timer((), (due - now).max(Duration::from_micros(1))),
            None => env.cancel_timer(()),
        }
    }
}

impl Machine for Host {
    type Message = Foreign<Datagram>;
    type Request = u64;
    type Response = bool;
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        if self.id.is_some() { "Streaming" } else { "Connecting" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let now = *ORIGIN + Duration::from_nanos(env.now().as_nanos());
        match input {
            Input::Start => self.start(now, env),
            Input::Timer(()) => {}
            Input::Request { id, .. } if env.node() != CLIENT => return env.respond(id, false),
            Input::Request { id, request: number } => {
                self.stream.send(number);
                env.respond(id, true);
            }
            Input::Message { from, message } => {
                self.receive(now, from, &message.into_inner().0, env)
            }
        }
        self.transfer();
        self.finish(now, env);
    }
}

impl MessageQueue for Host {
    /// Timeouts grow with the delays of the fault phase, and double with each loss.
    const RECOVERY: Duration = Duration::from_secs(290);

    fn delivered(&self) -> u64 {
        self.stream.received().len() as u64
    }

    fn delivery(&self, position: u64) -> u64 {
        self.stream.received()[position as usize]
    }

    fn send(number: u64) -> u64 {
        number
    }

    fn sent(request: &u64) -> Option<u64> {
        Some(*request)
    }

    fn reply(taken: &bool) -> Reply {
        if *taken { Reply::Done } else { Reply::Elsewhere(Some(CLIENT)) }
    }
}
