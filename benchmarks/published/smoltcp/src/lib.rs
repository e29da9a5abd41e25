//! A TCP connection of `smoltcp` as a queue: node 0 sends numbers to node 1.

use std::collections::VecDeque;
use std::time::Duration;

use links::Stream;
use smoltcp::iface::{Config, Interface, SocketHandle, SocketSet};
use smoltcp::phy::{self, Device, DeviceCapabilities, Medium};
use smoltcp::socket::tcp::{CongestionControl, Socket, SocketBuffer};
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpAddress, IpCidr};
use stormglass_campaign::Registry;
use stormglass_checkers::{MessageQueue, Queue};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, Time};
use stormglass_simulator::{Faults, Knob, Plain, Reply, Settings};

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("smoltcp", "a TCP connection of smoltcp", || connection("smoltcp", FAULTS))
        .with(
            "smoltcp-losses",
            "smoltcp on a network that loses packets, and keeps their order",
            || connection("smoltcp-losses", Faults { drop: true, cut: true, ..Faults::NONE }),
        )
        .with("smoltcp-tuned", "smoltcp with congestion control and other buffers", || {
            let knobs =
                [Knob::one_of("buffer", 1_024, [64, 200]), Knob::within("control", 0, 0..=2)];
            connection("smoltcp-tuned", FAULTS).tuned(knobs, |_, knobs| {
                Host::new(knobs.get("buffer") as usize, CONTROLS[knobs.get("control") as usize])
            })
        })
}

const CONTROLS: [CongestionControl; 3] =
    [CongestionControl::None, CongestionControl::Reno, CongestionControl::Cubic];

/// A crash would end the connection.
const FAULTS: Faults = Faults { crash: false, crash_loop: false, blackout: false, ..Faults::ALL };

fn connection(name: &'static str, faults: Faults) -> Plain<Host, Queue> {
    let settings = Settings { faults, calm: Duration::from_secs(100), ..Settings::default() };
    Queue::scenario(name, 2, |_| Host::new(128, CongestionControl::None))
        .settings(settings)
        // Checksums must detect a byte that has changed.
        .corrupt(|Packet(bytes), random| {
            let (mut bytes, place) = (bytes.clone(), random as usize % bytes.len());
            bytes[place] ^= 1 << (random >> 32 & 7);
            Some(Packet(bytes))
        })
}

#[derive(Clone, Hash, Debug, Kind)]
struct Packet(Vec<u8>);

/// The packets that a host has received and will send.
#[derive(Default)]
struct Wire {
    received: VecDeque<Vec<u8>>,
    sent: Vec<Vec<u8>>,
}

struct Received(Vec<u8>);

struct Sent<'a>(&'a mut Vec<Vec<u8>>);

impl phy::RxToken for Received {
    fn consume<R, F: FnOnce(&[u8]) -> R>(self, read: F) -> R {
        read(&self.0)
    }
}

impl phy::TxToken for Sent<'_> {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, length: usize, write: F) -> R {
        let mut packet = vec![0; length];
        let result = write(&mut packet);
        self.0.push(packet);
        result
    }
}

impl Device for Wire {
    type RxToken<'a> = Received;
    type TxToken<'a> = Sent<'a>;

    fn capabilities(&self) -> DeviceCapabilities {
        let mut capabilities = DeviceCapabilities::default();
        capabilities.medium = Medium::Ip;
        capabilities.max_transmission_unit = 100;
        capabilities
    }

    fn receive(&mut self, _: Instant) -> Option<(Received, Sent<'_>)> {
        Some((Received(self.received.pop_front()?), Sent(&mut self.sent)))
    }

    fn transmit(&mut self, _: Instant) -> Option<Sent<'_>> {
        Some(Sent(&mut self.sent))
    }
}

struct Host {
    /// Size of each buffer of the socket.
    buffer: usize,
    control: CongestionControl,
    wire: Wire,
    /// The interface, and the socket in its set.
    network: Option<(Interface, SocketSet<'static>, SocketHandle)>,
    stream: Stream<200>,
}

const PORT: u16 = 80;

fn address(node: u32) -> IpAddress {
    IpAddress::v4(10, 0, 0, node as u8 + 1)
}

fn instant(time: Time) -> Instant {
    Instant::from_micros((time.as_nanos() / 1_000) as i64)
}

impl Host {
    fn new(buffer: usize, control: CongestionControl) -> Self {
        Host { buffer, control, wire: Wire::default(), network: None, stream: Stream::default() }
    }

    fn start(&mut self, env: &mut Env<'_, Self>) {
        let mut config = Config::new(HardwareAddress::Ip);
        config.random_seed = env.rng().below(u64::MAX);
        let mut interface = Interface::new(config, &mut self.wire, instant(env.now()));
        interface.update_ip_addrs(|addresses| {
            addresses.push(IpCidr::new(address(env.node().0), 24)).expect("there is room");
        });
        let buffer = || SocketBuffer::new(vec![0; self.buffer]);
        let mut socket = Socket::new(buffer(), buffer());
        socket.set_congestion_control(self.control);
        if env.node() == NodeId(0) {
            let connects = socket.connect(interface.context(), (address(1), PORT), 50_000);
            connects.expect("it is not connected yet");
        } else {
            socket.listen(PORT).expect("the port is free");
        }
        let mut sockets = SocketSet::new(Vec::new());
        let handle = sockets.add(socket);
        self.network = Some((interface, sockets, handle));
    }

    fn finish(&mut self, env: &mut Env<'_, Self>) {
        let (interface, sockets, handle) = self.network.as_mut().expect("it has started");
        let now = instant(env.now());
        for _ in 0..2 {
            interface.poll(now, &mut self.wire, sockets);
            let socket = sockets.get_mut::<Socket<'_>>(*handle);
            self.stream.write_with(|bytes| socket.send_slice(bytes).unwrap_or(0));
            while socket.can_recv() {
                socket
                    .recv(|bytes| (bytes.len(), self.stream.receive(bytes)))
                    .expect("it has data");
            }
        }
        for packet in self.wire.sent.drain(..) {
            env.send(NodeId(1 - env.node().0), Packet(packet));
        }
        match interface.poll_delay(now, sockets) {
            Some(delay) => env.set_timer((), Duration::from_micros(delay.total_micros().max(1))),
            None => env.cancel_timer(()),
        }
    }
}

impl Machine for Host {
    type Message = Packet;
    type Request = u64;
    type Response = bool;
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Connected"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => self.start(env),
            Input::Timer(()) => {}
            Input::Request { id, .. } if env.node() != NodeId(0) => return env.respond(id, false),
            Input::Request { id, request: number } => {
                self.stream.send(number);
                env.respond(id, true);
            }
            Input::Message { message: Packet(packet), .. } => self.wire.received.push_back(packet),
        }
        self.finish(env);
    }
}

impl MessageQueue for Host {
    /// Retransmissions are up to a minute apart.
    const RECOVERY: Duration = Duration::from_secs(95);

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
        if *taken { Reply::Done } else { Reply::Elsewhere(Some(NodeId(0))) }
    }
}
