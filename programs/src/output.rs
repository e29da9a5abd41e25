//! The output of a program, for stories.

use std::cell::RefCell;
use std::rc::Rc;

use stormglass_decoders::secrets::masked;
use stormglass_kernel::internal::ReachedEdges;
use stormglass_machine::internal::{Numbers, without_numbers};
use stormglass_simulator::internal::quotes::quoted;
use stormglass_symbols::portable_path;

/// Number of bytes that are kept of the output before the last step that has any.
const EARLIER: usize = 2048;

/// The kernel keeps only so many bytes of a step's output. Stories and places take the last lines of such a flood.
const FLOOD: (usize, usize) = (64 * 1024, 20);

/// Most characters of each line of a [`gist`].
const LONGEST_LINE: usize = 160;

/// The latest output of a node's processes.
#[derive(Default)]
pub(crate) struct Output {
    text: String,
    /// The position at which the last step with output begins.
    step: usize,
    /// The text is that of a process that has ended, so the next output replaces it.
    pub(crate) is_stale: bool,
    /// The current step has added to the text.
    pub(crate) is_new: bool,
    /// The connection on which the last step has received data of the outside world.
    pub(crate) outside_answer: Option<u32>,
    /// The system calls of the current step, if they are shown.
    pub(crate) calls: Rc<RefCell<String>>,
    /// The lines that the current step has written to `/dev/sdk.jsonl`.
    pub(crate) reports: String,
    /// The edges that the current step has reported.
    pub(crate) edges: ReachedEdges,
    pub(crate) has_completed_set_up: bool,
}

impl Output {
    /// Adds the output of a step that has any.
    pub(crate) fn add(&mut self, printed: &str) {
        if std::mem::take(&mut self.is_stale) {
            self.forget();
        }
        if let Some(excess) = self.text.len().checked_sub(EARLIER) {
            let cut = self.text.ceil_char_boundary(excess);
            self.text.drain(..self.text[cut..].find('\n').map_or(cut, |end| cut + end + 1));
        }
        (self.step, self.is_new) = (self.text.len(), true);
        self.text.push_str(printed);
    }

    /// Adds reports. Returns the output that stands for them: that of a node that is ready, or none.
    pub(crate) fn add_reports(&mut self, reports: String) -> &'static str {
        self.reports += &reports;
        let is_complete = reports.contains("\"antithesis_setup\"");
        self.has_completed_set_up |= is_complete;
        if is_complete { "antithesis_setup\n" } else { "" }
    }

    /// Forgets the output of an earlier process.
    pub(crate) fn forget(&mut self) {
        (self.text, self.step) = (String::new(), 0);
    }

    /// The output of the last step that has any.
    pub(crate) fn of_step(&self) -> &str {
        &self.text[self.step..]
    }

    /// The same, with some lines before it.
    pub(crate) fn latest(&self) -> &str {
        &self.text
    }

    /// Describes a node in a story.
    pub(crate) fn describe(&self) -> String {
        let calls = self.calls.borrow();
        let calls = calls.lines().map(|call| format!("[call: {call}] "));
        (calls.collect::<String>() + &describe(&masked(self.of_step()))).trim_end().to_owned()
    }
}

/// Puts each line in brackets, so that a story does not divide it into fields.
pub fn describe(printed: &str) -> String {
    Vec::from_iter(lines_of(printed).iter().map(|line| quoted(line))).join(" ")
}

/// The lines of an output that are not empty, in a form that is the same on all computers.
pub fn lines_of(printed: &str) -> Vec<String> {
    let plain = without_colours(without_flood(printed));
    let lines = plain.lines().map(str::trim_end).filter(|line| !line.is_empty());
    let portable = |line: &str| -> String {
        line.split_inclusive([' ', '"', '=']).map(portable_path).collect()
    };
    lines.map(portable).collect()
}

/// The output of a step, or the last lines of a [`FLOOD`].
pub(crate) fn without_flood(printed: &str) -> &str {
    let (bytes, lines) = FLOOD;
    let end = (printed.len() >= bytes).then(|| printed.rmatch_indices('\n').nth(lines)).flatten();
    end.map_or(printed, |(end, _)| &printed[end + 1..])
}

/// Adds so many of the last lines to the message with which a program ends. They may name the cause.
pub(crate) fn with_output(message: &str, printed: &str, count: usize) -> String {
    format!("{message} {}", describe(&last_lines(printed, count).join("\n"))).trim_end().to_owned()
}

/// The last two lines of an output that are no frames of a stack trace. Each word with a digit becomes `#`, so that
/// times and identifiers do not distinguish equal messages.
pub(crate) fn gist(output: &str) -> String {
    let (plain, mut lines, mut next) = (without_colours(output), Vec::new(), "");
    for line in plain.lines().rev() {
        // Go indents only the file of a frame, below its function.
        let is_function = next.starts_with('\t') && next.contains(" +0x");
        let is_frame = line.starts_with([' ', '\t']) || line.ends_with(':') || is_function;
        if !is_frame && line.contains(char::is_alphabetic) && lines.len() < 2 {
            lines.insert(0, plain_line(line));
        }
        next = line;
    }
    lines.dedup();
    match plain.trim().lines().last() {
        None => "no output".to_owned(),
        Some(last) if lines.is_empty() => plain_line(last),
        Some(_) => lines.join(" | "),
    }
}

/// Replaces the numbers of a line, and the middle of a long one.
fn plain_line(line: &str) -> String {
    let plain = without_numbers(line.trim().as_bytes(), Numbers::Words);
    let mut letters = Vec::from_iter(plain.chars());
    if letters.len() > LONGEST_LINE {
        letters.splice(LONGEST_LINE / 2..=letters.len() - LONGEST_LINE / 2, ['…']);
    }
    String::from_iter(letters)
}

/// The last line that reports an error. Runtimes indent the stacks and the dumps that follow such a line.
pub(crate) fn last_error(output: &str) -> Option<&str> {
    const SIGNS: [&str; 7] =
        ["error:", "error)", "error [", "exception:", "fatal", "panic:", "refused"];
    let errors = output.lines().filter(|line| {
        let line = line.to_lowercase();
        SIGNS.iter().any(|it| line.contains(it))
    });
    errors.max_by_key(|line| !line.starts_with([' ', '\t']))
}

pub(crate) fn last_lines(text: &str, count: usize) -> Vec<&str> {
    let mut lines: Vec<_> = text.lines().collect();
    lines.split_off(lines.len().saturating_sub(count))
}

/// Removes the control sequences of terminals, each of which ends with a letter.
pub(crate) fn without_colours(text: &str) -> String {
    let mut parts = text.split("\x1b[");
    let first = parts.next();
    let rest = parts.filter_map(|part| part.split_once(|end: char| end.is_ascii_alphabetic()));
    first.into_iter().chain(rest.map(|(_, text)| text)).collect()
}
