//! The subcommand `exec`.

use std::io::{self, BufRead as _, IsTerminal, Read as _, Write as _};

use serde_json::json;
use stormglass_campaign::internal::phase;
use stormglass_manifest::internal::{Console, Exec as Command};
use stormglass_replay::internal::shown_line;
use stormglass_replay::{RawLog, shown};

use crate::arguments::Exec;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::screen::Screen;
use crate::session::Session;

/// Most bytes of the standard input, and of each stream with `--json`.
const MOST_BYTES: usize = 256 << 20;

struct Streams<'s, 't> {
    screen: &'s mut Screen<'t>,
    /// The output and the errors, with `--json`.
    kept: Option<[Vec<u8>; 2]>,
}

/// Escapes the control characters for a terminal. A file or a pipe gets all bytes, since they may be a dump.
fn for_stream(stream: impl IsTerminal, bytes: &[u8]) -> Vec<u8> {
    let line =
        |line: &str| Vec::from_iter(line.trim_end_matches('\r').split('\t').map(shown)).join("\t");
    match stream.is_terminal() {
        true => {
            Vec::from_iter(String::from_utf8_lossy(bytes).split('\n').map(line)).join("\n").into()
        }
        false => bytes.to_owned(),
    }
}

impl Console for Streams<'_, '_> {
    fn print(&mut self, output: &[u8], errors: &[u8]) {
        match &mut self.kept {
            Some(kept) => {
                for (kept, bytes) in kept.iter_mut().zip([output, errors]) {
                    kept.extend(bytes.iter().take(MOST_BYTES + 1 - kept.len()));
                }
            }
            None => {
                self.screen.write(for_stream(io::stdout(), output));
                self.screen.flush();
                let _ = io::stderr().write_all(&for_stream(io::stderr(), errors));
            }
        }
    }

    fn read(&mut self) -> Vec<u8> {
        phase::end();
        let mut line = Vec::new();
        // An error ends the input.
        let _ = io::stdin().lock().read_until(b'\n', &mut line);
        line
    }

    fn note(&mut self, text: &str) {
        let _ = writeln!(io::stderr(), "stormglass: {}", shown_line(text));
    }
}

pub(crate) fn exec(session: &mut Session, arguments: &Exec) -> Result<Exit, Problem> {
    let log = RawLog::open(&arguments.log)?;
    let manifest = super::of_log(&log, &arguments.manifest)?.ok_or_else(|| {
        Problem::new(format!(
            "{}: the nodes of this run are no executables; name a replay log of a manifest",
            arguments.log.display()
        ))
    })?;
    let input = match arguments.interactive || arguments.command.is_empty() {
        true if io::stdin().is_terminal() => None,
        true => Some(whole_input()?),
        false => Some(Vec::new()),
    };
    let words = &match (&arguments.command[..], &input) {
        // With prompts, and without job control, which needs a terminal.
        ([], None) => ["sh", "-i", "+m"].map(str::to_owned).to_vec(),
        ([], _) => vec!["sh".to_owned()],
        (words, _) => words.to_vec(),
    };
    let command =
        Command { words, input: input.as_deref(), within: arguments.within, keep: arguments.keep };
    let mut streams =
        Streams { screen: &mut session.screen, kept: session.json.then(Default::default) };
    let status = manifest.exec(&log, &arguments.node, arguments.step, &command, &mut streams)?;
    if let Some(kept) = streams.kept {
        if kept.iter().any(|bytes| bytes.len() > MOST_BYTES) {
            return Err(Problem::new(format!(
                "--json: the output has over {} MiB; leave out --json",
                MOST_BYTES >> 20
            )));
        }
        let [output, errors] = kept.each_ref().map(|bytes| String::from_utf8_lossy(bytes));
        session.screen.json(&json!({ "status": status, "output": output, "errors": errors }));
    } else if status != 0 {
        streams.note(&format!("{} has ended with status {status}", words[0]));
    }
    Ok(Exit::of(status == 0))
}

fn whole_input() -> Result<Vec<u8>, Problem> {
    let mut bytes = Vec::new();
    match io::stdin().take(MOST_BYTES as u64 + 1).read_to_end(&mut bytes) {
        Ok(..=MOST_BYTES) => Ok(bytes),
        Ok(_) => Err(Problem::new(format!(
            "standard input: has over {} MiB; give less",
            MOST_BYTES >> 20
        ))),
        Err(error) => Err(Problem::new(format!("standard input: {error}; give a file or a pipe"))),
    }
}
