//! The main function of a node.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use openraft::storage::Adaptor;
use openraft::{Config, SnapshotPolicy};
use stormglass_process::{Node, StoreAnswer, StoreRequest};
use tokio::net::TcpListener;

use crate::network::Peers;
use crate::storage::Storage;
use crate::{API, PEERS, Types};

type Raft = openraft::Raft<Types>;

/// The condition on which a node answers a read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Reads {
    /// A quorum confirms that it still leads.
    Confirmed,
    /// The planted bug: each node answers with its own state.
    Local,
}

pub async fn serve(node: Node, storage: Storage, reads: Reads) {
    let config = Config {
        heartbeat_interval: 200,
        election_timeout_min: 350,
        election_timeout_max: 700,
        // Short runs compact their logs and send snapshots, too.
        snapshot_policy: SnapshotPolicy::LogsSinceLast(4),
        max_in_snapshot_log_to_keep: 1,
        ..Config::default()
    };
    let config = config.validate().unwrap().into();
    let (log, state) = Adaptor::new(storage.clone());
    let peers = Peers(reqwest::Client::new());
    let raft = Raft::new(node.id().into(), config, peers, log, state).await.unwrap();
    let api = post(async move |State(raft): State<Raft>, Json(request)| {
        Json(answer(&raft, &storage, reads, request).await)
    });
    for (port, routes) in [(PEERS, routes_of_peers()), (API, Router::new().route("/store", api))] {
        let listener = TcpListener::bind(("0.0.0.0", port)).await.unwrap();
        let service = routes.with_state(raft.clone()).into_make_service();
        tokio::spawn(axum::serve(listener, service).into_future());
    }
    if node.id() == 0 {
        let members: BTreeSet<u64> = node.all().map(|node| node.id().into()).collect();
        // It is refused after a restart.
        let _ = raft.initialize(members).await;
    }
    let mut metrics = raft.server_metrics();
    while metrics.changed().await.is_ok() {}
    panic!("openraft has stopped: {:?}", raft.is_initialized().await);
}

fn routes_of_peers() -> Router<Raft> {
    let append = async |raft: State<Raft>, Json(request)| Json(raft.append_entries(request).await);
    let install =
        async |raft: State<Raft>, Json(request)| Json(raft.install_snapshot(request).await);
    let vote = async |raft: State<Raft>, Json(request)| Json(raft.vote(request).await);
    Router::new()
        .route("/append", post(append))
        .route("/snapshot", post(install))
        .route("/vote", post(vote))
}

/// Returns `None` if the request had no effect, and the client should ask another node.
async fn answer(
    raft: &Raft,
    storage: &Storage,
    reads: Reads,
    request: StoreRequest,
) -> Option<StoreAnswer> {
    match request {
        StoreRequest::Read { key } => {
            if reads == Reads::Confirmed {
                raft.ensure_linearizable().await.ok()?;
            }
            Some(StoreAnswer::Value(storage.get(key)))
        }
        StoreRequest::Write { .. } if !raft.server_metrics().borrow().state.is_leader() => None,
        // After an error, another leader may still commit the entry.
        StoreRequest::Write { key, value } => match raft.client_write((key, value)).await {
            Ok(_) => Some(StoreAnswer::Written),
            Err(_) => Some(StoreAnswer::Unknown),
        },
    }
}
