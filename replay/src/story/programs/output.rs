//! Finds the output that programs print only in the failing run.
//!
//! No word marks an error. A line is unusual if the baseline, a similar run that does not fail like this, prints none
//! with the same [`pattern`]. Indented lines belong to the line above them, so a traceback stays whole.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::blame::LikelyCause;
use super::words::pattern;
use crate::text::escape::shown_line;
use crate::text::wrap::{shortened, without_middle};
use crate::trace::entries::{Actor, Entry, EntryKind, Trace, Weight};

/// A longer pause ends a passage.
const PAUSE: Duration = Duration::from_millis(5);
/// The first and last lines that are shown of one stack, of a passage with stacks, and of any other.
const OF_STACK: [usize; 2] = [11, 6];
const OF_TRACEBACK: [usize; 2] = [16, 26];
const OF_OTHERS: [usize; 2] = [2, 3];
/// Most frames of the project that are shown from the middle of a stack.
const MOST_OWN: usize = 3;
/// With at most so many grave faults, each traceback may belong to the failure.
const FEW_FAULTS: usize = 3;
/// The time after a fault in which a traceback counts as its effect.
const AFTERMATH: Duration = Duration::from_secs(1);
/// Most characters of a line.
const LONGEST_LINE: usize = 300;

/// Unusual lines that a node prints in a row.
pub(crate) struct Passage {
    /// The entry that prints the first line.
    pub(crate) step: usize,
    pub(super) lines: Vec<String>,
    /// Number of times that its node prints the like.
    pub(super) times: usize,
    /// It has the form of a traceback: some lines are indented.
    has_stack: bool,
    /// The violating step prints some of it.
    is_last_words: bool,
}

/// A printed line with its entry.
type Line<'t> = (usize, &'t String);

/// The unusual passages of a run, the most telling first. Without a baseline, the run before its first fault is one.
pub(super) fn unusual(trace: &Trace, baseline: Option<&Trace>) -> Vec<Passage> {
    let first = first_deviation(trace);
    let earlier = lines(trace).take_while(|(number, _)| *number < first);
    let usual = baseline.into_iter().flat_map(lines).chain(earlier);
    let usual = BTreeSet::from_iter(usual.map(|(_, line)| pattern(line)));
    let violating = trace.violation.as_ref().and_then(|violation| violation.at);
    let is_unusual =
        |(number, line): &Line| Some(*number) == violating || !usual.contains(&pattern(line));
    let mut nodes = BTreeMap::<Actor, Vec<Line>>::new();
    lines(trace).for_each(|line| nodes.entry(trace.entry(line.0).actor).or_default().push(line));
    let time = |line: &Line| trace.entry(line.0).time;
    let mut passages = BTreeMap::new();
    for (node, lines) in nodes {
        for burst in lines.chunk_by(|one, next| time(next).since(time(one)) <= PAUSE) {
            let Some(passage) = Passage::of(burst, &is_unusual, violating) else { continue };
            if passage.is_unrelated(trace) {
                continue;
            }
            let patterns = BTreeSet::from_iter(passage.lines.iter().map(|line| pattern(line)));
            passages.entry((node, patterns, passage.is_last_words)).or_insert(passage).times += 1;
        }
    }
    let mut passages = Vec::from_iter(passages.into_values());
    passages.sort_by_cached_key(|it| {
        // After a crash a server prints much that is unusual, and harmless.
        let mut earlier = (trace.forgotten..it.step).map(|number| trace.entry(number));
        let actor = trace.entry(it.step).actor;
        let has_crashed = earlier.any(|it| it.kind == EntryKind::Crash && it.actor == actor);
        (!it.is_last_words, !it.has_stack, trace.is_of_check(it.step), has_crashed, it.step)
    });
    passages
}

impl Passage {
    /// True for a traceback that another of many faults has probably caused. Its node has crashed since, or it belongs to
    /// a request, while the violation names other ones.
    fn is_unrelated(&self, trace: &Trace) -> bool {
        let is_among_many = trace.is_crowded() && trace.grave_faults() > FEW_FAULTS;
        let Some(violation) = trace.violation.as_ref().filter(|_| is_among_many && self.has_stack)
        else {
            return false;
        };
        let Entry { actor, owner, .. } = *trace.entry(self.step);
        let named = violation.at.iter().chain(&violation.contradicts);
        let named = Vec::from_iter(named.filter_map(|it| trace.get(*it)?.owner));
        if self.is_last_words
            || self.step >= trace.recovery()
            || owner.is_some_and(|it| named.contains(&it))
        {
            return false;
        }
        let mut later = (self.step..trace.numbers().end).map(|number| trace.entry(number));
        owner.is_some()
            && named.iter().any(|it| !trace.checks.contains(it) && *it < trace.recovery())
            || later.any(|it| it.kind == EntryKind::Crash && it.actor == actor)
    }

    /// The unusual messages among lines that follow each other without a pause.
    fn of(
        burst: &[Line],
        is_unusual: &dyn Fn(&Line) -> bool,
        violating: Option<usize>,
    ) -> Option<Passage> {
        let messages = Vec::from_iter(burst.chunk_by(|_, (_, next)| next.starts_with(' ')));
        let is_new = |nth: usize| messages.get(nth).is_some_and(|it| it.iter().any(is_unusual));
        let is_stack = |nth: usize| messages[nth].len() > 1;
        // Python names the exception below its stack.
        let is_kept = |&nth: &usize| {
            is_new(nth)
                || is_stack(nth) && is_new(nth + 1)
                || nth > 0 && is_stack(nth - 1) && is_new(nth - 1)
        };
        let kept = Vec::from_iter((0..messages.len()).filter(is_kept).map(|nth| messages[nth]));
        let (step, _) = kept.first()?[0];
        let has_stack = kept.iter().any(|message| message.len() > 1);
        let is_last_words = burst.iter().any(|(number, _)| Some(*number) == violating);
        let mut lines = Vec::from_iter(kept.iter().flat_map(|message| {
            let lines = Vec::from_iter(message.iter().map(|(_, it)| shortened(it, LONGEST_LINE)));
            shortened_stack(&lines)
        }));
        lines.dedup();
        let ends = if has_stack || is_last_words { OF_TRACEBACK } else { OF_OTHERS };
        let lines = without_middle(&lines, ends, "more line");
        Some(Passage { step, lines, times: 0, has_stack, is_last_words })
    }
}

/// The ends of a long stack. Frameworks fill both, so the last frames of the project between them are shown, too.
fn shortened_stack(lines: &[String]) -> Vec<String> {
    const PACKAGES: [&str; 3] = ["/site-packages/", "/node_modules/", "/vendor/"];
    let (mut shown, [first, last]) = (without_middle(lines, OF_STACK, "more line"), OF_STACK);
    let is_own =
        |line: &&String| line.contains("/project/") && !PACKAGES.iter().any(|it| line.contains(it));
    if shown.len() < lines.len() {
        let own = Vec::from_iter(lines[first..lines.len() - last].iter().filter(is_own).cloned());
        if !own.is_empty() {
            shown[first] += " among them:";
            shown.splice(first + 1..first + 1, own[own.len().saturating_sub(MOST_OWN)..].to_vec());
        }
    }
    shown
}

/// The printed lines of a run, except those that only underline another.
pub(super) fn lines(trace: &Trace) -> impl Iterator<Item = Line<'_>> {
    let all =
        trace.numbers().flat_map(|it| trace.entry(it).lines.iter().map(move |line| (it, line)));
    all.filter(|(_, line)| !line.trim_matches([' ', '^', '~']).is_empty())
}

/// The step of the first fault, or else the first request, or else the end.
pub(super) fn first_deviation(trace: &Trace) -> usize {
    let deviations = trace.numbers().filter(|it| trace.entry(*it).weight == Weight::Deviates);
    let first = deviations.min_by_key(|it| trace.entry(*it).kind == EntryKind::Client);
    first.map_or(trace.numbers().end, |first| trace.cause(first).unwrap_or(first))
}

/// The most telling passage with a stack in a failing run of programs, as far as this run alone shows. If there are
/// `causes`, it follows one of them or belongs to the failure itself.
pub(super) fn first_traceback(trace: &Trace, causes: &[LikelyCause]) -> Option<Passage> {
    trace.violation.as_ref().filter(|_| trace.of_programs)?;
    let follows_cause = |passage: &Passage| {
        let steps = causes.iter().flat_map(|it| [vec![it.fault], it.steps()].concat());
        let mut times = steps.map(|it| trace.entry(it).time);
        times.any(|it| (it..=it + AFTERMATH).contains(&trace.entry(passage.step).time))
    };
    let fails_last_request = |it: &Passage| trace.entry(it.step).owner > Some(trace.recovery());
    let mut tracebacks = unusual(trace, None).into_iter().filter(|it| it.has_stack);
    tracebacks.find(|it| {
        causes.is_empty() || it.is_last_words || fails_last_request(it) || follows_cause(it)
    })
}

/// A traceback as a section of a story. Empty if there is none.
pub(crate) fn section(trace: &Trace, traceback: Option<&Passage>) -> Vec<String> {
    let Some(&Passage { step, ref lines, .. }) = traceback else { return Vec::new() };
    let head = format!("  {} prints in {}:", trace.entry(step).subject, step + 1);
    let lines = lines.iter().map(|line| shown_line(&format!("    {line}")));
    [String::new(), head].into_iter().chain(lines).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_stack_keeps_the_frames_of_the_project() {
        let mut lines = vec!["/project/venv/site-packages/orm.py".to_owned(); 40];
        assert_eq!(shortened_stack(&lines)[11], "(23 more lines)");
        lines[20] = "/project/forms.py".to_owned();
        assert_eq!(
            shortened_stack(&lines)[11..13],
            ["(23 more lines) among them:", "/project/forms.py"]
        );
    }
}
