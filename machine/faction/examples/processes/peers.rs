//! Tells the processes of a cluster each other's addresses.
//!
//! Each child prints the address at which it listens, and then reads the addresses of all nodes.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use stormglass_machine::NodeId;
use stormglass_machine::driver::Driver;

use crate::processes::{NodeArguments, Processes, Result};

/// Lets the operating system choose a port on the loopback interface.
pub const ANY_PORT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

/// Starts the nodes `0..nodes`, and returns their addresses.
pub fn start_all(processes: &mut Processes, nodes: u32) -> Result<Vec<SocketAddr>> {
    let mut addresses = Vec::new();
    for id in 0..nodes {
        addresses.push(start(processes, id, ANY_PORT)?);
    }
    for id in 0..nodes {
        introduce(processes, id, &addresses)?;
    }
    Ok(addresses)
}

/// Starts a killed node again, with these addresses of the nodes.
pub fn restart(
    processes: &mut Processes,
    id: u32,
    address: SocketAddr,
    peers: &[SocketAddr],
) -> Result<()> {
    start(processes, id, address)?;
    introduce(processes, id, peers)
}

fn start(processes: &mut Processes, id: u32, address: SocketAddr) -> Result<SocketAddr> {
    processes.start(id, address)?;
    let (_, address) = processes.read_line(id..=id, "listening")?;
    Ok(address.parse()?)
}

fn introduce(processes: &mut Processes, id: u32, peers: &[SocketAddr]) -> Result<()> {
    let peers: Vec<String> = peers.iter().map(SocketAddr::to_string).collect();
    processes.write_line(id, &peers.join(" "))
}

/// Creates the driver of a child, with the peers that its parent names.
pub fn connect(node: NodeArguments) -> Result<Driver> {
    let driver = Driver::bind(node.id, node.address, node.data)?;
    println!("listening {}", driver.address()?);
    let line = io::stdin().lines().next().ok_or("the parent has ended")??;
    let mut peers = Vec::new();
    for (id, address) in (0..).zip(line.split_whitespace()) {
        peers.push((NodeId(id), address.parse()?));
    }
    Ok(driver.peers(peers))
}
