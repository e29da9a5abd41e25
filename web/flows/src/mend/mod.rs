//! Mends the reading of a recording, one difference at a time.
//!
//! A recording does not show which of its values the application has made, or which must be unique. A replay does: a
//! value that has changed at its place in an answer must change in the later requests, too. The caller tries each
//! [proposed](Flow::mended) reading, and keeps the one that gets further.

mod evidence;
mod in_mail;

use std::collections::BTreeSet;
use std::time::Duration;

use self::evidence::Comparison;
pub use self::evidence::Evidence;
use crate::doubts::{Contrast, Doubt};
use crate::expected::Difference;
use crate::flow::Flow;
use crate::origins::name_of;
use crate::reading::{Mend, Reading};
use crate::source::Channel;
use crate::spot::{Spot, Word, words_of};
use crate::step::Step;
use crate::template::{Piece, Place};
use crate::typed::{acts, typed_values};
use crate::words::{ends_with_any, is_distinctive, letters, may_be_id_key};

/// Most proposals of one kind.
const MOST_OF_KIND: usize = 5;
/// Most proposals for each step that may have caused a doubt.
const MOST_OF_SUSPECT: usize = 3;
/// In milliseconds. After the first pause, a clock that counts seconds has moved on. The others satisfy guards against spam.
const PAUSES: [u64; 3] = [1_100, 5_100, 15_100];
/// The last words of the keys of numbers that are no ids.
const AMOUNTS: [&str; 7] = ["limit", "offset", "size", "count", "quantity", "qty", "amount"];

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
