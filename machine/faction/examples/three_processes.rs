//! Three real processes become a cluster: the machine that the simulator tests, unchanged, over
//! TCP and files.
//!
//! ```text
//! cargo run -p stormglass-faction --example three_processes [-- --restart]
//! ```
//!
//! The program starts itself three times. Each child is a node with a port and a data file of its
//! own. It prints its address, reads the addresses of the others, prints when it has bootstrapped,
//! and then answers the others until its standard input ends.
//!
//! With `--restart` the program then kills one node without a clean shutdown, and starts it again
//! without the addresses of the others: it can know of its conclusion from its data file only.

#[path = "processes/peers.rs"]
mod peers;
mod processes;

use std::io;
use std::process::ExitCode;

use stormglass_faction::{FactionNode, NodeConfig, PeerState};

use crate::processes::{NodeArguments, Processes, Result, TIME_LIMIT};

const NODES: u32 = 3;

fn main() -> ExitCode {
    processes::main(run_parent, run_node)
}

fn run_parent(arguments: &[&str]) -> Result<()> {
    let restart = match arguments {
        [] => false,
        ["--restart"] => true,
        _ => return Err("usage: three_processes [--restart]".into()),
    };
    let mut processes = Processes::new()?;
    for (id, address) in (0..).zip(peers::start_all(&mut processes, NODES)?) {
        let (_, report) = processes.read_line(id..=id, "bootstrapped")?;
        println!("node {id} at {address}: bootstrapped, {report}");
    }

    if restart {
        let id = 1;
        processes.kill(id)?;
        println!("node {id}: killed");
        peers::restart(&mut processes, id, peers::ANY_PORT, &[])?;
        let (_, report) = processes.read_line(id..=id, "bootstrapped")?;
        println!("node {id}: started again without peers: bootstrapped, {report}");
    }
    processes.stop()?;
    println!("all {NODES} nodes have bootstrapped and ended cleanly");
    Ok(())
}

/// Runs one node until the parent closes the standard input.
fn run_node(node: NodeArguments) -> Result<()> {
    let id = node.id.0;
    let config = NodeConfig::of_cluster(id.into(), NODES, NODES as usize);
    let running = peers::connect(node)?.start(FactionNode::try_new(config)?)?;

    let bootstrapped = |node: &FactionNode| node.view().peer_state() == PeerState::Bootstrapped;
    if !running.handle().wait_until(TIME_LIMIT, bootstrapped)? {
        return Err(format!("node {id} has not bootstrapped after {TIME_LIMIT:?}").into());
    }
    let mut ready = running.handle().inspect(|node| node.view().collecting_peers().to_vec())?;
    ready.sort();
    let records = running.recovery().records;
    println!("bootstrapped counting {ready:?} as ready, {records} records found in its file");

    io::stdin().lines().for_each(drop);
    running.stop()?;
    Ok(())
}
