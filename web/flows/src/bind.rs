//! Decides for each slot of a recording where a replay gets its value.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::cookies::Jar;
use crate::document::Document;
use crate::expected::shows;
use crate::locator::{self, Locator, Offer};
use crate::plan::Plan;
use crate::reading::{Mend, Reading};
use crate::recording::Recording;
use crate::source::{Anchor, Channel, Choice, Source};
use crate::spot::Word;
use crate::template::{Encoding, Piece, Place, Slot, Template};
use crate::typed::{Typed, typed_values};
use crate::words::{
    SHORTEST_INNER, is_csrf_key, is_distinctive, is_id, is_id_key, is_password_key, is_time,
    letters, mentions, noun, occurrences,
};
use crate::{header, url};

struct Binder<'a, 'd> {
    recording: &'a Recording,
    documents: &'a [Document<'d>],
    /// The mends that keep or take a value, each with its first step and its word.
    mends: Vec<(usize, Word<'a>, &'a Mend)>,
    typed: Vec<Typed>,
    /// The step of each typed value, by its letters.
    typed_at: BTreeMap<String, usize>,
    /// The results of [`Binder::varies`].
    variable: RefCell<BTreeMap<String, bool>>,
    /// For each short value, the number of the answers that were searched for it, and their offers with their steps.
    offered: BTreeMap<String, (usize, Vec<(usize, Offer)>)>,
    plan: Plan,
    /// The recorded cookies of each user before the current step.
    jars: BTreeMap<usize, Jar>,
    /// The sources of distinctive values.
    tokens: BTreeMap<String, usize>,
    /// Values that a request has sent before any answer had them. A short one has its key beside it.
    constants: BTreeSet<(String, String)>,
}

pub(crate) fn plan(recording: &Recording, documents: &[Document], reading: &Reading) -> Plan {
    let exchanges = &recording.exchanges;
    let (mut typed, mut mends) = (typed_values(recording, documents, false), Vec::new());
    for mend in &reading.0 {
        let (Mend::Fresh(spot) | Mend::Keep(spot) | Mend::Take { spot, .. }) = mend else {
            continue;
        };
        let Some(word) = spot.word(&recording.steps) else { continue };
        typed.retain(|it| letters(&it.value) != letters(word.text()));
        match mend {
            Mend::Fresh(_) => typed.push(Typed { value: word.text().to_owned(), step: spot.step }),
            _ => mends.push((spot.step, word, mend)),
        }
    }
    typed.sort_by_key(|it| it.step);
    let mut binder = Binder {
        recording,
        documents,
        typed_at: typed.iter().map(|it| (letters(&it.value), it.step)).collect(),
        variable: RefCell::default(),
        offered: BTreeMap::new(),
        mends,
        plan: Plan { typed: typed.iter().map(|t| t.value.clone()).collect(), ..Plan::default() },
        typed,
        jars: BTreeMap::new(),
        tokens: BTreeMap::new(),
        constants: BTreeSet::new(),
    };
    for (index, mut step) in recording.steps.iter().cloned().enumerate() {
        for slot in step.slots_mut().filter(|slot| !slot.value.is_empty()) {
            slot.pieces = binder.pieces(slot, index);
        }
        binder
            .jars
            .entry(step.user)
            .or_default()
            .update(&exchanges[index].target, &exchanges[index].answer_headers);
        if reading.0.contains(&Mend::AnySuccess(index)) {
            (step.expected.status, step.expected.redirect) = (None, None);
        }
        step.expected.is_polled |= reading.0.contains(&Mend::Poll(index));
        for mend in &reading.0 {
            if let &Mend::Wait(own, wait) = mend
                && own == index
            {
                step.wait = wait;
            }
        }
        binder.plan.steps.push(step);
    }
    if !reading.0.contains(&Mend::NoAuthorization) {
        binder.restore_authorization();
    }
    binder.plan
}

impl Binder<'_, '_> {
    fn pieces(&mut self, slot: &Slot, step: usize) -> Vec<Piece> {
        let (value, mended) = (slot.value.as_str(), self.mended(slot, step));
        if !mended.is_empty() {
            return self.inner_pieces(value, step, mended);
        }
        let is_password =
            is_password_key(slot.name()) || self.recording.exchanges[step].is_password_input(slot);
        if is_password && slot.place != Place::Path || slot.place == Place::Name {
            return Vec::new();
        }
        if let Some(piece) = self.cookie(slot, step) {
            return vec![piece];
        }
        // A segment that precedes the typing of an equal word is a route. A query may ask whether a name is free.
        let is_segment = matches!(slot.place, Place::Path | Place::Referer);
        let constant =
            (if is_distinctive(value) { "" } else { &slot.key }.to_owned(), value.to_owned());
        let is_constant = self.constants.contains(&constant);
        let typed_at = self.typed_at.get(&letters(value));
        let is_typed = typed_at.is_some_and(|at| !(is_segment && (*at > step || is_constant)));
        if slot.encoding != Encoding::JsonValue && is_typed {
            return vec![Piece::Fresh(value.to_owned())];
        }
        if let Some((stem, extension)) = url::split_extension(value).filter(|_| is_segment)
            && stem.len() >= SHORTEST_INNER
            && self.typed_at.get(&letters(stem)).is_some_and(|at| *at <= step)
        {
            return vec![Piece::Fresh(stem.to_owned()), Piece::Text(extension.to_owned())];
        }
        // A time also occurs in other places by chance.
        if (is_time(value) || is_constant && is_id_key(slot.name()) && is_id(value))
            && let Some(source) = self.latest_namesake(slot, step)
        {
            return vec![Piece::Taken(source)];
        }
        if !is_constant && let Some(source) = self.source(slot, step) {
            return vec![Piece::Taken(source)];
        }
        if !is_constant && let Some(source) = self.unrecorded_link(slot, step) {
            return vec![Piece::Taken(source)];
        }
        if is_csrf_key(slot.name()) && !is_segment && slot.place != Place::Cookie {
            return vec![Piece::Csrf];
        }
        if slot.place != Place::Referer {
            self.constants.insert(constant);
        }
        if is_segment && !is_distinctive(value) {
            Vec::new()
        } else {
            self.inner_pieces(value, step, Vec::new())
        }
    }

    /// The beginning, the end and the piece of each mended word of a slot.
    fn mended(&mut self, slot: &Slot, needed_by: usize) -> Vec<(usize, usize, Piece)> {
        let mut places = Vec::new();
        for word in if self.mends.is_empty() { Vec::new() } else { Word::all(slot) } {
            let earlier =
                self.mends.iter().filter(|it| it.0 <= needed_by && it.1.text() == word.text());
            let latest =
                earlier.filter(|it| it.1.identity() == word.identity()).max_by_key(|it| it.0);
            let piece = match latest.map(|it| it.2) {
                None => continue,
                Some(&Mend::Take { channel, step, ref locator, .. }) if step <= needed_by => {
                    Piece::Taken(self.source_in(
                        channel,
                        (step, needed_by),
                        locator.clone(),
                        word.text(),
                    ))
                }
                Some(_) => Piece::Text(word.text().to_owned()),
            };
            places.push((word.range.start, word.range.end, piece));
        }
        places
    }

    /// A script has copied a cookie into the request.
    fn cookie(&self, slot: &Slot, step: usize) -> Option<Piece> {
        if slot.place == Place::Cookie || !is_distinctive(&slot.value) {
            return None;
        }
        self.jars.get(&self.recording.steps[step].user)?.all().find_map(|(name, value)| {
            let is_decoded = value != slot.value;
            (!is_decoded || url::decode(value) == slot.value)
                .then(|| Piece::Cookie { name: name.to_owned(), is_decoded })
        })
    }

    /// Replaces the known values inside a longer text, such as a URL or a query of GraphQL.
    fn inner_pieces(
        &mut self,
        text: &str,
        step: usize,
        mut places: Vec<(usize, usize, Piece)>,
    ) -> Vec<Piece> {
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c);
        for word in text.split(is_separator).filter(|word| word.len() >= 16).take(64) {
            let is_constant = self.constants.contains(&(String::new(), word.to_owned()));
            if !is_constant && is_distinctive(word) && !shows(word, &self.plan.typed) {
                self.token_source(word, step);
            }
        }
        let typed = self
            .typed
            .iter()
            .filter(|typed| typed.step <= step && typed.value.len() >= SHORTEST_INNER);
        let known = (typed.map(|typed| (&typed.value, Piece::Fresh(typed.value.clone()))))
            .chain(self.tokens.iter().map(|(value, &source)| (value, Piece::Taken(source))))
            .chain([(&self.recording.exchanges[step].origin, Piece::Origin)]);
        for (value, piece) in known.filter(|(value, _)| value.len() <= text.len()) {
            places.extend(occurrences(text, value).map(|at| (at, at + value.len(), piece.clone())));
        }
        places.sort_by_key(|&(start, end, _)| (start, std::cmp::Reverse(end)));
        let (mut pieces, mut done) = (Vec::new(), 0);
        for (start, end, piece) in places {
            if start >= done {
                pieces.extend([Piece::Text(text[done..start].to_owned()), piece]);
                done = end;
            }
        }
        pieces.extend((done > 0).then(|| Piece::Text(text[done..].to_owned())));
        pieces.retain(|it| *it != Piece::Text(String::new()));
        pieces
    }

    /// Whether a segment of a path may differ between replays.
    fn varies(&self, segment: &str) -> bool {
        let is_known = || {
            shows(segment, &self.plan.typed)
                || self
                    .mends
                    .iter()
                    .any(|it| matches!(it.2, Mend::Take { .. }) && it.1.text() == segment)
        };
        is_id(segment)
            || *self.variable.borrow_mut().entry(segment.to_owned()).or_insert_with(is_known)
    }

    fn offers(&self, step: usize, value: &str) -> Vec<Offer> {
        let varies = |segment: &str| self.varies(segment);
        let subject = || self.recording.exchanges[step].subject(&varies);
        locator::offers(&self.documents[step], value, &subject, &varies)
    }

    /// The first answer that has a distinctive value.
    fn token_source(&mut self, value: &str, needed_by: usize) -> Option<usize> {
        if let Some(&source) = self.tokens.get(value) {
            return Some(source);
        }
        let (step, locator) = (0..needed_by).find_map(|step| {
            let offered = self.offers(step, value).into_iter().next().map(|offer| offer.locator);
            let in_text = || {
                (value.len() >= 12).then(|| {
                    locator::in_text(&self.documents[step], value, &self.plan.typed).next()
                })?
            };
            Some((step, offered.or_else(in_text)?))
        })?;
        let source = self.add_source(step, needed_by, locator, value);
        self.tokens.insert(value.to_owned(), source);
        Some(source)
    }

    fn source(&mut self, slot: &Slot, needed_by: usize) -> Option<usize> {
        let value = slot.value.as_str();
        if is_distinctive(value) {
            return self.token_source(value, needed_by);
        }
        // A short value such as 7 is the same id only where the names agree.
        let is_segment = matches!(slot.place, Place::Path | Place::Referer);
        let is_variable = self.varies(value);
        let is_reference = is_segment || is_id_key(slot.name());
        if !is_variable && !is_reference {
            return None;
        }
        let (searched, mut offers) = self.offered.remove(value).unwrap_or_default();
        for step in searched..needed_by {
            offers.extend(self.offers(step, value).into_iter().map(|offer| (step, offer)));
        }
        self.offered.insert(value.to_owned(), (needed_by, offers));
        let (offers, kind) = (&self.offered[value].1, noun(&slot.key));
        let agrees = |offer: &Offer| {
            let has_kind = kind.as_ref().is_some_and(|kind| offer.nouns.contains(kind));
            let has_name = !is_segment && letters(&offer.key) == letters(slot.name());
            match offer.locator {
                Locator::Field(_) if has_name => is_variable,
                _ if has_name && mentions(&offer.key, &["version", "rev"]) => true,
                _ => is_id_key(&offer.key) && (has_kind || has_name && kind.is_none()),
            }
        };
        let is_new_id = |step: usize, offer: &Offer| {
            !self.recording.exchanges[step].is_read()
                && is_id_key(&offer.key)
                && noun(&offer.key).is_none()
        };
        // A version belongs to the latest answer, and an id to the first.
        let agreeing = match is_reference {
            true => offers.iter().find(|(_, offer)| agrees(offer)),
            false => offers.iter().rfind(|(_, offer)| agrees(offer)),
        };
        let is_weak = is_reference && is_variable && slot.place != Place::Referer;
        let weak = || offers.iter().rfind(|(step, offer)| is_weak && is_new_id(*step, offer));
        let (step, offer) = agreeing.or_else(weak)?;
        Some(self.add_source(*step, needed_by, offer.locator.clone(), value))
    }

    /// The path of a step, with `None` for each segment that may differ between replays.
    fn route(&self, step: usize) -> Vec<Option<String>> {
        let segments = url::segments(&self.recording.exchanges[step].target);
        segments.into_iter().map(|s| (!self.varies(&s)).then_some(s)).collect()
    }

    /// The latest form that has a value under its name, or for a time also the latest JSON. A script may have sent the
    /// value before, from an unknown place.
    fn latest_namesake(&mut self, slot: &Slot, needed_by: usize) -> Option<usize> {
        // `parent.name` fits better than `name` alone.
        let place = |page: &Document, needs_parent: bool| {
            let places = page.places_of(&slot.value).filter(|_| slot.place == Place::Body)?;
            let is_field = places.fields.iter().any(|nth| page.fields[*nth].name == slot.key);
            let mut leaves = places.leaves.iter().map(|nth| &page.leaves[*nth]);
            let leaf = leaves.find(|it| {
                it.key() == slot.name()
                    && !is_id_key(it.key())
                    && (!needs_parent || it.long_key() == slot.key)
            });
            (is_field.then(|| Locator::Field(slot.key.clone())))
                .or(leaf.map(|it| Locator::Json(it.path.clone())))
        };
        let latest = |needs_parent| {
            (0..needed_by)
                .rev()
                .find_map(|it| Some((it, place(&self.documents[it], needs_parent)?)))
        };
        let (step, locator) =
            slot.key.contains('.').then(|| latest(true)).flatten().or_else(|| latest(false))?;
        Some(self.add_source(step, needed_by, locator, &slot.value))
    }

    fn add_source(
        &mut self,
        step: usize,
        needed_by: usize,
        locator: Locator,
        value: &str,
    ) -> usize {
        self.source_in(Channel::Answer, (step, needed_by), locator, value)
    }

    fn source_in(
        &mut self,
        channel: Channel,
        steps @ (step, _): (usize, usize),
        locator: Locator,
        value: &str,
    ) -> usize {
        let is_same = |s: &Source| s.step == step && s.locator == locator && s.recorded == value;
        if let Some(index) = self.plan.sources.iter().position(is_same) {
            return index;
        }
        let typed = self.typed.iter().rev().filter(|typed| typed.step <= step);
        let typed: Vec<&str> = typed.map(|typed| typed.value.as_str()).collect();
        self.plan.sources.push(match channel {
            Channel::Answer => {
                Source::learn((self.recording, self.documents), steps, locator, value, &typed)
            }
            _ => Source::first(channel, steps, locator, value),
        });
        self.plan.sources.len() - 1
    }

    /// A browser drops the content of pages that the user has left. An id in a path probably came from such a page.
    fn unrecorded_link(&mut self, slot: &Slot, needed_by: usize) -> Option<usize> {
        if slot.place != Place::Path || !is_id(&slot.value) {
            return None;
        }
        let exchanges = &self.recording.exchanges;
        let segments = url::segments(&exchanges[needed_by].target);
        let index = segments.iter().position(|segment| *segment == slot.value)?;
        // A later use of the id has the same segments before it.
        let route = self.route(needed_by);
        let has_id = |source: &Source| {
            source.recorded == slot.value
                && matches!(&source.locator, Locator::Segment { route: old, .. } if old.starts_with(&route[..=index]))
        };
        if let Some(source) = self.plan.sources.iter().position(has_id) {
            return Some(source);
        }
        let step = exchanges[..needed_by].iter().rposition(|page| {
            page.status == 200 && page.answer_type.contains("html") && page.answer.is_empty()
        })?;
        let typed = self.typed.iter().filter(|typed| typed.step <= step);
        let choice = Choice::Unrecorded(typed.map(|typed| Anchor::fresh(&typed.value)).collect());
        let (locator, recorded) =
            (Locator::Segment { in_location: false, route, index }, slot.value.clone());
        if is_distinctive(&recorded) {
            self.tokens.insert(recorded.clone(), self.plan.sources.len());
        }
        self.plan.sources.push(Source {
            channel: Channel::Answer,
            step,
            needed_by,
            locator,
            recorded,
            choice,
        });
        Some(self.plan.sources.len() - 1)
    }

    /// Chrome removes the header `Authorization` from a recording, but not the token from the answer to the login.
    fn restore_authorization(&mut self) {
        let exchanges = &self.recording.exchanges;
        let shows_any = |name| exchanges.iter().any(|e| header(&e.headers, name).is_some());
        if shows_any("authorization") || shows_any("cookie") {
            return;
        }
        let mut token: Option<Template> = None;
        for (index, document) in self.documents.iter().enumerate() {
            if let Some(token) = &token {
                self.plan.steps[index].headers.push(("Authorization".into(), token.clone()));
            }
            let names = ["accesstoken", "token", "jwt", "access", "authtoken"];
            let issued = document.leaves.iter().find(|leaf| {
                names.contains(&letters(leaf.key()).as_str())
                    && is_distinctive(&leaf.value)
                    && !self.tokens.contains_key(&leaf.value)
            });
            let is_login = self.plan.steps[index].body.slots().any(|s| is_password_key(s.name()));
            if let Some(leaf) = issued.filter(|_| is_login && index + 1 < exchanges.len()) {
                let source = self.add_source(
                    index,
                    index + 1,
                    Locator::Json(leaf.path.clone()),
                    &leaf.value,
                );
                let mut bearer = crate::recording::header_template("Authorization", "Bearer token");
                bearer.slots_mut().for_each(|slot| slot.pieces = vec![Piece::Taken(source)]);
                token = Some(bearer);
            }
        }
    }
}
