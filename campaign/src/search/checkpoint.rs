//! Checkpoints: files from which a campaign continues after its process was killed.
//!
//! A checkpoint has three lines: a checksum of the others, the [`Job`] with the build of the program, and its
//! part so far with the list of its logs. Only the build that wrote it resumes it: a seed may be another run in another build.

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_replay::{LogError, free_name, numbered, write_whole};
use stormglass_simulator::Signature;

use crate::build::build_digest;
use crate::options::Options;
use crate::results::Job;
use crate::tested::Tested;
use crate::words::file_name;

/// A campaign that cannot be resumed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ResumeError {
    /// The checkpoint belongs to a campaign with other arguments.
    #[error(
        "{path}: is the checkpoint of another campaign, with {theirs} instead of {ours}; give the \
         same arguments, or start a new campaign without --resume",
        path = path.display()
    )]
    OtherCampaign {
        /// The checkpoint.
        path: PathBuf,
        /// The argument that differs, as it was.
        theirs: String,
        /// The argument that differs, as it is now.
        ours: String,
    },
    /// The checkpoint was written by another build of the program.
    #[error(
        "{path}: was written by another build of this program, or for another version of its manifest, in \
         which the same seeds may be other runs; resume it with that build, or start a new campaign without --resume",
        path = path.display()
    )]
    OtherBuild {
        /// The checkpoint.
        path: PathBuf,
    },
    /// The file is damaged, or no checkpoint.
    #[error(
        "{path}: is damaged or no checkpoint; remove it, or start a new campaign without --resume",
        path = path.display()
    )]
    Damaged {
        /// The file.
        path: PathBuf,
    },
}

/// The arguments on which the result of a campaign depends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Identity {
    #[serde(flatten)]
    job: Job,
    shrink_attempts: u64,
}

impl Identity {
    fn new(scenario: Tested<'_>, options: &Options) -> Identity {
        let job = Job::new(scenario.name(), scenario.planted, options);
        Identity { job, shrink_attempts: options.shrink_attempts }
    }

    fn arguments(&self) -> [String; 8] {
        let Job { scenario, planted, seeds, strict, twice, beyond, known, canary: _ } = &self.job;
        let known: Vec<_> = known.iter().map(Signature::to_string).collect();
        let flag =
            |set: &bool, name| if *set { format!("--{name}") } else { format!("no --{name}") };
        [
            format!("the scenario {scenario}"),
            planted.as_ref().map_or("no --planted".to_owned(), |bug| format!("--planted {bug}")),
            format!("--seeds {}..{}", seeds.start, seeds.end),
            flag(strict, "strict"),
            flag(twice, "twice"),
            flag(beyond, "beyond"),
            format!("--shrink-runs {}", self.shrink_attempts),
            format!("the known failures {known:?}"),
        ]
    }
}

/// The checkpoint file of a campaign.
pub(crate) struct Checkpoint {
    path: PathBuf,
    identity: Identity,
    /// Computed at once, since another build may replace the program later.
    build: &'static str,
}

/// The first word of a checkpoint, with the version of its format.
const MAGIC: &str = "stormglass-checkpoint-1";

/// Limit of the size of such a file, in bytes.
const LARGEST: u64 = 256 << 20;

impl Checkpoint {
    /// Finds the checkpoint of this campaign, or a free name for one: checkpoints of other campaigns
    /// and other files are not replaced.
    pub(crate) fn find<T: DeserializeOwned>(
        scenario: Tested<'_>,
        options: &Options,
        resume: bool,
    ) -> Result<(Checkpoint, Option<T>), ResumeError> {
        let identity = Identity::new(scenario, options);
        let mut checkpoint = Checkpoint { path: PathBuf::new(), identity, build: build_digest() };
        let name = file_name(scenario.name(), scenario.planted, "");
        let mut refused = None;
        for path in numbered(&options.out.join(format!("{name}.checkpoint"))) {
            checkpoint.path = path.clone();
            if path.symlink_metadata().is_err() {
                break;
            }
            match read_checked::<(Identity, String), T>(&path) {
                None => drop(refused.get_or_insert(ResumeError::Damaged { path })),
                Some(((theirs, build), state)) if theirs == checkpoint.identity => {
                    let same = checkpoint.build == build;
                    return match (same, resume) {
                        (false, true) => Err(ResumeError::OtherBuild { path }),
                        (same, _) => Ok((checkpoint, state.filter(|_| same))),
                    };
                }
                Some(((theirs, _), _)) => {
                    let pairs = theirs.arguments().into_iter().zip(checkpoint.identity.arguments());
                    let (theirs, ours) =
                        pairs.into_iter().find(|(theirs, ours)| theirs != ours).unwrap_or_default();
                    refused.get_or_insert(ResumeError::OtherCampaign { path, theirs, ours });
                }
            }
        }
        match refused {
            Some(error) if resume => Err(error),
            _ => Ok((checkpoint, None)),
        }
    }

    /// Renames the file at this path, if there is one, and returns its new path.
    pub(crate) fn keep_earlier(&self) -> Option<PathBuf> {
        self.path.symlink_metadata().ok()?;
        let stem = self.path.file_stem()?.to_string_lossy();
        let kept = free_name(&self.path.with_file_name(format!("{stem}-earlier.checkpoint")));
        std::fs::rename(&self.path, &kept).ok().map(|()| kept)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Replaces the checkpoint.
    pub(crate) fn write(&self, state: &impl Serialize) -> Result<(), LogError> {
        write_checked(&self.path, &(&self.identity, self.build), state)
    }
}

/// Writes a checksum, a head and a state, each in a line.
pub(super) fn write_checked(
    path: &Path,
    head: &impl Serialize,
    state: &impl Serialize,
) -> Result<(), LogError> {
    let head = serde_json::to_string(head).expect("names and numbers are JSON");
    let state = serde_json::to_string(state).expect("its maps have strings as keys");
    let content = format!("{head}\n{state}");
    let checksum = crc32fast::hash(content.as_bytes());
    write_whole(path, format!("{MAGIC} {checksum:08x}\n{content}\n").as_bytes())
}

/// Reads the head of such a file, and its state if this build understands it.
pub(super) fn read_checked<H: DeserializeOwned, T: DeserializeOwned>(
    path: &Path,
) -> Option<(H, Option<T>)> {
    path.metadata().ok().filter(|it| it.is_file() && it.len() <= LARGEST)?;
    let text = std::fs::read_to_string(path).ok()?;
    let (head, content) = text.strip_suffix('\n')?.split_once('\n')?;
    let checksum = head.strip_prefix(MAGIC)?.strip_prefix(' ')?;
    if checksum != format!("{:08x}", crc32fast::hash(content.as_bytes())) {
        return None;
    }
    let (head, state) = content.split_once('\n')?;
    Some((serde_json::from_str(head).ok()?, serde_json::from_str(state).ok()))
}
