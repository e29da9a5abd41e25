//! Two bugs of openraft, without Stormglass and with the storage of its authors.

use std::collections::BTreeSet;
use std::future::pending;

use openraft::error::{Infallible, InstallSnapshotError, PayloadTooLarge, RPCError, RaftError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::Adaptor;
use openraft::testing::{blank_ent, log_id};
use openraft::{
    Config, Raft, RaftNetwork, RaftNetworkFactory, RaftSnapshotBuilder as _, RaftStorage as _, Vote,
};
use openraft_memstore::{MemStore, TypeConfig};
use tokio::sync::{mpsc, oneshot};

type Failed<E = Infallible> = RPCError<u64, (), RaftError<u64, E>>;
type Append = AppendEntriesRequest<TypeConfig>;

/// Peers that grant all votes. The test gets the entries for node 1, and answers with an error.
#[derive(Clone, Default)]
struct Peers(Option<mpsc::UnboundedSender<(Append, oneshot::Sender<Failed>)>>);

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peers;

    async fn new_client(&mut self, id: u64, (): &()) -> Peers {
        Peers(self.0.clone().filter(|_| id == 1))
    }
}

impl RaftNetwork<TypeConfig> for Peers {
    async fn append_entries(
        &mut self,
        request: Append,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failed> {
        let Some(test) = &self.0 else { return pending().await };
        let (answer, error) = oneshot::channel();
        test.send((request, answer)).unwrap();
        Err(error.await.unwrap())
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failed<InstallSnapshotError>> {
        pending().await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        _: RPCOption,
    ) -> Result<VoteResponse<u64>, Failed> {
        Ok(VoteResponse { vote: request.vote, vote_granted: true, last_log_id: None })
    }
}

/// No timeout ends during a test.
fn config() -> std::sync::Arc<Config> {
    let hour = 3_600_000;
    let config = Config {
        heartbeat_interval: hour,
        election_timeout_min: 2 * hour,
        election_timeout_max: 3 * hour,
        ..Config::default()
    };
    config.validate().unwrap().into()
}

#[tokio::test]
async fn a_follower_purges_its_log_before_it_has_the_snapshot_and_cannot_restart() {
    let entries: Vec<_> = (0..4).map(|index| blank_ent::<TypeConfig>(1, 1, index)).collect();
    let mut leader = MemStore::new_async().await;
    leader.apply_to_state_machine(&entries).await.unwrap();
    let snapshot = leader.build_snapshot().await.unwrap();

    let durable = MemStore::new_async().await;
    let (log, _) = Adaptor::new(durable.clone());
    let (handle, state) = Adaptor::new(MemStore::new_async().await);
    let raft = Raft::new(0, config(), Peers::default(), log, state).await.unwrap();
    let (vote, leader_commit) = (Vote::new_committed(1, 1), Some(log_id(1, 1, 1)));
    let entries = entries[..2].to_vec();
    raft.append_entries(Append { vote, prev_log_id: None, entries, leader_commit }).await.unwrap();
    raft.wait(None).applied_index(Some(1), "two entries").await.unwrap();

    // The state machine is slow, and does not get to the snapshot before the crash.
    let mut busy = handle.storage_mut().await;
    let follower = raft.clone();
    tokio::spawn(async move { follower.install_full_snapshot(vote, snapshot).await });
    raft.wait(None).purged(Some(log_id(1, 1, 3)), "the early purge").await.unwrap();
    assert!(busy.get_current_snapshot().await.unwrap().is_none());

    // Without a snapshot, a state machine in memory restarts empty.
    let ((log, _), (_, state)) = (Adaptor::new(durable), Adaptor::new(MemStore::new_async().await));
    let restarted = Raft::new(0, config(), Peers::default(), log, state).await;
    let error = restarted.err().expect("it cannot restart").to_string();
    assert!(error.contains("Failed to get log entries"), "{error}");
}

#[tokio::test]
async fn a_former_leader_sends_entries_with_a_gap() {
    let (test, mut sent) = mpsc::unbounded_channel();
    let (log, state) = Adaptor::new(MemStore::new_async().await);
    let raft = Raft::new(0, config(), Peers(Some(test)), log, state).await.unwrap();
    raft.initialize(BTreeSet::from([0, 1, 2])).await.unwrap();
    let (first, answer) = sent.recv().await.unwrap();
    assert_eq!((first.prev_log_id, first.entries[0].log_id.index), (None, 0));

    // Node 2 takes over, and node 0 compacts its log.
    let (vote, last) = (Vote::new_committed(2, 2), log_id(2, 2, 2));
    let (prev_log_id, entries) = (Some(log_id(1, 0, 1)), vec![blank_ent(2, 2, 2)]);
    raft.append_entries(Append { vote, prev_log_id, entries, leader_commit: Some(last) })
        .await
        .unwrap();
    raft.wait(None).applied_index(Some(2), "three entries").await.unwrap();
    raft.trigger().snapshot().await.unwrap();
    raft.wait(None).snapshot(last, "the snapshot").await.unwrap();
    raft.trigger().purge_log(0).await.unwrap();
    raft.wait(None).purged(Some(log_id(0, 0, 0)), "the purge").await.unwrap();

    // This error causes a retry at once. One that waits for a backoff does the same later.
    answer.send(PayloadTooLarge::new_entries_hint(2).into()).unwrap();
    let (retry, _answer) = sent.recv().await.unwrap();
    assert_eq!((retry.prev_log_id, retry.entries[0].log_id.index), (None, 1));
}
