//! Runs the campaigns of the mutated command: first without a mutant, then with one at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use wait_timeout::ChildExt as _;

use crate::cargo::checked;
use crate::mutant::Mutant;
use crate::{Arguments, Result, in_file, say};

/// Enough runs to remove the fault families that a failure does not need.
const SHRINK_ATTEMPTS: &str = "60";
/// A campaign with a mutant may take so many times as long as without it, and the grace period.
const SLOWDOWN: f64 = 20.0;
const GRACE: Duration = Duration::from_secs(20);
/// If fewer seeds show a `sometimes` property without a mutant, chance may explain that none does with it.
const RARELY: u64 = 10;
/// The exit code of a campaign that cannot write its files.
const MISUSE: i32 = 2;
/// A line of progress is printed once for so many mutants.
const LINE_EVERY: usize = 50;

/// The result of the campaigns with a mutant.
#[derive(Serialize)]
#[serde(tag = "outcome", rename_all = "kebab-case")]
pub enum Outcome {
    /// A property is violated, in a shrunk run with these fault families. They are unknown without a log.
    Violated { scenario: String, property: String, seed: u64, families: Option<BTreeSet<String>> },
    /// A frequent `sometimes` property is no longer seen.
    NeverSeen { scenario: String, property: String },
    /// The command crashes or takes too long.
    NoReport { scenario: String },
    /// Some runs change, and all properties hold.
    Unnoticed,
    /// The change takes effect, and all run hashes stay the same.
    SameRuns,
    /// The change takes effect in no run.
    NotReached,
}

/// The report of a campaign.
#[derive(Deserialize)]
struct Campaign {
    chains: String,
    elapsed_s: f64,
    failures: Vec<Failure>,
    sometimes: BTreeMap<String, u64>,
}

#[derive(Deserialize)]
struct Failure {
    property: String,
    seed: u64,
    log: Option<PathBuf>,
}

#[derive(Deserialize)]
struct Log {
    deviations: Vec<BTreeMap<String, IgnoredAny>>,
}

#[derive(Deserialize)]
struct List {
    scenarios: Vec<Named>,
}

#[derive(Deserialize)]
struct Named {
    scenario: String,
}

/// The campaign of a scenario without a mutant.
struct Baseline {
    scenario: String,
    campaign: Campaign,
    /// The mutants that would have changed a result.
    reached: BTreeSet<usize>,
}

pub struct Trials<'t> {
    program: &'t Path,
    arguments: &'t Arguments,
    baselines: Vec<Baseline>,
}

impl<'t> Trials<'t> {
    /// Runs the scenarios without a mutant.
    pub fn new(program: &'t Path, arguments: &'t Arguments) -> Result<Self> {
        limit_memory();
        let mut trials = Trials { program, arguments, baselines: Vec::new() };
        let list = checked(
            Command::new(program).args(["list", "--json", "--"]).args(&arguments.scenarios),
        )?;
        let list: List = serde_json::from_slice(&list)
            .map_err(|_| "lists no scenarios; it must call stormglass::cli::main")
            .map_err(in_file(program))?;
        for Named { scenario } in list.scenarios {
            trials.baselines.push(trials.baseline(scenario)?);
        }
        if trials.baselines.iter().all(|baseline| baseline.reached.is_empty()) {
            return Err(format!(
                "no scenario reaches a mutant of {}; name others",
                arguments.package
            ));
        }
        Ok(trials)
    }

    fn baseline(&self, scenario: String) -> Result<Baseline> {
        let folder = temporary()?;
        let path = folder.path().join("reached");
        fs::write(&path, "").map_err(in_file(&path))?;
        let mut command = self.command(&scenario, &folder)?;
        let output =
            command.env("STORMGLASS_REACHED", &path).output().map_err(in_file(self.program))?;
        let campaign: Campaign = read(&report(&folder)).ok_or_else(|| {
            format!("{scenario} has no report: {}", String::from_utf8_lossy(&output.stderr).trim())
        })?;
        if let Some(Failure { property, seed, .. }) = campaign.failures.first() {
            return Err(format!(
                "{scenario} violates {property:?} in seed {seed} without a mutant; fix that first"
            ));
        }
        let reached = fs::read_to_string(&path).map_err(in_file(&path))?;
        let reached: BTreeSet<_> = reached.lines().flat_map(str::parse).collect();
        say(&format!("{scenario}: reaches {} mutants", reached.len()));
        Ok(Baseline { scenario, campaign, reached })
    }

    /// The outcomes of these mutants, in their order.
    pub fn run_all(&self, mutants: &[&Mutant]) -> Result<Vec<Outcome>> {
        let jobs = self.arguments.jobs.or_else(|| std::thread::available_parallelism().ok());
        let jobs = jobs.map_or(1, usize::from).min(mutants.len());
        let (next, (sender, results)) = (&AtomicUsize::new(0), mpsc::channel());
        std::thread::scope(|scope| {
            for sender in std::iter::repeat_n(sender, jobs) {
                scope.spawn(move || {
                    while let Some(mutant) = mutants.get(next.fetch_add(1, Ordering::Relaxed))
                        && sender.send((mutant.id, self.run(mutant.id))).is_ok()
                    {
                    }
                });
            }
            let mut outcomes = BTreeMap::new();
            for (id, outcome) in results {
                outcomes.insert(id, outcome?);
                if outcomes.len().is_multiple_of(LINE_EVERY) {
                    say(&format!("{} of {} mutants tried", outcomes.len(), mutants.len()));
                }
            }
            Ok(outcomes.into_values().collect())
        })
    }

    /// Runs the scenarios that reach a mutant, until one kills it.
    fn run(&self, mutant: usize) -> Result<Outcome> {
        let mut outcome = Outcome::NotReached;
        for baseline in self.baselines.iter().filter(|one| one.reached.contains(&mutant)) {
            outcome = match (self.trial(baseline, mutant)?, outcome) {
                (Outcome::SameRuns, Outcome::Unnoticed) => Outcome::Unnoticed,
                (survived @ (Outcome::SameRuns | Outcome::Unnoticed), _) => survived,
                (killed, _) => return Ok(killed),
            };
        }
        Ok(outcome)
    }

    fn trial(&self, baseline: &Baseline, mutant: usize) -> Result<Outcome> {
        let (scenario, before, folder) =
            (baseline.scenario.clone(), &baseline.campaign, temporary()?);
        let mut command = self.command(&scenario, &folder)?;
        command.env("STORMGLASS_MUTANT", mutant.to_string()).stderr(Stdio::null());
        let limit = GRACE + Duration::from_secs_f64(before.elapsed_s * SLOWDOWN);
        if run_within(&mut command, limit).map_err(in_file(self.program))? == Some(MISUSE) {
            return Err(in_file(folder.path())(
                "the command cannot work there; check the free space",
            ));
        }
        let Some(Campaign { chains, mut failures, sometimes, .. }) = read(&report(&folder)) else {
            return Ok(Outcome::NoReport { scenario });
        };
        failures.sort_by_key(|failure| failure.seed);
        if let Some(Failure { property, seed, log }) = failures.into_iter().next() {
            let families = log.and_then(|log| families(&log));
            return Ok(Outcome::Violated { scenario, property, seed, families });
        }
        let is_lost = |(name, seeds): &(String, u64)| {
            *seeds == 0 && before.sometimes.get(name) >= Some(&RARELY)
        };
        Ok(match sometimes.into_iter().find(is_lost) {
            Some((property, _)) => Outcome::NeverSeen { scenario, property },
            None if chains == before.chains => Outcome::SameRuns,
            None => Outcome::Unnoticed,
        })
    }

    /// A campaign that writes its report and logs to a folder.
    fn command(&self, scenario: &str, folder: &TempDir) -> Result<Command> {
        let mut command = Command::new(self.program);
        command.args(["campaign", scenario, "--json", "--fail-fast", "--jobs=1"]);
        command.args(["--seeds", &self.arguments.seeds, "--shrink-attempts", SHRINK_ATTEMPTS]);
        command.arg("--out").arg(folder.path()).env_remove("STORMGLASS_MUTANT");
        command.env("RUST_BACKTRACE", "0").stdin(Stdio::null());
        command.stdout(File::create(report(folder)).map_err(in_file(folder.path()))?);
        Ok(command)
    }
}

/// Runs a command, and returns its exit code unless a signal ends it.
fn run_within(command: &mut Command, limit: Duration) -> std::io::Result<Option<i32>> {
    let mut child = command.spawn()?;
    if child.wait_timeout(limit)?.is_none() {
        // Its workers end when their input is closed.
        child.kill()?;
    }
    Ok(child.wait()?.code())
}

/// Limits the memory of all later processes to 4 GiB each: a mutant may allocate in an endless loop.
fn limit_memory() {
    #[cfg(target_os = "linux")]
    {
        use rustix::process::{Resource, Rlimit, setrlimit};
        let most = Some(4 << 30);
        // This fails only if the limit is lower already.
        let _ = setrlimit(Resource::Data, Rlimit { current: most, maximum: most });
    }
}

fn temporary() -> Result<TempDir> {
    tempfile::tempdir().map_err(in_file(&std::env::temp_dir()))
}

fn report(folder: &TempDir) -> PathBuf {
    folder.path().join("report")
}

fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// The fault families in a log.
fn families(log: &Path) -> Option<BTreeSet<String>> {
    let names = read::<Log>(log)?.deviations.into_iter().flat_map(BTreeMap::into_keys);
    Some(names.filter(|name| name != "request" && name != "nodes").collect())
}
