//! Three real processes replicate a log and survive the loss of their leader: the machine that the
//! simulator tests, unchanged, over TCP and files.
//!
//! ```text
//! cargo run -p stormglass-replica --example failover
//! ```
//!
//! The program starts itself three times. Each child is a node with a port and a data file of its
//! own. It appends each line of its standard input, and prints each change of its status.
//!
//! The leader alone acknowledges an append, so a change of the leader can lose the entry. The parent
//! therefore repeats an entry until all running nodes have it.

#[path = "../../faction/examples/processes/peers.rs"]
mod peers;
#[path = "../../faction/examples/processes/mod.rs"]
mod processes;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;
use std::{io, thread};

use stormglass_machine::driver::{Handle, Stopped};
use stormglass_replica::{Config, FsyncPolicy, Hardening, Replica, Request, Response, Role};

use crate::processes::{NodeArguments, Processes, Result, TIME_LIMIT};

const NODES: u32 = 3;

fn main() -> ExitCode {
    processes::main(run_parent, run_node)
}

/// The leader that a node knows, and the entries of its log.
#[derive(Clone, PartialEq, Default)]
struct Status {
    leader: Option<u32>,
    log: Vec<String>,
}

impl Status {
    fn of(replica: &Replica) -> Status {
        let leads = replica.role() == Role::Leader;
        let leader = if leads { Some(replica.config().node) } else { replica.belief() };
        let log = replica.log().entries().map(|entry| String::from_utf8_lossy(&entry.bytes).into());
        Status { leader: leader.map(|node| node.0), log: log.collect() }
    }

    /// `2 one two`, or `none one two` without a leader.
    fn line(&self) -> String {
        let leader = self.leader.map_or("none".to_owned(), |id| id.to_string());
        format!("{leader} {}", self.log.join(" "))
    }

    fn parse(line: &str) -> Status {
        let mut words = line.split_whitespace();
        let leader = words.next().and_then(|word| word.parse().ok());
        Status { leader, log: words.map(String::from).collect() }
    }
}

// The parent.

fn run_parent(arguments: &[&str]) -> Result<()> {
    if !arguments.is_empty() {
        return Err("usage: failover".into());
    }
    let mut cluster = Cluster { processes: Processes::new()?, running: BTreeMap::new() };
    let addresses = peers::start_all(&mut cluster.processes, NODES)?;
    for id in 0..NODES {
        cluster.admit(id)?;
    }
    cluster.report()?;
    cluster.append("one")?;
    cluster.append("two")?;
    let leader = cluster.report()?;

    cluster.processes.kill(leader)?;
    cluster.running.remove(&leader);
    println!("node {leader}: killed");
    cluster.append("three")?;
    cluster.report()?;

    peers::restart(&mut cluster.processes, leader, addresses[leader as usize], &addresses)?;
    let records = cluster.admit(leader)?;
    println!("node {leader}: started again, {records} records found in its file");
    cluster.report()?;
    cluster.processes.stop()
}

struct Cluster {
    processes: Processes,
    /// The latest status of each running node.
    running: BTreeMap<u32, Status>,
}

impl Cluster {
    /// Waits until a node has started, and returns the number of its restored records.
    fn admit(&mut self, id: u32) -> Result<u64> {
        let (_, records) = self.processes.read_line(id..=id, "restored")?;
        self.running.insert(id, Status::default());
        Ok(records.parse()?)
    }

    /// Waits until all running nodes have the entry.
    fn append(&mut self, entry: &str) -> Result<()> {
        loop {
            let (leader, log) = self.wait_for_agreement()?;
            if log.iter().any(|known| known == entry) {
                return Ok(());
            }
            self.processes.write_line(leader, entry)?;
            self.wait_for_change()?;
        }
    }

    /// Prints the next agreement, and returns its leader.
    fn report(&mut self) -> Result<u32> {
        let (leader, log) = self.wait_for_agreement()?;
        let nodes = Vec::from_iter(self.running.keys());
        println!("nodes {nodes:?}: leader {leader}, log {log:?}");
        Ok(leader)
    }

    /// Waits until all running nodes have the same log and the same running leader.
    fn wait_for_agreement(&mut self) -> Result<(u32, Vec<String>)> {
        loop {
            let leading = self.running.iter().find(|(id, status)| status.leader == Some(**id));
            if let Some((&leader, status)) = leading
                && self.running.values().all(|other| other == status)
            {
                return Ok((leader, status.log.clone()));
            }
            self.wait_for_change()?;
        }
    }

    fn wait_for_change(&mut self) -> Result<()> {
        let (id, status) = self.processes.read_line(.., "status")?;
        self.running.insert(id, Status::parse(&status));
        Ok(())
    }
}

// The child.

/// Runs one node until the parent closes the standard input.
fn run_node(node: NodeArguments) -> Result<()> {
    let mut configs = Config::cluster(NODES, Hardening::ALL).into_iter();
    let config = configs.find(|config| config.node == node.id).ok_or("the node is no member")?;
    let config = Config { fsync: FsyncPolicy::EveryAppend, ..config };
    let running = peers::connect(node)?.start(Replica::new(config))?;
    println!("restored {}", running.recovery().records);

    let handle = running.handle().clone();
    thread::spawn(move || print_changes(&handle));
    for entry in io::stdin().lines() {
        append_once(running.handle(), entry?)?;
    }
    running.stop()?;
    Ok(())
}

fn append_once(handle: &Handle<Replica>, entry: String) -> Result<()> {
    if handle.inspect(Status::of)?.log.contains(&entry) {
        return Ok(());
    }
    match handle.request(Request::Append(entry.into_bytes()))?.recv_timeout(TIME_LIMIT)? {
        // The parent learns the new leader from the status.
        Response::Appended { .. } | Response::NotLeader { .. } => Ok(()),
        response => Err(format!("an append has failed: {response:?}").into()),
    }
}

/// Prints each new status, until the node stops.
fn print_changes(handle: &Handle<Replica>) -> std::result::Result<(), Stopped> {
    loop {
        let status = handle.inspect(Status::of)?;
        println!("status {}", status.line());
        handle.wait_until(Duration::MAX, move |replica| Status::of(replica) != status)?;
    }
}
