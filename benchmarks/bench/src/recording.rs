//! Cost of recording the lives of nodes: three Raft nodes with their real driver, on loopback and
//! on the disk of temporary files.

use std::collections::VecDeque;
use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;
use stormglass_machine::driver::{Driver, Ring, Running};
use stormglass_raft::{CorruptSnapshot, Options, Raft, Request, Response, Role, StateMachine};

use crate::arguments::Arguments;
use crate::{cpu, rounds};

/// Name of the row.
pub const NAME: &str = "recording, three raft nodes";

/// Commands per round.
const COMMANDS: usize = 2_000;
/// Commands that are open at once.
const OPEN: usize = 64;
/// Bytes of a command.
const BYTES: usize = 100;
/// The time limit of an election or a command.
const PATIENCE: Duration = Duration::from_secs(60);

/// Figures of a cluster without a recording, and of one with it.
#[derive(Clone, Debug, Serialize)]
pub struct Recording {
    /// Name of the row.
    pub name: &'static str,
    /// Commands per second of real time, without and with a recording.
    pub commands_per_s: [f64; 2],
    /// Ratio of the two in the same round.
    pub throughput: f64,
    /// CPU time of all threads with a recording, divided by that without.
    pub times_the_cpu: f64,
}

/// Counts the bytes of all commands.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Bytes(u64);

impl StateMachine for Bytes {
    type Command = String;
    type Query = ();
    type Response = u64;
    type Observer = ();

    fn command_bytes(command: &String) -> usize {
        command.len()
    }

    fn apply(&mut self, command: &String) -> u64 {
        self.0 += command.len() as u64;
        self.0
    }

    fn query(&self, (): &()) -> u64 {
        self.0
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.to_le_bytes().to_vec()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        self.0 = u64::from_le_bytes(snapshot.try_into().map_err(|_| CorruptSnapshot)?);
        Ok(())
    }
}

type Node = Running<Raft<Bytes>>;

/// Measures both clusters, round by round.
pub fn measure(arguments: &Arguments) -> Result<Option<Recording>, String> {
    if !arguments.takes(NAME) {
        return Ok(None);
    }
    let clusters = [start(false)?, start(true)?];
    let mut times = [const { Vec::new() }; 2];
    let mut cpu_times = [const { Vec::new() }; 2];
    for round in 0..=arguments.rounds() {
        crate::progress(&format!("{NAME}: round {round} of {}", arguments.rounds()));
        // The order alternates, so that the second place is no advantage.
        for place in [round as usize % 2, (round as usize + 1) % 2] {
            let (cpu, time) = cpu::time_of_all_threads(|| cpu::real_time(|| run(&clusters[place])));
            let (time, commands) = time;
            if commands? != COMMANDS {
                return Err(format!("{NAME}: a command was refused"));
            }
            // The first round warms up.
            if round > 0 {
                times[place].push(time.as_secs_f64());
                cpu_times[place].push(cpu.as_secs_f64());
            }
        }
    }
    Ok(Some(Recording {
        name: NAME,
        commands_per_s: times.each_ref().map(|times| COMMANDS as f64 / rounds::median(times)),
        throughput: rounds::ratio(&times[0], &times[1]),
        times_the_cpu: rounds::ratio(&cpu_times[1], &cpu_times[0]),
    }))
}

/// A running cluster. The first node leads.
struct Cluster {
    nodes: Vec<Node>,
    _folder: tempfile::TempDir,
}

fn start(recorded: bool) -> Result<Cluster, String> {
    let folder = tempfile::tempdir().map_err(|error| format!("no temporary folder: {error}"))?;
    let start = || start_in(folder.path(), recorded);
    let nodes = start().map_err(|error| format!("{NAME}: {error}"))?;
    let leads = |raft: &Raft<Bytes>| raft.role() == Role::Leader;
    match nodes[0].handle().wait_until(PATIENCE, leads) {
        Ok(true) => Ok(Cluster { nodes, _folder: folder }),
        _ => Err(format!("{NAME}: the first node does not lead")),
    }
}

fn start_in(
    folder: &Path,
    recorded: bool,
) -> Result<Vec<Node>, stormglass_machine::driver::DriverError> {
    let ids: Vec<_> = (0..3).map(NodeId).collect();
    let loopback = std::net::SocketAddr::from(([127, 0, 0, 1], 0));
    let bind = |node: &NodeId| Driver::bind(*node, loopback, folder.join(format!("{node}.data")));
    let drivers = ids.iter().map(bind).collect::<Result<Vec<_>, _>>()?;
    let addresses = drivers.iter().map(Driver::address).collect::<Result<Vec<_>, _>>()?;
    let peers = ids.iter().copied().zip(addresses);
    let started = drivers.into_iter().zip(&ids).map(|(driver, node)| {
        // The others never stand for election as long as the first node leads.
        let shortest = Duration::from_secs(if node.0 == 0 { 1 } else { 20 });
        let options = Options {
            election_timeout: shortest..=shortest * 2,
            snapshot_threshold: 10_000,
            trailing_entries: 1_000,
            ..Options::new(*node, ids.clone()).with_lease_duration(None)
        };
        let (driver, machine) = (driver.peers(peers.clone()), Raft::new(options, Bytes::default()));
        match recorded {
            true => driver.start_recorded(machine, Ring::new(folder.join("ring"))),
            false => driver.start(machine),
        }
    });
    started.collect()
}

/// Sends all commands. Returns the number of applied ones.
fn run(cluster: &Cluster) -> Result<usize, String> {
    let handle = cluster.nodes[0].handle();
    let (mut open, mut applied) = (VecDeque::new(), 0);
    for sent in 0..COMMANDS + OPEN {
        if sent < COMMANDS {
            let command = format!("{sent:BYTES$}");
            let request = Request::ClientCommand { command, session: None };
            open.push_back(handle.request(request).map_err(|error| error.to_string())?);
        }
        if sent >= OPEN
            && let Some(response) = open.pop_front()
        {
            let response: Response<u64> =
                response.recv_timeout(PATIENCE).map_err(|error| error.to_string())?;
            applied += usize::from(matches!(response, Response::Applied { .. }));
        }
    }
    Ok(applied)
}
