use std::fmt;
use std::io::{self, Write};

use clap::builder::styling::{AnsiColor, Style};
use serde::Serialize;
use stormglass_campaign::internal::phase;
use stormglass_replay::internal::shown_line;
use stormglass_replay::{misleads, shown};

use crate::problem::Problem;

/// Standard output.
pub(crate) struct Screen<'t> {
    out: &'t mut dyn Write,
    colours: bool,
    /// The first write error; nothing is written after it.
    lost: Option<io::Error>,
}

const GOOD: Style = AnsiColor::Green.on_default().bold();
const BAD: Style = AnsiColor::Red.on_default().bold();
const ODD: Style = AnsiColor::Yellow.on_default().bold();

/// Coloured words. In each line, only the first match of this list is coloured.
const COLOURS: [(&str, Style); 24] = [
    ("error[data]", BAD),
    ("error[stuck]", BAD),
    ("error[transient]", BAD),
    ("warning[stuck]", ODD),
    ("warning[transient]", ODD),
    ("NOT VALID", BAD),
    ("VIOLATED", BAD),
    ("FAILED", BAD),
    ("NOT FOUND", BAD),
    ("unreadable", BAD),
    ("WORSE", BAD),
    ("NEVER SEEN", ODD),
    ("NEVER REACHED", ODD),
    ("NEVER FIRED", ODD),
    ("drifted", ODD),
    ("absent", ODD),
    ("inconclusive", ODD),
    ("known defect", ODD),
    // Faults in stories.
    ("CRASHES", ODD),
    ("✂", ODD),
    ("≈", ODD),
    ("passed, but", ODD),
    ("passed", GOOD),
    ("exact", GOOD),
];

impl<'t> Screen<'t> {
    pub(crate) fn new(out: &'t mut dyn Write, colours: bool) -> Screen<'t> {
        Screen { out, colours, lost: None }
    }

    /// Prints lines for people, without control characters and commands for a CI server.
    pub(crate) fn text(&mut self, text: impl fmt::Display) {
        for line in text.to_string().lines() {
            self.line(&shown_line(line));
        }
    }

    /// Prints HTML, SVG or a script. Backslashes in it would change its meaning.
    pub(crate) fn page(&mut self, page: &str) {
        page.lines().for_each(|line| self.write(format!("{}\n", shown(line))));
    }

    /// Prints the single object of `--json`.
    pub(crate) fn json(&mut self, value: &impl Serialize) {
        let text = match serde_json::to_string_pretty(value) {
            Ok(text) => text,
            Err(error) => {
                self.lost = Some(error.into());
                return;
            }
        };
        // JSON allows raw characters that steer or mislead a terminal, such as delete.
        let mut safe = String::with_capacity(text.len() + 1);
        for letter in text.chars() {
            match misleads(letter) && letter != '\n' {
                true => {
                    for unit in letter.encode_utf16(&mut [0; 2]) {
                        safe.push_str(&format!("\\u{unit:04x}"));
                    }
                }
                false => safe.push(letter),
            }
        }
        safe.push('\n');
        // GitHub Actions obeys this sequence anywhere in a line. It only occurs within strings.
        self.write(safe.replace("##[", r"##\u005b"));
    }

    fn line(&mut self, line: &str) {
        let style = COLOURS.iter().find_map(|(word, style)| Some((line.find(word)?, word, style)));
        match style.filter(|_| self.colours) {
            Some((at, word, style)) => {
                let (before, after) = (&line[..at], &line[at + word.len()..]);
                self.write(format!("{before}{style}{word}{style:#}{after}\n"));
            }
            None => self.write(format!("{line}\n")),
        }
    }

    /// Prints bytes as they are.
    pub(crate) fn write(&mut self, bytes: impl AsRef<[u8]>) {
        phase::end();
        if self.lost.is_none() {
            self.lost = self.out.write_all(bytes.as_ref()).err();
        }
    }

    /// Shows the output so far, in the middle of a long command.
    pub(crate) fn flush(&mut self) {
        if self.lost.is_none() {
            self.lost = self.out.flush().err();
        }
    }

    /// Writes the rest. A reader that has closed the pipe is no error.
    pub(crate) fn finish(mut self) -> Result<(), Problem> {
        self.flush();
        match self.lost {
            Some(error) if error.kind() == io::ErrorKind::InvalidData => {
                Err(Problem::new(format!("--json: {error}; rename it, or leave out --json")))
            }
            Some(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(Problem::new(format!(
                "standard output: {error}; the output is incomplete, send it somewhere else"
            ))),
            _ => Ok(()),
        }
    }
}

/// Ends each line with a line break, and escapes those within it.
pub(crate) fn lines(lines: &[String]) -> String {
    lines.iter().map(|line| shown_line(line) + "\n").collect()
}
