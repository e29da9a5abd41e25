//! Tasks and records: JSON, compressed with zlib, which adds a checksum.

use std::ops::Range;
use std::time::Duration;

use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_campaign::internal::Run;
use stormglass_campaign::{Job, Part};

use crate::{CampaignId, ExchangeError, LARGEST_MESSAGE};

/// The first byte of a message.
const FORMAT: u8 = 1;
/// Limit of the size of a message after decompression, in bytes.
const LARGEST_JSON: usize = 64 << 20;
/// Number of seeds on which each worker must agree with the coordinator.
const PROBED: u64 = 10;

/// A range of seeds of the job at a position of the campaign. The positions after the jobs stand for their
/// searchers, and the seeds for the positions of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Batch {
    pub job: usize,
    pub start: u64,
    pub end: u64,
}

impl Batch {
    /// The first seeds of a job.
    pub(crate) fn probe(position: usize, job: &Job) -> Batch {
        let Range { start, end } = job.seeds;
        Batch { job: position, start, end: end.min(start.saturating_add(PROBED)) }
    }

    pub(crate) fn seeds(self) -> Range<u64> {
        self.start..self.end
    }

    pub(crate) fn len(self) -> u64 {
        self.end.saturating_sub(self.start)
    }

    /// The name of its task.
    pub fn name(self) -> String {
        format!("{}-{}-{}", self.job, self.start, self.end)
    }

    #[doc(hidden)]
    pub fn named(name: &str) -> Option<Batch> {
        let (job, seeds) = name.split_once('-')?;
        let (start, end) = seeds.split_once('-')?;
        Some(Batch { job: job.parse().ok()?, start: start.parse().ok()?, end: end.parse().ok()? })
    }
}

/// A batch with all that a worker needs to run it.
#[derive(Serialize, Deserialize)]
pub(crate) struct Task {
    pub(crate) campaign: CampaignId,
    pub(crate) job: Job,
    pub(crate) batch: Batch,
    /// The run hashes of the job's first seeds, unless they differ even on the coordinator.
    pub(crate) probe: Option<u64>,
    pub(crate) lease: Duration,
    /// The runs of a searcher that take the place of seeds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) runs: Vec<Run>,
}

/// An entry in the log of a campaign.
#[derive(Serialize, Deserialize)]
#[doc(hidden)]
pub enum Record {
    /// The jobs of the campaign.
    Jobs(Vec<Job>),
    /// The time for which coordinators have been running.
    Elapsed(Duration),
    /// The end of each job's seeds when a time limit was reached.
    Limit { limit: Duration, ends: Vec<u64> },
    /// The coordinator's result of the first seeds of a job.
    Probed { batch: Batch, part: Box<Part> },
    /// A worker has taken a batch.
    Began { worker: String, batch: Batch },
    /// The result of a batch. It lacks some seeds if the worker was interrupted.
    Done { worker: String, batch: Batch, part: Box<Part> },
    /// The lease of a batch has expired.
    Expired { receipt: String, batch: Batch },
    /// A worker has stopped, since its run hashes differ from the coordinator's.
    Differs { worker: String },
}

#[doc(hidden)]
pub fn encode(message: &impl Serialize) -> Result<Vec<u8>, ExchangeError> {
    let json = serde_json::to_vec(message).expect("its maps have strings as keys");
    let bytes = [&[FORMAT], &compress_to_vec_zlib(&json, 3)[..]].concat();
    if json.len() > LARGEST_JSON || bytes.len() > LARGEST_MESSAGE {
        return Err(ExchangeError::Permanent(format!(
            "a message for the exchange is larger than {LARGEST_MESSAGE} bytes; shorten the descriptions of violations"
        )));
    }
    Ok(bytes)
}

/// Returns nothing if the message is damaged, or of another format.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let json = decompress_to_vec_zlib_with_limit(bytes.strip_prefix(&[FORMAT])?, LARGEST_JSON);
    serde_json::from_slice(&json.ok()?).ok()
}
