//! Sockets, and the packets between nodes.

pub(crate) mod address;
mod arrivals;
mod claims;
mod connections;
pub(crate) mod datagrams;
pub(crate) mod dialed;
pub(crate) mod division;
mod dns;
pub(crate) mod hosts;
mod idle;
pub(crate) mod kinds;
pub(crate) mod listeners;
pub(crate) mod listing;
pub(crate) mod local;
pub(crate) mod loopback;
mod moves;
pub(crate) mod multicast;
pub(crate) mod options;
mod outside;
pub(crate) mod packet;
mod ports;
mod routing;
mod segments;
pub(crate) mod sockets;
pub(crate) mod streams;
mod timers;
mod topology;
mod urgent;
mod wire;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use self::address::{Route, RouteKey};
use self::claims::{Claim, FIRST_FREE};
use crate::descriptors::ObjectId;

/// The state that all sockets of a node share.
pub(crate) struct Network {
    /// The time of this step.
    now: Time,
    /// Further names of nodes.
    names: Arc<Vec<(String, NodeId)>>,
    zone: Arc<Zone>,
    /// Number of new addresses that each node has got. Empty if none can get one.
    moves: Vec<u8>,
    /// The latest lookup of this step gets a stale answer.
    pub(crate) is_stale: bool,
    dns: NameServer,
    connections: BTreeMap<RouteKey, Connection>,
    /// The next timer of each TCP socket that has one, the earliest first.
    timers: VecDeque<(Time, ObjectId)>,
    next_port: u16,
    /// The addresses of connections in `TIME_WAIT`, each with the end of that state.
    time_wait: BTreeMap<SocketAddr, (Time, Claim)>,
    /// The chosen keys of the hash by which the sockets at a port share its senders.
    pub(crate) port_keys: BTreeMap<u16, u64>,
    rest: Option<Rest>,
    /// The [abandoned](dialed::Dialed::abandon) connections, if the node keeps them.
    abandoned: Option<Vec<ObjectId>>,
    /// The connection on which data of the outside world has just reached an open socket.
    answered: Option<u32>,
    /// The time without packets after which the network may drop a connection.
    idle_timeout: Option<Duration>,
    /// A TCP connection of a program within the node has carried data since the warm-up.
    has_inner_traffic: bool,
    /// Faults may split and delay the data of connections within the node.
    pub(crate) has_loopback_faults: bool,
    /// Those faults divide TCP writes of any length.
    divides_small_writes: bool,
}

impl Network {
    pub(crate) fn new() -> Network {
        Network {
            now: Time::ZERO,
            names: Arc::default(),
            zone: Arc::default(),
            moves: Vec::new(),
            is_stale: false,
            dns: NameServer::default(),
            connections: BTreeMap::new(),
            timers: VecDeque::new(),
            next_port: FIRST_FREE,
            time_wait: BTreeMap::new(),
            port_keys: BTreeMap::new(),
            rest: None,
            abandoned: None,
            answered: None,
            idle_timeout: None,
            has_inner_traffic: false,
            has_loopback_faults: false,
            divides_small_writes: false,
        }
    }

    /// The state that the next program of the node finds.
    pub(crate) fn restarted(&self) -> Network {
        Network {
            names: self.names.clone(),
            zone: self.zone.clone(),
            moves: self.moves.clone(),
            time_wait: self.time_wait.clone(),
            idle_timeout: self.idle_timeout,
            has_inner_traffic: self.has_inner_traffic,
            has_loopback_faults: self.has_loopback_faults,
            divides_small_writes: self.divides_small_writes,
            ..Network::new()
        }
    }
}

/// The parts of a segment that arrive later in the same step.
struct Rest {
    id: ObjectId,
    connection: u32,
    /// The last part first.
    parts: Vec<Vec<u8>>,
}

/// A connection that packets may still name.
#[derive(Clone, Copy)]
enum Connection {
    Open(ObjectId),
    /// Closed by this side in an orderly way, so its data may still be on the way. It answers probes until a time.
    Closed {
        number: u32,
        until: Time,
    },
}

/// The state of the node's [name server](dns).
#[derive(Default)]
struct NameServer {
    /// The queries that wait for a decision on their faults.
    queries: VecDeque<(Route, Vec<u8>)>,
    /// The answers that are not due yet, the earliest first.
    answers: VecDeque<(Time, Route, Vec<u8>)>,
}

impl NameServer {
    #[inline]
    fn deadline(&self) -> Option<Time> {
        self.answers.front().map(|(due, ..)| *due)
    }
}

/// The records of a cluster besides the names of single nodes.
#[derive(Clone, Debug, Default, Hash)]
pub struct Zone {
    /// The name of each group of several nodes and each alias, once for each member.
    pub members: Vec<(String, NodeId)>,
    /// Further names that only lookups find, and that `/etc/hosts` lacks.
    pub unlisted: Vec<(String, NodeId)>,
    /// The nodes to which the names that they share with others do not lead, such as a standby.
    pub withdrawn: Vec<NodeId>,
    /// Number of changes of those nodes.
    pub changes: usize,
    /// The names of services, each with a node that offers it and the port.
    pub services: Vec<(String, NodeId, u16)>,
    /// The nodes with fixed addresses.
    pub addresses: Vec<(NodeId, Ipv4Addr)>,
    /// The networks of the nodes that are not on all.
    pub networks: BTreeMap<NodeId, BTreeSet<String>>,
    /// The names that only one node knows.
    pub extra_hosts: BTreeMap<NodeId, Vec<(String, IpAddr)>>,
    /// The node that has all other names.
    pub outside: Option<NodeId>,
}
