//! The lines that nodes print. Only another process can read those of state machines, so they join a trace after its run.

use std::collections::BTreeMap;

use stormglass_simulator::internal::quotes::quoted;

use super::entries::{Actor, Entry, Trace, Weight};
use super::words::{as_it_is, clock};
use crate::text::escape::shown_line;
use crate::text::plural::counted;
use crate::text::wrap::without_middle;

/// Most lines that are kept at each end of the output of a step.
const ENDS: usize = 150;

/// The lines of a run, by the number of their step among those of machines.
#[derive(Clone, Debug, Default)]
pub struct Printed(BTreeMap<u64, Vec<String>>);

impl Printed {
    pub(crate) fn add(&mut self, input: u64, line: &str) {
        self.0.entry(input).or_default().push(as_it_is(without_colours(line).trim_end()));
    }

    /// True if no line was printed.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Removes the control sequences of terminals, each of which ends with a letter.
fn without_colours(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let first = parts.next();
    let rest = parts.filter_map(|part| part.split_once(|end: char| end.is_ascii_alphabetic()));
    first.into_iter().chain(rest.map(|(_, text)| text)).collect()
}

impl Entry {
    /// The lines that were printed in this step, each [`quoted`].
    pub(crate) fn printed(&self) -> Option<&str> {
        self.printed.as_deref()
    }

    pub(super) fn set_lines(&mut self, lines: &[String]) {
        if lines.is_empty() {
            return;
        }
        let safe = |line: &String| {
            let text = line.trim_start_matches('\t');
            "    ".repeat(line.len() - text.len()) + &as_it_is(text)
        };
        self.lines = without_middle(lines, [ENDS; 2], "more line").iter().map(safe).collect();
        self.printed = Some(Vec::from_iter(self.lines.iter().map(|line| quoted(line))).join(" "));
        self.weight = self.weight.max(Weight::Matters);
    }
}

impl Trace {
    /// Adds the lines to their steps.
    pub(crate) fn add_printed(&mut self, printed: &Printed) {
        for number in self.numbers() {
            if let Some(entry) = self.get_mut(number)
                && let Some(lines) = printed.0.get(&entry.input)
            {
                entry.set_lines(lines);
            }
        }
    }

    /// A section with the last lines, each with its time, step and node. Empty if there are none.
    pub(crate) fn list_printed(&self, printed: &Printed, most: usize) -> Vec<String> {
        let digits = self.numbers().end.to_string().len().max(2);
        let mut all = Vec::new();
        for number in self.numbers() {
            let entry = self.entry(number);
            if let (Actor::Node(node), Some(lines)) = (entry.actor, printed.0.get(&entry.input)) {
                let head =
                    format!("{:>13}  {:>digits$}  node {node}", clock(entry.time), number + 1);
                all.extend(lines.iter().map(|line| shown_line(&format!("{head}  {line}"))));
            }
        }
        let head = match all.drain(..all.len().saturating_sub(most)).count() {
            _ if all.is_empty() => return all,
            0 => "  printed:".to_owned(),
            earlier => format!("  printed, after {}:", counted(earlier, "earlier line")),
        };
        [String::new(), head].into_iter().chain(all).collect()
    }
}
