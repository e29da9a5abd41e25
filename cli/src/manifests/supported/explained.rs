//! The findings of flows, the file that keeps them beside their logs, and the commands that read that file.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_campaign::internal::{cancel, path_argument, phase};
use stormglass_campaign::{Runnable, counted, say};
use stormglass_findings::{Finding, by_cause};
use stormglass_manifest::Manifest;
use stormglass_manifest::internal::{ConfirmError, Confirmation, Explained, RealSystem};
use stormglass_replay::internal::shown_line;
use stormglass_replay::{RawLog, write_whole};

use super::Explainer;
use crate::arguments::{Accept, Confirm};
use crate::exit::Exit;
use crate::log::Opened;
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::{Session, folder, out_option};

const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// The file `NAME.findings`. Like a checkpoint, it is only for the release that has written it.
#[derive(Default, Serialize, Deserialize)]
struct Kept {
    release: String,
    /// All failures of the last campaign.
    latest: Vec<Finding>,
    /// That campaign has made its whole sweep.
    is_complete: bool,
    /// Those of any campaign whose logs are still there. A mended application no longer explains them.
    explained: Vec<Explained>,
}

impl Kept {
    fn path(manifest: &Manifest, logs: &Path) -> PathBuf {
        logs.join(format!("{}.findings", manifest.name()))
    }

    fn read(path: &Path) -> Option<Kept> {
        serde_json::from_slice(&fs::read(path).ok()?).ok().filter(|it: &Kept| it.release == RELEASE)
    }
}

fn name_of_log(explained: &Explained) -> Option<&std::ffi::OsStr> {
    explained.finding.log.as_ref()?.file_name()
}

fn explained(manifest: &Manifest, scenario: &dyn Runnable, log: &RawLog) -> Option<Explained> {
    let _start = scenario.keep_start(log);
    Explainer::new(manifest, scenario.tested()).explain(log)
}

/// The finding of a log, if it is one of flows that still fails.
pub(crate) fn explain(
    manifest: &Manifest,
    scenario: &dyn Runnable,
    log: &RawLog,
) -> Option<Finding> {
    Some(explained(Some(manifest).filter(|it| it.has_flows())?, scenario, log)?.finding)
}

/// Completes the plain findings of a campaign as far as its time allows, and keeps them in its folder of logs.
pub(crate) fn explain_all(
    explainer: &Explainer<'_>,
    scenario: &dyn Runnable,
    findings: &mut [Finding],
    (logs, is_complete): (&Path, bool),
) {
    let path = Kept::path(explainer.manifest, logs);
    let mut all = Kept::read(&path).unwrap_or_default().explained;
    all.retain(|it| name_of_log(it).is_some_and(|name| logs.join(name).exists()));
    for plain in findings.iter_mut() {
        phase::begin("explains the findings");
        let Some(log) = plain.log.as_ref().and_then(|it| RawLog::open(it).ok()) else { continue };
        let explain = || {
            let _start = scenario.keep_start(&log);
            explainer.explain(&log)
        };
        let earlier = || explainer.latest(&plain.signatures[0]);
        let Some(mut new) = cancel::catch(explain).unwrap_or_else(earlier) else { continue };
        new.finding.log.clone_from(&plain.log);
        *plain = Finding {
            is_warning: plain.is_warning,
            needs_no_fault: plain.needs_no_fault,
            ..new.finding.clone()
        };
        all.retain(|it| name_of_log(it) != name_of_log(&new));
        all.push(new);
    }
    let kept = Kept {
        release: RELEASE.to_owned(),
        latest: findings.to_vec(),
        is_complete,
        explained: all,
    };
    let json = serde_json::to_vec(&kept).map_err(|it| format!("{}: {it}", path.display()));
    if let Err(error) = json.and_then(|json| write_whole(&path, &json).map_err(|it| it.to_string()))
    {
        say(&shown_line(&error));
    }
}

pub(crate) fn accept(
    session: &mut Session,
    Accept { manifest: file, out }: &Accept,
) -> Result<Exit, Problem> {
    let (manifest, name) = (super::open(file)?, file.display());
    if !manifest.has_flows() {
        return Err(Problem::new(format!(
            "{name}: has no flows; list its failures under [[known]], or keep a ledger"
        )));
    }
    let path = Kept::path(&manifest, out);
    let Some(Kept { latest, is_complete, .. }) = Kept::read(&path) else {
        return Err(Problem::new(format!(
            "{}: no campaign of this release has left its findings there; run `{} campaign {}{}`, or name its folder with --out",
            path.display(),
            session.program,
            path_argument(file),
            out_option(out)
        )));
    };
    let errors = latest.into_iter().filter(|it| manifest.fails_for(it));
    let (findings, refused): (Vec<_>, Vec<_>) = errors.partition(Manifest::can_accept);
    let findings = by_cause(findings);
    let is_changed = add_to_file(&manifest, &findings)?;
    let accepted = Vec::from_iter(findings.iter().filter(|_| is_changed).map(|it| &it.title));
    let refused = Vec::from_iter(refused.iter().map(|it| &it.title));
    session.print(
        &json!({ "accepted": accepted, "refused": refused, "complete": is_complete }),
        || {
            let mut all =
                vec![format!("{name}: accepts {} more", counted(accepted.len() as u64, "finding"))];
            all.extend(accepted.iter().map(|it| format!("  {it}")));
            if !refused.is_empty() {
                all.push(
                    "These would hide other failures; mend them, or list them under [[known]]:"
                        .to_owned(),
                );
                all.extend(refused.iter().map(|it| format!("  {it}")));
            }
            all.extend((!is_complete).then(|| {
                "The last campaign has made no whole sweep, so the next one may find more."
                    .to_owned()
            }));
            lines(&all)
        },
    );
    Ok(Exit::of(refused.is_empty()))
}

/// Returns false if the manifest has all these findings already.
fn add_to_file(manifest: &Manifest, findings: &[Finding]) -> Result<bool, Problem> {
    let file = manifest.file();
    let problem = |error| Problem::file(file, &error, "make it a writable file in UTF-8");
    let text = fs::read_to_string(file).map_err(problem)?;
    let Some(new) = manifest.with_accepted(&text, &Vec::from_iter(findings))? else {
        return Ok(false);
    };
    let permissions = fs::metadata(file).map_err(problem)?.permissions();
    write_whole(file, new.as_bytes())?;
    fs::set_permissions(file, permissions).map_err(problem).map(|()| true)
}

/// The finding that a campaign has kept beside a log, or else that of a replay.
fn finding_of(
    session: &Session,
    manifest: &Manifest,
    log: RawLog,
) -> Result<Option<Explained>, Problem> {
    let kept = Kept::read(&Kept::path(manifest, folder(log.path()))).unwrap_or_default().explained;
    if let Some(found) = kept.into_iter().find(|it| name_of_log(it) == log.path().file_name()) {
        return Ok(Some(found));
    }
    phase::begin("replays the log");
    let (registry, _) = super::registry(&[(String::new(), manifest.clone())])?;
    let log = Opened::among(session, &registry, log, false)?;
    Ok(explained(manifest, &*log.scenario, &log.raw))
}

pub(crate) fn confirm(session: &mut Session, arguments: &Confirm) -> Result<Exit, Problem> {
    let Confirm { log: path, url, database, listen, wait, first_use, manifest } = arguments;
    let (log, problem) =
        (RawLog::open(path)?, |text: &str| Problem::new(format!("{}: {text}", path.display())));
    let manifest = super::of_log(&log, manifest)?.filter(Manifest::has_flows);
    let manifest = manifest.ok_or_else(|| {
        problem("is no replay log of flows; name one that a campaign of flows has written")
    })?;
    let explained = finding_of(session, &manifest, log)?;
    let explained = explained.ok_or_else(|| {
        problem("shows no finding about answers or data; see `replay` for its failure")
    })?;
    phase::end();
    let system = RealSystem {
        url: url.clone(),
        database: database.clone(),
        listen: *listen,
        wait: *wait,
        has_control_last: *first_use,
    };
    let confirmation = manifest.confirm(&explained, &system, &mut |line| say(&shown_line(line)));
    let confirmation = confirmation.map_err(|error| match error {
        ConfirmError::Argument(message) => Problem::new(message),
        ConfirmError::Finding(message) => problem(&message),
    })?;
    let (is_shown, verdict, evidence) = match confirmation {
        Confirmation::Shown(evidence) => (true, "confirmed", evidence),
        Confirmation::NotShown(evidence) => (false, "not confirmed", evidence),
    };
    let result =
        json!({ "confirmed": is_shown, "finding": explained.finding.title, "evidence": evidence });
    session.print(&result, || shown_line(&format!("{verdict}: {evidence}")));
    Ok(Exit::of(is_shown))
}
