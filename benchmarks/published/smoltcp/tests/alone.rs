//! The bug of benchmarks/published/README.md, with the crate alone. The test fails once it is mended.

use smoltcp::iface::{Config, Interface, SocketHandle, SocketSet};
use smoltcp::phy::{Device, Loopback, Medium, RxToken, TxToken};
use smoltcp::socket::tcp::{Socket, SocketBuffer, State};
use smoltcp::time::Instant;
use smoltcp::wire::{HardwareAddress, IpAddress, IpCidr};

const ADDRESS: IpAddress = IpAddress::v4(127, 0, 0, 1);

/// An interface whose packets the test delivers.
struct Network {
    device: Loopback,
    interface: Interface,
    sockets: SocketSet<'static>,
    now: Instant,
}

impl Network {
    /// Connects two sockets with receive buffers of 64 bytes.
    fn connected() -> (Self, [SocketHandle; 2]) {
        let (mut device, now) = (Loopback::new(Medium::Ip), Instant::ZERO);
        let mut interface = Interface::new(Config::new(HardwareAddress::Ip), &mut device, now);
        interface.update_ip_addrs(|all| all.push(IpCidr::new(ADDRESS, 8)).expect("there is room"));
        let buffer = |size| SocketBuffer::new(vec![0; size]);
        let [mut sender, mut receiver] = [(); 2].map(|()| Socket::new(buffer(64), buffer(128)));
        receiver.set_ack_delay(None);
        receiver.listen(80).expect("the port is free");
        sender.connect(interface.context(), (ADDRESS, 80), 50_000).expect("it is closed");
        let mut sockets = SocketSet::new(Vec::new());
        let handles = [sender, receiver].map(|socket| sockets.add(socket));
        let mut network = Network { device, interface, sockets, now };
        for _ in ["SYN", "SYN ACK", "ACK"] {
            let packet = network.take();
            network.deliver(&packet);
        }
        (network, handles)
    }

    fn socket(&mut self, handle: SocketHandle) -> &mut Socket<'static> {
        self.sockets.get_mut(handle)
    }

    /// Takes the next packet off the wire.
    fn take(&mut self) -> Vec<u8> {
        self.interface.poll_egress(self.now, &mut self.device, &mut self.sockets);
        self.device.receive(self.now).expect("a socket sends").0.consume(<[u8]>::to_vec)
    }

    fn deliver(&mut self, packet: &[u8]) {
        let wire = self.device.transmit(self.now).expect("there is room");
        wire.consume(packet.len(), |bytes| bytes.copy_from_slice(packet));
        self.interface.poll_ingress_single(self.now, &mut self.device, &mut self.sockets);
    }
}

#[test]
fn a_sender_stalls_after_a_late_zero_window() {
    let (mut network, [sender, receiver]) = Network::connected();
    assert_eq!(network.socket(sender).send_slice(&[7; 128]), Ok(128));
    let first_half = network.take();
    network.deliver(&first_half);
    let window_closes = network.take();
    assert_eq!(network.socket(receiver).recv_slice(&mut [0; 64]), Ok(64));
    let window_opens = network.take();
    network.deliver(&window_opens);
    let _lost_second_half = network.take();
    network.deliver(&window_closes);
    for second in 0..3_600 {
        network.now = Instant::from_secs(second);
        network.interface.poll(network.now, &mut network.device, &mut network.sockets);
    }
    assert_eq!(network.socket(sender).state(), State::Established);
    assert_eq!(network.socket(sender).send_queue(), 64);
    assert_eq!(network.socket(receiver).recv_queue(), 0);
    assert_eq!(network.interface.poll_at(network.now, &network.sockets), None);
}
