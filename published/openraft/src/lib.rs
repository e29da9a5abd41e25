//! A replicated log: `openraft` over HTTP, with its storage in memory and on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use openraft::error::{
    Infallible, InstallSnapshotError, RPCError, RaftError, RemoteError, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::{Adaptor, RaftStorage};
use openraft::{Config, Raft, RaftNetwork, RaftNetworkFactory, ServerState};
use openraft_memstore::{ClientRequest, MemStore, TypeConfig};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::{Node, Programs, publish};
use stormglass_simulator::{Faults, Property, Settings, ensure};
use tokio::net::TcpListener;

use crate::disk::Disk;

const PORT: u16 = 21_001;

/// Writes a number.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub struct Write(u64);

/// The connection to a node.
struct Peer {
    id: u64,
    client: reqwest::Client,
}

type Failed<E> = RPCError<u64, (), RaftError<u64, E>>;

impl Peer {
    async fn ask<A: DeserializeOwned, E: std::error::Error + DeserializeOwned>(
        &self,
        path: &str,
        request: impl Serialize,
        option: RPCOption,
    ) -> Result<A, Failed<E>> {
        let url = format!("http://node-{}:{PORT}/{path}", self.id);
        let unreachable = |error: reqwest::Error| RPCError::Unreachable(Unreachable::new(&error));
        let asking = self.client.post(url).json(&request).timeout(option.hard_ttl());
        let answer = asking.send().await.map_err(unreachable)?;
        let answer: Result<A, RaftError<u64, E>> = answer.json().await.map_err(unreachable)?;
        answer.map_err(|error| RPCError::RemoteError(RemoteError::new(self.id, error)))
    }
}

impl RaftNetwork<TypeConfig> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failed<Infallible>> {
        self.ask("append", request, option).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failed<InstallSnapshotError>> {
        self.ask("snapshot", request, option).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, Failed<Infallible>> {
        self.ask("vote", request, option).await
    }
}

/// Creates connections.
struct Peers;

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, (): &()) -> Peer {
        Peer { id, client: reqwest::Client::new() }
    }
}

/// True if the node leads.
struct Leads(bool);

type Log = Raft<TypeConfig>;

async fn serve(node: Node, storage: impl RaftStorage<TypeConfig>) {
    let config = Config {
        heartbeat_interval: 50,
        election_timeout_min: 150,
        election_timeout_max: 300,
        ..Config::default()
    };
    let (log, state) = Adaptor::new(storage);
    let raft = Log::new(node.id().into(), config.into(), Peers, log, state).await.unwrap();
    let service = Router::new()
        .route(
            "/append",
            post(async |State(raft): State<Log>, Json(request)| {
                Json(raft.append_entries(request).await)
            }),
        )
        .route(
            "/snapshot",
            post(async |State(raft): State<Log>, Json(request)| {
                Json(raft.install_snapshot(request).await)
            }),
        )
        .route(
            "/vote",
            post(async |State(raft): State<Log>, Json(request)| Json(raft.vote(request).await)),
        )
        .route(
            "/write",
            post(async |State(raft): State<Log>, Json(number)| {
                let written = raft.client_write(command(number)).await;
                Json(written.map(|written| written.log_id.index).ok())
            }),
        )
        .with_state(raft.clone());
    let mut metrics = raft.metrics();
    tokio::spawn(async move {
        while metrics.changed().await.is_ok() {
            publish(Leads(metrics.borrow_and_update().state == ServerState::Leader));
        }
    });
    if node.id() == 0 {
        let members: BTreeMap<u64, ()> = node.all().map(|node| (node.id().into(), ())).collect();
        // Only the first start has an effect.
        tokio::spawn(async move { raft.initialize(members).await });
    }
    axum::serve(TcpListener::bind(("0.0.0.0", PORT)).await.unwrap(), service).await.unwrap();
}

fn command(serial: u64) -> ClientRequest {
    ClientRequest { client: "client".to_owned(), serial, status: format!("status {serial}") }
}

/// Returns the position of the entry in the log.
async fn write(Write(number): Write) -> Option<u64> {
    let client = reqwest::Client::builder().timeout(Duration::from_millis(500)).build().unwrap();
    for node in (0..5).cycle().take(20) {
        let asking = client.post(format!("http://node-{node}:{PORT}/write")).json(&number);
        if let Ok(answer) = asking.send().await
            && let Ok(Some(index)) = answer.json().await
        {
            return Some(index);
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    None
}

/// Adds two clients, and what the log promises.
fn judged(servers: Programs, faults: Faults) -> Programs<Write, Option<u64>> {
    servers
        .clients(2, write)
        .ask(20, |rng| Write(rng.next_u64()))
        .settings(Settings { faults, ..Settings::default() })
        .always("no position of the log is written twice", |world, _| {
            let mut written = BTreeSet::new();
            let calls = world.history().calls();
            let mut indexes = calls.iter().filter_map(|call| *call.result()?);
            let twice = indexes.find(|index| !written.insert(*index));
            ensure(twice.is_none(), || format!("{twice:?}"))
        })
        .property(Property::eventually("a node leads", Duration::from_secs(5), |world| {
            let leads = world.live().any(|(_, node)| node.published().is_some_and(|Leads(is)| *is));
            ensure(leads, || "none does")
        }))
}

/// Five nodes whose storage is in memory, so that no process may end. With the bug, some do.
pub fn log_in_memory(bug: Option<&str>) -> Programs<Write, Option<u64>> {
    let crash = bug.is_some();
    let faults = Faults { crash, crash_loop: crash, blackout: crash, ..Faults::ALL };
    let servers = Programs::new("log-in-memory", 5, async |node| {
        serve(node, MemStore::new_async().await).await;
    });
    judged(servers, faults)
}

/// Five nodes, each with a database.
pub fn log_on_disk() -> Programs<Write, Option<u64>> {
    let servers = Programs::new("log-on-disk", 5, |node| serve(node, Disk::open()));
    judged(servers, Faults::ALL)
}
