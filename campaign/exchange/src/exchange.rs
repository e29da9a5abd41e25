//! The interface of an engine. It knows nothing of seeds.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_campaign::{Job, build_digest};

/// Limit of the size of a task or a record, in bytes.
pub const LARGEST_MESSAGE: usize = 1_000_000;

/// A work queue with leases for each build, and an append-only log of records for each campaign.
///
/// All operations block. An exchange may lose or repeat tasks and records. Names of tasks consist of digits and
/// hyphens.
pub trait Exchange: Sync {
    /// Creates the queue and the log unless they exist, and sets the duration of the build's leases.
    fn prepare(&self, campaign: &CampaignId, lease: Duration) -> Result<(), ExchangeError>;
    /// Adds a task to the queue.
    fn offer(&self, campaign: &CampaignId, name: &str, task: &[u8]) -> Result<(), ExchangeError>;
    /// The names of the tasks that are waiting or leased.
    fn queued(&self, campaign: &CampaignId) -> Result<Vec<String>, ExchangeError>;
    /// Removes all tasks of a campaign.
    fn withdraw(&self, campaign: &CampaignId) -> Result<(), ExchangeError>;

    /// Leases a task of this build that is waiting, or whose lease has expired.
    fn take(&self, build: &str) -> Result<Option<Lease>, ExchangeError>;
    /// Extends a lease.
    fn renew(&self, lease: &Lease) -> Result<(), ExchangeError>;
    /// Removes a leased task from the queue.
    fn finish(&self, lease: &Lease) -> Result<(), ExchangeError>;

    /// Appends a record to the log.
    fn append(&self, campaign: &CampaignId, record: &[u8]) -> Result<(), ExchangeError>;
    /// Reads the records after a cursor, and advances it. The records of one writer keep their order.
    fn read(
        &self,
        campaign: &CampaignId,
        cursor: &mut Cursor,
        each: &mut dyn FnMut(&[u8]),
    ) -> Result<(), ExchangeError>;
    /// The campaigns that have a log.
    fn campaigns(&self) -> Result<Vec<CampaignId>, ExchangeError>;
}

/// A position in each of the files or streams that make up a log. Empty at the beginning.
pub type Cursor = BTreeMap<String, u64>;

/// A task that a worker has taken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The task.
    pub task: Vec<u8>,
    /// An earlier lease of this task has expired.
    pub redelivered: bool,
    /// The exchange's name for this lease.
    pub receipt: String,
}

/// A failed operation. Its text names the exchange, and says what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExchangeError {
    /// Another attempt may succeed.
    #[error("{0}")]
    Transient(String),
    /// The user has to change something.
    #[error("{0}")]
    Permanent(String),
}

/// The name of a campaign: the digests of its build and of its jobs. So the same command continues it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct CampaignId {
    build: String,
    jobs: String,
}

impl CampaignId {
    /// The campaign of these jobs in the running program.
    pub fn of(jobs: &[Job]) -> CampaignId {
        let json = serde_json::to_vec(jobs).expect("jobs are names and numbers");
        let jobs = format!("{}-{:08x}", json.len(), crc32fast::hash(&json));
        CampaignId { build: build_digest().to_owned(), jobs }
    }

    /// The name for another sweep. The runs of an unreduced one have other positions.
    pub(crate) fn with_sweep(self, sweep: stormglass_campaign::internal::SweepSize) -> CampaignId {
        CampaignId { jobs: self.jobs + if sweep.is_unreduced { "-u" } else { "" }, ..self }
    }

    /// The digest of the build: letters, digits and hyphens.
    pub fn build(&self) -> &str {
        &self.build
    }

    /// The digest of the jobs: letters, digits and hyphens.
    pub fn jobs(&self) -> &str {
        &self.jobs
    }
}

/// Both digests, with a dot between them.
impl fmt::Display for CampaignId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.build, self.jobs)
    }
}

impl From<CampaignId> for String {
    fn from(campaign: CampaignId) -> String {
        campaign.to_string()
    }
}

impl TryFrom<String> for CampaignId {
    type Error = &'static str;

    fn try_from(text: String) -> Result<CampaignId, &'static str> {
        let is_digest = |word: &str| {
            (1..=64).contains(&word.len())
                && word.bytes().all(|letter| letter.is_ascii_alphanumeric() || letter == b'-')
        };
        match text.split_once('.') {
            Some((build, jobs)) if is_digest(build) && is_digest(jobs) => {
                Ok(CampaignId { build: build.to_owned(), jobs: jobs.to_owned() })
            }
            _ => Err("not the name of a campaign"),
        }
    }
}
