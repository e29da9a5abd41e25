//! Requests to other nodes.

use openraft::error::{
    Infallible, InstallSnapshotError, RPCError, RaftError, RemoteError, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{RaftNetwork, RaftNetworkFactory};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{PEERS, Types};

/// The URL of a path on a node. It has an address, since name lookup would start a thread.
pub fn url(node: u64, port: u16, path: &str) -> String {
    format!("http://10.0.0.{}:{port}/{path}", node + 1)
}

/// The connection to a node.
pub struct Peer {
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
        let url = url(self.id, PEERS, path);
        let unreachable = |error: reqwest::Error| RPCError::Unreachable(Unreachable::new(&error));
        let asking = self.client.post(url).json(&request).timeout(option.hard_ttl());
        let answer = asking.send().await.map_err(unreachable)?;
        let answer: Result<A, RaftError<u64, E>> = answer.json().await.map_err(unreachable)?;
        answer.map_err(|error| RPCError::RemoteError(RemoteError::new(self.id, error)))
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failed<Infallible>> {
        self.ask("append", request, option).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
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
pub struct Peers(pub reqwest::Client);

impl RaftNetworkFactory<Types> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, (): &()) -> Peer {
        Peer { id, client: self.0.clone() }
    }
}
