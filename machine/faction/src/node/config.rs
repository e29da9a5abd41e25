use core::time::Duration;

use crate::{Config, ConfigError, PeerId, QuorumPolicy};

/// The configuration of a [`FactionNode`](crate::FactionNode). Nodes of a cluster should agree on
/// the members and on the quorum; the durations may differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeConfig {
    /// The id of this node, the members, and the quorum.
    pub cluster: Config,
    /// Time before the first retry. Doubles with every retry.
    pub retry_interval: Duration,
    /// Upper bound of the time between two retries.
    pub retry_interval_limit: Duration,
    /// Time from the start until the node completes its local participation. Without it, an
    /// operator has to complete it.
    pub collection_window: Option<Duration>,
    /// Time from the start until the node gives up. Without it, the node gives up only if an
    /// operator asks for it.
    pub deadline: Option<Duration>,
}

impl NodeConfig {
    /// Retries after 200 ms at first and every 2 s at last, completes the local participation
    /// 500 ms after the start, and never gives up.
    pub fn new(cluster: Config) -> NodeConfig {
        NodeConfig {
            cluster,
            retry_interval: Duration::from_millis(200),
            retry_interval_limit: Duration::from_secs(2),
            collection_window: Some(Duration::from_millis(500)),
            deadline: None,
        }
    }

    /// The same durations for node `peer_id` of a cluster with the members `0..size`.
    pub fn of_cluster(peer_id: PeerId, size: u32, quorum: usize) -> NodeConfig {
        let members = (0..PeerId::from(size)).collect();
        NodeConfig::new(Config::new(peer_id, members, QuorumPolicy::new(quorum)))
    }

    /// The longest wait between two retries.
    pub fn longest_retry(&self) -> Duration {
        self.retry_interval_limit.max(self.retry_interval)
    }

    /// Checks the [cluster](Config::validate), that each member names a node, and that no duration
    /// is zero.
    ///
    /// # Errors
    ///
    /// The first mistake.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.cluster.validate()?;
        if let Some(large) = self.cluster.peers().iter().find(|peer| u32::try_from(**peer).is_err())
        {
            return Err(ConfigError::IdTooLarge(*large));
        }
        self.zero_duration().map_or(Ok(()), |field| Err(ConfigError::ZeroDuration(field)))
    }

    /// The field with a duration of zero, among those of timers that are set again when they fire.
    pub(super) fn zero_duration(&self) -> Option<&'static str> {
        let durations = [
            ("retry_interval", Some(self.retry_interval)),
            ("collection_window", self.collection_window),
            ("deadline", self.deadline),
        ];
        let zero = durations.into_iter().find(|(_, duration)| *duration == Some(Duration::ZERO));
        zero.map(|(field, _)| field)
    }
}
