//! The file of one of several processes that share a campaign, and the merge of such files.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use stormglass_replay::{LogError, read_text, write_new};

use super::merged::{MergeError, Merged};
use super::reporter::JobResult;
use crate::build::{build_digest, other_manifests};
use crate::results::{Job, Part, SeedSet};

const FORMAT: u32 = 1;
/// Limit of the size of a file, in bytes. A job takes about 100 KB.
const LARGEST: u64 = 256 << 20;

/// A part of each job of a campaign.
#[derive(Serialize, Deserialize)]
pub struct PartFile {
    format: u32,
    build: String,
    jobs: Vec<JobPart>,
}

/// The fields that all formats and builds have.
#[derive(Deserialize)]
#[serde(expecting = "a part")]
struct Head {
    format: u32,
    build: String,
}

#[derive(Serialize, Deserialize)]
struct JobPart {
    job: Job,
    skipped: SeedSet,
    part: Part,
}

/// A file that cannot be merged.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct PartError(String);

impl Default for PartFile {
    fn default() -> Self {
        PartFile { format: FORMAT, build: build_digest().to_owned(), jobs: Vec::new() }
    }
}

impl PartFile {
    /// The extension of such files.
    pub const EXTENSION: &str = "part";

    /// Adds the part of a job. The `skipped` seeds, such as those after a time limit, do not count as missing.
    pub fn add(&mut self, job: Job, part: Part, skipped: SeedSet) {
        self.jobs.push(JobPart { job, skipped, part });
    }

    /// Writes it under this path, or a numbered one if that exists. Returns the path.
    ///
    /// # Errors
    ///
    /// If the file system refuses.
    pub fn write(&self, path: &Path) -> Result<PathBuf, LogError> {
        write_new(path, &serde_json::to_vec(self).expect("its maps have strings as keys"))
    }

    /// Merges files, in any order. Returns each job with the seeds of all files, and its result.
    ///
    /// # Errors
    ///
    /// If a file is damaged, is of another build, or does not fit the others.
    pub fn merge(paths: &[PathBuf]) -> Result<Vec<(Job, JobResult)>, PartError> {
        let mut sums: Vec<Sum> = Vec::new();
        for path in paths {
            for part in PartFile::read(path)?.jobs {
                let (title, canary) = (part.job.title(), part.job.canary);
                let position = sums
                    .iter()
                    .position(|sum| sum.job.title() == title && sum.job.canary == canary);
                let position = position.unwrap_or_else(|| {
                    sums.push(Sum::new(part.job.clone()));
                    sums.len() - 1
                });
                let added = sums[position].add(part);
                added.map_err(|problem| {
                    PartError(format!("{}: {title}: {problem}", path.display()))
                })?;
            }
        }
        Ok(sums.into_iter().map(Sum::finish).collect())
    }

    fn read(path: &Path) -> Result<PartFile, PartError> {
        const ADVICE: &str = "name files that campaign --part has written";
        let text = read_text(path, "a part", LARGEST)
            .map_err(|error| PartError(format!("{error}; {ADVICE}")))?;
        let failed = |problem: String| PartError(format!("{}: {problem}", path.display()));
        let invalid = |error| failed(format!("{error}; {ADVICE}"));
        let Head { format, build } = serde_json::from_str(&text).map_err(invalid)?;
        if let Some(problem) = other_manifests(&build).filter(|_| build != build_digest()) {
            return Err(failed(problem.to_owned()));
        }
        if format != FORMAT || build != build_digest() {
            return Err(failed(format!(
                "is of the build {build:.64}, and this program is {}; run all parts and the merge with copies of one program",
                build_digest()
            )));
        }
        let file: PartFile = serde_json::from_str(&text).map_err(invalid)?;
        if file.jobs.iter().all(|part| part.job.canary) {
            return Err(failed(format!("has no scenario; {ADVICE}")));
        }
        Ok(file)
    }
}

/// The parts of one job.
struct Sum {
    job: Job,
    wanted: SeedSet,
    skipped: SeedSet,
    merged: Merged,
}

impl Sum {
    fn new(job: Job) -> Sum {
        let (wanted, skipped, merged) = Default::default();
        Sum { job, wanted, skipped, merged }
    }

    fn add(&mut self, JobPart { job, skipped, part }: JobPart) -> Result<(), String> {
        let seeds = job.seeds.clone();
        if self.job != (Job { seeds: self.job.seeds.clone(), ..job }) {
            return Err("--strict, --twice, --beyond or the ledger differ from another part; run all parts alike".to_owned());
        }
        self.merged.add(part).map_err(|error| match error {
            MergeError::Overlap(_) => format!("{error}; leave one of them out"),
            MergeError::OtherRuns(_) => format!("{error}; run it with --twice"),
            MergeError::Damaged => format!("{error}; run this part again"),
        })?;
        self.job.seeds = self.job.seeds.start.min(seeds.start)..self.job.seeds.end.max(seeds.end);
        self.wanted = self.wanted.union(&seeds.into());
        self.skipped = self.skipped.union(&skipped);
        Ok(())
    }

    fn finish(self) -> (Job, JobResult) {
        let part = self.merged.sum().clone();
        let missing = self.wanted.without(&self.skipped).without(part.seeds());
        (self.job, JobResult { part, missing, deadly: SeedSet::default() })
    }
}
