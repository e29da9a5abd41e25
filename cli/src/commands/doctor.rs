//! The subcommand `doctor`.

use std::fmt::Write as _;
use std::fs;

use serde::Serialize;

use crate::exit::Exit;
use crate::platform::Platform;
use crate::session::Session;

/// The only page size on which executables run.
const PAGE: usize = 4096;

/// The state of one feature of this computer.
#[derive(Serialize)]
pub(crate) struct Finding {
    subject: &'static str,
    state: State,
    found: String,
    remedy: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    Ok,
    /// Executables run, but some feature does not work, or is slower.
    #[allow(dead_code, reason = "a build that runs no executables has no such finding")]
    Limited,
    /// No executable runs.
    Failed,
}

impl Finding {
    pub(crate) fn ok(subject: &'static str, found: impl Into<String>) -> Finding {
        Finding { subject, state: State::Ok, found: found.into(), remedy: None }
    }

    pub(crate) fn lacks(
        state: State,
        subject: &'static str,
        found: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Finding {
        Finding { subject, state, found: found.into(), remedy: Some(remedy.into()) }
    }
}

#[derive(Serialize)]
struct Output {
    runs_executables: bool,
    findings: Vec<Finding>,
}

pub(crate) fn doctor(session: &mut Session) -> Exit {
    let mut findings = vec![processor(), kernel()];
    findings.extend(page_size());
    findings.extend(crate::manifests::findings());
    let runs_executables = findings.iter().all(|it| it.state != State::Failed);
    let output = Output { runs_executables, findings };
    session.print(&output, || text(&output));
    Exit::of(runs_executables)
}

fn processor() -> Finding {
    const REMEDY: &str = "Executables need x86_64 or aarch64.";
    match Platform::THIS.processor {
        known @ "x86_64" => Finding::ok("processor", known),
        known @ "aarch64" => Finding::ok("processor", format!("{known}, which is experimental")),
        other => Finding::lacks(State::Failed, "processor", other, REMEDY),
    }
}

fn kernel() -> Finding {
    match (Platform::THIS.system, fs::read_to_string("/proc/sys/kernel/osrelease")) {
        ("linux", release) => {
            Finding::ok("kernel", format!("Linux {}", release.unwrap_or_default()).trim())
        }
        (other, _) => Finding::lacks(State::Failed, "kernel", other, "Executables need Linux."),
    }
}

/// `None` without the `/proc` of Linux.
fn page_size() -> Option<Finding> {
    const AT_PAGESZ: usize = 6;
    let auxiliary = fs::read("/proc/self/auxv").ok()?;
    let words = Vec::from_iter(auxiliary.as_chunks().0.iter().copied().map(usize::from_ne_bytes));
    let [_, size] = *words.as_chunks().0.iter().find(|[key, _]| *key == AT_PAGESZ)?;
    let found = format!("{} KiB", size >> 10);
    Some(match size {
        PAGE => Finding::ok("page size", found),
        _ => Finding::lacks(State::Failed, "page size", found, "Executables need pages of 4 KiB."),
    })
}

fn text(Output { runs_executables, findings }: &Output) -> String {
    let mut text = String::new();
    for Finding { subject, state, found, remedy } in findings {
        let state = match state {
            State::Ok => "ok",
            State::Limited => "limited",
            State::Failed => "FAILED",
        };
        let _ = writeln!(text, "{state:9}{subject}: {found}");
        for line in remedy.iter().flat_map(|remedy| remedy.lines()) {
            let _ = writeln!(text, "{:11}{line}", "");
        }
    }
    let can = if *runs_executables { "can" } else { "cannot" };
    text + &format!("\nThis computer {can} run manifests and Compose files.")
}
