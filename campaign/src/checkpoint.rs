//! Checkpoints: files from which a campaign continues after its process was killed.
//!
//! A checkpoint has three lines: a checksum of the others, the campaign with the build of the program,
//! and the progress. Only the build that wrote it resumes it: a seed may be another run in another build.

use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_replay::{LogError, free_name, numbered, write_whole};
use stormglass_simulator::Signature;

use crate::journal::file_name;
use crate::tested::Tested;
use crate::{Options, build_digest};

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
        "{path}: was written by another build of this program, in which the same seeds may be other \
         runs; resume it with that build, or start a new campaign without --resume",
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
pub(crate) struct Identity {
    scenario: String,
    pub(crate) planted: Option<String>,
    seeds: Range<u64>,
    strict: bool,
    twice: bool,
    beyond: bool,
    shrink_attempts: u64,
    #[serde(default)]
    known: Vec<Signature>,
}

impl Identity {
    pub(crate) fn new(scenario: Tested<'_>, options: &Options) -> Identity {
        Identity {
            scenario: scenario.name().to_owned(),
            planted: scenario.planted.map(str::to_owned),
            seeds: options.seeds.clone(),
            strict: options.strict,
            twice: options.twice,
            beyond: options.beyond,
            shrink_attempts: options.shrink_attempts,
            known: options.known.clone(),
        }
    }

    fn arguments(&self) -> [String; 8] {
        let Identity { scenario, planted, seeds, strict, twice, beyond, shrink_attempts, known } =
            self;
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
            format!("--shrink-attempts {shrink_attempts}"),
            format!("the known failures {known:?}"),
        ]
    }
}

/// The path of a checkpoint, and the build that writes it.
pub(crate) struct Place {
    path: PathBuf,
    /// Computed at once, since another build may replace the program later.
    build: &'static str,
}

/// The first word of a checkpoint, with the version of its format.
const MAGIC: &str = "stormglass-checkpoint-1";

impl Place {
    /// Finds the checkpoint of this campaign, or a free name for one: checkpoints of other campaigns
    /// and other files are not replaced.
    pub(crate) fn find<T: DeserializeOwned>(
        identity: &Identity,
        folder: &Path,
        resume: bool,
    ) -> Result<(Place, Option<T>), ResumeError> {
        let mut place = Place { path: PathBuf::new(), build: build_digest() };
        let name = file_name(&identity.scenario, identity.planted.as_deref(), "");
        let mut refused = None;
        for path in numbered(&folder.join(format!("{name}.checkpoint"))) {
            place.path = path.clone();
            if path.symlink_metadata().is_err() {
                break;
            }
            match read(&path) {
                None => drop(refused.get_or_insert(ResumeError::Damaged { path })),
                Some((theirs, build, state)) if theirs == *identity => {
                    let same = place.build == build;
                    return match (same, resume) {
                        (false, true) => Err(ResumeError::OtherBuild { path }),
                        (same, _) => Ok((place, state.filter(|_| same))),
                    };
                }
                Some((theirs, ..)) => {
                    let pairs = theirs.arguments().into_iter().zip(identity.arguments());
                    let (theirs, ours) =
                        pairs.into_iter().find(|(theirs, ours)| theirs != ours).unwrap_or_default();
                    refused.get_or_insert(ResumeError::OtherCampaign { path, theirs, ours });
                }
            }
        }
        match refused {
            Some(error) if resume => Err(error),
            _ => Ok((place, None)),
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
    pub(crate) fn write(
        &self,
        identity: &Identity,
        state: &impl Serialize,
    ) -> Result<(), LogError> {
        let head = serde_json::to_string(&(identity, self.build));
        let head = head.expect("names and numbers are JSON");
        let state = serde_json::to_string(state).expect("its maps have strings as keys");
        let content = format!("{head}\n{state}");
        let checksum = crc32fast::hash(content.as_bytes());
        write_whole(&self.path, format!("{MAGIC} {checksum:08x}\n{content}\n").as_bytes())
    }
}

/// Reads the parts of a checkpoint; the state only if this build understands it.
fn read<T: DeserializeOwned>(path: &Path) -> Option<(Identity, String, Option<T>)> {
    let text = path.metadata().ok()?.is_file().then(|| std::fs::read_to_string(path).ok())??;
    let (head, content) = text.strip_suffix('\n')?.split_once('\n')?;
    let checksum = head.strip_prefix(MAGIC)?.strip_prefix(' ')?;
    if checksum != format!("{:08x}", crc32fast::hash(content.as_bytes())) {
        return None;
    }
    let (head, state) = content.split_once('\n')?;
    let (identity, build) = serde_json::from_str(head).ok()?;
    Some((identity, build, serde_json::from_str(state).ok()))
}
