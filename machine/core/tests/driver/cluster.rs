//! Nodes on this host, and requests to them.

use std::io::Read;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_machine::driver::{Driver, DriverError, Running};
use tempfile::TempDir;

use crate::echo::{Echo, Request};

/// Much longer than any operation here takes. A test that reaches it has failed.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// Nodes with their addresses and data files. It keeps the listeners open, so that a restarted node
/// finds its port again.
pub struct Cluster {
    pub folder: TempDir,
    pub listeners: Vec<TcpListener>,
}

impl Cluster {
    pub fn new(nodes: usize) -> Cluster {
        let listen = |_| TcpListener::bind("127.0.0.1:0").expect("loopback has a free port");
        Cluster {
            folder: tempfile::tempdir().expect("there is room for a folder"),
            listeners: (0..nodes).map(listen).collect(),
        }
    }

    pub fn address(&self, node: u32) -> SocketAddr {
        self.listeners[node as usize].local_addr().expect("a listener has an address")
    }

    pub fn data(&self, node: u32) -> PathBuf {
        self.folder.path().join(format!("node-{node}.data"))
    }

    pub fn driver(&self, node: u32) -> Driver {
        let listener = self.listeners[node as usize].try_clone().expect("a socket can be shared");
        let nodes = 0..self.listeners.len() as u32;
        Driver::new(NodeId(node), listener, self.data(node))
            .peers(nodes.map(|peer| (NodeId(peer), self.address(peer))))
    }

    pub fn try_start(&self, node: u32) -> Result<Running<Echo>, DriverError> {
        self.driver(node).start(Echo::default())
    }

    pub fn start(&self, node: u32) -> Running<Echo> {
        self.try_start(node).expect("the node starts")
    }

    pub fn error(&self, node: u32) -> DriverError {
        self.try_start(node).err().expect("the node does not start")
    }

    /// Accepts a connection of node 0 and reads its hello. The test plays the receiver, a node with
    /// version 1, so it first closes the connection that begins with another version.
    pub fn accept_as(&self, node: u32) -> TcpStream {
        let accept = |version, length| {
            let (mut stream, _) = self.listeners[node as usize].accept().expect("node 0 connects");
            stream.set_read_timeout(Some(DEADLINE)).expect("a timeout can be set");
            let mut hello = vec![0; length];
            stream.read_exact(&mut hello).expect("node 0 says hello");
            let numbers = [version, 0, node].map(u32::to_le_bytes).concat();
            assert_eq!(hello[..20], [&b"STORMNET"[..], &numbers].concat());
            stream
        };
        drop(accept(2, 24));
        accept(1, 20)
    }

    /// A cluster whose node 0 has written `values` and stopped.
    pub fn written(values: &[u64]) -> Cluster {
        let cluster = Cluster::new(1);
        let node = cluster.start(0);
        for value in values {
            ask(&node, Request::Persist(*value));
        }
        node.stop().expect("the node stops cleanly");
        cluster
    }

    pub fn restored(&self, node: u32) -> Vec<u64> {
        self.start(node).stop().expect("the node stops cleanly").values
    }
}

pub fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).expect("the node listens");
    stream.set_read_timeout(Some(DEADLINE)).expect("a timeout can be set");
    stream
}

pub fn ask(node: &Running<Echo>, request: Request) -> u64 {
    let response = node.handle().request(request).expect("the node runs");
    response.recv_timeout(DEADLINE).expect("the node responds")
}

pub fn wait(node: &Running<Echo>, condition: impl FnMut(&Echo) -> bool + Send + 'static) {
    let met = node.handle().wait_until(DEADLINE, condition).expect("the node runs");
    assert!(met, "the condition was not met in {DEADLINE:?}");
}

/// A node without peers, with its data file in this folder.
pub fn bind(folder: &TempDir, node: u32) -> Driver {
    let address = "127.0.0.1:0".parse().expect("it is an address");
    let data = folder.path().join(format!("node-{node}.data"));
    Driver::bind(NodeId(node), address, data).expect("loopback has a free port")
}
