//! The values in the requests of a recording, and their places.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::step::Step;
use crate::template::{Piece, Place, Slot};
use crate::typed::Typed;
use crate::words::{is_id, noun};

/// A value with so many characters is not equal to another by chance.
pub(crate) const LONG: usize = 6;
/// Most words of one slot.
const MOST_WORDS: usize = 64;

/// The place of a value in the requests of a recording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Spot {
    pub step: usize,
    pub(crate) slot: usize,
    pub(crate) range: Range<usize>,
}

/// The value of a slot, or an id inside it.
#[derive(Clone)]
pub(crate) struct Word<'s> {
    pub slot: &'s Slot,
    pub range: Range<usize>,
    /// The key of the slot, or the word before the id.
    pub key: &'s str,
}

impl Spot {
    pub(crate) fn word<'s>(&self, steps: &'s [Step]) -> Option<Word<'s>> {
        let slot = steps.get(self.step)?.slots().nth(self.slot)?;
        slot.value.get(self.range.clone())?;
        let known = Word::all(slot).into_iter().find(|it| it.range == self.range);
        known.or(Some(Word { slot, range: self.range.clone(), key: &slot.key }))
    }

    pub(crate) fn of_typed(steps: &[Step], Typed { value, step }: &Typed) -> Option<Spot> {
        steps[*step].slots().enumerate().find_map(|(slot, it)| {
            it.value.find(value).map(|at| Spot { step: *step, slot, range: at..at + value.len() })
        })
    }
}

impl<'s> Word<'s> {
    pub(crate) fn whole(slot: &'s Slot) -> Self {
        Word { slot, range: 0..slot.value.len(), key: &slot.key }
    }

    pub(crate) fn all(slot: &'s Slot) -> Vec<Self> {
        let (text, mut key, mut at) = (&*slot.value, &*slot.key, 0);
        let mut all = vec![Word::whole(slot)];
        let is_separator = |it: char| !it.is_alphanumeric() && !"-_".contains(it);
        for part in text.split_inclusive(is_separator) {
            let escape = 2 * usize::from(text[..at].ends_with('%'));
            let word = part.trim_end_matches(is_separator).get(escape..).unwrap_or_default();
            let is_date = word.split('-').take(2).map(str::len).eq([4, 2]);
            if is_id(word) && !is_date && word.len() < text.len() && all.len() < MOST_WORDS {
                all.push(Word { slot, range: at + escape..at + escape + word.len(), key });
            } else if !word.is_empty() {
                key = word;
            }
            at += part.len();
        }
        all
    }

    pub(crate) fn text(&self) -> &'s str {
        &self.slot.value[self.range.clone()]
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.range.len() == self.slot.value.len()
    }

    /// Equal for all uses of one value. A short value is the same only under the same name.
    pub(crate) fn identity(&self) -> (&'s str, Option<String>) {
        (self.text(), noun(self.key).filter(|_| self.range.len() < LONG))
    }

    /// True if a replay sends it as it was recorded.
    pub(crate) fn is_literal(&self) -> bool {
        let holds = |it: &Piece| matches!(it, Piece::Text(text) if text.contains(self.text()));
        self.slot.pieces.is_empty() || self.slot.pieces.iter().any(holds)
    }
}

/// The words of a step. Its `Referer` only repeats those of another step.
pub(crate) fn words_of(steps: &[Step], step: usize) -> impl Iterator<Item = (Spot, Word<'_>)> {
    let slots = steps[step]
        .slots()
        .enumerate()
        .filter(|it| it.1.place != Place::Referer && !it.1.value.is_empty());
    slots.flat_map(move |(slot, it)| {
        Word::all(it).into_iter().map(move |it| (Spot { step, slot, range: it.range.clone() }, it))
    })
}
