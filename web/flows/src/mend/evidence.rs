//! Compares the answers of replays with the recorded ones, to find the places from which requests take their values.

use std::collections::BTreeSet;
use std::sync::Arc;

use stormglass_http::Response;

use super::in_mail;
use crate::document::Document;
use crate::doubts::Doubt;
use crate::expected::{Difference, shows};
use crate::flow::Flow;
use crate::locator::{self, Locator, Offer};
use crate::reading::Mend;
use crate::recording::Recording;
use crate::replay::Replay;
use crate::scripts::{is_built, named_ids};
use crate::source::{Channel, Choice, Source};
use crate::spot::{LONG, Spot, Word, words_of};
use crate::template::{Piece, Place, Slot};
use crate::words::{
    is_distinctive, is_id, is_id_key, is_number, is_password_key, is_random_name, letters,
    may_be_id_key, noun,
};

/// Most places of a value in one answer that are compared.
const MOST_PLACES: usize = 12;

/// The results of some replays of one reading.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// Each replay at its end, with its answers. The one with the failure is the last.
    pub replays: Vec<(Replay, Vec<Response>)>,
    /// The earliest step that has failed, with its difference unless it has got no answer.
    pub failure: Option<(usize, Option<Difference>)>,
    /// A doubt about an earlier step, which is to be mended first.
    pub doubt: Option<Doubt>,
    /// The doubted step, or else the failed step, has succeeded before.
    pub has_passed: bool,
    /// All messages that the application has sent to the outside world.
    pub mail: Vec<Arc<str>>,
    /// The scripts that the answers name, if the flow [needs](Flow::needs_scripts) them.
    pub scripts: Vec<Arc<str>>,
}

impl Evidence {
    pub(super) fn texts(&self) -> Vec<Vec<String>> {
        let texts =
            |all: &[Response]| all.iter().map(|it| stormglass_http::body::text(&it.body)).collect();
        self.replays.iter().map(|it| texts(&it.1)).collect()
    }

    pub(super) fn built(&self, locator: &Locator) -> Option<Mend> {
        let mut found =
            self.scripts.iter().flat_map(|it| locator.find(&Document::plain(&[], it), ""));
        Some(Mend::Built(locator.clone(), found.next()?.value))
    }
}

pub(super) struct Comparison<'c> {
    flow: &'c Flow,
    recording: &'c Recording,
    evidence: &'c Evidence,
    recorded: Vec<Document<'c>>,
    /// The answers of each replay.
    replayed: Vec<Vec<Document<'c>>>,
    /// The messages to the user of the last replay.
    mail: Vec<Document<'c>>,
}

/// A place of a recorded value, at which the last replay has found `value`.
struct Sighting {
    step: usize,
    offer: Offer,
    value: String,
}

impl Sighting {
    fn mend(self, spot: &Spot) -> Mend {
        Mend::Take {
            spot: spot.clone(),
            channel: Channel::Answer,
            step: self.step,
            locator: self.offer.locator,
        }
    }
}

impl<'c> Comparison<'c> {
    pub(super) fn new(
        flow: &'c Flow,
        recording: &'c Recording,
        evidence: &'c Evidence,
        texts: &'c [Vec<String>],
    ) -> Self {
        let documents = |((_, answers), texts): (&'c (Replay, Vec<Response>), &'c Vec<String>)| {
            let all = answers.iter().zip(texts).zip(flow.steps());
            let fitting = all.take_while(|((it, _), step)| {
                step.expected.status.map_or(it.status < 400, |own| own == it.status)
                    || it.status < 300
            });
            fitting.map(|((it, text), _)| Document::of(&it.headers, text)).collect()
        };
        let mail = evidence
            .replays
            .last()
            .into_iter()
            .flat_map(|it| it.0.own_mail(&evidence.mail, &Default::default()));
        let (replayed, mail) = (
            evidence.replays.iter().zip(texts).map(documents).collect(),
            mail.map(Document::of_mail).collect(),
        );
        Self { flow, recording, evidence, recorded: recording.documents(), replayed, mail }
    }

    /// The mends for all values that the application has certainly made anew.
    pub(super) fn certain(&self) -> Vec<Mend> {
        let (steps, mut seen, mut all) = (self.flow.steps(), BTreeSet::new(), Vec::new());
        let (mut covered, mut mended) = (None, BTreeSet::new());
        for (spot, word) in (0..steps.len()).flat_map(|it| words_of(steps, it)) {
            if covered == Some((spot.step, spot.slot))
                || !word.is_literal()
                || mended.contains(&word.identity())
            {
                continue;
            }
            // A later step may mean another item by the same small id.
            let is_small_id = word.range.len() < LONG
                && is_number(word.text())
                && (word.slot.place == Place::Path || may_be_id_key(word.key));
            let field = self.in_form(&spot, &word);
            if !seen.insert((word.identity(), is_small_id.then_some(spot.step))) && field.is_none()
            {
                continue;
            }
            let mends = match field.or_else(|| self.in_answer(&spot, &word)) {
                Some(it) => Vec::from_iter((it.value != word.text()).then(|| it.mend(&spot))),
                None => self
                    .in_link(&spot, &word)
                    .map_or_else(|| self.in_script(&spot, &word), |it| vec![it]),
            };
            if !mends.is_empty() && word.is_whole() {
                covered = Some((spot.step, spot.slot));
            }
            mended.extend((!mends.is_empty()).then(|| word.identity()));
            all.extend(mends);
        }
        all
    }

    /// The field that a browser has sent back, if the latest page with such a field has another value in the replay.
    fn in_form(&self, spot: &Spot, word: &Word) -> Option<Sighting> {
        let Slot { key, place: Place::Body, .. } = word.slot else { return None };
        let is_made = word.text().contains(|it: char| it.is_ascii_digit()) && !is_password_key(key);
        (word.is_whole() && is_made).then_some(())?;
        let has_field = |page: &Document| page.fields.iter().any(|it| it.name == *key);
        let step = self.recorded[..spot.step].iter().rposition(has_field)?;
        let has_no_other = |page: &Document| {
            page.fields.iter().all(|it| it.name != *key || it.value == word.text())
        };
        // Of several values, the user has chosen one.
        has_no_other(&self.recorded[step]).then_some(())?;
        // Most fields of a large form are unchanged, and need no search.
        self.replayed.last()?.get(step).filter(|it| !(has_field(it) && has_no_other(it)))?;
        let offer = Offer { locator: Locator::Field(key.clone()), key: key.clone(), nouns: vec![] };
        self.sighting((step, spot.step), word.text(), offer).filter(|it| it.value != word.text())
    }

    /// The first place of a value in the earlier answers. That of a small number needs a fitting name.
    fn in_answer(&self, spot: &Spot, word: &Word) -> Option<Sighting> {
        if word.range.len() >= LONG || !is_number(word.text()) {
            return self.sightings(spot, word, &|_, _| true).next();
        }
        // The id in a body is that of the item in the path.
        let target = self.flow.steps()[spot.step].target.slots();
        let mut of_target = target.flat_map(Word::all).filter(|_| noun(word.key).is_none());
        let named = of_target.find(|it| it.text() == word.text()).unwrap_or(word.clone());
        let agrees = |step, it: &Offer| self.agrees(&named, step, it);
        let mut all = Vec::from_iter(self.sightings(spot, word, &agrees));
        // A name such as `pid` or `parent_id` does not tell its kind, so it may mean any item that the flow has made.
        if all.is_empty() && may_be_id_key(word.key) {
            all.extend(
                self.sightings(spot, word, &|step, it| {
                    is_id_key(&it.key) || self.is_new_id(step, it)
                }),
            );
            // If a list has the id in all replays, the user has probably chosen a seeded item.
            let is_seeded = all
                .iter()
                .any(|it| self.flow.steps()[it.step].is_query() && it.value == word.text());
            all.retain(|it| !is_seeded && self.is_new_id(it.step, &it.offer));
            all.sort_by_key(|it| spot.step - it.step);
        }
        // A list may still have a small id, which then belongs to an earlier replay.
        all.into_iter().find(|it| it.value != word.text())
    }

    /// True for a bare id in the answer of a write, and for a parameter of its redirect.
    fn is_new_id(&self, step: usize, offer: &Offer) -> bool {
        let is_bare = is_id_key(&offer.key) && noun(&offer.key).is_none();
        !self.recording.exchanges[step].is_read()
            && (is_bare || matches!(offer.locator, Locator::Parameter { in_location: true, .. }))
    }

    /// The mends that would send another value in a step, the most probable first.
    pub(super) fn possible(&self, step: usize) -> Vec<Mend> {
        let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
        for (spot, word) in words_of(self.flow.steps(), step) {
            let sent = match word.slot.pieces[..] {
                _ if word.is_literal() => Some(word.text()),
                [Piece::Taken(source)] if word.is_whole() => {
                    self.evidence.replays.last().and_then(|it| it.0.taken(source))
                }
                [Piece::Csrf] => None,
                _ => continue,
            };
            let sightings =
                self.sightings(&spot, &word, &|_, _| true).filter(|it| Some(&*it.value) != sent);
            let mut sightings =
                Vec::from_iter(sightings.map(|it| (self.rank(step, &word, &it), it)));
            sightings.sort_by_key(|it| it.0);
            sightings.retain(|(_, it)| seen.insert((word.identity(), it.value.clone())));
            all.extend(sightings.into_iter().map(|(rank, it)| (rank, it.mend(&spot))));
            if word.is_literal() && self.is_unexplained(&spot, &word) {
                let places = self.mail.iter().flat_map(|it| in_mail::alike(it, word.text()));
                all.extend(places.map(|it| ((0, 0), from_mail(&spot, it))));
            }
        }
        all.sort_by_key(|it| it.0);
        all.into_iter().map(|it| it.1).collect()
    }

    /// A link to the whole route comes first, then a fitting name, and then a recent answer.
    fn rank(
        &self,
        needed_by: usize,
        word: &Word,
        Sighting { step, offer, .. }: &Sighting,
    ) -> (usize, usize) {
        let is_own_link = offer.locator.fits_route(&self.recording.exchanges[needed_by].target);
        let is_reference = word.slot.place == Place::Path || may_be_id_key(word.key);
        let signs = [
            is_own_link,
            word.range.len() >= LONG || self.agrees(word, *step, offer),
            is_reference,
        ];
        (signs.into_iter().take_while(|it| !it).count(), needed_by - step)
    }

    /// True if the names show that a short value is the one in the answer of a step.
    fn agrees(&self, word: &Word, step: usize, offer: &Offer) -> bool {
        let is_reference =
            may_be_id_key(word.key) || word.slot.value[..word.range.start].ends_with('/');
        let has_kind = noun(word.key).is_some_and(|it| offer.nouns.contains(&it));
        let is_linked = matches!(offer.locator, Locator::Parameter { .. })
            && letters(&offer.key) == letters(word.key);
        // A bare `id` has no kind. It names the user's item if the answer lists that.
        let is_own_item = || {
            ["id", "ids"].contains(&&*letters(word.key))
                && self.flow.plan.typed.iter().any(|it| self.recorded[step].shows(it))
        };
        is_linked
            || may_be_id_key(&offer.key) && (has_kind || is_own_item())
            || is_reference && !word.is_whole() && self.is_new_id(step, offer)
    }

    /// The places of a value in earlier answers that count, the earliest first.
    fn sightings(
        &self,
        spot: &Spot,
        word: &Word,
        counts: &dyn Fn(usize, &Offer) -> bool,
    ) -> impl Iterator<Item = Sighting> {
        let (text, answered) = (word.text(), self.replayed.last().map_or(0, Vec::len));
        let may_be_made = (is_id(text) || text.len() >= 3 && !text.contains(char::is_whitespace))
            && !is_password_key(word.slot.name())
            && !["null", "true", "false"].contains(&text)
            && (!text.starts_with('/') || is_distinctive(text));
        (0..spot.step.min(answered) * usize::from(may_be_made)).flat_map(move |step| {
            let varies = |it: &str| it == text || is_id(it) || shows(it, &self.flow.plan.typed);
            let subject = || self.recording.exchanges[step].subject(&varies);
            let mut offers = locator::offers(&self.recorded[step], text, &subject, &varies);
            offers.dedup_by(|one, other| one.locator == other.locator);
            let in_text = locator::in_text(&self.recorded[step], text, &self.flow.plan.typed)
                .filter_map(Offer::of_text);
            let all = offers
                .into_iter()
                .chain(in_text)
                .filter(move |it| counts(step, it))
                .take(MOST_PLACES);
            all.filter_map(move |it| self.sighting((step, spot.step), text, it))
        })
    }

    fn sighting(
        &self,
        steps @ (step, _): (usize, usize),
        recorded: &str,
        offer: Offer,
    ) -> Option<Sighting> {
        let typed = Vec::from_iter(self.flow.plan.typed.iter().rev().map(String::as_str));
        let source = Source::learn(
            (self.recording, &self.recorded),
            steps,
            offer.locator.clone(),
            recorded,
            &typed,
        );
        let take = |((replay, _), answers): (&(Replay, _), &Vec<Document>)| {
            let old = if let Choice::NewSince { step: it, .. } = source.choice {
                source.all(answers.get(it)?)
            } else {
                Vec::new()
            };
            Some(source.take(answers.get(step)?, |it| replay.fresh(it), &old)?.value)
        };
        let mut values = self.evidence.replays.iter().zip(&self.replayed).rev().map(take);
        let value = values.next()??;
        // `/login` in place of `/home` is no new value, since each replay gets it.
        let is_made = recorded.contains(|it: char| it.is_ascii_digit())
            && (is_id(recorded)
                || matches!(offer.locator, Locator::Field(_) | Locator::Parameter { .. }))
            || is_random_name(recorded)
            || is_distinctive(recorded)
            || value == recorded
            || value.len() == recorded.len() && values.flatten().any(|it| it != value);
        is_made.then_some(Sighting { step, offer, value })
    }

    /// True if no recorded answer has shown a value before its request.
    fn is_unexplained(&self, spot: &Spot, word: &Word) -> bool {
        self.recorded[..spot.step].iter().all(|it| it.occurrences(word.text()).next().is_none())
    }

    fn in_link(&self, spot: &Spot, word: &Word) -> Option<Mend> {
        let (target, last) =
            (&self.recording.exchanges[spot.step].target, self.evidence.failure.as_ref());
        let locator = self.mail.iter().find_map(|it| in_mail::in_link(it, target, word))?;
        let is_new = word.range.len() < LONG || self.is_unexplained(spot, word);
        (spot.step > 0 && is_new && last.is_none_or(|it| spot.step <= it.0))
            .then(|| from_mail(spot, locator))
    }

    /// Finds an id by its name. If the recording lacks that, only one id of the build may have its form.
    fn in_script(&self, spot: &Spot, word: &Word) -> Vec<Mend> {
        let old = word.text();
        let ids =
            self.evidence.scripts.iter().filter(|_| is_built(old)).flat_map(|it| named_ids(it));
        let (ids, name) =
            (BTreeSet::from_iter(ids), self.recording.built.get(old).map(|it| &*it.name));
        let is_kept = ids.iter().any(|it| it.0 == old);
        let has_failed = self.evidence.failure.as_ref().is_some_and(|it| it.0 == spot.step);
        let fits = |&(id, own): &(&str, &str)| match name {
            _ if is_kept => id == old,
            Some(name) => own == name,
            // The two digits before a hash of 40 describe the arguments.
            None => has_failed && id.len() == old.len() && (id.len() != 42 || id[..2] == old[..2]),
        };
        let [(id, name)] = Vec::from_iter(ids.into_iter().filter(fits))[..] else {
            return Vec::new();
        };
        let locator = Locator::Named(name.to_owned());
        let built = Mend::Built(locator.clone(), id.to_owned());
        vec![
            Mend::Take { spot: spot.clone(), channel: Channel::Script, step: spot.step, locator },
            built,
        ]
    }
}

fn from_mail(spot: &Spot, locator: Locator) -> Mend {
    Mend::Take { spot: spot.clone(), channel: Channel::Mail, step: spot.step, locator }
}
