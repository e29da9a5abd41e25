use std::cell::RefCell;
use std::net::{Ipv4Addr, SocketAddrV4};

use stormglass_kernel::address_of;
use stormglass_machine::NodeId;
use stormglass_simulator::{Knob, Knobs};
use stormglass_symbols::internal::last_published;

/// The name of the first group, unless the test gives another. Each node has a name in it, by its number.
pub(crate) const NODE: &str = "node";

/// The knobs that nodes read. They are kept in the program's process, since a [`Node`] is `Copy`.
#[derive(Clone)]
pub(crate) enum Tunables {
    /// Those of a run.
    Drawn(Knobs),
    /// Before the first run, all have their usual values.
    Usual(Vec<Knob>),
}

thread_local! {
    /// The knobs for the function that describes a node's executable.
    static DESCRIBING: RefCell<Option<Tunables>> = const { RefCell::new(None) };
}

impl Tunables {
    fn get(&self, name: &str) -> u64 {
        match self {
            Tunables::Drawn(knobs) => knobs.get(name),
            Tunables::Usual(knobs) => match knobs.iter().find(|knob| knob.name() == name) {
                Some(knob) => knob.usual(),
                None => panic!("there is no knob {name:?}: declare it with `tuned`"),
            },
        }
    }

    /// Calls a function outside of a program. It may read these knobs.
    pub(crate) fn show_to<T>(&self, describe: impl FnOnce() -> T) -> T {
        DESCRIBING.set(Some(self.clone()));
        let described = describe();
        DESCRIBING.set(None);
        described
    }
}

/// A node, as its program sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Node {
    pub(crate) id: NodeId,
    /// The name of its group.
    pub(crate) group: &'static str,
    /// The first node of its group.
    pub(crate) first: u32,
    /// Number of nodes in its group.
    pub(crate) count: u32,
    /// Its group is a service of Compose.
    pub(crate) is_service: bool,
}

impl Node {
    /// Its number in the cluster, from 0.
    pub fn id(self) -> u32 {
        self.id.0
    }

    /// Its number in its [group](crate::Programs::beside), from 0.
    pub fn index(self) -> u32 {
        self.id.0 - self.first
    }

    /// The name by which all nodes find it, such as `node-0` or `db-2`: its group and its index.
    pub fn name(self) -> String {
        match self.is_service && self.count == 1 {
            true => self.group.to_owned(),
            false => format!("{}-{}", self.group, self.index()),
        }
    }

    /// False if it is known only by its number.
    pub(crate) fn is_named(self) -> bool {
        self.is_service || self.group != NODE
    }

    /// Its IP address.
    pub fn ip(self) -> Ipv4Addr {
        address_of(self.id)
    }

    /// The address of one of its ports.
    pub fn port(self, port: u16) -> SocketAddrV4 {
        SocketAddrV4::new(self.ip(), port)
    }

    /// The value of a [knob](crate::Programs::tuned) in this run. It is the same on all nodes.
    ///
    /// # Panics
    ///
    /// If there is no knob of this name, or if the caller is neither the program nor the function that returns
    /// its [`Executable`](crate::Executable). A property reads `world.knobs()`.
    pub fn knob(self, name: &str) -> u64 {
        knobs().expect("only a node's program reads knobs from it").get(name)
    }

    /// True if this node is [faulty](crate::Programs::faulty) in this run. Its program may then lie.
    pub fn is_faulty(self) -> bool {
        matches!(knobs(), Some(Tunables::Drawn(knobs)) if knobs.is_faulty(self.id))
    }

    /// All nodes of its group, with this one.
    pub fn all(self) -> impl Iterator<Item = Node> {
        (self.first..self.first + self.count).map(move |id| Node { id: NodeId(id), ..self })
    }
}

/// The knobs of this run, for a program or for the function that describes it.
fn knobs() -> Option<Tunables> {
    last_published().or_else(|| DESCRIBING.with_borrow(Clone::clone))
}
