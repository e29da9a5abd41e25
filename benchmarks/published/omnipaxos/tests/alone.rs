//! The bugs of benchmarks/published/README.md, with the crate and its own storage alone. A test fails once its bug is
//! mended.

use std::cell::RefCell;
use std::rc::Rc;

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, Snapshot, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Number(u64);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Numbers(Vec<u64>);

impl Entry for Number {
    type Snapshot = Numbers;
}

impl Snapshot<Number> for Numbers {
    fn create(entries: &[Number]) -> Self {
        Numbers(entries.iter().map(|entry| entry.0).collect())
    }

    fn merge(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

/// The storage of the crate, which outlives its server.
#[derive(Clone, Default)]
struct Disk(Rc<RefCell<MemoryStorage<Number>>>);

macro_rules! forward {
    (reads { $($read:ident($($index:ident),*) -> $value:ty;)* }
     writes { $($write:ident($($new:ident: $type:ty),*);)* }) => {
        $(fn $read(&self, $($index: usize),*) -> StorageResult<$value> {
            self.0.borrow().$read($($index),*)
        })*
        $(fn $write(&mut self, $($new: $type),*) -> StorageResult<()> {
            self.0.borrow_mut().$write($($new),*)
        })*
    };
}

impl Storage<Number> for Disk {
    forward! {
        reads {
            get_decided_idx() -> usize;
            get_accepted_round() -> Option<Ballot>;
            get_entries(from, to) -> Vec<Number>;
            get_log_len() -> usize;
            get_suffix(from) -> Vec<Number>;
            get_promise() -> Option<Ballot>;
            get_stopsign() -> Option<StopSign>;
            get_compacted_idx() -> usize;
            get_snapshot() -> Option<Numbers>;
        }
        writes {
            write_atomically(operations: Vec<StorageOp<Number>>);
            append_entry(entry: Number);
            append_entries(entries: Vec<Number>);
            append_on_prefix(from: usize, entries: Vec<Number>);
            set_promise(promise: Ballot);
            set_decided_idx(index: usize);
            set_accepted_round(round: Ballot);
            set_stopsign(sign: Option<StopSign>);
            trim(index: usize);
            set_compacted_idx(index: usize);
            set_snapshot(snapshot: Option<Numbers>);
        }
    }
}

struct Cluster {
    disks: Vec<Disk>,
    servers: Vec<OmniPaxos<Number, Disk>>,
}

impl Cluster {
    fn new() -> Self {
        let disks: Vec<Disk> = (0..3).map(|_| Disk::default()).collect();
        let servers = (1..=3).zip(&disks).map(|(pid, disk)| server(pid, disk)).collect();
        Cluster { disks, servers }
    }

    fn server(&mut self, pid: u64) -> &mut OmniPaxos<Number, Disk> {
        &mut self.servers[pid as usize - 1]
    }

    fn restart(&mut self, pid: u64) {
        *self.server(pid) = server(pid, &self.disks[pid as usize - 1]);
    }

    /// Lets time pass. All messages arrive, except from and to the server that is cut off.
    fn run(&mut self, ticks: u32, cut_off: Option<u64>) {
        for _ in 0..ticks {
            self.servers.iter_mut().for_each(OmniPaxos::tick);
            for _ in 0..6 {
                let mut messages = Vec::new();
                for server in &mut self.servers {
                    server.take_outgoing_messages(&mut messages);
                }
                for message in messages {
                    let ends = [message.get_sender(), message.get_receiver()];
                    if !ends.map(Some).contains(&cut_off) {
                        self.server(ends[1]).handle_incoming(message);
                    }
                }
            }
        }
    }
}

fn server(pid: u64, disk: &Disk) -> OmniPaxos<Number, Disk> {
    let nodes = vec![1, 2, 3];
    let cluster_config = ClusterConfig { configuration_id: 1, nodes, ..Default::default() };
    let server_config = ServerConfig {
        pid,
        election_tick_timeout: 5,
        resend_message_tick_timeout: 10,
        ..Default::default()
    };
    let config = OmniPaxosConfig { cluster_config, server_config };
    config.build(disk.clone()).expect("the configuration is valid")
}

#[test]
fn a_server_that_reconnects_forgets_what_was_decided() {
    let mut cluster = Cluster::new();
    cluster.run(100, None);
    let (leader, _) = cluster.server(1).get_current_leader().expect("there is a leader");
    for number in 1..=3 {
        cluster.server(leader).append(Number(number)).expect("it is accepted");
        cluster.run(5, None);
    }
    let away = leader % 3 + 1;
    assert_eq!(cluster.server(away).get_decided_idx(), 3);
    cluster.server(leader).append(Number(4)).expect("it is accepted");
    cluster.run(4, Some(away));
    cluster.server(away).reconnected(leader);
    cluster.run(100, None);
    let log = cluster.server(away).read_decided_suffix(0).expect("it has a log");
    let [LogEntry::Snapshotted(entry)] = &log[..] else { panic!("{log:?}") };
    assert_eq!((entry.trimmed_idx, &entry.snapshot), (4, &Numbers(vec![4])), "1, 2 and 3 are gone");
}

#[test]
fn a_server_that_has_stood_for_election_alone_never_comes_back_after_a_restart() {
    let mut cluster = Cluster::new();
    cluster.run(6, Some(3));
    cluster.server(2).append(Number(1)).expect("it is accepted");
    cluster.run(3, Some(3));
    cluster.restart(3);
    cluster.run(100_000, None);
    assert_eq!([1, 2, 3].map(|pid| cluster.server(pid).get_decided_idx()), [1, 1, 0]);
}
