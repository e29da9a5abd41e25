//! A key-value store on `openraft` over HTTP.

use std::time::Duration;

use stormglass_campaign::{Planted, Registry};
use stormglass_checkers::Store;
use stormglass_process::{CrashModel, Programs, StoreAnswer, StoreRequest};
use stormglass_simulator::{Faults, NO_PANIC, Settings, ensure};

use crate::medium::Medium;
use crate::server::{Reads, serve};
use crate::storage::{State, Storage};

mod client;
mod medium;
mod network;
mod server;
mod storage;

/// The port for other nodes.
const PEERS: u16 = 21_001;
/// The port for clients.
const API: u16 = 80;

openraft::declare_raft_types!(
    /// A command is a key with its value.
    Types: D = (u64, u64), R = (), Node = (), SnapshotData = std::io::Cursor<Vec<u8>>
);

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    let stale = Planted {
        name: "stale-read",
        about: "a node reads without asking a quorum",
        caught_by: Store::CONSISTENT,
    };
    let unsynced = Planted {
        name: "unsynced-data",
        about: "a file is renamed and its folder synced, but not its data",
        caught_by: NO_PANIC,
    };
    registry
        .with(
            "openraft",
            "three nodes of openraft on files, without workarounds for its bugs",
            || store("openraft", 3, Medium::Files, Reads::Confirmed, false),
        )
        .with("openraft-five", "five such nodes", || {
            store("openraft-five", 5, Medium::Files, Reads::Confirmed, false)
        })
        .with_planted(
            "openraft-memory",
            "openraft with its storage in memory",
            vec![stale],
            |bug| {
                let reads = if bug.is_some() { Reads::Local } else { Reads::Confirmed };
                store("openraft-memory", 5, Medium::Memory, reads, true)
            },
        )
        .with_planted(
            "openraft-files",
            "openraft with its storage in files",
            vec![unsynced],
            |bug| {
                let medium = if bug.is_some() { Medium::UnsyncedFiles } else { Medium::Files };
                store("openraft-files", 5, medium, Reads::Confirmed, true)
            },
        )
}

fn store(
    name: &'static str,
    nodes: u32,
    medium: Medium,
    reads: Reads,
    has_workarounds: bool,
) -> Programs<StoreRequest, StoreAnswer, Store> {
    // Raft does not allow a node to forget its log.
    let crash = medium != Medium::Memory;
    let faults = Faults { crash, crash_loop: crash, blackout: crash, ..Faults::ALL };
    // On ext4, only the first version of a file can lack its data.
    let model = if medium == Medium::UnsyncedFiles { CrashModel::Posix } else { CrashModel::Ext4 };
    Programs::new(name, nodes, move |node| {
        serve(node, Storage::open(medium, has_workarounds), reads)
    })
    .settings(Settings { storm: Duration::from_secs(3), faults, ..Settings::default() })
    .crash_model(model)
    .ports(&[PEERS, API])
    .store(10, move |request| client::ask(nodes, request))
    .always("nodes with the same applied index are equal", |world, node| {
        let Some(state) = world.get(node).and_then(|node| node.published::<State>()) else {
            return Ok(());
        };
        let mut all = world.live().filter_map(|(_, node)| node.published::<State>());
        let other = all.find(|other| other.contradicts(state));
        ensure(other.is_none(), || format!("{state:?} and {other:?}"))
    })
    .settled(|_| true)
}
