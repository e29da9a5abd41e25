//! Repetitions in a run. A story lists the first occurrence and counts the others.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::log::name::Sort;
use crate::story::causal_chain::Chain;
use crate::trace::entries::{Entry, EntryKind, Place, Trace, Weight};

/// Stories of up to this many entries also list quiet entries that are new.
const WHOLE: usize = 48;
/// Number of last entries for which longer stories do so.
const ENDING: usize = 12;
/// Maximum number of listed entries. Beyond it, those in the middle are left out.
const MOST_LISTED: usize = 2_000;
/// Maximum length of a sequence that is recognised when it recurs.
const LONGEST_ROUND: usize = 12;
/// Minimum number of occurrences in a row for which a sequence is folded.
const FEWEST_ROUNDS: usize = 3;

/// The numbers of the entries that a story lists, in order.
///
/// These are all deviations, the outcomes of operations, the entries of the causal chain, and the
/// first of each kind of relevant entry. Quiet entries are listed if they are new and the run is
/// short or about to end.
pub(crate) fn listed(trace: &Trace, chain: &Chain) -> BTreeSet<usize> {
    let numbers = trace.numbers();
    let ending = match numbers.len() <= WHOLE {
        true => numbers.start,
        false => numbers.end - ENDING,
    };
    let outcomes: BTreeSet<_> = trace.outcomes().collect();
    let mut seen = BTreeSet::new();
    let mut listed: Vec<_> = numbers
        .filter(|number| {
            let entry = trace.entry(*number);
            let is_new =
                outcomes.contains(number) || gist(entry).is_none_or(|gist| seen.insert(gist));
            let matters = entry.weight > Weight::Quiet || *number >= ending && !is_idle(entry);
            matters && is_new || chain.lists(*number)
        })
        .collect();
    if listed.len() > MOST_LISTED {
        let half = MOST_LISTED / 2;
        let middle = half..listed.len() - half;
        let kept = listed.drain(middle).filter(|number| chain.lists(*number)).collect::<Vec<_>>();
        listed.extend(kept);
    }
    listed.into_iter().collect()
}

/// Orders entries for a story with too many: faults and the violation first, then the causal chain from its
/// end, requests, changes of state, and the rest.
pub(crate) fn by_importance(trace: &Trace, chain: &Chain, numbers: BTreeSet<usize>) -> Vec<usize> {
    let violation = trace.violation.as_ref();
    let ends = violation.and_then(|violation| violation.at);
    let begins = ends.and_then(|answer| Some(trace.operation(answer)?.begins));
    let contradicts = violation.map_or(&[][..], |violation| &violation.contradicts);
    let rank = |number: &usize| {
        let entry = trace.entry(*number);
        let is_fault = entry.weight == Weight::Deviates && entry.kind != EntryKind::Request;
        let rank = match entry.kind {
            _ if is_fault || [ends, begins].contains(&Some(*number)) => 0,
            _ if contradicts.contains(number) => 0,
            _ if chain.lists(*number) => 1,
            EntryKind::Request => 2,
            _ if entry.becomes().is_some() => 3,
            _ => 4,
        };
        (rank, std::cmp::Reverse(*number))
    };
    let mut order: Vec<_> = numbers.into_iter().collect();
    order.sort_by_key(rank);
    order
}

/// The features that an entry shares with its repetitions.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Gist<'t> {
    /// An input of this kind changes the node's state in this way.
    Change(Place, &'t str, [Option<&'t str>; 2]),
    /// An input of this kind has effects of these kinds on a node in this state.
    Step(Place, &'t str, Option<&'t str>, &'t [(Sort, String)]),
    /// Any node answers a request of this kind like this, without other effects.
    Answer(&'t str, &'t [String]),
    /// Any client does or receives this.
    Client(&'t str),
    /// This fault affects a message of a node.
    Note(&'t str),
}

/// The gist of an entry; `None` if it is listed every time.
fn gist(entry: &Entry) -> Option<Gist<'_>> {
    if entry.weight == Weight::Deviates || entry.printed().is_some() {
        return None;
    }
    let [before, after] =
        [&entry.before, &entry.after].map(|node| node.as_ref().map(|node| &*node.state));
    match entry.kind {
        EntryKind::Request if entry.effects.len() == 1 && !entry.changes() => {
            Some(Gist::Answer(without_node(&entry.name), &entry.effects))
        }
        EntryKind::Start if entry.cause.is_some() => None,
        EntryKind::Start | EntryKind::Message | EntryKind::Timer | EntryKind::Continue => {
            Some(match before == after {
                true => Gist::Step(entry.place, &entry.name, before, &entry.effect_kinds),
                false => Gist::Change(entry.place, &entry.name, [before, after]),
            })
        }
        EntryKind::Client => Some(Gist::Client(without_node(&entry.text))),
        EntryKind::Note if entry.weight == Weight::Quiet => Some(Gist::Note(&entry.text)),
        EntryKind::Request
        | EntryKind::Note
        | EntryKind::Begin
        | EntryKind::End
        | EntryKind::Crash
        | EntryKind::Heal => None,
    }
}

/// True if an input had no effect.
fn is_idle(entry: &Entry) -> bool {
    matches!(entry.kind, EntryKind::Message | EntryKind::Timer | EntryKind::Continue)
        && entry.effects.is_empty()
        && !entry.changes()
}

/// The name of an entry without its first two words, which are the node or client.
pub(crate) fn without_node(name: &str) -> &str {
    name.splitn(3, ' ').nth(2).unwrap_or(name)
}

/// A part of a sequence that recurs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rounds {
    /// The positions of all occurrences.
    pub(crate) all: Range<usize>,
    /// The positions of the last occurrence.
    pub(crate) last: Range<usize>,
    /// Number of occurrences.
    pub(crate) count: usize,
}

/// Divides a sequence into parts that recur and parts that occur once.
pub(crate) fn rounds<T: PartialEq>(sequence: &[T]) -> Vec<Rounds> {
    let mut parts: Vec<Rounds> = Vec::new();
    let mut begin = 0;
    while begin < sequence.len() {
        let rest = &sequence[begin..];
        let longest = LONGEST_ROUND.min(rest.len() / FEWEST_ROUNDS);
        let counts = (1..=longest).map(|length| {
            let round = &rest[..length];
            (length, rest.chunks(length).take_while(|other| *other == round).count())
        });
        let recurs = counts.filter(|(_, count)| *count >= FEWEST_ROUNDS);
        // Folds as many entries as possible, in the shortest rounds.
        let best =
            recurs.max_by_key(|(length, count)| (length * count, std::cmp::Reverse(*length)));
        let (length, count) = best.unwrap_or((1, 1));
        let end = begin + length * count;
        match parts.last_mut().filter(|part| part.count == 1 && count == 1) {
            Some(once) => (once.all.end, once.last.end) = (end, end),
            None => parts.push(Rounds { all: begin..end, last: end - length..end, count }),
        }
        begin = end;
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each part of a text, with its number of rounds.
    fn folded(text: &str) -> Vec<(&str, usize)> {
        let parts = rounds(text.as_bytes()).into_iter();
        parts.map(|part| (&text[part.last], part.count)).collect()
    }

    #[test]
    fn sequences_that_recur_are_folded_into_their_last_round() {
        assert_eq!(folded("startabcabcabcabcend"), [("start", 1), ("abc", 4), ("end", 1)]);
        assert_eq!(folded("aaaaaaaab"), [("a", 8), ("b", 1)]);
        assert_eq!(folded("xaabaabaab"), [("x", 1), ("aab", 3)]);
        assert_eq!(folded("abababcdcdcd"), [("ab", 3), ("cd", 3)]);
    }

    #[test]
    fn sequences_that_occur_once_or_twice_stay_as_they_are() {
        assert_eq!(folded("abcabcd"), [("abcabcd", 1)]);
        assert_eq!(folded(""), []);
    }
}
