//! `campaign --part`, and `merge`.

use std::path::{Path, PathBuf};

use serde_json::json;
use stormglass_campaign::internal::{Extras, path_argument};
use stormglass_campaign::{Options, Part, PartFile, Reporter, SeedSet, counted};

use super::output::Output;
use super::search::{Prepared, Results};
use crate::arguments::{Campaign, Fraction, Merge, Reporting};
use crate::exit::Exit;
use crate::manifests::manifest_option;
use crate::problem::Problem;
use crate::session::Session;

/// Runs a share of the seeds and of the sweep of each job, and writes the results to a folder.
pub(super) fn write(
    session: &mut Session,
    jobs: &[Prepared],
    (share, arguments): (Fraction, &Campaign),
    all: &Options,
) -> Result<Exit, Problem> {
    let (extras, out) = (arguments.sweep_size().extras(all), &all.out);
    let (mut file, mut seeds, mut failures) = (PartFile::default(), 0, 0);
    for (Prepared { job, scenario, .. }, ref options) in Prepared::in_turn(session, jobs) {
        let swept_runs = if job.canary { 0 } else { extras.swept_runs };
        let extras =
            Extras { swept_runs, part: Some(((share.nth - 1).into(), share.of.into())), ..extras };
        let part = Part::search_with(&**scenario, options, extras);
        if session.interrupt.is_raised() {
            session.print(&json!({ "part": null }), || {
                "interrupted: no part is written; --resume continues".to_owned()
            });
            return Ok(Exit::Interrupted);
        }
        if !job.canary {
            seeds += part.seeds().len();
            failures += part.failures(job.strict).count() as u64;
        }
        let skipped = match options.time_limit.is_some() || part.ends_early() {
            true => SeedSet::from(options.seeds.clone()).without(part.seeds()),
            false => SeedSet::default(),
        };
        file.add(job.clone(), part, skipped);
    }
    let path =
        file.write(&out.join(format!("{}-of-{}.{}", share.nth, share.of, PartFile::EXTENSION)))?;
    jobs.iter().for_each(Prepared::discard_checkpoint);
    let merge = merge_command(session, &arguments.reporting);
    session.print(
        &json!({ "part": path.to_string_lossy(), "seeds_run": seeds, "failures": failures }),
        || {
            let (seeds, failures) = (counted(seeds, "seed"), counted(failures, "distinct failure"));
            format!(
                "{}: {seeds}, {failures}\nwith all parts in that folder: {merge}",
                path.display()
            )
        },
    );
    Ok(Exit::Fine)
}

/// The line that merges the parts of this command. The merge needs their manifests and their ledger.
fn merge_command(session: &Session, Reporting { out, ledger, .. }: &Reporting) -> String {
    let mut line = format!("{} merge {}", session.program, path_argument(out));
    let manifests = session.manifests.iter().flat_map(|it| &it.all);
    line.extend(manifests.map(|(_, manifest)| manifest_option(manifest.file())));
    line.extend(ledger.iter().map(|ledger| format!(" --ledger {}", path_argument(ledger))));
    line
}

pub(crate) fn merge(session: &mut Session, arguments: &Merge) -> Result<Exit, Problem> {
    let files = arguments.parts.iter().map(|path| files(path)).collect::<Result<Vec<_>, _>>()?;
    let (mut jobs, merged): (Vec<_>, Vec<_>) =
        PartFile::merge(&files.concat())?.into_iter().unzip();
    let options = super::reporting_options(session, &arguments.reporting, Options::new(0..0))?;
    let prepared = Prepared::all(session, &jobs, |job, _| job.options(&options))?;
    let single = jobs.len() == 1;
    jobs.iter_mut().for_each(|job| job.known.clear());
    let output = Output::prepare(session, &arguments.reporting, &mut jobs, &options, single)?;
    // The report would not have the failures that only the parts knew.
    for (Prepared { job, .. }, now) in prepared.iter().zip(&jobs) {
        let lacks_ledger = job.canary && arguments.reporting.ledger.is_none();
        if lacks_ledger || job.known.iter().any(|known| !now.known.contains(known)) {
            return Err(Problem::new(format!(
                "{}: the parts were run with another ledger; name it with --ledger",
                job.title()
            )));
        }
    }
    let mut results = Results::default();
    for (job, merged) in prepared.iter().zip(merged) {
        results.add_merged(
            session,
            &output,
            job,
            Reporter::new(&*job.scenario, &job.options),
            merged,
        );
    }
    output.finish(session, results)
}

/// The file itself, or the parts in a folder.
fn files(path: &Path) -> Result<Vec<PathBuf>, Problem> {
    if path.is_file() {
        return Ok(vec![path.to_owned()]);
    }
    let advice = "name files that campaign --part has written, or their folder";
    let listed =
        std::fs::read_dir(path).and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    let mut files: Vec<PathBuf> = listed.map_err(|error| Problem::file(path, &error, advice))?;
    files.retain(|file| {
        file.is_file() && file.extension().is_some_and(|it| it == PartFile::EXTENSION)
    });
    files.sort();
    match files.is_empty() {
        true => Err(Problem::new(format!("{}: has no parts; {advice}", path.display()))),
        false => Ok(files),
    }
}
