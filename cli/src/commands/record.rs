//! `record`: a reverse proxy that writes a HAR file.

mod archive;
mod message;
mod proxy;
mod split;

use std::ffi::OsString;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::process::{Child, Command};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::Serialize;
use stormglass_flows::Flow;

use self::archive::Archive;
use self::proxy::{Application, LOOPBACK, Proxy};
use crate::arguments::Record;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::replaced::{self, Kind};
use crate::screen::lines;
use crate::session::Session;

/// The variables from which test tools take the address of an application, or of a proxy.
const VARIABLES: [&str; 6] = [
    "STORMGLASS_URL",
    "BASE_URL",
    "PLAYWRIGHT_TEST_BASE_URL",
    "CYPRESS_BASE_URL",
    "HTTP_PROXY",
    "http_proxy",
];

const PAUSE: Duration = Duration::from_millis(20);
/// After Ctrl-C, a command has so many pauses to end by itself.
const LAST_PAUSES: u32 = 100;

#[derive(Default, Serialize)]
struct Recorded {
    file: String,
    steps: Vec<String>,
    secrets: Vec<String>,
    notes: Vec<String>,
    /// The recordings of its tests, if it was split.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tests: Vec<Recorded>,
    /// The operation of each step, after a space.
    #[serde(skip)]
    operations: Vec<String>,
}

pub(crate) fn record(session: &mut Session, arguments: &Record) -> Result<Exit, Problem> {
    let Record { url, out, split, port, command } = arguments;
    let application = Application::at(url)?;
    replaced::check(out, Kind::Recording, "--out")?;
    split.then(|| split::folder_of(out)).transpose()?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port.unwrap_or(0)));
    let (port, listener) = listener
        .and_then(|listener| Ok((listener.local_addr()?.port(), listener)))
        .map_err(|error| Problem::new(format!("--port: {error}; choose another port")))?;
    // Browsers keep cookies by host name, and accept secure ones from localhost.
    let address =
        format!("http://{}:{port}", if command.is_empty() { "localhost" } else { "127.0.0.1" });
    let archive =
        Archive::open(out).map_err(|it| Problem::file(out, &it, "name another file with --out"))?;
    let proxy = Arc::new(Proxy::new(application, port, archive));
    let stop = session.interrupt.heed();
    let child = match command.is_empty() {
        true => None,
        false => Some(start(command, &address, &proxy.application.host, session.json)?),
    };
    proxy.serve(listener);
    if child.is_none() {
        let line = format!(
            "recording; open {address} in a private window, and press Ctrl-C when you are done\n\
             give a link from a mail this host and port, too\n"
        );
        match session.json {
            true => eprint!("{line}"),
            false => session.screen.text(line),
        }
        session.screen.flush();
    }
    let failure = wait(child, stop);
    let has_failed = failure.is_some();
    let (has_entries, mut notes) = proxy.finish().map_err(|error| {
        let problem = Problem::file(out, &error, "name another file with --out");
        Problem::new(format!("{problem}. The recording has ended at that request"))
    })?;
    notes.extend(failure);
    if !has_entries {
        let advice = match command.is_empty() {
            true => format!("open {address}, and not the application's own address"),
            false => "make the command send its requests to $STORMGLASS_URL".to_owned(),
        };
        let line = format!("no request was recorded; {advice}");
        return Err(Problem::with_details(line, &lines(&notes)));
    }
    let recorded = match split {
        true => {
            let tests = split::split(out, &text_of(out)?)?
                .into_iter()
                .map(|it| Recorded::read(&it, Vec::new()));
            Recorded {
                file: out.display().to_string(),
                notes,
                tests: tests.collect::<Result<_, _>>()?,
                ..Recorded::default()
            }
        }
        false => Recorded::read(out, notes)?,
    };
    let next = if has_failed {
        vec!["the recording may be incomplete, since the command failed".to_owned()]
    } else {
        recorded.next(&session.program)
    };
    session.print(&recorded, || lines(&[recorded.lines(), next].concat()));
    Ok(Exit::of(!has_failed))
}

fn start(line: &[OsString], address: &str, host: &str, is_json: bool) -> Result<Child, Problem> {
    let mut command = Command::new(&line[0]);
    command.args(&line[1..]).envs(VARIABLES.map(|name| (name, address)));
    // Without it, Node.js ignores HTTP_PROXY.
    command.env("NODE_USE_ENV_PROXY", "1");
    for name in ["NO_PROXY", "no_proxy"] {
        let Ok(hosts) = std::env::var(name) else { continue };
        let hides = |entry: &str| entry == "*" || entry == host || LOOPBACK.contains(&entry);
        let others = hosts.split(',').filter(|entry| !hides(entry.trim()));
        command.env(name, Vec::from_iter(others).join(","));
    }
    if is_json {
        command.stdout(std::io::stderr());
    }
    let advice = "name an installed program after --";
    command.spawn().map_err(|error| Problem::file(Path::new(&line[0]), &error, advice))
}

/// Waits for the end of the command or for Ctrl-C. Returns a note if the command has failed.
fn wait(mut child: Option<Child>, stop: &AtomicBool) -> Option<String> {
    let mut pauses = 0;
    loop {
        let is_stopped = stop.load(Ordering::Relaxed);
        match &mut child {
            None if is_stopped => return None,
            None => {}
            Some(child) => match child.try_wait() {
                Ok(Some(status)) if status.success() || is_stopped => return None,
                Ok(Some(status)) => return Some(format!("the command failed ({status})")),
                Err(error) => return Some(format!("the command was lost: {error}")),
                // It fails only if the command has just ended.
                Ok(None) if pauses >= LAST_PAUSES => drop(child.kill()),
                Ok(None) => pauses += u32::from(is_stopped),
            },
        }
        std::thread::park_timeout(PAUSE);
    }
}

fn text_of(file: &Path) -> Result<String, Problem> {
    std::fs::read_to_string(file).map_err(|it| Problem::file(file, &it, "record again"))
}

impl Recorded {
    /// Reads a file as a campaign will.
    fn read(path: &Path, mut notes: Vec<String>) -> Result<Recorded, Problem> {
        let file = path.display().to_string();
        let flow = Flow::from_har(&file, &text_of(path)?)
            .map_err(|error| Problem::with_details(format!("{file}: {error}"), &lines(&notes)))?;
        notes.extend(
            flow.dropped().iter().map(|it| format!("no step, since {}: {}", it.obstacle, it.label)),
        );
        let names = flow.steps().iter().map(|it| {
            (it.label().to_owned(), String::from_iter(it.operation().map(|it| format!(" {it}"))))
        });
        let ((steps, operations), secrets) =
            (names.unzip(), flow.secrets().iter().map(ToString::to_string).collect());
        Ok(Recorded { file, steps, secrets, notes, tests: Vec::new(), operations })
    }

    fn lines(&self) -> Vec<String> {
        let Recorded { file, steps, secrets, notes, tests, operations } = self;
        let mut all = Vec::from_iter(tests.iter().flat_map(Recorded::lines));
        all.extend(tests.is_empty().then(|| format!("{file}: recorded these steps")));
        all.extend(
            steps
                .iter()
                .zip(operations)
                .zip(1..)
                .map(|((step, name), number)| format!("{number:4}  {step}{name}")),
        );
        all.extend(notes.iter().cloned());
        if !secrets.is_empty() {
            all.push(
                "the file has passwords or tokens; commit it only if they are for tests:".into(),
            );
            all.extend(secrets.iter().map(|secret| format!("  {secret}")));
        }
        all
    }

    /// The lines that tell the user how to go on.
    fn next(&self, program: &str) -> Vec<String> {
        if !Path::new("stormglass.toml").exists() && self.tests.is_empty() {
            return vec![
                "next, in the folder of your application:".into(),
                format!("  {program} new"),
            ];
        }
        let flows = if self.tests.is_empty() { std::slice::from_ref(self) } else { &self.tests };
        let files = Vec::from_iter(flows.iter().map(|it| serde_json::json!(it.file).to_string()));
        vec![
            "next, add this line to [clients] in stormglass.toml:".into(),
            format!("  flows = [{}]", files.join(", ")),
        ]
    }
}
