//! `flow`: lists the steps of flows, or turns recordings into their written form.

use std::path::{Path, PathBuf};

use serde_json::json;
use stormglass_campaign::counted;
use stormglass_campaign::internal::phase;
use stormglass_flows::Converted;
use stormglass_manifest::internal::{FlowView, StepView};
use stormglass_replay::LogError;
use stormglass_replay::internal::{Readers, WholeFiles};

use crate::arguments::Flow;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

const DISTURBED: &str = "        fails when two replays send their requests serially: they share data, so fewer checks apply";
const DOUBTED: [&str; 2] = [
    "  A step with a warning, or the write before it, may have been refused, or have reached another item.",
    "  Check the values that it sends as recorded. With --write, the recording becomes a file that you can edit.",
];

pub(crate) fn flow(
    session: &mut Session,
    Flow { manifest: file, only, write }: &Flow,
) -> Result<Exit, Problem> {
    let (manifest, problem) =
        (super::open(file)?, |text: &str| Problem::new(format!("{}: {text}", file.display())));
    if !manifest.has_flows() {
        return Err(problem(&format!("has no flows; `{} record` writes one", session.program)));
    } else if let Some(name) = only.as_ref().filter(|it| !manifest.has_flow(it)) {
        return Err(problem(&format!("has no flow `{name}`; leave out --only to list all")));
    }
    phase::show_each_activity();
    let (mut flows, failure) = manifest.view_flows();
    phase::end();
    flows.retain(|it| only.as_ref().is_none_or(|name| it.name == *name));
    let (mut text, mut written, mut whole) = (Vec::new(), Vec::new(), WholeFiles::default());
    for flow in &flows {
        match &flow.recording {
            Some((recording, converted)) if *write => {
                let files = save(recording, converted, &mut whole)?;
                text.push(format!(
                    "{}: written; name it in `flows` in place of the recording",
                    files[0].display()
                ));
                text.extend(files.get(1).map(|it| {
                    format!(
                        "{}: has its secrets; commit it only if they are for tests",
                        it.display()
                    )
                }));
                written.extend(files.iter().map(|it| it.display().to_string()));
            }
            None if *write => text.push(format!("{}: is written already", flow.name)),
            _ => text.extend(listing(flow)),
        }
    }
    whole.commit().map_err(unwritten)?;
    text.extend(
        flows
            .iter()
            .find_map(|it| it.uncompared.as_ref())
            .filter(|_| !write)
            .map(|it| format!("WARNING: {it}")),
    );
    let failure = failure.map(|it| it.to_string());
    text.extend(
        failure.iter().flat_map(|it| [""].into_iter().chain(it.lines())).map(str::to_owned),
    );
    session
        .print(&json!({ "flows": flows, "failure": failure, "written": written }), || lines(&text));
    Ok(Exit::of(failure.is_none()))
}

fn listing(FlowView { name, steps, dropped, .. }: &FlowView) -> Vec<String> {
    let mut all = vec![format!("{name}: {}", counted(steps.len() as u64, "step"))];
    let has_users = steps.iter().any(|it| it.user > 1);
    for (step @ StepView { request, user, once, values, changes, .. }, number) in
        steps.iter().zip(1..)
    {
        let user = if has_users { format!(", by user {user}") } else { String::new() };
        all.push(format!(
            "{number:4}  {request}{user}{}",
            if *once { ", must take effect once" } else { "" }
        ));
        all.extend(values.iter().map(|it| format!("        {} ← {}", it.value, it.from)));
        all.extend(
            (!changes.is_empty()).then(|| format!("        changes {}", changes.join(", "))),
        );
        all.extend(step.answer.iter().map(|it| format!("        {it}")));
        all.extend(
            step.doubt.iter().map(|it| format!("        WARNING: unlike in the recording, {it}")),
        );
        all.extend(step.is_disturbed.then(|| DISTURBED.to_owned()));
    }
    if steps.iter().any(|it| it.doubt.is_some()) {
        all.extend(DOUBTED.map(str::to_owned));
    }
    all.extend(dropped.iter().map(|it| format!("  dropped: {it}")));
    all
}

fn unwritten(error: LogError) -> Problem {
    Problem::unwritten(error, "make its folder writable")
}

/// Adds the file of a flow beside its recording, and a private file with its secrets if it has any. Returns the paths.
fn save(
    recording: &Path,
    converted: &Converted,
    whole: &mut WholeFiles,
) -> Result<Vec<PathBuf>, Problem> {
    let variable = |(name, value): &(String, String)| {
        format!("{name}={}\n", json!(value).to_string().replace('$', "\\$"))
    };
    let here = std::env::current_dir().unwrap_or_default();
    let path =
        |extension| recording.strip_prefix(&here).unwrap_or(recording).with_extension(extension);
    let mut files = vec![
        (path("toml"), converted.to_string(), Readers::All),
        (path("env"), converted.secrets.iter().map(variable).collect(), Readers::Owner),
    ];
    files.retain(|it| !it.1.is_empty());
    if let Some((path, ..)) = files.iter().find(|it| it.0.exists()) {
        return Err(Problem::new(format!(
            "{}: this file exists; move it away, or rename the recording",
            path.display()
        )));
    }
    for (path, text, readers) in &files {
        whole.create(path, text.as_bytes(), *readers).map_err(unwritten)?;
    }
    Ok(files.into_iter().map(|it| it.0).collect())
}
