//! Finds the parts of a sequence that recur.

use std::ops::Range;

/// Maximum length of a sequence that is recognised when it recurs.
const LONGEST_ROUND: usize = 12;
/// Minimum number of occurrences in a row for which a sequence is folded.
const FEWEST_ROUNDS: usize = 3;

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
