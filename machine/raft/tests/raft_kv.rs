//! Tests the example with real processes that are killed, on ports that the system has chosen. It
//! shows that the machine works outside of a simulation.
//!
//! The tests wait for conditions without tight deadlines. They give up only after a very long time.

#[path = "../../faction/tests/example/path.rs"]
mod example;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use serde_json::json;

/// The time limit of a condition, and that of a command in seconds.
const GIVE_UP_AFTER: Duration = Duration::from_secs(240);
const SECONDS: &str = "120";
/// Small enough that a node needs a snapshot after a restart.
const SNAPSHOT_EVERY: &str = "10";

fn program(arguments: &[&str]) -> Command {
    example::command("raft-kv", arguments)
}

fn output(arguments: &[&str]) -> Output {
    program(arguments).output().expect("the example runs")
}

/// The output of a command, which must succeed.
fn run(arguments: &[&str]) -> String {
    let output = output(arguments);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments:?}: {}: {errors}", output.status);
    String::from_utf8(output.stdout).expect("it prints text").trim_end().to_owned()
}

/// The exit code and error message of a command, which must fail.
fn run_failing(arguments: &[&str]) -> (i32, String) {
    let output = output(arguments);
    let code = output.status.code().expect("it ends by itself");
    assert_ne!(code, 0, "{arguments:?} succeeds");
    (code, String::from_utf8(output.stderr).expect("it prints text"))
}

/// A node process, which is killed when it is dropped. If the test itself is killed, the node ends
/// with its input.
struct Node {
    process: Child,
}

impl Node {
    /// Starts a node. Returns its error message if it ends before it listens.
    fn start(id: u32, cluster: &str, data: &Path, flags: &[&str]) -> Result<Node, String> {
        let mut command = program(&["serve", "--stop-with-input", "--cluster", cluster]);
        command.args(["--id", &id.to_string(), "--snapshot-every", SNAPSHOT_EVERY]);
        command.arg("--data").arg(data).args(flags);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut node = Node { process: command.spawn().expect("the example runs") };
        let mut output = BufReader::new(node.process.stdout.take().expect("it is piped"));
        let mut line = String::new();
        output.read_line(&mut line).expect("it prints text");
        if !line.is_empty() {
            assert!(line.starts_with(&format!("node {id} of ")), "{line}");
            // Drains the output, so that the pipe never blocks the node.
            std::thread::spawn(move || output.lines().for_each(drop));
            return Ok(node);
        }
        let mut errors = String::new();
        let mut pipe = node.process.stderr.take().expect("it is piped");
        pipe.read_to_string(&mut errors).expect("it prints text");
        Err(errors)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[expect(clippy::disallowed_methods, reason = "only to give up")]
fn now() -> Instant {
    Instant::now()
}

/// Repeats the attempt until it returns a value.
fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let start = now();
    loop {
        if let Some(found) = attempt() {
            return found;
        }
        assert!(start.elapsed() < GIVE_UP_AFTER, "for ever: {what}");
    }
}

/// A value for `--cluster` with ports that were free a moment ago.
fn addresses(count: usize) -> String {
    let listener = || TcpListener::bind("127.0.0.1:0").expect("there are free ports");
    let listeners: Vec<_> = (0..count).map(|_| (listener(), listener())).collect();
    let port = |listener: &TcpListener| listener.local_addr().expect("it listens").port();
    let member = |(peers, clients): &(TcpListener, TcpListener)| {
        format!("127.0.0.1:{}/{}", port(peers), port(clients))
    };
    listeners.iter().map(member).collect::<Vec<_>>().join(",")
}

/// The status of a node.
#[derive(Debug)]
struct Status {
    leads: bool,
    applied: u64,
    snapshot: u64,
}

struct Cluster {
    addresses: String,
    folder: tempfile::TempDir,
    nodes: Vec<Option<Node>>,
}

impl Cluster {
    /// Tries other ports if another program takes one before the node does.
    fn start(count: usize) -> Cluster {
        wait_for("ports that stay free", || {
            let folder = tempfile::tempdir().expect("there is room");
            let mut cluster = Cluster { addresses: addresses(count), folder, nodes: Vec::new() };
            for id in 1..=count as u32 {
                cluster.nodes.push(Some(cluster.try_start(id, &[])?));
            }
            Some(cluster)
        })
    }

    /// Starts a node, unless one of its ports is taken.
    fn try_start(&self, id: u32, flags: &[&str]) -> Option<Node> {
        match Node::start(id, &self.addresses, &self.data(id), flags) {
            Ok(node) => Some(node),
            Err(error) if error.contains("free port") => None,
            Err(error) => panic!("node {id}: {error}"),
        }
    }

    fn data(&self, id: u32) -> PathBuf {
        self.folder.path().join(format!("node-{id}"))
    }

    fn kill(&mut self, id: u32) {
        drop(self.nodes[id as usize - 1].take().expect("it runs"));
    }

    /// Retries while a connection of another program uses the port.
    fn restart(&mut self, id: u32, flags: &[&str]) {
        let node = wait_for("the node's own port", || self.try_start(id, flags));
        self.nodes[id as usize - 1] = Some(node);
    }

    fn arguments<'a>(&'a self, arguments: &[&'a str]) -> Vec<&'a str> {
        [arguments, &["--cluster", &self.addresses, "--timeout", SECONDS]].concat()
    }

    fn run(&self, arguments: &[&str]) -> String {
        run(&self.arguments(arguments))
    }

    fn run_failing(&self, arguments: &[&str]) -> (i32, String) {
        run_failing(&self.arguments(arguments))
    }

    /// The status of each node, `None` if it is down.
    fn status(&self) -> Vec<Option<Status>> {
        let number = |line: &str, word: &str| {
            let rest = line.split_once(word)?.1.trim_start();
            rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
        };
        let status = |line: &str| {
            Some(Status {
                leads: line.contains(": Leader,"),
                applied: number(line, "applied ")?,
                snapshot: number(line, "snapshot ")?,
            })
        };
        self.run(&["status"]).lines().map(status).collect()
    }

    fn leader(&self) -> u32 {
        wait_for("a leader", || {
            let leads = |status: &Option<Status>| status.as_ref().is_some_and(|one| one.leads);
            Some(self.status().iter().position(leads)? as u32 + 1)
        })
    }

    /// Client address of a node.
    fn clients_of(&self, id: u32) -> SocketAddr {
        let member = self.addresses.split(',').nth(id as usize - 1).expect("there is one");
        let (address, port) = member.split_once('/').expect("both ports are given");
        let mut address: SocketAddr = address.parse().expect("it is an address");
        address.set_port(port.parse().expect("it is a port"));
        address
    }
}

#[test]
#[ignore = "slow"]
fn data_and_sessions_survive_the_death_of_the_leader() {
    let mut cluster = Cluster::start(3);
    cluster.run(&["put", "city", "Vienna"]);
    assert_eq!(cluster.run(&["get", "city"]), "Vienna");
    let session = cluster.run(&["session"]);
    let add = ["add", "visits", "5", "--session", &session, "--sequence", "1"];
    assert_eq!(cluster.run(&add), "5");
    assert_eq!(cluster.run(&add), "5", "it is asked again, and not applied again");

    let first = cluster.leader();
    cluster.kill(first);
    assert_eq!(cluster.run(&["get", "city"]), "Vienna", "the new leader has it");
    assert_eq!(cluster.run(&add), "5", "the new leader knows the session");
    for number in 0..3 * SNAPSHOT_EVERY.parse::<u32>().expect("it is a number") {
        cluster.run(&["put", &format!("key-{number}"), "value"]);
    }

    cluster.restart(first, &[]);
    let second = wait_for("the restarted node to catch up", || {
        let status = cluster.status();
        let leader = status.iter().position(|one| one.as_ref().is_some_and(|one| one.leads))?;
        let restarted = status[first as usize - 1].as_ref()?;
        let caught_up = restarted.applied >= status[leader].as_ref()?.applied;
        (caught_up && restarted.snapshot > 0).then_some(leader as u32 + 1)
    });
    // With another node down, the restarted node is needed for every majority.
    let other = if second == first { first % 3 + 1 } else { second };
    cluster.kill(other);
    assert_eq!(cluster.run(&add), "5", "snapshots have the sessions");
    assert_eq!(cluster.run(&["get", "key-29"]), "value");
    assert_eq!(cluster.run(&["add", "visits", "-2"]), "3");
    assert_eq!(cluster.run(&["get", "visits"]), "3");
}

#[test]
#[ignore = "slow"]
fn a_command_with_a_lost_response_is_applied_once() {
    let cluster = Cluster::start(3);
    let session = cluster.run(&["session"]);
    let number: u64 = session.parse().expect("it is a number");
    let command = json!({ "Add": { "key": "visits", "amount": 5 } });
    let stamp = json!({ "client": number, "sequence": 1, "acknowledged": 0 });
    let question =
        json!({ "Store": { "ClientCommand": { "command": command, "session": stamp } } });
    // The responses are lost, and the leader gets the command several times.
    for _ in 0..3 {
        let leader = cluster.leader();
        let mut stream = TcpStream::connect(cluster.clients_of(leader)).expect("it runs");
        writeln!(stream, "{question}").expect("it listens");
    }
    let add = ["add", "visits", "5", "--session", &session, "--sequence", "1"];
    assert_eq!(cluster.run(&add), "5");
    assert_eq!(cluster.run(&["add", "visits", "1", "--session", &session, "--sequence", "2"]), "6");
    let (code, errors) = cluster.run_failing(&add);
    assert_eq!(code, 2);
    assert!(errors.contains("take a number that is new"), "{errors}");
}

#[test]
#[ignore = "slow"]
fn a_missing_key_and_a_value_that_is_no_number_exit_with_1() {
    let cluster = Cluster::start(1);
    let (code, errors) = cluster.run_failing(&["get", "city"]);
    assert_eq!((code, errors.as_str()), (1, "there is no key \"city\"; `raft-kv put` sets one\n"));
    cluster.run(&["put", "city", "Vienna"]);
    let (code, errors) = cluster.run_failing(&["add", "city", "1"]);
    assert_eq!(code, 1);
    assert!(errors.contains("1 cannot be added to \"city\", which holds \"Vienna\""), "{errors}");
    let add = ["add", "visits", "1", "--session", "7", "--sequence", "1"];
    let (code, errors) = cluster.run_failing(&add);
    assert_eq!(code, 2);
    assert!(errors.contains("there is no session 7"), "{errors}");
}

#[test]
#[ignore = "slow"]
fn errors_say_what_to_do() {
    let folder = tempfile::tempdir().expect("there is room");
    let data = folder.path().join("data").display().to_string();
    let file = folder.path().join("file");
    std::fs::write(&file, "no directory").expect("it can be written");
    let below_a_file = file.join("data").display().to_string();
    let busy = TcpListener::bind("127.0.0.1:0").expect("there are free ports");
    let port = busy.local_addr().expect("it listens").port();
    let free = addresses(1);
    let (address, _) = free.split_once('/').expect("both ports are given");
    let clients_busy = format!("{address}/{port}");
    let serve = |id, cluster, data| {
        run_failing(&["serve", "--id", id, "--cluster", cluster, "--data", data])
    };
    for ((code, errors), words) in [
        (serve("1", &clients_busy, &data), "choose an address of this host and a free port"),
        (serve("1", &free, &below_a_file), "cannot create the data directory"),
        (serve("2", &free, &data), "there is no node 2 in this cluster; its nodes are 1 to 1"),
        (serve("0", &free, &data), "there is no node 0 in this cluster; its nodes are 1 to 1"),
        (serve("1", "localhost", &data), "write it as an IP address and a port"),
        (serve("1", "127.0.0.1:7001,127.0.0.1:7001", &data), "is given twice"),
        (serve("1", "127.0.0.1:0/0", &data), "where nobody would find the node"),
        (
            run_failing(&["get", "city", "--cluster", &free, "--timeout", "1"]),
            "no answer within 1 s",
        ),
        (run_failing(&["add", "city", "one", "--cluster", &free]), "invalid value 'one'"),
    ] {
        assert_eq!(code, 2, "{errors}");
        assert!(errors.contains(words), "{words:?} is not in: {errors}");
    }
}

#[test]
#[ignore = "slow"]
fn a_node_that_has_lost_its_data_abstains_until_a_leader_has_sent_it() {
    let mut cluster = Cluster::start(3);
    cluster.run(&["put", "city", "Vienna"]);
    (1..=3).for_each(|id| cluster.kill(id));
    std::fs::remove_dir_all(cluster.data(3)).expect("it exists");
    cluster.restart(3, &["--check-empty-disk"]);
    let abstains = |cluster: &Cluster| cluster.run(&["status"]).contains("node 3: Abstaining");
    wait_for("the node to abstain", || abstains(&cluster).then_some(()));
    (1..=2).for_each(|id| cluster.restart(id, &[]));
    wait_for("the node to vote", || {
        cluster.run(&["status"]).contains("node 3: Follower").then_some(())
    });
    cluster.kill(1);
    assert_eq!(cluster.run(&["get", "city"]), "Vienna");
}

/// The error message of a node that does not start although its ports are free.
fn start_failing(id: u32, data: &Path) -> String {
    wait_for("ports that stay free", || {
        let errors = Node::start(id, &addresses(3), data, &[]).err().expect("it does not start");
        (!errors.contains("free port")).then_some(errors)
    })
}

#[test]
fn a_node_refuses_data_of_another_node_or_process() {
    let cluster = Cluster::start(3);
    let errors = start_failing(1, &cluster.data(1));
    assert!(errors.contains("is in use by a node that is still running"), "{errors}");
    let second = cluster.data(2);
    drop(cluster.nodes);
    let errors = start_failing(1, &second);
    assert!(errors.contains("belongs to node 2, not to node 1"), "{errors}");
}

#[test]
fn the_help_names_every_command() {
    let help = run(&["--help"]);
    for command in ["serve", "put", "add", "get", "session", "status"] {
        assert!(help.contains(&format!("\n  {command} ")), "{command} is not in: {help}");
        assert!(run(&[command, "--help"]).contains("--cluster"), "{command}");
    }
}
