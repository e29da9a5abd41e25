//! Options of a node.

use alloc::vec::Vec;
use core::fmt;
use core::ops::RangeInclusive;
use core::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use crate::Planted;
#[cfg(feature = "planted-bugs")]
use crate::bug::Bug;

/// The options of a node. `initial_voters` and `session_limit` determine the replicated state, and
/// must be equal on all nodes of a group. So must `election_timeout` while any node has a
/// `lease_duration`: a lease relies on the time for which the *other* nodes vote for no other
/// candidate. To change it in a running group, first disable leases on all nodes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Options {
    /// Id of the node.
    pub node: NodeId,
    /// The initial voters of the group. A node that joins later may have the same list or an empty
    /// one: it votes only in configurations that contain it.
    pub initial_voters: Vec<NodeId>,
    /// Time without a leader after which a follower starts an election, drawn at random each time.
    /// The shorter bound is also the time for which a node that has heard a leader votes for no
    /// other candidate.
    pub election_timeout: RangeInclusive<Duration>,
    /// Time between two heartbeat rounds of a leader.
    pub heartbeat_interval: Duration,
    /// Sends pre-votes before an election, so that a node that cannot win does not start a new
    /// term.
    pub pre_vote: bool,
    /// Duration of a leader's lease, counted from the start of a heartbeat round that a quorum has
    /// confirmed. With `None`, a round confirms each read.
    pub lease_duration: Option<Duration>,
    /// Maximum clock drift in parts per million. Leases rely on it. The default,
    /// [`CLOCK_DRIFT_PER_MILLION`](Options::CLOCK_DRIFT_PER_MILLION), is safe on an ordinary
    /// server. A lower value is safe only if no service slews the clocks faster than that.
    pub clock_drift_per_million: u32,
    /// Lets followers answer reads, after asking the leader for the index.
    pub follower_reads: bool,
    /// Number of applied entries after which the node takes the next snapshot.
    pub snapshot_threshold: u64,
    /// Number of entries before a snapshot that stay in the log, for followers that lag slightly.
    /// Under steady load, it should exceed the number of entries that are appended while a snapshot
    /// is transferred. Otherwise the follower always needs another snapshot.
    pub trailing_entries: u64,
    /// Maximum bytes of a snapshot in one message.
    pub snapshot_chunk_bytes: usize,
    /// Maximum entries in one message.
    pub entries_per_message: usize,
    /// Maximum bytes of commands in one message. A larger command is sent alone.
    pub bytes_per_message: usize,
    /// Maximum bytes of a command. A larger one is refused as
    /// [`Overloaded`](crate::ClientError::Overloaded): if no message could contain it, no later
    /// entry would ever be committed.
    pub command_bytes_max: usize,
    /// Maximum unconfirmed messages with entries to one follower.
    pub in_flight_messages: usize,
    /// Maximum unconfirmed bytes of commands to one follower. A larger message is sent alone.
    pub in_flight_bytes: usize,
    /// Time for which a proposal waits for others, to share one write and one message. Zero
    /// disables batching.
    pub batch_delay: Duration,
    /// Number of waiting proposals that are appended without further delay.
    pub batch_size: usize,
    /// Maximum uncommitted entries and waiting proposals. Further proposals are refused.
    pub uncommitted_limit: usize,
    /// Maximum open sessions.
    pub session_limit: usize,
    /// The planted bugs, for tests.
    #[serde(with = "crate::bug::names")]
    pub planted: Planted,
}

/// The reason why options are invalid.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OptionsError {
    /// The range of election timeouts is empty.
    ElectionTimeout,
    /// The heartbeat interval is zero, or not below the shortest election timeout, which is this.
    HeartbeatInterval(Duration),
    /// The lease is too long to be safe. This is the longest safe one.
    LeaseDuration(Duration),
    /// The limit with this name is zero, so the node could never make progress.
    ZeroLimit(&'static str),
}

impl fmt::Display for OptionsError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OptionsError::ElectionTimeout => formatter.write_str(
                "election_timeout is an empty range: set it to the shortest timeout ..= the longest",
            ),
            OptionsError::HeartbeatInterval(shortest) => write!(
                formatter,
                "heartbeat_interval does not fit the election timeout: \
                 set it to more than zero and less than {shortest:?}"
            ),
            OptionsError::LeaseDuration(longest) => write!(
                formatter,
                "lease_duration is longer than is safe: set it to {longest:?} at most, or to None"
            ),
            OptionsError::ZeroLimit(name) => {
                write!(formatter, "{name} is zero, so nothing would ever happen: set it to 1 at least")
            }
        }
    }
}

impl core::error::Error for OptionsError {}

impl Options {
    /// The default maximum clock drift: 10 %, the fastest rate at which Linux slews a clock. An NTP
    /// client that corrects the clock changes the speed of the monotonic clock as well; chronyd by
    /// up to 8.3 %, unless its `maxslewrate` is different.
    pub const CLOCK_DRIFT_PER_MILLION: u32 = 100_000;

    /// The default options: an election timeout of 150 to 300 ms, heartbeats every 50 ms, a
    /// snapshot every 10 entries, and the longest lease that is safe if clocks drift by up to 10 %.
    pub fn new(node: NodeId, initial_voters: Vec<NodeId>) -> Options {
        let options = Options {
            node,
            initial_voters,
            election_timeout: Duration::from_millis(150)..=Duration::from_millis(300),
            heartbeat_interval: Duration::from_millis(50),
            pre_vote: true,
            lease_duration: None,
            clock_drift_per_million: Options::CLOCK_DRIFT_PER_MILLION,
            follower_reads: false,
            snapshot_threshold: 10,
            trailing_entries: 0,
            snapshot_chunk_bytes: 64 * 1024,
            entries_per_message: 64,
            bytes_per_message: 1024 * 1024,
            // The driver sends no messages above 16 MiB.
            command_bytes_max: 16 * 1024 * 1024 - 64 * 1024,
            in_flight_messages: 16,
            in_flight_bytes: 8 * 1024 * 1024,
            batch_delay: Duration::ZERO,
            batch_size: 64,
            uncommitted_limit: 1_024,
            session_limit: 1_024,
            planted: Planted::default(),
        };
        let longest = options.lease_duration_max();
        options.with_lease_duration(Some(longest))
    }

    /// Sets the duration of leases, or disables them.
    #[must_use]
    pub fn with_lease_duration(self, lease_duration: Option<Duration>) -> Options {
        Options { lease_duration, ..self }
    }

    /// Plants one bug instead of the present ones.
    #[cfg(feature = "planted-bugs")]
    #[must_use]
    pub fn with_bug(self, bug: Bug) -> Options {
        self.with_bugs(Planted::new(bug))
    }

    /// Plants a set of bugs instead of the present ones.
    #[cfg(feature = "planted-bugs")]
    #[must_use]
    pub fn with_bugs(self, planted: Planted) -> Options {
        Options { planted, ..self }
    }

    /// The shortest election timeout.
    #[inline]
    pub fn election_timeout_min(&self) -> Duration {
        *self.election_timeout.start()
    }

    /// The longest election timeout. Also the time after which a leader without contact to a quorum
    /// steps down, and the time limit of leadership transfers and of reads that followers forward.
    #[inline]
    pub fn election_timeout_max(&self) -> Duration {
        *self.election_timeout.end()
    }

    /// The longest safe lease. In true time, a follower with a fast clock refuses other candidates
    /// for the shortest election timeout / (1 + drift), and a leader with a slow clock counts on
    /// its lease for its duration / (1 - drift).
    pub fn lease_duration_max(&self) -> Duration {
        let drift = u128::from(self.clock_drift_per_million);
        let slow = 1_000_000_u128.saturating_sub(drift);
        let nanos = self.election_timeout_min().as_nanos() * slow / (1_000_000 + drift);
        Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }

    /// Checks that a node can run with these options.
    ///
    /// # Errors
    ///
    /// The first problem found.
    pub fn validate(&self) -> Result<(), OptionsError> {
        let (interval, shortest) = (self.heartbeat_interval, self.election_timeout_min());
        let longest_lease = self.lease_duration_max();
        let limits = [
            ("snapshot_threshold", self.snapshot_threshold == 0),
            ("snapshot_chunk_bytes", self.snapshot_chunk_bytes == 0),
            ("entries_per_message", self.entries_per_message == 0),
            ("bytes_per_message", self.bytes_per_message == 0),
            ("command_bytes_max", self.command_bytes_max == 0),
            ("in_flight_messages", self.in_flight_messages == 0),
            ("in_flight_bytes", self.in_flight_bytes == 0),
            ("batch_size", self.batch_size == 0),
            ("uncommitted_limit", self.uncommitted_limit == 0),
            ("session_limit", self.session_limit == 0),
        ];
        if self.election_timeout.is_empty() {
            return Err(OptionsError::ElectionTimeout);
        }
        if interval.is_zero() || interval >= shortest {
            return Err(OptionsError::HeartbeatInterval(shortest));
        }
        if self.lease_duration > Some(longest_lease) {
            return Err(OptionsError::LeaseDuration(longest_lease));
        }
        let zero = limits.into_iter().find(|(_, is_zero)| *is_zero);
        zero.map_or(Ok(()), |(name, _)| Err(OptionsError::ZeroLimit(name)))
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    fn options() -> Options {
        Options::new(NodeId(0), Vec::from([NodeId(0)]))
    }

    #[test]
    fn the_defaults_are_valid_and_a_lease_that_is_too_long_is_not() {
        assert_eq!(options().validate(), Ok(()));
        let longest = options().lease_duration_max();
        assert!(longest < options().election_timeout_min());
        let too_long = options().with_lease_duration(Some(longest + Duration::from_nanos(1)));
        assert_eq!(too_long.validate(), Err(OptionsError::LeaseDuration(longest)));
        assert_eq!(options().with_lease_duration(None).validate(), Ok(()));
    }

    /// The default `maxslewrate` of chronyd: 83333.333 parts per million.
    const CHRONYD_PER_MILLION: u128 = 83_334;

    #[test]
    fn the_default_lease_is_safe_while_chronyd_corrects_two_clocks() {
        let options = options();
        let lease = options.lease_duration.expect("leases are on").as_nanos();
        let timeout = options.election_timeout_min().as_nanos();
        // In true time: lease / (1 - drift) and timeout / (1 + drift).
        let (slow, fast) = (1_000_000 - CHRONYD_PER_MILLION, 1_000_000 + CHRONYD_PER_MILLION);
        assert!(lease * fast < timeout * slow);
    }

    #[test]
    fn the_longest_lease_is_safe_for_any_clock_drift() {
        for drift in [0, 1, Options::CLOCK_DRIFT_PER_MILLION, 500_000] {
            let options = Options { clock_drift_per_million: drift, ..options() };
            let (lease, drift) = (options.lease_duration_max().as_nanos(), u128::from(drift));
            let timeout = options.election_timeout_min().as_nanos();
            // In true time: lease / (1 - drift) and timeout / (1 + drift).
            assert!(lease * (1_000_000 + drift) <= timeout * (1_000_000 - drift));
        }
    }

    #[test]
    fn invalid_options_are_refused() {
        let timeout = Duration::from_millis(9)..=Duration::from_millis(8);
        let backwards = Options { election_timeout: timeout, ..options() };
        assert_eq!(backwards.validate(), Err(OptionsError::ElectionTimeout));
        let slow = Options { heartbeat_interval: Duration::from_millis(150), ..options() };
        let shortest = Duration::from_millis(150);
        assert_eq!(slow.validate(), Err(OptionsError::HeartbeatInterval(shortest)));
        let stuck = Options { in_flight_messages: 0, ..options() };
        assert_eq!(stuck.validate(), Err(OptionsError::ZeroLimit("in_flight_messages")));
        let never = Options { snapshot_threshold: 0, ..options() };
        assert_eq!(never.validate(), Err(OptionsError::ZeroLimit("snapshot_threshold")));
    }

    #[test]
    fn an_error_names_a_valid_value() {
        let stuck = Options { in_flight_messages: 0, ..options() };
        let message = stuck.validate().expect_err("nothing would be sent").to_string();
        assert!(message.starts_with("in_flight_messages is zero"), "{message}");
        assert!(message.ends_with("set it to 1 at least"), "{message}");
    }
}
