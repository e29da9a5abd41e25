//! Both releases in `versions!`, each with its own default options, as a replicated log.

use std::time::Duration;

use stormglass_checkers::{Entry, Log, ReplicatedLog};
use stormglass_machine::NodeId;
use stormglass_raft::{ClientError, ReadError, Request, Response, TransferError};
use stormglass_simulator::{Faults, Plain, Reply, Settings, World};
use stormglass_upgrades::{Versioned, compatible, versions};

const NODES: u32 = 3;

/// The list of all commands.
#[derive(Default)]
struct Numbers(Vec<u64>);

/// Implements the state machine for a release of the crate, and creates its nodes.
macro_rules! release {
    ($raft:ident, $new:ident) => {
        impl $raft::StateMachine for Numbers {
            type Command = u64;
            type Query = ();
            type Response = u64;
            type Observer = ();

            fn apply(&mut self, command: &u64) -> u64 {
                self.0.push(*command);
                *command
            }

            fn query(&self, (): &()) -> u64 {
                self.0.len() as u64
            }

            fn snapshot(&self) -> Vec<u8> {
                self.0.iter().flat_map(|number| number.to_le_bytes()).collect()
            }

            fn restore(&mut self, snapshot: &[u8]) -> Result<(), $raft::CorruptSnapshot> {
                let (numbers, _) = snapshot.as_chunks();
                self.0 = numbers.iter().map(|number| u64::from_le_bytes(*number)).collect();
                Ok(())
            }
        }

        /// Takes snapshots after a few entries, and sends them in parts.
        fn $new(node: NodeId) -> $raft::Raft<Numbers> {
            let options = $raft::Options::new(node, (0..NODES).map(NodeId).collect());
            let options =
                $raft::Options { snapshot_threshold: 6, snapshot_chunk_bytes: 64, ..options };
            $raft::Raft::new(options, Numbers::default())
        }
    };
}

release!(released_raft, released);
release!(stormglass_raft, today);

versions! {
    /// A node of either release.
    enum Node {
        Released("0.1", released_raft::Raft<Numbers>),
        Today("today", stormglass_raft::Raft<Numbers>),
    }
}

impl Node {
    fn released(node: NodeId) -> Self {
        Node::Released(released(node).into())
    }

    fn today(node: NodeId) -> Self {
        Node::Today(today(node).into())
    }

    fn numbers(&self) -> &[u64] {
        match self {
            Node::Released(raft) => &raft.state_machine().0,
            Node::Today(raft) => &raft.state_machine().0,
        }
    }
}

impl ReplicatedLog for Node {
    fn leads(&self) -> Option<u64> {
        match self {
            Node::Released(raft) => {
                (raft.role() == released_raft::Role::Leader).then(|| raft.current_term())
            }
            Node::Today(raft) => {
                (raft.role() == stormglass_raft::Role::Leader).then(|| raft.current_term())
            }
        }
    }

    fn decided(&self) -> u64 {
        self.numbers().len() as u64
    }

    fn entry(&self, position: u64) -> Entry {
        Entry::Proposal(self.numbers()[position as usize])
    }

    fn propose(number: u64) -> Self::Request {
        Request::ClientCommand { command: number, session: None }
    }

    fn proposed(request: &Self::Request) -> Option<u64> {
        match request {
            Request::ClientCommand { command, .. } => Some(*command),
            _ => None,
        }
    }

    fn reply(response: &Self::Response) -> Reply {
        match response {
            Response::CommandRefused(
                ClientError::NotLeader { leader_hint }
                | ClientError::OutcomeUnknown { leader_hint },
            )
            | Response::ReadRefused(ReadError::NotLeader { leader_hint })
            | Response::TransferRefused(TransferError::NotLeader { leader_hint }) => {
                Reply::Elsewhere(*leader_hint)
            }
            Response::CommandRefused(_) | Response::TransferRefused(_) => Reply::Elsewhere(None),
            _ => Reply::Done,
        }
    }
}

/// Some requests are reads, and some transfer the leadership.
fn rafts() -> Plain<Node, Log> {
    let faults = Faults { clock_drift_ppm: 0, ..Faults::ALL };
    let (storm, calm) = (Duration::from_secs(4), Duration::from_secs(9));
    Log::scenario("raft-upgrade", NODES, Node::released)
        .versions(Node::VERSIONS, &[Node::released, Node::today])
        .settings(Settings { faults, storm, calm, ..Settings::default() })
        .ask_numbered(30, |number, rng| match rng.below(8) {
            0 => Request::Read(()),
            1 => Request::TransferLeadership { to: None },
            _ => Node::propose(number),
        })
        .property(compatible())
        .sometimes("a released leader has a follower of today", |world, node| {
            leads(world, node, "0.1", "today")
        })
        .sometimes("a leader of today has a released follower", |world, node| {
            leads(world, node, "today", "0.1")
        })
}

/// True if this node leads and has decided as much as a node of another version.
fn leads(world: &World<'_, Plain<Node, Log>>, node: NodeId, leader: &str, follower: &str) -> bool {
    let leading = world.machine(node);
    let follows = |other: &Node| {
        other.version() == follower && other.decided() > 0 && other.decided() == leading.decided()
    };
    leading.version() == leader
        && leading.leads().is_some()
        && world.live().any(|(_, other)| follows(other))
}

#[test]
fn raft_works_in_a_cluster_of_two_releases() {
    let scenario = rafts();
    let mut world = World::new(&scenario);
    for seed in 0..300 {
        assert_eq!(world.search(seed).failure, None, "seed {seed}");
    }
    for (state, seeds) in world.sometimes() {
        assert!(*seeds > 0, "no seed shows that {state}");
    }
}
