//! The workload of a draft: the recordings in the repository, or else flows from its OpenAPI document.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::json;
use stormglass_flows::Flow;

use super::repository::Repository;
use super::{Draft, commented, openapi};
use crate::read::recording;

const MOST_RECORDINGS: usize = 20;

const CLIENTS: &str = "\
[clients]
url = \"http://<server>\"
# Frameworks such as Django and Rails refuse a host that their settings do not list.
headers = { Host = \"<host>\" }
";

/// Adds the table of clients for a host and its port. Without these, the table is a comment.
pub(super) fn write(folder: &Path, server: Option<&str>, draft: &mut Draft) {
    let repository = Repository::with_tests(folder);
    let clients = CLIENTS
        .replace("<server>", server.unwrap_or("web:8000"))
        .replace("<host>", recorded_host(&repository).as_deref().unwrap_or("localhost"));
    let recordings = recordings(&repository, &mut draft.notes);
    let table = if !recordings.is_empty() {
        let flows =
            Vec::from_iter(recordings.iter().map(|file| json!(file).to_string())).join(", ");
        format!("# The recorded flows that clients replay.\n{clients}flows = [{flows}]\n")
    } else if let Some(flows) = openapi::flows(&repository, &mut draft.notes) {
        format!("# The flows that clients go through.\n{clients}{flows}")
    } else {
        let port = server.and_then(|it| it.rsplit(':').next()).unwrap_or("8000");
        draft.notes.push(format!(
            "found no recorded flow; start your application, and record one with \
             `stormglass record --url http://localhost:{port} --out flow.har`"
        ));
        include_str!("requests.toml").replace("<clients>\n", &clients)
    };
    if server.is_none() && !recordings.is_empty() {
        draft
            .notes
            .push("found no web server for the flows; uncomment [clients], and set its url".into());
    }
    draft.text += &format!("\n{}", if server.is_some() { table } else { commented(&table) });
}

/// The port of the application in the first recording.
pub(super) fn port(folder: &Path) -> Option<u16> {
    recorded_host(&Repository::with_tests(folder))?.rsplit(':').next()?.parse().ok()
}

fn open(repository: &Repository, file: &str) -> Result<Flow, String> {
    let recording = recording::open(&repository.folder.join(file)).map_err(|it| it.problem)?;
    Flow::recorded(file, recording.entries).map_err(|it| it.to_string())
}

/// The header `Host` of the first recording, which the application has accepted.
fn recorded_host(repository: &Repository) -> Option<String> {
    let file = repository.files.iter().find(|it| it.ends_with(".har"))?;
    let flow = open(repository, file).ok()?;
    let is_plain =
        |host: &&str| host.chars().all(|it| it.is_ascii_alphanumeric() || ".:-[]".contains(it));
    flow.recorded_host().filter(is_plain).map(str::to_owned)
}

/// The files that can be replayed.
fn recordings<'r>(repository: &'r Repository, notes: &mut Vec<String>) -> Vec<&'r str> {
    let (mut usable, mut names) = (Vec::new(), BTreeSet::new());
    for file in repository.files.iter().filter(|it| it.ends_with(".har")).take(MOST_RECORDINGS) {
        match open(repository, file) {
            Err(error) => notes.push(format!("left out {file}: {error}")),
            Ok(_) if !names.insert(Path::new(file).file_stem()) => {
                notes.push(format!("left out {file}, since another recording has its name"));
            }
            Ok(flow) => {
                notes.push(format!("found a flow in {file}, up to step {}", flow.steps().len()));
                let writes = flow.dropped().iter().filter(|it| it.is_write);
                notes.extend(
                    writes.map(|it| format!("left out {}, since {}", it.label, it.obstacle)),
                );
                notes.extend(flow.secrets().first().map(|secret| {
                    format!(
                        "commit {file} only if its passwords and tokens are for tests; see {secret}"
                    )
                }));
                if usable.is_empty() && !flow.secrets().is_empty() {
                    notes.push("if the flow logs in, create its user in a node with `once`, and choose a cheap password hash, or hashing takes most of the time".into());
                }
                usable.push(file.as_str());
            }
        }
    }
    usable
}
