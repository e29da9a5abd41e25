//! The name server of a node: RFC 1035, with the AAAA of RFC 3596 and the SRV of RFC 2782.
//!
//! As in Docker, it lives on the node's loopback interface. So no partition cuts it off, and it has only the faults of lookups.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use stormglass_machine::NodeId;

use super::address::{Route, loopback};
use super::wire::Datagram;
use crate::Kernel;
use crate::faults::subjects::Fires;

/// It answers here, unless a program has bound this address.
pub(super) const ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 53);

/// Seconds for which a resolver may keep an answer.
const LIFETIME: u32 = 1;

/// Size of the header of a message, and of the longest answer that each resolver takes.
const HEADER: usize = 12;
const PLAIN_SIZE: u16 = 512;

// The types of records.
const A: u16 = 1;
const PTR: u16 = 12;
const AAAA: u16 = 28;
const SRV: u16 = 33;
const OPT: u8 = 41;

// The codes of answers.
const SERVER_FAILURE: u8 = 2;
const NO_SUCH_NAME: u8 = 3;

struct Query<'q> {
    /// The header and the question, which the answer repeats.
    head: &'q [u8],
    /// In lower case, without the final dot.
    name: String,
    kind: u16,
    /// Most bytes of the answer.
    room: u16,
}

/// The type and the data of a record.
type Record = (u16, Vec<u8>);

impl Query<'_> {
    /// Reads a standard query with one question.
    fn parse(bytes: &[u8]) -> Option<Query<'_>> {
        let ([_, _, 0..8, _, 0, 1, ..], mut rest) = bytes.split_at_checked(HEADER)? else {
            return None;
        };
        let mut labels = Vec::new();
        while let length @ 1.. = *rest.split_off_first().filter(|length| **length < 64)? {
            labels.push(String::from_utf8_lossy(rest.split_off(..usize::from(length))?));
        }
        let (&[high, low, _, _], rest) = rest.split_first_chunk()?;
        let room = match *rest {
            [0, 0, OPT, high, low, ..] => u16::from_be_bytes([high, low]).max(PLAIN_SIZE),
            _ => PLAIN_SIZE,
        };
        let (head, name) =
            (&bytes[..bytes.len() - rest.len()], labels.join(".").to_ascii_lowercase());
        Some(Query { head, name, kind: u16::from_be_bytes([high, low]), room })
    }

    /// An authoritative answer with as many records of the wanted type as fit.
    fn answer(&self, code: u8, records: &[Record]) -> Vec<u8> {
        const SAME_NAME: u16 = 0xc000 | HEADER as u16;
        const INTERNET: u16 = 1;
        let (mut bytes, mut count) = (self.head.to_vec(), 0_u16);
        for (kind, data) in records.iter().filter(|(kind, _)| *kind == self.kind) {
            let (head, length) =
                ([SAME_NAME, *kind, INTERNET].map(u16::to_be_bytes), data.len() as u16);
            let record =
                [head.as_flattened(), &LIFETIME.to_be_bytes(), &length.to_be_bytes(), data]
                    .concat();
            if bytes.len() + record.len() <= self.room.into() {
                bytes.extend(record);
                count += 1;
            }
        }
        // It repeats the wish for recursion, and offers that.
        (bytes[2], bytes[3]) = (0x84 | bytes[2] & 1, 0x80 | code);
        bytes[6..HEADER].copy_from_slice([count, 0, 0].map(u16::to_be_bytes).as_flattened());
        bytes
    }
}

fn encode(name: &str) -> Vec<u8> {
    let labels = name.split('.').filter(|label| !label.is_empty()).chain([""]);
    labels.flat_map(|label| [label.len() as u8].into_iter().chain(label.bytes())).collect()
}

fn address_record(ip: IpAddr) -> Record {
    match ip {
        IpAddr::V4(ip) => (A, ip.octets().into()),
        IpAddr::V6(ip) => (AAAA, ip.octets().into()),
    }
}

/// The address in the name of a reverse lookup.
fn reversed(name: &str) -> Option<IpAddr> {
    if let Some(octets) = name.strip_suffix(".in-addr.arpa") {
        return Vec::from_iter(octets.rsplit('.')).join(".").parse().ok();
    }
    let digits = String::from_iter(name.strip_suffix(".ip6.arpa")?.rsplit('.'));
    Some(Ipv6Addr::from_bits(u128::from_str_radix(&digits, 16).ok()?).into())
}

impl Kernel {
    /// Answers the oldest query. Returns false if there is none.
    #[inline]
    pub(crate) fn answer_query(&mut self, fires: &mut Fires<'_>) -> bool {
        let Some((route, query)) = self.network.dns.queries.pop_front() else { return false };
        if let Some(query) = Query::parse(&query) {
            self.resolve_query(route, &query, fires);
        }
        true
    }

    #[cold]
    fn resolve_query(&mut self, route: Route, query: &Query<'_>, fires: &mut Fires<'_>) {
        let [slow, failing, stale] = super::hosts::LOOKUP_FAULTS.map(|family| {
            let is_asked = self.lookup_faults().contains(&family) && self.allows(family);
            is_asked.then(|| fires(family.row().point)).flatten()
        });
        self.network.is_stale = stale.is_some();
        let answer = match &self.records_of(&query.name)[..] {
            _ if failing.is_some() => query.answer(SERVER_FAILURE, &[]),
            [] => query.answer(NO_SUCH_NAME, &[]),
            records => query.answer(0, records),
        };
        let due = self.network.now + Duration::from_millis(slow.unwrap_or_default()[0]);
        let answers = &mut self.network.dns.answers;
        answers.insert(answers.partition_point(|it| it.0 <= due), (due, route.reversed(), answer));
        self.send_due_answers();
    }

    #[inline]
    pub(super) fn send_due_answers(&mut self) {
        let now = self.network.now;
        while let Some((_, route, bytes)) = self.network.dns.answers.pop_front_if(|it| it.0 <= now)
        {
            self.receive_datagram(route, Datagram { bytes, ..Datagram::default() });
        }
    }

    /// The encoded first name of a node.
    fn canonical_name(&self, node: NodeId) -> Option<Vec<u8>> {
        self.named_nodes().find(|it| it.1 == node).map(|(name, _)| encode(&name))
    }

    /// The records of all types that a name has.
    fn records_of(&self, name: &str) -> Vec<Record> {
        if let Some(ip) = reversed(name) {
            let of_node = self.holder_of(ip).and_then(|node| self.canonical_name(node));
            return Vec::from_iter(
                of_node.or(ip.is_loopback().then(|| encode("localhost"))).map(|name| (PTR, name)),
            );
        }
        if let Some(rest) = name.strip_prefix('_')
            && let Some((service, host)) = rest.split_once("._tcp.").or(rest.split_once("._udp."))
        {
            let (nodes, all) = (self.nodes_named(host), self.network.zone.services.iter());
            let offers = all.filter(|(name, node, _)| {
                name.eq_ignore_ascii_case(service) && nodes.contains(node)
            });
            let record = |(_, node, port): &(_, _, u16)| {
                // All have the same priority and weight.
                let head = [0, 1, *port].map(u16::to_be_bytes);
                Some((SRV, [head.as_flattened(), &self.canonical_name(*node)?].concat()))
            };
            return offers.filter_map(record).collect();
        }
        if name == "localhost" {
            return [false, true].map(loopback).map(address_record).into();
        }
        if let Some(address) = self.outside_address(name) {
            return vec![address_record(address)];
        }
        let addresses = |node| [false, true].map(|is_v6| self.answered_ip(node, is_v6));
        self.nodes_named(name).into_iter().flat_map(addresses).map(address_record).collect()
    }
}
