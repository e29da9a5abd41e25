//! The two network interfaces of a node, as rtnetlink(7) and netdevice(7) describe them.

use std::net::IpAddr;

use libc::{AF_INET, AF_INET6, AF_UNSPEC};

use crate::calls::operations::fail_ioctl;
use crate::calls::{Call, Done, Value};
use crate::descriptors::ObjectId;
use crate::network::address::{ETHERNET_INDEX, LOOPBACK_INDEX, loopback, mapped};
use crate::network::local::Message;
use crate::{Errno, Kernel, Result};

/// The simulated network carries a datagram of any length.
pub(super) const MTU: i32 = 65_535;

const SIOCATMARK: libc::Ioctl = 0x8905;

/// `nlmsghdr`: length, type, flags, sequence number and process.
type Head = (u32, u16, u16, u32, i32);
/// Size of `ifreq`, and of the name at its start.
const REQUEST: usize = 40;
const NAME: usize = 16;

#[derive(Clone, Copy)]
struct Interface {
    index: i32,
    /// With its final zero.
    name: &'static [u8],
}

const LOOPBACK: Interface = Interface { index: LOOPBACK_INDEX, name: b"lo\0" };
const ETHERNET: Interface = Interface { index: ETHERNET_INDEX, name: b"eth0\0" };
const ALL: [Interface; 2] = [LOOPBACK, ETHERNET];

impl Interface {
    fn is_loopback(self) -> bool {
        self.index == LOOPBACK.index
    }

    fn flags(self) -> i32 {
        let of_kind = match self.is_loopback() {
            true => libc::IFF_LOOPBACK,
            false => libc::IFF_BROADCAST | libc::IFF_MULTICAST,
        };
        libc::IFF_UP | libc::IFF_RUNNING | of_kind
    }

    fn ip(self, kernel: &Kernel, is_v6: bool) -> IpAddr {
        if self.is_loopback() { loopback(is_v6) } else { kernel.ip_of(kernel.node(), is_v6) }
    }

    /// The type of the hardware, and its address.
    fn hardware(self, kernel: &Kernel) -> (u16, [u8; 6]) {
        let [a, b, c, d] = kernel.address.octets();
        match self.is_loopback() {
            true => (libc::ARPHRD_LOOPBACK, [0; 6]),
            false => (libc::ARPHRD_ETHER, [2, 0, a, b, c, d]),
        }
    }

    /// Its IPv4 address as a `sockaddr_in`.
    fn socket_address(self, kernel: &Kernel) -> (u16, u16, [u8; 4], u64) {
        let [.., a, b, c, d] = mapped(self.ip(kernel, false)).octets();
        (AF_INET as u16, 0, [a, b, c, d], 0)
    }
}

/// The broadcast address of the interface that has this address. A fixed address may lie outside the usual network.
fn broadcast_of(ip: IpAddr) -> Option<[u8; 4]> {
    match ip {
        IpAddr::V4(ip) if ip.octets()[0] == 10 => Some([10, 255, 255, 255]),
        IpAddr::V4(ip) if !ip.is_loopback() => Some([255; 4]),
        _ => None,
    }
}

/// The messages that answer one request.
struct Answer {
    bytes: Vec<u8>,
    sequence: u32,
    process: i32,
}

impl Answer {
    fn put<T: Value>(&mut self, value: T) {
        let start = self.bytes.len();
        self.bytes.resize(start + T::SIZE, 0);
        value.encode(&mut self.bytes[start..]);
    }

    fn add<T: Value>(&mut self, kind: u16, body: T, attributes: &[(u16, &[u8])]) {
        let size = |data: &[u8]| (4 + data.len()).next_multiple_of(4);
        let length = Head::SIZE + T::SIZE + attributes.iter().map(|it| size(it.1)).sum::<usize>();
        let flags = if kind == libc::NLMSG_ERROR as u16 { 0 } else { libc::NLM_F_MULTI as u16 };
        self.put::<Head>((length as u32, kind, flags, self.sequence, self.process));
        self.put(body);
        for (kind, data) in attributes {
            self.put((4 + data.len() as u16, *kind));
            self.bytes.extend_from_slice(data);
            self.bytes.resize(self.bytes.len().next_multiple_of(4), 0);
        }
    }

    fn add_link(&mut self, kernel: &Kernel, link: Interface) {
        let (hardware, address) = link.hardware(kernel);
        let attributes = [
            (libc::IFLA_IFNAME, link.name),
            (libc::IFLA_MTU, &MTU.to_le_bytes()),
            (libc::IFLA_ADDRESS, &address),
        ];
        self.add(libc::RTM_NEWLINK, (0u16, hardware, link.index, link.flags(), 0u32), &attributes);
    }

    fn add_address(&mut self, link: Interface, ip: IpAddr) {
        let octets = mapped(ip).octets();
        let (family, prefix, octets) = match ip {
            IpAddr::V4(_) => (AF_INET, 8, &octets[12..]),
            IpAddr::V6(_) => (AF_INET6, if link.is_loopback() { 128 } else { 64 }, &octets[..]),
        };
        let scope = if link.is_loopback() { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
        let body = ([family as u8, prefix, libc::IFA_F_PERMANENT as u8, scope], link.index);
        let (mut all, broadcast) = (vec![(libc::IFA_ADDRESS, octets)], broadcast_of(ip));
        if ip.is_ipv4() {
            all.push((libc::IFA_LOCAL, octets));
            all.extend(broadcast.iter().map(|octets| (libc::IFA_BROADCAST, &octets[..])));
            all.push((libc::IFA_LABEL, link.name));
        }
        self.add(libc::RTM_NEWADDR, body, &all);
    }

    /// Adds the default route, by which programs find their own address.
    fn add_route(&mut self, kernel: &Kernel) {
        let (table, origin) = (libc::RT_TABLE_MAIN, libc::RTPROT_BOOT);
        let body = [AF_INET as u8, 0, 0, 0, table, origin, libc::RT_SCOPE_LINK, libc::RTN_UNICAST];
        let (source, link) = (ETHERNET.socket_address(kernel).2, ETHERNET.index.to_le_bytes());
        let attributes = [(libc::RTA_PREFSRC, &source[..]), (libc::RTA_OIF, &link)];
        self.add(libc::RTM_NEWROUTE, (body, 0u32), &attributes);
    }
}

/// Answers a request for the list of links, addresses or routes. Other requests get an error.
pub(super) fn answer(kernel: &mut Kernel, socket: ObjectId, request: &[u8]) -> Result<usize> {
    let family = i32::from(*request.get(Head::SIZE).ok_or(Errno::EINVAL)?);
    let head @ (_, kind, flags, sequence, _) = Head::decode(request);
    let mut answer = Answer { bytes: Vec::new(), sequence, process: kernel.pid() };
    let is_wanted =
        |ip: &IpAddr| [AF_UNSPEC, if ip.is_ipv4() { AF_INET } else { AF_INET6 }].contains(&family);
    let mut is_known = i32::from(flags) & libc::NLM_F_DUMP != 0;
    match kind {
        libc::RTM_GETLINK if is_known => ALL.into_iter().for_each(|it| answer.add_link(kernel, it)),
        libc::RTM_GETADDR if is_known => {
            let all = [false, true].map(|is_v6| ALL.map(|it| (it, it.ip(kernel, is_v6))));
            for (link, ip) in all.into_iter().flatten().filter(|(_, ip)| is_wanted(ip)) {
                answer.add_address(link, ip);
            }
        }
        libc::RTM_GETROUTE if is_known && family != AF_INET6 => answer.add_route(kernel),
        libc::RTM_GETROUTE => {}
        _ => is_known = false,
    }
    match is_known {
        true => answer.add(libc::NLMSG_DONE as u16, 0, &[]),
        false => answer.add(libc::NLMSG_ERROR as u16, (-libc::EOPNOTSUPP, head), &[]),
    }
    kernel.enqueue(socket, Message { bytes: answer.bytes, ..Message::default() });
    Ok(request.len())
}

/// The requests of `ioctl` that concern sockets.
pub(crate) fn ioctl(call: &mut Call<'_>, descriptor: i32, request: libc::Ioctl, at: u64) -> Done {
    let Call { kernel, memory, .. } = call;
    let value = at + NAME as u64;
    match request {
        libc::FIONREAD => {
            let count = kernel.unread(kernel.descriptors.find(descriptor)?)?;
            memory.put(at, count as i32)
        }
        SIOCATMARK => {
            memory.put(at, i32::from(kernel.is_at_mark(kernel.descriptors.find(descriptor)?)))
        }
        // The network has taken all data.
        libc::TIOCOUTQ | libc::SIOCOUTQNSD => memory.put(at, 0),
        libc::SIOCGIFCONF => {
            let (room, _, list) = memory.get::<(u32, u32, u64)>(at)?;
            let count = if list == 0 { ALL.len() } else { ALL.len().min(room as usize / REQUEST) };
            for (to, link) in (list..).step_by(REQUEST).zip(&ALL[..count]).filter(|_| list != 0) {
                memory.write(to, link.name)?;
                memory.put(to + NAME as u64, link.socket_address(kernel))?;
            }
            memory.put(at, (count * REQUEST) as u32)
        }
        libc::SIOCGIFNAME => {
            let index = memory.get::<i32>(value)?;
            memory.write(at, ALL.iter().find(|it| it.index == index).ok_or(Errno::ENODEV)?.name)
        }
        libc::SIOCGIFFLAGS..=libc::SIOCGIFINDEX | libc::SIOCGIFTXQLEN | libc::SIOCGIFMAP => {
            let name = memory.get::<[u8; NAME]>(at)?;
            let link = ALL.into_iter().find(|it| name.starts_with(it.name)).ok_or(Errno::ENODEV)?;
            match request {
                libc::SIOCGIFINDEX => memory.put(value, link.index),
                libc::SIOCGIFFLAGS => memory.put(value, link.flags() as u16),
                libc::SIOCGIFMTU => memory.put(value, MTU),
                libc::SIOCGIFHWADDR => memory.put(value, link.hardware(kernel)),
                libc::SIOCGIFMETRIC => memory.put(value, 0),
                libc::SIOCGIFTXQLEN => memory.put(value, 1000),
                libc::SIOCGIFMAP => memory.put(value, [0_u64; 3]),
                libc::SIOCGIFBRDADDR => {
                    let broadcast = broadcast_of(link.ip(kernel, false)).unwrap_or_default();
                    memory.put(value, (AF_INET as u32, broadcast, 0u64))
                }
                libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR => {
                    memory.put(value, link.socket_address(kernel))
                }
                libc::SIOCGIFNETMASK => memory.put(value, (AF_INET as u32, 255u32, 0u64)),
                _ => return fail_ioctl(call, request),
            }
        }
        _ => return fail_ioctl(call, request),
    }?;
    Ok(())
}
