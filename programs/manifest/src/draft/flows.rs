//! The workload of a draft: the recordings in the repository, or else flows from its OpenAPI document.

use std::ops::Range;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::json;
use stormglass_flows::Flow;

use super::openapi;
use super::repository::Repository;
use super::text::{Draft, commented};
use crate::read::recording;

const MOST_RECORDINGS: usize = 20;
/// The values of `start_date` after its default, in seconds since 1970: from December 2026 to 2200.
const LATER_DATES: Range<u64> = 1_796_083_201..7_258_118_400;

const CLIENTS: &str = "\
[clients]
url = \"http://<server>\"
# Frameworks such as Django and Rails refuse a host that their settings do not list.
headers = { Host = \"<host>\" }
";

const START_DATE: &str = "\
# Runs begin after the recording, so that no data are from the future. For the changes of summer time, add `on = [\"calendar\"]` to [faults].
";

const CHECKS: &str = "
# Damaged data and a stuck system fail the test. Errors that a retry cures only warn.
[checks]
fail_on = \"stuck\"
";

/// The HAR files of a repository.
pub(super) struct Recordings<'r> {
    repository: Repository<'r>,
    /// The header `Host` of the first one, which the application has accepted.
    host: Option<String>,
    /// The beginning of the latest day on which one was made.
    day: Option<SystemTime>,
    /// Those that can be replayed.
    usable: Vec<String>,
    notes: Vec<String>,
}

impl<'r> Recordings<'r> {
    pub(super) fn find(folder: &'r Path) -> Self {
        let repository = Repository::with_tests(folder);
        let (mut host, mut usable, mut notes) = (None, Vec::<String>::new(), Vec::new());
        let mut day = None;
        let files = repository.files.iter().filter(|it| it.ends_with(".har"));
        for (nth, file) in files.take(MOST_RECORDINGS).enumerate() {
            let flow = recording::flow(file, &folder.join(file)).map(|it| it.flow);
            if nth == 0 {
                host = flow.as_ref().ok().and_then(plain_host);
            }
            let has_its_name =
                |it: &String| Path::new(it).file_stem() == Path::new(file).file_stem();
            match flow {
                Err(error) => notes.push(format!("left out {file}: {}", error.problem)),
                Ok(_) if usable.iter().any(has_its_name) => {
                    notes.push(format!("left out {file}, since another recording has its name"));
                }
                Ok(flow) => {
                    notes.extend(notes_on(&flow, usable.is_empty()));
                    usable.push(file.clone());
                    let midnight = |it| humantime::parse_rfc3339(&format!("{it}T00:00:00Z")).ok();
                    day = day.max(flow.recorded_day().and_then(midnight));
                }
            }
        }
        Recordings { repository, host, day, usable, notes }
    }

    /// The lines that let runs begin after them in each time zone, unless the default date does.
    pub(super) fn start_date(&self) -> Option<String> {
        let start = Some(self.day? + Duration::from_hours(48)).filter(|it| {
            LATER_DATES.contains(&it.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs())
        })?;
        let time = humantime::format_rfc3339(start).to_string();
        Some(format!("{START_DATE}start_date = {}\n", &time[..10]))
    }

    /// The port of the application in the first one.
    pub(super) fn port(&self) -> Option<u16> {
        self.host.as_ref()?.rsplit(':').next()?.parse().ok()
    }
}

/// Adds the table of clients for a host and its port. Without these, the table is a comment.
pub(super) fn write(found: &Recordings, server: Option<&str>, has_checks: bool, draft: &mut Draft) {
    let Recordings { repository, host, usable: recordings, notes, .. } = found;
    let clients = CLIENTS
        .replace("<server>", server.unwrap_or("web:8000"))
        .replace("<host>", host.as_deref().unwrap_or("localhost"));
    draft.notes.extend_from_slice(notes);
    let checks = if has_checks { "" } else { CHECKS };
    let of_flows = if recordings.is_empty() {
        let flows = openapi::flows(repository, &mut draft.notes);
        flows.map(|it| format!("# The flows that clients go through.\n{clients}{it}{checks}"))
    } else {
        let flows =
            Vec::from_iter(recordings.iter().map(|file| json!(file).to_string())).join(", ");
        Some(format!(
            "# The recorded flows that clients replay.\n{clients}flows = [{flows}]\n{checks}"
        ))
    };
    draft.has_flows = server.is_some() && of_flows.is_some();
    let table = of_flows.unwrap_or_else(|| {
        let port = server.and_then(|it| it.rsplit(':').next()).unwrap_or("8000");
        draft.notes.push(format!(
            "found no recorded flow; start your application, and record one with \
             `stormglass record --url http://localhost:{port} --out flow.har`"
        ));
        include_str!("requests.toml").replace("<clients>\n", &clients)
    });
    if server.is_none() && !recordings.is_empty() {
        draft
            .notes
            .push("found no web server for the flows; uncomment [clients] and set its url, or write a Procfile and draft again".into());
    }
    draft.text += &format!("\n{}", if server.is_some() { table } else { commented(&table) });
}

fn plain_host(flow: &Flow) -> Option<String> {
    let is_plain =
        |host: &&str| host.chars().all(|it| it.is_ascii_alphanumeric() || ".:-[]".contains(it));
    flow.recorded_host().filter(is_plain).map(str::to_owned)
}

/// The lines for the user about a flow, which has the name of its file.
fn notes_on(flow: &Flow, is_first: bool) -> Vec<String> {
    let file = flow.name();
    let mut notes = vec![format!("found a flow in {file}, up to step {}", flow.steps().len())];
    let writes = flow.dropped().iter().filter(|it| it.is_write);
    notes.extend(writes.map(|it| format!("left out {}, since {}", it.label, it.obstacle)));
    notes.extend(flow.secrets().first().map(|secret| {
        format!("commit {file} only if its passwords and tokens are for tests; see {secret}")
    }));
    if is_first {
        notes.push("database servers start empty; if the flow needs users, seed data or stored settings, create them in a node with `once`".into());
    }
    if is_first && !flow.secrets().is_empty() {
        notes.push(
            "if the flow logs in, choose a cheap password hash, or hashing takes most of the time"
                .into(),
        );
    }
    notes
}
