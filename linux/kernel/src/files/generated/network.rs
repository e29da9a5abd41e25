//! The files of `/proc/net`: proc_net(5).

use std::net::{IpAddr, SocketAddr};

use crate::Kernel;
use crate::descriptors::{Object, ObjectId, Open};
use crate::network::address::wildcard;

const ESTABLISHED: u8 = 1;
const CLOSED: u8 = 7;
const LISTENING: u8 = 10;

pub(super) const ROUTES: &str = "\
    Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
    eth0\t00000000\t00000000\t0001\t0\t0\t0\t00000000\t0\t0\t0\n";

/// The interfaces. They count no traffic.
pub(super) fn devices() -> String {
    let head = "Inter-|   Receive                                                |  Transmit\n \
        face |bytes    packets errs drop fifo frame compressed multicast|\
        bytes    packets errs drop fifo colls carrier compressed\n";
    head.to_owned()
        + &["lo", "eth0"].map(|name| format!("{name:>6}:{}\n", " 0".repeat(16))).concat()
}

pub(super) fn tcp_state(object: &Object, _: bool) -> Option<u8> {
    match object {
        Object::Stream(stream) => Some(stream.state()).filter(|state| *state != CLOSED),
        Object::Listener(_) => Some(LISTENING),
        _ => None,
    }
}

pub(super) fn udp_state(object: &Object, has_peer: bool) -> Option<u8> {
    matches!(object, Object::Datagrams(_)).then_some(if has_peer { ESTABLISHED } else { CLOSED })
}

/// Lists the bound sockets of one family that have a state.
pub(super) fn sockets(
    kernel: &Kernel,
    state_of: fn(&Object, bool) -> Option<u8>,
    is_v6: bool,
) -> String {
    let line = |(id, open): (ObjectId, &Open)| {
        let local =
            kernel.local_ip(id).ok().filter(|it| it.port() != 0 && open.is_v6() == is_v6)?;
        let remote = kernel.remote_ip(id);
        let state = state_of(&open.object, remote.is_ok())?;
        let remote = remote.unwrap_or(SocketAddr::new(wildcard(is_v6), 0));
        let [local, remote] = [local, remote].map(|address| hexadecimal(address, is_v6));
        let queues = format!("00000000:{:08X}", kernel.unread(id).unwrap_or(0));
        let (timers, inode) = ("00:00000000 00000000", id + 1);
        let user = kernel.user().0;
        Some(format!("{local} {remote} {state:02X} {queues} {timers} {user:5} 0 {inode} 1 0 0"))
    };
    let lines = kernel.descriptors.iter().filter_map(line);
    let head = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";
    head.to_owned()
        + &String::from_iter(lines.enumerate().map(|(nth, line)| format!("{nth:4}: {line}\n")))
}

/// An address as words in the byte order of the processor.
fn hexadecimal(address: SocketAddr, is_v6: bool) -> String {
    let octets = match address.ip() {
        IpAddr::V4(ip) => ip.to_ipv6_mapped().octets(),
        IpAddr::V6(ip) => ip.octets(),
    };
    let words = octets[if is_v6 { 0 } else { 12 }..].as_chunks().0.iter();
    let ip = String::from_iter(words.map(|word| format!("{:08X}", u32::from_le_bytes(*word))));
    format!("{ip}:{:04X}", address.port())
}
