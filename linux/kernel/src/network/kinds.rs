//! Names of packets in logs, by the port of the service.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// Names a datagram, or the bytes of one write to a connection. `None` leaves the usual name.
pub type Classifier = fn(&[u8]) -> Option<&'static str>;

/// The plane of the packets to and from the port of a service.
pub fn plane_of(port: u16) -> &'static str {
    // Not from the kept names: a process that another thread forks would find their lock taken.
    format!("port {port}").leak()
}

/// The names of the packets of a service.
pub(crate) struct Names {
    pub(super) port: u16,
    pub(crate) connect: &'static str,
    pub(crate) connect_again: &'static str,
    pub(crate) probe: &'static str,
    pub(crate) alive: &'static str,
    pub(crate) buffer: &'static str,
    pub(crate) unreachable: &'static str,
    pub(crate) accept: &'static str,
    pub(crate) confirm: &'static str,
    pub(crate) read: &'static str,
    pub(crate) reset: &'static str,
    pub(crate) to: Direction,
    pub(crate) from: Direction,
    pub(crate) plane: &'static str,
}

/// The names in one direction.
pub(crate) struct Direction {
    pub(crate) data: &'static str,
    pub(crate) end: &'static str,
}

/// The words before the port in the name of data that has no other name. Logs store these names.
const TO: &str = "to";
const FROM: &str = "from";

/// True if the name of a packet with data has only its direction and its port, as in `to 80`.
pub fn is_unclassified(name: &str) -> bool {
    matches!(name.split_once(' '), Some((TO | FROM, _)))
}

/// The port in a name that [`names_of`] has made.
pub(crate) fn port_in(name: &str) -> Option<u16> {
    name.rsplit_once(' ')?.1.parse().ok()
}

/// The names for the port of a service.
pub(crate) fn names_of(port: u16) -> &'static Names {
    static KEPT: Mutex<BTreeMap<u16, &'static Names>> = Mutex::new(BTreeMap::new());
    let mut kept = KEPT.lock().unwrap_or_else(PoisonError::into_inner);
    kept.entry(port).or_insert_with(|| {
        let name = |text: &str| &*format!("{text} {port}").leak();
        Box::leak(Box::new(Names {
            port,
            connect: name("connect to"),
            connect_again: name("connect again to"),
            probe: name("probe of"),
            alive: name("answer to a probe of"),
            buffer: name("buffer size of"),
            unreachable: name("no socket at"),
            accept: name("accept from"),
            confirm: name("confirm to"),
            read: name("window of"),
            reset: name("reset of"),
            to: Direction { data: name(TO), end: name("end to") },
            from: Direction { data: name(FROM), end: name("end from") },
            plane: name("port"),
        }))
    })
}

/// The names of the faults that a stream may meet with a packet.
pub struct StreamFaults {
    /// Both sides learn that the connection is gone.
    pub reset: &'static str,
    /// Nothing that one side sends reaches the other any more, and neither learns it.
    pub forget: &'static str,
    /// The bytes arrive in two parts.
    pub split: &'static str,
}
