//! Three processes of the key-value store fail because of a planted bug. Their recordings lead to a
//! log that fails in the simulator alone.

use std::io::{BufRead, BufReader, Read};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use clap::Parser;
use stormglass_raft::Planted;

use crate::arguments::Arguments;
use crate::{commands, scenario, stormglass};

/// The arguments of the store, one in each line, if the program of this test is to run it.
const ARGUMENTS: &str = "RAFT_KV_ARGUMENTS";

/// The time limit of a condition.
const GIVE_UP_AFTER: Duration = Duration::from_secs(240);

/// Runs the store in a process of its own. Does nothing as a test.
#[test]
fn store() {
    let Ok(arguments) = std::env::var(ARGUMENTS) else { return };
    let arguments = std::iter::once("raft-kv").chain(arguments.lines());
    let code = commands::run(Arguments::parse_from(arguments), Planted::new(scenario::BUG));
    std::process::exit(i32::from(code != std::process::ExitCode::SUCCESS));
}

fn raft_kv(arguments: &[String]) -> Command {
    let program = std::env::current_exe().expect("a test is a program");
    let mut command = Command::new(program);
    command.args(["--exact", "processes::store", "--nocapture"]);
    command.env(ARGUMENTS, arguments.join("\n"));
    command
}

/// A node process, which is killed when it is dropped. If the test itself is killed, the node ends
/// with its input.
struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The arguments of the command in `docs/guide/incidents.md` that begins with these words, with the
/// addresses and folders of this test.
fn documented(begins: &str, cluster: &str, folder: &Path) -> Vec<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/guide/incidents.md");
    let page = std::fs::read_to_string(path).expect("there is a page");
    let mut commands = page.lines().filter_map(|line| line.strip_prefix("$ raft-kv "));
    let command = commands.find(|command| command.starts_with(begins));
    let words = command.unwrap_or_else(|| panic!("the page has no command {begins:?}")).split(' ');
    let real = |word: &str| match word {
        "$CLUSTER" => cluster.to_owned(),
        "recordings" | "node-1" | "node-2" | "node-3" => folder.join(word).display().to_string(),
        word => word.to_owned(),
    };
    words.map(real).collect()
}

/// Starts a node. `None` if another program has taken its port.
fn start(id: u32, cluster: &str, folder: &Path) -> Option<Node> {
    let mut arguments = documented(&format!("serve --id {id}"), cluster, folder);
    arguments.push("--stop-with-input".to_owned());
    let mut command = raft_kv(&arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut node = Node(command.spawn().expect("the test can be started"));
    let mut output = BufReader::new(node.0.stdout.take().expect("it is piped")).lines();
    let begins = format!("node {id} of ");
    if output.any(|line| line.expect("it prints text").contains(&begins)) {
        // Drains the output, so that the pipe never blocks the node.
        std::thread::spawn(move || output.for_each(drop));
        return Some(node);
    }
    let mut errors = String::new();
    let mut pipe = node.0.stderr.take().expect("it is piped");
    pipe.read_to_string(&mut errors).expect("it prints text");
    assert!(errors.contains("free port"), "node {id}: {errors}");
    None
}

/// Repeats the attempt until it returns a value.
#[expect(clippy::disallowed_methods, reason = "only to give up")]
fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(found) = attempt() {
            return found;
        }
        assert!(start.elapsed() < GIVE_UP_AFTER, "for ever: {what}");
    }
}

/// A value for `--cluster` with ports that were free a moment ago.
fn addresses() -> String {
    let listener = || TcpListener::bind("127.0.0.1:0").expect("there are free ports");
    let listeners = [(); 3].map(|()| (listener(), listener()));
    let port = |listener: &TcpListener| listener.local_addr().expect("it listens").port();
    listeners
        .each_ref()
        .map(|(nodes, clients)| format!("127.0.0.1:{}/{}", port(nodes), port(clients)))
        .join(",")
}

/// The output of a command of the store.
fn run(mut arguments: Vec<String>) -> String {
    arguments.extend(["--timeout", "120"].map(str::to_owned));
    let output = raft_kv(&arguments).output().expect("the test can be started");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments:?}: {errors}");
    String::from_utf8(output.stdout).expect("it prints text")
}

/// The number of applied entries, if it is the same on all nodes.
fn applied_by_all(cluster: &str) -> Option<u64> {
    let status = run(["status", "--cluster", cluster].map(str::to_owned).to_vec());
    let number = |line: &str| line.split_once("applied ")?.1.split(' ').next()?.parse().ok();
    let applied: Vec<Option<u64>> =
        status.lines().filter(|line| line.starts_with("node ")).map(number).collect();
    applied[0].filter(|first| applied.iter().all(|other| *other == Some(*first)))
}

/// Replaces all numbers, which differ each time.
fn without_numbers(text: &str) -> String {
    let parts = text.split(|letter: char| letter.is_ascii_digit());
    parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join("#")
}

#[test]
#[ignore = "slow"]
fn a_failure_of_real_processes_becomes_a_log_that_fails_in_the_simulator_alone() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let folder = folder.path();
    let (cluster, mut nodes) = wait_for("ports that stay free", || {
        let _ = std::fs::remove_dir_all(folder);
        std::fs::create_dir(folder).expect("the folder can be created");
        let cluster = addresses();
        let nodes: Option<Vec<_>> = (1..=3).map(|id| start(id, &cluster, folder)).collect();
        Some((cluster, nodes?))
    });
    let sum = run(documented("add", &cluster, folder));
    assert!(sum.lines().any(|line| line == "5"), "{sum}");
    wait_for("all nodes to apply the command", || applied_by_all(&cluster));

    // The restarted node believes that it has applied its log, and has not.
    drop(nodes.remove(1));
    nodes.push(wait_for("the node's own port", || start(2, &cluster, folder)));
    wait_for("the node to return", || applied_by_all(&cluster));
    drop(nodes);

    let log = folder.join("incident.json").display().to_string();
    let mut incident = documented("incident", &cluster, folder);
    incident.extend(["--out".to_owned(), log.clone()]);
    let ran = stormglass(&incident);
    assert_eq!((ran.code, ran.errors.as_str()), (1, ""), "{}", ran.out);
    let page = include_str!("../../../docs/guide/incidents.md");
    let (_, shown) = page.split_once("```text\n").expect("the page shows the output");
    for (now, shown) in ran.out.lines().zip(shown.lines()).take(5) {
        // A killed process may have left half an entry, which is mentioned at the end.
        let same = without_numbers(now).starts_with(&without_numbers(shown));
        assert!(same, "the page shows {shown:?}, and it is {now:?}");
    }

    fails_because_of_the_bug(&log);
}

/// The log is replayed and explained like any other.
fn fails_because_of_the_bug(log: &str) {
    let ran = stormglass(&["explain", log]);
    // Every node has the bug, so the shrinker may move the crash to another one.
    let differs_after_crash = |node| {
        ran.out.contains(&format!("node {node} CRASHES"))
            && ran.out.lines().next().is_some_and(|first| {
                first.contains("equal values") && first.contains(&format!("node {node}"))
            })
    };
    assert!(ran.code == 0 && (1..=3).any(differs_after_crash), "{ran:?}");
    let ran = stormglass(&["replay", log]);
    assert!(ran.code == 0 && ran.out.starts_with("exact"), "{ran:?}");
    let ran = stormglass(&["replay", log, "--healthy"]);
    assert_eq!(ran.code, 1, "it fails without the bug as well: {ran:?}");
}
