//! The manifest in a log, and the choice of the one with which a log is replayed.
//!
//! A log is untrusted input, and the commands of a manifest run without a sandbox. So a replay takes the user's own
//! manifest from the disk, as a test takes today's code. The copy in the log runs only if the user asks for that.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use stormglass_machine::Time;
use stormglass_process::internal::Key;
use stormglass_replay::{Comparison, LogOf, RawLog, Timeline, Verdict};
use stormglass_simulator::internal::execution::Branch;
use stormglass_simulator::{Cluster, Deviation, Outcome, Watch, World};

use crate::error::excerpt;
use crate::flows::notes::may_have_script;
use crate::images::{Images, Pinned};
use crate::manifest::Content;
use crate::requests::Node;
use crate::scenario::Simulated;
use crate::{Error, Manifest};

/// The names of the inputs with the text of the manifest, and with the name of its file.
const TEXT: &str = "manifest";
const FILE: &str = "manifest file";

/// The manifest with which a log is replayed.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Source<'s> {
    /// The file in this folder that has the name which the log remembers.
    Folder(&'s Path),
    /// This file.
    File(&'s Path),
    /// The copy in the log, with its paths relative to this folder. Only for trusted logs.
    Log(&'s Path),
}

impl Manifest {
    /// The manifest for a log. `None` if the log is not of a manifest.
    ///
    /// # Errors
    ///
    /// If the source has no valid manifest with the name of the log's scenario.
    pub fn of_log(log: &RawLog, source: Source<'_>) -> Result<Option<Manifest>, Error> {
        let manifest = Manifest::of_log_with(log, source, Pinned::Dependencies)?;
        Ok(manifest.map(|it| it.deferring_scripts(None)))
    }

    /// The manifest for a log, with a choice of its images. Its study has the scripts only if the log may need them.
    #[doc(hidden)]
    pub fn of_log_with(
        log: &RawLog,
        source: Source<'_>,
        pinned: Pinned,
    ) -> Result<Option<Manifest>, Error> {
        let images = Images(Some((log, pinned)));
        // The reader of the whole log reports damage.
        let input = |name| log.input(name).ok().flatten();
        let Some(text) = input(TEXT) else { return Ok(None) };
        let is_plain = |name: &String| Path::new(name).file_name() == Some(name.as_ref());
        let name = input(FILE).filter(is_plain).unwrap_or_else(|| "stormglass.toml".to_owned());
        let manifest = match source {
            Source::File(file) => Manifest::open_with(file, images)?,
            Source::Folder(folder) if folder.join(&name).is_file() => {
                Manifest::open_with(&folder.join(&name), images)?
            }
            Source::Folder(_) => {
                return Err(refusal(
                    log,
                    &format!("{} is not in this folder", excerpt(&name, 100)),
                ));
            }
            Source::Log(folder) => {
                let file = PathBuf::from(format!("the manifest in {}", log.path().display()));
                Manifest::parse_with(&file, Some(&name), text.as_bytes(), folder, images)?
            }
        };
        let scenario = &log.head().scenario;
        if manifest.name != *scenario {
            let (file, other) = (manifest.file.display(), &manifest.name);
            return Err(refusal(log, &format!("it is of {scenario:?}, and {file} is {other:?}")));
        }
        let defers_scripts_after = (!may_have_script(log)).then_some(Duration::ZERO);
        Ok(Some(Manifest { file_name: name, defers_scripts_after, ..manifest }))
    }

    pub(crate) fn log_inputs(&self) -> Vec<(String, String)> {
        let mut inputs =
            vec![(FILE.to_owned(), self.file_name.clone()), (TEXT.to_owned(), self.text.clone())];
        // A script may have changed during a long campaign.
        inputs.extend(self.checksums());
        inputs.extend(self.registry_digests());
        inputs
    }

    /// Text that differs if the manifest does, or a file in its folder that it names.
    pub fn fingerprint(&self) -> String {
        Key::of((&self.text, &self.named_files)).to_string()
    }

    /// The checksums of the files in its folder that are words of commands, such as scripts, or are given to nodes.
    /// The IDs of its images follow.
    pub(crate) fn checksums(&self) -> Vec<(String, String)> {
        let mut paths = BTreeSet::from_iter(self.compose.iter().flat_map(|it| it.files.clone()));
        paths.extend(self.outside.iter().flat_map(|it| it.recordings.clone()));
        paths.remove(&self.folder.join(&self.file_name));
        let of_flows = self.flows.iter().flat_map(|it| it.files.iter().chain(&it.uploads));
        paths.extend(of_flows.map(|(file, _)| file.clone()));
        for (_, node) in self.nodes() {
            let words =
                node.commands().filter(|_| !node.is_service).flat_map(|command| &command.words);
            paths.extend(words.map(|word| self.folder.join(word)));
            paths.extend(node.files.iter().filter_map(|(_, content)| match content {
                Content::Path(path) => Some(path.clone()),
                Content::Text(_) => None,
            }));
        }
        let named = |path: PathBuf| {
            let name = path.strip_prefix(&self.folder).ok().filter(|_| path.is_file())?;
            Some((format!("./{}", name.display()), checksum(&path).ok()?))
        };
        let commit = self.operators.platform.deploy.as_ref().and_then(|it| it.commit.clone());
        let commit = commit.map(|it| (crate::read::deploy::COMMIT.to_owned(), it));
        paths.into_iter().filter_map(named).chain(self.image_ids()).chain(commit).collect()
    }
}

/// The end of the last step of any run.
pub(crate) const END: (u64, Option<Time>) = (u64::MAX, None);

/// The run of a log with today's executables, which can be watched.
pub(crate) struct Replay<'s> {
    world: World<'s, Simulated>,
    seed: u64,
    plan: Vec<Deviation>,
    pub(crate) timeline: Timeline,
    /// It is the same run as that of the log.
    pub(crate) is_exact: bool,
}

impl<'s> Replay<'s> {
    pub(crate) fn new(scenario: &'s Simulated, log: &RawLog) -> Result<Self, Error> {
        let Comparison { seed, deviations, timeline, verdict, .. } =
            stormglass_replay::replay(scenario, &read(scenario, log)?);
        let mut world = World::new(scenario);
        let plan = world.plan_of(&deviations);
        Ok(Replay { world, seed, plan, timeline, is_exact: matches!(verdict, Verdict::Exact) })
    }

    /// Makes the run up to the [end of a step](Timeline::end_of_step).
    pub(crate) fn branch(self, end: (u64, Option<Time>)) -> Branch<'s, Simulated> {
        Branch::new(self.world, self.seed, &self.plan, end)
    }

    /// Makes the run. Returns the cluster at its end.
    pub(crate) fn run(&mut self, watch: &mut dyn Watch<Node>) -> &Cluster<Node> {
        self.world.replay_plan_watched(self.seed, &self.plan, u64::MAX, watch);
        &self.world
    }
}

/// Makes the whole run of a log as written, which needs no timeline. Returns nothing unless it has the log's
/// failure. The branch comes with true if the run is exact.
pub(crate) fn failing_end<'s>(
    scenario: &'s Simulated,
    log: &RawLog,
) -> Result<Option<(Branch<'s, Simulated>, bool)>, Error> {
    let (log, mut world) = (read(scenario, log)?, World::new(scenario));
    let plan = world.plan_of(&log.deviations);
    let branch = Branch::new(world, log.seed, &plan, END);
    let Outcome { failure, chain, .. } = branch.outcome();
    Ok(failure.filter(|it| log.expected.is_of(it)).map(|_| (branch, chain == log.expected.chain)))
}

pub(crate) fn read(scenario: &Simulated, log: &RawLog) -> Result<LogOf<Simulated>, Error> {
    log.read(scenario).map_err(|error| {
        let prefix = format!("{}: ", log.path().display());
        Error::new(log.path(), None, error.to_string().trim_start_matches(&prefix))
    })
}

fn checksum(path: &Path) -> std::io::Result<String> {
    let (mut file, mut hasher, mut block) =
        (File::open(path)?, crc32fast::Hasher::new(), vec![0; 1 << 16]);
    while let count @ 1.. = file.read(&mut block)? {
        hasher.update(&block[..count]);
    }
    Ok(format!("{:08x}", hasher.finalize()))
}

fn refusal(log: &RawLog, problem: &str) -> Error {
    let problem = format!(
        "the replay log needs its manifest, but {problem}; name yours with --manifest FILE, or add --trust-log \
         to run the commands that the replay log contains, which no sandbox confines"
    );
    Error::new(log.path(), None, problem)
}
