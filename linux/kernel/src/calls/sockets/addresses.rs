//! Reads and writes the addresses of sockets.

use std::net::{IpAddr, SocketAddr};

use libc::{AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, AF_UNSPEC};

use super::socket::Socket;
use crate::calls::Call;
use crate::network::address::mapped;
use crate::network::options::V6_ONLY;
use crate::{Errno, Result};

/// Size of `sockaddr_storage`.
const LONGEST: usize = 128;
/// Size of `sockaddr_un`.
const LONGEST_LOCAL: usize = 110;

pub(super) enum Address {
    /// An IPv4 address is never in its IPv6 form.
    Ip(SocketAddr),
    /// A path, an abstract name with its leading zero, or no name.
    Local(Vec<u8>),
    /// A process, or 0 for the kernel.
    Netlink(i32),
    Unspecified,
}

/// An address as a program has passed it.
struct Passed {
    family: i32,
    bytes: [u8; LONGEST],
    length: usize,
}

impl Call<'_> {
    fn passed_address(&mut self, at: u64, length: u32) -> Result<Passed> {
        let (mut bytes, length) = ([0; LONGEST], length as usize);
        let given = bytes.get_mut(..length).filter(|_| length >= 2).ok_or(Errno::EINVAL)?;
        self.memory.read(at, given)?;
        Ok(Passed { family: u16::from_le_bytes([bytes[0], bytes[1]]).into(), bytes, length })
    }

    fn is_v6_only(&self, socket: Socket) -> bool {
        self.kernel.descriptors.get(socket.id).is_on(V6_ONLY)
    }

    /// Reads the address of `bind`. It must have the family of the socket.
    pub(super) fn own_address(&mut self, socket: Socket, at: u64, length: u32) -> Result<Address> {
        let passed = self.passed_address(at, length)?;
        match (socket.family, passed.family) {
            // Old programs leave out the family of `INADDR_ANY`.
            (AF_INET, AF_UNSPEC) if passed.bytes[4..8] == [0; 4] => {
                Passed { family: AF_INET, ..passed }.decode(socket.family)
            }
            _ => passed.decode(socket.family),
        }
    }

    /// Reads the address of `connect`.
    pub(super) fn peer_address(&mut self, socket: Socket, at: u64, length: u32) -> Result<Address> {
        let passed = self.passed_address(at, length)?;
        match (socket.family, passed.family) {
            (_, AF_UNSPEC) => Ok(Address::Unspecified),
            (AF_INET6, AF_INET) if socket.is_udp() => match self.is_v6_only(socket) {
                true => Err(Errno::EAFNOSUPPORT),
                false => passed.decode(AF_INET),
            },
            _ => passed.decode(socket.family),
        }
    }

    /// Reads the address of `sendto`. `None` stands for the connected one.
    pub(super) fn destination(
        &mut self,
        socket: Socket,
        at: u64,
        length: u32,
    ) -> Result<Option<Address>> {
        let passed = self.passed_address(at, length)?;
        match (socket.family, passed.family) {
            (AF_INET6, AF_INET) if self.is_v6_only(socket) => Err(Errno::ENETUNREACH),
            (AF_INET, AF_UNSPEC) | (AF_INET6, AF_INET) => {
                Passed { family: AF_INET, ..passed }.decode(AF_INET).map(Some)
            }
            (AF_INET6 | AF_NETLINK, AF_UNSPEC) => Ok(None),
            (AF_INET6, other) if other != AF_INET6 => Err(Errno::EINVAL),
            _ => passed.decode(socket.family).map(Some),
        }
    }

    /// Writes as much of an address as fits the length at `length_at`, and replaces that by the whole length.
    pub(super) fn put_address(
        &mut self,
        socket: Socket,
        address: Option<&Address>,
        to: u64,
        length_at: u64,
    ) -> Result<()> {
        let room =
            usize::try_from(self.memory.get::<i32>(length_at)?).map_err(|_| Errno::EINVAL)?;
        let mut bytes = [0; LONGEST];
        bytes[0] = socket.family as u8;
        let length = match address {
            None | Some(Address::Unspecified) => 0,
            Some(Address::Ip(address)) => {
                bytes[2..4].copy_from_slice(&address.port().to_be_bytes());
                let octets = mapped(address.ip()).octets();
                if socket.family == AF_INET {
                    bytes[4..8].copy_from_slice(&octets[12..]);
                    16
                } else {
                    bytes[8..24].copy_from_slice(&octets);
                    28
                }
            }
            Some(Address::Local(name)) => {
                bytes[2..][..name.len()].copy_from_slice(name);
                // A path ends with a zero.
                2 + name.len() + usize::from(name.first().is_some_and(|byte| *byte != 0))
            }
            Some(Address::Netlink(process)) => {
                bytes[4..8].copy_from_slice(&process.to_le_bytes());
                12
            }
        };
        if length.min(room) > 0 {
            self.memory.write(to, &bytes[..length.min(room)])?;
        }
        self.memory.put(length_at, length as i32)
    }
}

impl Passed {
    /// Fails unless it is a whole address of this family.
    fn decode(&self, wanted: i32) -> Result<Address> {
        let &Passed { family, ref bytes, length } = self;
        let port = u16::from_be_bytes([bytes[2], bytes[3]]);
        let ip = |ip: IpAddr| Ok(Address::Ip(SocketAddr::new(ip.to_canonical(), port)));
        match (wanted, family) {
            (AF_INET, AF_INET) if length >= 16 => {
                ip(IpAddr::from([bytes[4], bytes[5], bytes[6], bytes[7]]))
            }
            (AF_INET6, AF_INET6) if length >= 24 => {
                ip(IpAddr::from(std::array::from_fn::<u8, 16, _>(|nth| bytes[8 + nth])))
            }
            (AF_INET, _) if length >= 16 => Err(Errno::EAFNOSUPPORT),
            (AF_INET6, _) if length >= 24 => Err(Errno::EAFNOSUPPORT),
            (AF_UNIX, AF_UNIX) if length <= LONGEST_LOCAL => {
                Ok(Address::Local(match &bytes[2..length] {
                    name @ [0, ..] => name.to_vec(),
                    path => path.iter().copied().take_while(|byte| *byte != 0).collect(),
                }))
            }
            (AF_NETLINK, AF_NETLINK) if length >= 12 => Ok(Address::Netlink(0)),
            _ => Err(Errno::EINVAL),
        }
    }
}
