//! Mends the reading of a recording, one difference at a time.
//!
//! A recording does not show which of its values the application has made, or which must be unique. A replay does: a
//! value that has changed at its place in an answer must change in the later requests, too. The caller tries each
//! [proposed](Flow::mended) reading, and keeps the one that gets further.

mod evidence;
mod in_mail;

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use self::evidence::Comparison;
pub use self::evidence::Evidence;
use crate::doubts::{Contrast, Doubt};
use crate::expected::Difference;
use crate::flow::{Flow, Step};
use crate::locator::Locator;
use crate::origins::name_of;
use crate::source::Channel;
use crate::template::{Piece, Place, Slot};
use crate::typed::{Typed, acts, typed_values};
use crate::words::{ends_with_any, is_distinctive, is_id, letters, may_be_id_key, noun};

/// A value with so many characters is not equal to another by chance.
pub(crate) const LONG: usize = 6;
/// Most words of one slot, and most proposals of one kind.
const MOST_WORDS: usize = 64;
const MOST_OF_KIND: usize = 5;
/// Most proposals for each step that may have caused a doubt.
const MOST_OF_SUSPECT: usize = 3;
/// In milliseconds. After the first pause, a clock that counts seconds has moved on. The others satisfy guards against spam.
const PAUSES: [u64; 3] = [1_100, 5_100, 15_100];
/// The last words of the keys of numbers that are no ids.
const AMOUNTS: [&str; 7] = ["limit", "offset", "size", "count", "quantity", "qty", "amount"];

/// The differences from the first guess about a flow. It holds no recorded value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading(pub(crate) Vec<Mend>);

/// A later mend of a value overrules an earlier one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mend {
    /// Fresh words get no digit. The simulator takes a word with a digit for an id, and so sees that two replays send the
    /// same kinds of messages. But an application may refuse such a name.
    NoDigits,
    /// The token of the login is no bearer token.
    NoAuthorization,
    /// This read may redirect or not, as a page does that welcomes its first visitor.
    AnySuccess(usize),
    /// This read is repeated until it fits. The user had paused before it, and a replay does not.
    Poll(usize),
    /// This step comes after a pause. The application may need a later time than that of the earlier steps.
    Wait(usize, Duration),
    Fresh(Spot),
    Keep(Spot),
    /// The value comes from this place. An answer is that of `step`.
    Take {
        spot: Spot,
        channel: Channel,
        step: usize,
        locator: Locator,
    },
    /// The scripts of the tested build have this value at that place.
    Built(Locator, String),
}

/// The place of a value in the requests of a recording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Spot {
    pub step: usize,
    slot: usize,
    range: Range<usize>,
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

    fn of_typed(steps: &[Step], Typed { value, step }: &Typed) -> Option<Spot> {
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

    fn is_whole(&self) -> bool {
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

impl Flow {
    /// The readings that may do better than this one, the most probable first.
    ///
    /// Without a failure or a doubt, there is at most one: it replaces the outdated values that the application has tolerated.
    pub fn mended(&self, evidence: &Evidence) -> Vec<Reading> {
        let texts = evidence.texts();
        let comparison =
            self.recording.as_deref().map(|it| Comparison::new(self, it, evidence, &texts));
        let of_scripts = self.plan.sources.iter().filter(|it| it.channel == Channel::Script);
        let built = of_scripts.filter_map(|it| evidence.built(&it.locator));
        let mut all =
            vec![Vec::from_iter(built.chain(comparison.iter().flat_map(Comparison::certain)))];
        if let Some((doubt, comparison)) = evidence.doubt.as_ref().zip(comparison.as_ref()) {
            all.extend(self.against_doubt(doubt, evidence.has_passed, comparison));
        } else if let Some((step, difference)) = &evidence.failure {
            let needy = if let Some(Difference::Missing { needed_by, .. }) = difference {
                (0..*needed_by).find(|it| self.number(*it) == *needed_by).unwrap_or(*step)
            } else {
                *step
            };
            let suspects = BTreeSet::from([*step, needy])
                .into_iter()
                .chain(self.first_deviation(evidence).map(|it| it.0))
                .chain(self.write_before(*step));
            let taken =
                suspects.flat_map(|step| comparison.iter().flat_map(move |it| it.possible(step)));
            let taken = Vec::from_iter(taken.take(2 * MOST_OF_KIND).map(|it| vec![it]));
            let [fresh, kept] = self.other_freshness(*step);
            let (digits, unbound) =
                (self.without_digits(*step), self.without_guesses(*step, needy));
            let is_success = matches!(
                difference,
                Some(Difference::Status { given: ..400, .. } | Difference::Redirect { .. })
            );
            let is_read = self.steps()[*step].is_read() && self.recording.is_some();
            // An item that the recording has not found belongs to an earlier replay.
            let was_missing = self.steps()[*step].expected.status == Some(404);
            let lenient = Vec::from_iter(
                (is_success && is_read && !was_missing).then(|| vec![Mend::AnySuccess(*step)]),
            );
            let may_come = matches!(
                difference,
                Some(Difference::Status { given: 404, .. } | Difference::Missing { .. })
            );
            let patient = Vec::from_iter((may_come && is_read).then(|| vec![Mend::Poll(*step)]));
            let later = self.later_write(*step, &PAUSES);
            // The recording may have lacked a provider that the simulation has.
            let had_failed =
                matches!(difference, Some(Difference::Status { expected: Some(500..), .. }));
            all.extend(match evidence.has_passed {
                true => [taken, patient, fresh, unbound, lenient, later, digits, kept].concat(),
                false if had_failed && !lenient.is_empty() => lenient,
                false => [taken, patient, digits, kept, unbound, later, fresh].concat(),
            });
        }
        let mut readings = Vec::new();
        for mut mends in all {
            mends.retain(|it| !self.reading.0.contains(it));
            let reading = Reading([&self.reading.0[..], &mends].concat());
            if !mends.is_empty() && !readings.contains(&reading) {
                readings.push(reading);
            }
        }
        readings
    }

    pub(crate) fn write_before(&self, step: usize) -> Option<usize> {
        self.steps()[..step].iter().rposition(|it| !it.is_query())
    }

    /// The mends that let the latest write up to a step come after one of these pauses.
    fn later_write(&self, step: usize, pauses: &[u64]) -> Vec<Vec<Mend>> {
        let write = self.write_before(step + 1).filter(|it| *it > 0 && self.recording.is_some());
        let after = |write| {
            pauses.iter().map(move |it| vec![Mend::Wait(write, Duration::from_millis(*it))])
        };
        write.into_iter().flat_map(after).collect()
    }

    /// The key of a recorded id that a step still sends, and the step in whose answer the last replay has another one.
    pub(crate) fn outdated_id(&self, step: usize, evidence: &Evidence) -> Option<(String, usize)> {
        let texts = evidence.texts();
        let comparison = Comparison::new(self, self.recording.as_deref()?, evidence, &texts);
        comparison.possible(step).into_iter().find_map(|mend| {
            let Mend::Take { spot, channel: Channel::Answer, step: from, .. } = mend else {
                return None;
            };
            let word = spot.word(self.steps()).filter(Word::is_literal)?;
            let is_reference =
                matches!(word.slot.place, Place::Path | Place::Query) || may_be_id_key(word.key);
            (is_reference && !ends_with_any(word.key, &AMOUNTS)).then(|| (name_of(word.slot), from))
        })
    }

    /// The mends for a doubted step, and for the writes whose effects its answer shows.
    fn against_doubt(
        &self,
        doubt: &Doubt,
        has_passed: bool,
        comparison: &Comparison,
    ) -> Vec<Vec<Mend>> {
        let (step, typed) = match &doubt.contrast {
            Contrast::Lacks(typed) | Contrast::Keeps(typed) => (doubt.step, Some(typed)),
            _ => (doubt.step, None),
        };
        let write = self.write_before(step);
        let suspects =
            [step].into_iter().chain(write).chain(typed.and_then(|it| self.first_use(it)));
        let mut seen = BTreeSet::new();
        let suspects = Vec::from_iter(suspects.filter(|it| seen.insert(*it)));
        // A longer list shows more texts, which mends nothing.
        let is_no_amount = |mend: &Mend| {
            let Mend::Take { spot, .. } = mend else { return true };
            spot.word(self.steps()).is_none_or(|it| !ends_with_any(it.key, &AMOUNTS))
        };
        let taken = suspects.iter().flat_map(|it| {
            comparison.possible(*it).into_iter().filter(is_no_amount).take(MOST_OF_SUSPECT)
        });
        let taken = Vec::from_iter(taken.map(|it| vec![it]));
        let unbound = Vec::from_iter(suspects.iter().flat_map(|it| self.without_guesses(*it, *it)));
        let [mut fresh, mut kept] = self.other_freshness(step);
        fresh.rotate_right(1);
        // A page shows a recorded text even if only an earlier replay has saved it. A search saves nothing.
        let saved = typed.filter(|it| self.first_use(it).is_some_and(|it| acts(&self.steps()[it])));
        let hides_doubt = |mend: &Mend| {
            let Mend::Keep(spot) = mend else { return false };
            spot.word(self.steps()).zip(saved).is_some_and(|(word, it)| word.text() == it)
        };
        kept.retain(|all| !all.iter().any(hides_doubt));
        let later = self.later_write(step, &PAUSES[..1]);
        match has_passed {
            true if typed.is_some() => [later, taken, fresh, unbound].concat(),
            true => [fresh, later, taken, unbound].concat(),
            false => [later, taken, self.without_digits(step), kept, unbound, fresh].concat(),
        }
    }

    fn without_digits(&self, last: usize) -> Vec<Vec<Mend>> {
        let lacks_digit = |it: &Piece| matches!(it, Piece::Fresh(it) if !it.contains(|it: char| it.is_ascii_digit()));
        let has_new_digit = self.steps()[..=last].iter().flat_map(Step::pieces).any(lacks_digit);
        Vec::from_iter(has_new_digit.then(|| vec![Mend::NoDigits]))
    }

    /// The mends that make further values fresh, and those that keep fresh ones: each by itself, and then those of one step together.
    fn other_freshness(&self, last: usize) -> [Vec<Vec<Mend>>; 2] {
        let Some(recording) = &self.recording else { return Default::default() };
        let fresh = BTreeSet::from_iter(self.plan.typed.iter().map(|it| letters(it)));
        let mut all = typed_values(recording, &recording.documents(), true);
        all.retain(|it| it.step <= last);
        all.sort_by_key(|it| last - it.step);
        [(false, Mend::Fresh as fn(_) -> _), (true, Mend::Keep)].map(|(is_fresh, mend)| {
            let own = all.iter().filter(|it| fresh.contains(&letters(&it.value)) == is_fresh);
            let spots = own.filter_map(|it| Spot::of_typed(self.steps(), it));
            // A segment may be a route, so it is the first to be kept, and the last to become fresh.
            let (segments, fields): (Vec<_>, Vec<_>) = spots.partition(|it| {
                it.word(self.steps()).is_some_and(|it| it.slot.place == Place::Path)
            });
            let together =
                fields.iter().filter(|it| it.step == fields[0].step).cloned().map(mend).collect();
            let spots = if is_fresh { [segments, fields] } else { [fields, segments] };
            let singles = spots.into_iter().flat_map(|it| it.into_iter().take(MOST_OF_KIND));
            singles.map(|it| vec![mend(it)]).chain([together]).collect()
        })
    }

    /// The mends that undo a guess about the values of the step `needy`.
    fn without_guesses(&self, failed: usize, needy: usize) -> Vec<Vec<Mend>> {
        // A write whose answer lacks its id has failed.
        if self.recording.is_none() || failed != needy && !self.steps()[failed].is_read() {
            return Vec::new();
        }
        let is_guess = |word: &Word| match word.slot.pieces[..] {
            [Piece::Taken(source)] if word.is_whole() => match failed == needy {
                true => !is_distinctive(word.text()) && word.slot.place != Place::Header,
                false => self.plan.sources[source].step == failed,
            },
            _ => false,
        };
        let kept =
            words_of(self.steps(), needy).filter(|it| is_guess(&it.1)).map(|it| Mend::Keep(it.0));
        let has_bearer = self
            .recording
            .iter()
            .any(|it| it.steps[needy].headers.len() < self.steps()[needy].headers.len());
        kept.take(MOST_OF_KIND)
            .chain(has_bearer.then_some(Mend::NoAuthorization))
            .map(|it| vec![it])
            .collect()
    }
}
