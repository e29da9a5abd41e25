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

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::ops::Range;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, ExitCode, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

use stormglass_faction::{FactionNode, NodeConfig, PeerState};
use stormglass_machine::NodeId;
use stormglass_machine::driver::Driver;

const NODES: u32 = 3;
const TIME_LIMIT: Duration = Duration::from_secs(30);

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match arguments[..] {
        [] => run_parent(false),
        ["--restart"] => run_parent(true),
        ["node", node, data] => run_node(node, data),
        _ => Err("usage: three_processes [--restart]".into()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

// The parent.

/// An event of a child, or the end of the time limit.
enum Event {
    Line(u32, String),
    End(u32),
    TimeLimit,
}

/// A child, killed when it is dropped.
struct Node {
    process: Child,
    input: Option<ChildStdin>,
}

impl Node {
    fn write_line(&mut self, line: &str) -> Result<()> {
        let input = self.input.as_mut().ok_or("the node has been dismissed")?;
        Ok(writeln!(input, "{line}")?)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn run_parent(restart: bool) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (sender, events) = mpsc::channel();
    start_time_limit(sender.clone());

    let mut nodes = BTreeMap::new();
    for id in 0..NODES {
        nodes.insert(id, spawn(id, folder.path(), &sender)?);
    }
    let addresses = read_lines(&events, 0..NODES, "listening")?;
    let peers: Vec<String> = addresses.iter().map(|(id, at)| format!("{id} {at}")).collect();
    for node in nodes.values_mut() {
        node.write_line(&peers.join(" "))?;
    }
    for (id, report) in read_lines(&events, 0..NODES, "bootstrapped")? {
        println!("node {id} at {}: bootstrapped, {report}", addresses[&id]);
    }

    if restart {
        let id = 1;
        drop(nodes.remove(&id));
        wait_for_end(id, &events)?;
        println!("node {id}: killed");
        let mut node = spawn(id, folder.path(), &sender)?;
        read_lines(&events, id..id + 1, "listening")?;
        node.write_line("")?;
        let reports = read_lines(&events, id..id + 1, "bootstrapped")?;
        println!("node {id}: started again without peers: bootstrapped, {}", reports[&id]);
        nodes.insert(id, node);
    }
    for (id, mut node) in nodes {
        drop(node.input.take());
        wait_for_end(id, &events)?;
        let status = node.process.wait()?;
        if !status.success() {
            return Err(format!("node {id} has ended with {status}").into());
        }
    }
    println!("all {NODES} nodes have bootstrapped and ended cleanly");
    Ok(())
}

/// Starts a node as a process of its own.
fn spawn(id: u32, folder: &Path, sender: &Sender<Event>) -> Result<Node> {
    let mut process = Command::new(std::env::current_exe()?)
        .args(["node", &id.to_string()])
        .arg(folder.join(format!("node-{id}.data")))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let input = process.stdin.take().ok_or("a child has no standard input")?;
    let output = process.stdout.take().ok_or("a child has no standard output")?;
    let sender = sender.clone();
    thread::spawn(move || {
        for line in BufReader::new(output).lines().map_while(io::Result::ok) {
            // Fails only when the parent is about to end.
            let _ = sender.send(Event::Line(id, line));
        }
        let _ = sender.send(Event::End(id));
    });
    Ok(Node { process, input: Some(input) })
}

/// Reads the next line of each of these nodes, which must begin with `word`. Returns the rest.
fn read_lines(
    events: &Receiver<Event>,
    ids: Range<u32>,
    word: &str,
) -> Result<BTreeMap<u32, String>> {
    let mut lines = BTreeMap::new();
    while lines.len() < ids.len() {
        match events.recv()? {
            Event::Line(id, line) => match line.strip_prefix(word) {
                Some(rest) => lines.insert(id, rest.trim().to_string()),
                None => return Err(format!("node {id} says {line:?}, not {word:?}").into()),
            },
            Event::End(id) => return Err(format!("node {id} ended before all were {word}").into()),
            Event::TimeLimit => {
                let missing: Vec<u32> = ids.filter(|id| !lines.contains_key(id)).collect();
                return Err(format!("not {word} after {TIME_LIMIT:?}: nodes {missing:?}").into());
            }
        };
    }
    Ok(lines)
}

/// Waits until this node has ended. Ignores its output, but no other node may end.
fn wait_for_end(id: u32, events: &Receiver<Event>) -> Result<()> {
    loop {
        match events.recv()? {
            Event::Line(..) => {}
            Event::End(ended) if ended == id => return Ok(()),
            Event::End(other) => return Err(format!("node {other} ended by itself").into()),
            Event::TimeLimit => {
                return Err(format!("node {id} has not ended after {TIME_LIMIT:?}").into());
            }
        }
    }
}

/// Sends an event after the time limit. Does not keep the program from ending.
fn start_time_limit(sender: Sender<Event>) {
    thread::spawn(move || {
        let (_silent, never) = mpsc::channel::<()>();
        let _ = never.recv_timeout(TIME_LIMIT);
        let _ = sender.send(Event::TimeLimit);
    });
}

// The child.

/// Runs one node until the parent closes the standard input.
fn run_node(node: &str, data: &str) -> Result<()> {
    let id: u32 = node.parse()?;
    let driver = Driver::bind(NodeId(id), "127.0.0.1:0".parse()?, data)?;
    println!("listening {}", driver.address()?);

    let mut lines = io::stdin().lines();
    let peers = lines.next().ok_or("the parent has ended")??;
    let config = NodeConfig::of_cluster(id.into(), NODES, NODES as usize);
    let running = driver.peers(parse_peers(&peers)?).start(FactionNode::try_new(config)?)?;

    let bootstrapped = |node: &FactionNode| node.view().peer_state() == PeerState::Bootstrapped;
    if !running.handle().wait_until(TIME_LIMIT, bootstrapped)? {
        return Err(format!("node {id} has not bootstrapped after {TIME_LIMIT:?}").into());
    }
    let mut ready = running.handle().inspect(|node| node.view().collecting_peers().to_vec())?;
    ready.sort();
    let records = running.recovery().records;
    println!("bootstrapped counting {ready:?} as ready, {records} records found in its file");

    lines.for_each(drop);
    running.stop()?;
    Ok(())
}

/// `0 127.0.0.1:4000 1 127.0.0.1:4001`, or nothing.
fn parse_peers(line: &str) -> Result<Vec<(NodeId, SocketAddr)>> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let peer = |words: &[&str]| match words {
        [id, address] => Ok((NodeId(id.parse()?), address.parse()?)),
        _ => Err("a peer is an id and an address".into()),
    };
    words.chunks(2).map(peer).collect()
}
