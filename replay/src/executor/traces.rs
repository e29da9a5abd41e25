//! The traces that the copies of a [kept start](super::kept) have made.
//!
//! The log, the summary and the page of a failure need the trace of one run, each in another process.

use std::fs::File;
use std::io::Write as _;

use stormglass_simulator::internal::execution::{Plan, RunSpec};

use crate::executor::interface::{Executed, Seen, View};

/// No further trace is kept once the file has so many bytes.
const MOST_BYTES: u64 = 32 << 20;

/// A file without a name, which all copies inherit. Each line has a seed, a plan and the trace of their whole run.
pub(super) struct Traces(Option<File>);

impl Traces {
    /// Without a temporary folder, each run is made again.
    pub(super) fn new() -> Traces {
        Traces(tempfile::Builder::new().append(true).tempfile().ok().map(|it| it.into_file()))
    }

    /// The result of a list whose whole run has been traced.
    pub(super) fn get(&self, spec: &RunSpec, view: &View) -> Option<Executed<String>> {
        let is_kept = matches!(view, View::Outcome | View::Trace(_));
        let key = key(spec).filter(|_| is_kept)?;
        let text = String::from_utf8(content(self.0.as_ref()?)?).ok()?;
        let read = |line: &str| serde_json::from_str(line.strip_prefix(&key)?).ok();
        let Executed { observed, seen } = text.lines().find_map(read)?;
        let seen = match (view, seen) {
            _ if observed.outcome.events >= spec.end.most_events() => return None,
            (View::Trace(digests), Seen::Trace(traced)) => {
                let (trace, steps, inputs) = *traced;
                Seen::Trace(Box::new((trace, steps.continued_with(digests.as_deref())?, inputs)))
            }
            _ => Seen::Nothing,
        };
        Some(Executed { observed, seen })
    }

    /// Keeps a result if it has the trace of a whole run.
    pub(super) fn add(&self, spec: &RunSpec, executed: &Executed<String>) -> Option<()> {
        let is_whole = executed.observed.outcome.events < spec.end.most_events();
        let mut spec = spec.clone();
        // A run that only looks for anchors has the course of its plain list.
        if let Plan::Listed(_, anchors) = &mut spec.plan {
            anchors.retain(Option::is_some);
        }
        let key = key(&spec).filter(|_| is_whole && matches!(executed.seen, Seen::Trace(_)))?;
        let mut file =
            self.0.as_ref().filter(|it| it.metadata().is_ok_and(|it| it.len() < MOST_BYTES))?;
        file.write_all(format!("\n{key}{}", serde_json::to_string(executed).ok()?).as_bytes()).ok()
    }
}

/// The key of a run that is nothing but a list.
fn key(spec: &RunSpec) -> Option<String> {
    spec.plain_list().map(|list| format!("{} {list:?} ", spec.seed))
}

/// Reads a file without its position, which the copies share.
#[cfg(unix)]
fn content(file: &File) -> Option<Vec<u8>> {
    let mut bytes = vec![0; file.metadata().ok()?.len() as usize];
    std::os::unix::fs::FileExt::read_exact_at(file, &mut bytes, 0).ok().map(|()| bytes)
}

#[cfg(not(unix))]
fn content(_: &File) -> Option<Vec<u8>> {
    None
}
