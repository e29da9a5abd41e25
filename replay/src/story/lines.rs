//! A run as text.

use std::collections::BTreeSet;

use stormglass_machine::{NodeId, Time};

use crate::story::causal_chain::{CausalChain, Hop, LeadsTo, Path};
use crate::story::decisive::describe;
use crate::story::omitted::omitted;
use crate::story::programs::analysis::Analysis;
use crate::story::programs::blame::LikelyCause;
use crate::story::programs::{self, output};
use crate::story::repetition::{by_importance, listed};
use crate::story::stored::numbered;
use crate::text::escape::shown_line;
use crate::text::wrap::{ending, shortened, wrap};
use crate::trace::entries::{
    Delivery, Entry, EntryKind, Lasting, Note, Snapshot, Span, Trace, Weight,
};
use crate::trace::words::clock;

/// Width of the stories in logs.
const WIDTH: usize = 112;
/// Minimum width of a column that is wrapped.
const NARROWEST: usize = 40;
/// Maximum number of characters for the text of an entry and for its effects, in lines of the usual
/// width.
const LONGEST_TEXT: usize = 100;
const LONGEST_EFFECTS: usize = 200;
/// Beside a picture, longer texts lose the names of their fields.
const LONGEST_NAMED: usize = 48;
/// Maximum number of nodes and of causal paths at the end of a story.
const MOST_NODES: usize = 32;
const MOST_PATHS: usize = 12;
/// Maximum number of lines of a story, unless it is printed in full.
const MOST_LINES: usize = 40;
/// The story of programs has room for so many steps beside its outages and its violation.
const LEAST_OTHERS: usize = 20;
/// The same limits if there would be more lines, and that of further lines about the violation.
const MOST_BRIEF_NODES: usize = 7;
const MOST_BRIEF_PATHS: usize = 3;
const MOST_DETAIL: usize = 10;

/// Width and detail of a story. The default is the form of the stories in logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Form {
    /// Width at which lines are wrapped, except for descriptions of violations. The rest of a line
    /// is indented by up to four columns more.
    pub width: usize,
    /// Prints long values in full.
    pub full: bool,
}

impl Default for Form {
    fn default() -> Form {
        Form { width: WIDTH, full: false }
    }
}

impl Form {
    /// The space to the right of a margin.
    fn room(self, margin: usize) -> usize {
        self.width.saturating_sub(margin).max(NARROWEST)
    }

    /// Cuts a text after a word if it is too long for this form. `most` is the limit at the usual
    /// width; wider lines have room for more.
    fn shortened(self, text: &str, most: usize) -> String {
        match self.full {
            true => text.to_owned(),
            false => shortened(text, most * self.width.max(WIDTH) / WIDTH),
        }
    }
}

/// The lines of the story of a run that has not ended.
pub(crate) fn so_far(trace: &Trace) -> Vec<String> {
    let mut lines = Lines::new(trace, Form::default());
    lines.entries(&listed(trace, &CausalChain::of(trace, &Analysis::of(trace))));
    lines.nodes("states so far");
    lines.finish()
}

/// The lines of the story of a run that has ended. If there would be too many, lists only the most important
/// entries, each on one line.
pub(crate) fn render(trace: &Trace, form: Form) -> Vec<String> {
    render_without(trace, &[], form)
}

/// The lines of a story whose causal chain leaves out the `irrelevant` steps.
pub(crate) fn render_without(trace: &Trace, irrelevant: &[usize], form: Form) -> Vec<String> {
    let analysis @ Analysis { causes, traceback } = &Analysis::of(trace);
    let chain = &CausalChain::without(trace, analysis, irrelevant);
    let evidence = BTreeSet::from_iter(causes.iter().flat_map(LikelyCause::steps));
    let all = &listed(trace, chain) | &evidence;
    let whole = written(Lines::new(trace, form), (chain, causes), &all);
    if form.full {
        return whole;
    } else if whole.len() <= MOST_LINES {
        return [whole, output::section(trace, traceback.as_ref())].concat();
    }
    // No story leaves out an outage.
    let outages = BTreeSet::from_iter(trace.numbers().filter(|it| trace.entry(*it).is_outage));
    let order = by_importance(trace, (analysis, chain, &evidence), &all - &outages);
    let with = |count: usize| {
        let lines = Lines { is_brief: true, ..Lines::new(trace, form) };
        written(lines, (chain, causes), &order[..count].iter().chain(&outages).copied().collect())
    };
    let limit = match trace.of_programs {
        true => MOST_LINES.max(with(0).len() + LEAST_OTHERS),
        false => MOST_LINES,
    };
    // Each takes a line.
    let counts: Vec<_> = (0..=order.len().min(MOST_LINES)).collect();
    let most = counts.partition_point(|count| with(*count).len() <= limit);
    [with(most.saturating_sub(1)), output::section(trace, traceback.as_ref())].concat()
}

/// Writes a story that lists these entries.
fn written(
    mut lines: Lines<'_>,
    (chain, causes): (&CausalChain, &[LikelyCause]),
    listed: &BTreeSet<usize>,
) -> Vec<String> {
    let trace = lines.trace;
    lines.entries(listed);
    let Some(violation) = &trace.violation else {
        lines.put(trace.end, None, "the run ends; all properties held");
        return lines.finish();
    };
    let [first, others @ ..] = &violation.detail[..] else { unreachable!("there is a line") };
    let violated = format!("VIOLATED: {}: {first}", trace.headline().unwrap_or_default());
    lines.whole(|lines| lines.put(trace.end, None, &violated));
    if let Some(answer) = violation.at
        && let Some(operation) = trace.operation(answer)
        && !trace.is_of_check(answer)
    {
        let (asked, answered) = (operation.begins + 1, answer + 1);
        // The answer that accepts a job is right, even if the job is lost later.
        let role = if trace.of_manifest { "answer in question" } else { "wrong answer" };
        lines.below(&format!("{answered} is the {role}; {asked} is the request"));
    }
    // These lines may be a drawing, and are not wrapped.
    let margin = lines.margin();
    let most = if lines.is_brief { MOST_DETAIL } else { usize::MAX };
    let others = others.iter().take(most);
    lines.all.extend(others.map(|line| format!("{:margin$}{line}", "").trim_end().to_owned()));
    lines.whole(|lines| trace.dead_connections.iter().for_each(|wait| lines.below(wait)));
    lines.nodes("final states");
    lines.likely_causes(causes);
    // One line of a program's chain has only the last packets of a check.
    if causes.is_empty() || !lines.is_brief {
        lines.chain(chain);
    }
    lines.finish()
}

/// The lines of a story, while they are written.
struct Lines<'t> {
    trace: &'t Trace,
    form: Form,
    /// Each entry takes one line, and quiet entries are left out silently: the numbers show it.
    is_brief: bool,
    /// Width of entry numbers.
    digits: usize,
    all: Vec<String>,
}

impl<'t> Lines<'t> {
    fn new(trace: &'t Trace, form: Form) -> Self {
        let digits = trace.numbers().end.to_string().len().max(2);
        Lines { trace, form, is_brief: false, digits, all: Vec::new() }
    }

    /// The lines, safe to print: states, kinds and the names of properties are texts of the user.
    fn finish(self) -> Vec<String> {
        self.all.iter().map(|line| shown_line(line)).collect()
    }

    /// The column in which texts begin.
    fn margin(&self) -> usize {
        15 + self.digits + 2
    }

    fn put(&mut self, time: Time, number: Option<usize>, text: &str) {
        let number = number.map(|number| (number + 1).to_string()).unwrap_or_default();
        let head = format!("{:>13}  {number:>digits$}  ", clock(time), digits = self.digits);
        self.wrapped(&head, text);
    }

    /// Adds texts that are never cut off.
    fn whole(&mut self, add: impl FnOnce(&mut Self)) {
        let is_brief = std::mem::take(&mut self.is_brief);
        add(self);
        self.is_brief = is_brief;
    }

    /// Adds a line without time and number.
    fn below(&mut self, text: &str) {
        self.wrapped(&" ".repeat(self.margin()), text);
    }

    fn wrapped(&mut self, head: &str, text: &str) {
        let margin = self.margin();
        for (nth, line) in self.wrap(text, margin).into_iter().enumerate() {
            let line = match nth {
                0 => format!("{head}{line}"),
                _ => format!("{:>margin$}    {line}", ""),
            };
            self.all.push(line.trim_end().to_owned());
        }
    }

    /// Breaks a text into lines, or cuts it off if it may have only one.
    fn wrap(&self, text: &str, margin: usize) -> Vec<String> {
        let room = self.form.room(margin);
        match self.is_brief && text.chars().count() > room {
            true => vec![shortened(text, room.saturating_sub(2))],
            false => wrap(text, room),
        }
    }

    fn entries(&mut self, listed: &BTreeSet<usize>) {
        let trace = self.trace;
        if let Some(noise) = trace.noise().filter(|_| self.is_brief) {
            self.whole(|lines| lines.below(&format!("(not listed: {noise})")));
        }
        trace.early_outages.iter().for_each(|(time, text)| self.put(*time, None, text));
        if trace.forgotten > 0 {
            self.below(&format!("(the first {} steps are not listed)", trace.forgotten));
        }
        let mut omitted = Vec::new();
        for number in trace.numbers() {
            let entry = trace.entry(number);
            if listed.contains(&number) {
                self.omitted(&mut omitted);
                let text = match self.is_brief && entry.is_step() {
                    true if trace.of_manifest => programs::words::describe(trace, number),
                    true => describe(entry),
                    false => sentence(trace, entry, self.form),
                };
                let put = |lines: &mut Self| lines.put(entry.time, Some(number), &text);
                // The files that a crash loses are at the end of its sentence.
                if entry.is_outage {
                    self.whole(put)
                } else {
                    put(self)
                }
                if has_lines_below(entry, self.form) {
                    let margin = self.margin() + 4;
                    self.all
                        .extend(entry.lines.iter().map(|line| format!("{:margin$}| {line}", "")));
                }
            } else {
                omitted.push(entry);
            }
        }
        self.omitted(&mut omitted);
    }

    fn omitted(&mut self, entries: &mut Vec<&Entry>) {
        // Changes of state and faults are counted, but no retries and answers.
        let counts = |entry: &&Entry| entry.becomes().is_some() || entry.weight == Weight::Deviates;
        if self.is_brief && (self.trace.of_manifest || !entries.iter().any(counts)) {
            entries.clear();
        }
        if !entries.is_empty() {
            self.below(&format!("({})", omitted(self.trace, entries)));
            entries.clear();
        }
    }

    /// The state of every node.
    fn nodes(&mut self, when: &str) {
        let last = &self.trace.last;
        if last.is_empty() || self.trace.of_manifest {
            return;
        }
        self.all.push(String::new());
        self.all.push(format!("  {when}:"));
        let width = |node| Snapshot::texts_or_down(node)[0].chars().count();
        let widest = last.iter().map(width).max().unwrap_or_default();
        let digits = (last.len() - 1).to_string().len();
        let most = if self.is_brief { MOST_BRIEF_NODES } else { MOST_NODES };
        for (node, snapshot) in last.iter().enumerate().take(most) {
            let [state, description] = Snapshot::texts_or_down(snapshot);
            let name = self.trace.names.get(NodeId(node as u32));
            let name = name.map_or_else(|| format!("node {node:>digits$}"), str::to_owned);
            let head = format!("    {name}  {state:widest$}  ");
            for (nth, line) in self.wrap(description, head.chars().count()).into_iter().enumerate()
            {
                let head = if nth == 0 { head.clone() } else { " ".repeat(head.chars().count()) };
                self.all.push(format!("{head}{line}").trim_end().to_owned());
            }
        }
        if last.len() > most {
            self.all.push(format!("    and {} more nodes", last.len() - most));
        }
    }

    fn likely_causes(&mut self, causes: &[LikelyCause]) {
        if !causes.is_empty() {
            self.all.extend([String::new(), "  likely causes, by this run alone:".to_owned()]);
        }
        for cause in causes {
            let fault = numbered(self.trace, cause.fault, &self.trace.entry(cause.fault).text);
            for (indent, text) in [(4, fault), (8, cause.reason(self.trace))] {
                let lines = wrap(&text, self.form.room(8));
                self.all.extend(lines.iter().map(|line| format!("{:indent$}{line}", "")));
            }
        }
    }

    /// The causal chain of the violation.
    fn chain(&mut self, chain: &CausalChain) {
        if chain.paths.is_empty() {
            return;
        }
        self.all.push(String::new());
        self.all.push("  causal chain:".to_owned());
        let most = if self.is_brief { MOST_BRIEF_PATHS } else { MOST_PATHS };
        for path in chain.paths.iter().take(most) {
            let mut text = path_text(self.trace, path) + &leads_to(self.trace, path.leads_to);
            if self.is_brief {
                text = ending(&text, self.form.room(8));
            }
            for (nth, line) in wrap(&text, self.form.room(8)).into_iter().enumerate() {
                let indent = if nth == 0 { 4 } else { 8 };
                self.all.push(format!("{:indent$}{line}", ""));
            }
        }
        let more = chain.paths.len().saturating_sub(most);
        if more > 0 || chain.cut_short {
            self.all.push("    (earlier causes are not listed)".to_owned());
        }
    }
}

/// An entry with its cause, the new state of its node, and its effects.
pub(crate) fn sentence(trace: &Trace, entry: &Entry, form: Form) -> String {
    let mut text = match entry.kind {
        // The description of a fault family may end with its place in the code.
        EntryKind::Note if entry.note == Some(Note::Family) => format!("    {}", entry.text),
        EntryKind::Crash if entry.is_outage => entry.text.clone(),
        EntryKind::Note => format!("    {}", form.shortened(&entry.text, LONGEST_TEXT)),
        _ => form.shortened(&entry.text, LONGEST_TEXT),
    };
    if let Some(cause) = entry.cause.filter(|_| entry.kind != EntryKind::Note) {
        text.push_str(&format!(" ({} {})", cause.relation.text(), cause.number + 1));
    }
    text + &outcome(trace, entry, form)
}

/// A shorter sentence for the narrow column beside a picture, which shows the cause.
pub(crate) fn caption(trace: &Trace, number: usize) -> String {
    if trace.of_programs {
        return programs::words::caption(trace, number);
    }
    let entry = trace.entry(number);
    let text = match entry.brief.chars().nth(LONGEST_NAMED) {
        Some(_) => &without_names(&entry.brief),
        None => &entry.brief,
    };
    shortened(text, LONGEST_TEXT) + &outcome(trace, entry, Form::default())
}

/// Removes the names of fields.
fn without_names(text: &str) -> String {
    let Some((before, fields)) = text.split_once("{ ") else { return text.to_owned() };
    let is_name = |word: &&str| {
        let name = word.strip_suffix(':').unwrap_or_default();
        name.starts_with(|letter: char| letter.is_ascii_lowercase())
            && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    };
    let values: Vec<_> = fields.split(' ').filter(|word| !is_name(word)).collect();
    format!("{before}{{ {}", values.join(" "))
}

/// True if the output of a step keeps its lines, as a traceback needs.
fn has_lines_below(entry: &Entry, form: Form) -> bool {
    form.full && entry.lines.len() > 1
}

/// The new state of the node, and the effects.
fn outcome(trace: &Trace, entry: &Entry, form: Form) -> String {
    let mut text = String::new();
    if let Some(state) = entry.becomes() {
        text.push_str(&format!(" — becomes {state}"));
    }
    if let Some(printed) = entry.printed().filter(|_| !has_lines_below(entry, form)) {
        text.push_str(&format!(" {}", form.shortened(printed, LONGEST_EFFECTS)));
    }
    // The summary of a program's step has full values, and lacks only the records of the disk.
    let effects = if form.full && !trace.of_programs { &entry.effects } else { &entry.summary };
    if !effects.is_empty() {
        let effects = form.shortened(&effects.join("; "), LONGEST_EFFECTS);
        text.push_str(&format!(" → {effects}"));
    }
    text
}

/// The end of a causal path.
pub(crate) fn leads_to(trace: &Trace, end: LeadsTo) -> String {
    match end {
        LeadsTo::Violation => " → VIOLATED".to_owned(),
        LeadsTo::State(number) => {
            format!(" → state of {} in {}", trace.entry(number).subject, number + 1)
        }
        LeadsTo::Output => " → prints the lines below".to_owned(),
        LeadsTo::Contradiction(answer) => format!(" → contradicts {}", answer + 1),
        LeadsTo::Nothing => String::new(),
    }
}

/// The entries of a causal path by number and name.
fn path_text(trace: &Trace, path: &Path) -> String {
    let name = |number: &usize| trace.entry(*number).name.as_str();
    let mut parts: Vec<String> = Vec::new();
    let mut before = None;
    for hop in &path.hops {
        match hop {
            // Equal names in a row are printed once.
            Hop::Entry(number) if before == Some(name(number)) => {
                let last = parts.last_mut().expect("there is one before");
                let end = last.len() - name(number).len() - 1;
                last.insert_str(end, &format!(", {}", number + 1));
            }
            Hop::Entry(number) => parts.push(format!("{} {}", number + 1, name(number))),
            Hop::Rounds { since, last, .. }
                if last.iter().all(|only| name(only) == name(since)) =>
            {
                let only = last.last().expect("a round has entries");
                parts.push(format!("{} … {} {}", since + 1, only + 1, name(only)));
            }
            Hop::Rounds { count, since, last } => {
                let last = last.iter().map(|number| format!("{} {}", number + 1, name(number)));
                let last = last.collect::<Vec<_>>().join(" → ");
                parts.push(format!(
                    "[{last}] (the last of {count} such rounds, since {})",
                    since + 1
                ));
            }
            Hop::LeftOut(count) => parts.push(format!("({count} more)")),
        }
        before = match hop {
            Hop::Entry(number) => Some(name(number)),
            Hop::Rounds { .. } | Hop::LeftOut(_) => None,
        };
    }
    let mut text = parts.join(" → ");
    if let [only] = path.entries[..] {
        text.push_str(&messages_cut_off(trace, only));
    }
    text
}

/// The messages that were lost if this entry is a cut.
fn messages_cut_off(trace: &Trace, number: usize) -> String {
    let is_it = |span: &&Span| span.from == number && span.state == Lasting::Cut;
    let Some(span) = trace.spans.iter().find(is_it) else { return String::new() };
    let during = number..=span.to.unwrap_or(usize::MAX);
    let lost = trace.messages.iter().filter(|message| message.delivery == Delivery::CutOff);
    let lost: Vec<_> =
        lost.map(|message| message.sent).filter(|sent| during.contains(sent)).collect();
    match &lost[..] {
        [] => String::new(),
        [one] => format!(" → a message of {} is cut off", one + 1),
        [first, .., last] => {
            format!(" → {} messages of {} to {} are cut off", lost.len(), first + 1, last + 1)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_fields_are_removed() {
        let asked =
            "node 1 is asked: Command { command: Add { key: 3, at_most: 23 }, session: None }";
        assert_eq!(without_names(asked), "node 1 is asked: Command { Add { 3, 23 }, None }");
        assert_eq!(without_names("node 1 is asked: Get"), "node 1 is asked: Get");
    }
}
