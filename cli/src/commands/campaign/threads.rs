//! A race of threads, or a stall that a failure needs, as a finding.

use std::path::Path;

use stormglass_campaign::internal::cancel;
use stormglass_campaign::{Found, Runnable};
use stormglass_findings::account::Frame;
use stormglass_findings::{Finding, Harm, Label};
use stormglass_replay::RawLog;
use stormglass_replay::internal::Interleaving;

/// Completes a plain finding whose summary tells of threads. Its files are named from the folder of the `project`.
pub(super) fn explain(
    finding: &mut Finding,
    found: &Found,
    scenario: &dyn Runnable,
    project: &Path,
) {
    let find = || {
        found.summary.as_ref()?.title_of_threads()?;
        let log = RawLog::open(found.log.as_ref()?).ok()?;
        let (_start, world) =
            (scenario.keep_start(&log), scenario.tested().scenario().world(false));
        world.interleaving_of(&world.read(&log).ok()?)
    };
    let Some(Interleaving { stall, line, title, lines }) = cancel::catch(find).flatten() else {
        return;
    };
    let (harm, remark) = match stall {
        Some(stall) => (Harm::Stall(stall, finding.harm.damage()), "a thread stands still here"),
        None => (Harm::ThreadRace(finding.harm.damage()), "another thread runs here"),
    };
    let frame = line.and_then(|line| Some(frame_of(line.function, line.position?, project)));
    finding.labels.extend(frame.map(|frame| Label { frame, remark: remark.to_owned() }));
    finding.facts.extend(lines.into_iter().map(|line| ("threads".to_owned(), line)));
    (finding.harm, finding.title) = (harm, title);
}

/// A compiled file is named from the working directory, and a script from the project.
fn frame_of(function: String, (file, line): (String, u32), project: &Path) -> Frame {
    let whole = Path::new(&file).canonicalize().or_else(|_| project.join(&file).canonicalize());
    let (whole, project) = (whole.ok(), project.canonicalize().unwrap_or_default());
    let own = whole.as_ref().map(|it| it.strip_prefix(project).unwrap_or(it).to_string_lossy());
    // A pull request cannot show a file that this computer lacks.
    let package = own.is_none().then(|| "the program".to_owned());
    Frame { function, file: own.map_or(file, Into::into), line, text: None, package }
}
