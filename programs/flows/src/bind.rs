//! Decides for each slot of a recording where a replay gets its value.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::cookies::Jar;
use crate::document::Document;
use crate::expected::shows;
use crate::flow::Step;
use crate::locator::{self, Locator, Offer};
use crate::recording::Recording;
use crate::source::{Choice, Source};
use crate::template::{Encoding, Piece, Place, Slot, Template};
use crate::typed::{Freshness, SHORTEST_INNER, Typed, typed_values};
use crate::words::{
    is_distinctive, is_id, is_id_key, is_password_key, letters, mentions, noun, occurrences,
};
use crate::{csrf, header, url};

/// An answer to each question that a recording leaves open.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Guess {
    pub freshness: Freshness,
    pub doubts_account: bool,
    /// Whether to act on weak hints: equal ids under unrelated names, a token that no request shows, and
    /// links in a page that the recording lacks.
    pub is_bold: bool,
    /// Whether a word of a path is an id if a write has brought it up, as the code of a short link is.
    pub takes_words: bool,
    /// Whether a small id comes from the latest link to the whole path. In a new database, all kinds of ids are 1.
    pub follows_links: bool,
}

impl Guess {
    const fn new(freshness: Freshness, doubts_account: bool, is_bold: bool) -> Self {
        Self { freshness, doubts_account, is_bold, takes_words: false, follows_links: false }
    }

    /// The most probable first.
    pub(crate) const ALL: [Self; 9] = [
        Self::new(Freshness::Names, false, true),
        Self::new(Freshness::Names, true, true),
        Self::new(Freshness::Names, false, false),
        Self::new(Freshness::Texts, false, true),
        Self::new(Freshness::Accounts, false, true),
        Self::new(Freshness::Keys, false, false),
        Self { takes_words: true, ..Self::new(Freshness::Names, false, true) },
        Self::new(Freshness::Urls, false, true),
        Self { follows_links: true, ..Self::new(Freshness::Names, false, true) },
    ];
}

/// The steps of a flow, and the origins of their variable values.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Plan {
    pub steps: Vec<Step>,
    pub sources: Vec<Source>,
    /// The recorded values that are fresh in a replay.
    pub typed: Vec<String>,
}

struct Binder<'a, 'd> {
    recording: &'a Recording,
    documents: &'a [Document<'d>],
    guess: Guess,
    /// The ids that look like words.
    codes: Vec<String>,
    typed: Vec<Typed>,
    /// The step of each typed value, by its letters.
    typed_at: BTreeMap<String, usize>,
    /// The results of [`Binder::varies`].
    variable: RefCell<BTreeMap<String, bool>>,
    /// For each short value, the number of the answers that were searched for it, and their offers with their steps.
    offered: BTreeMap<String, (usize, Vec<(usize, Offer)>)>,
    plan: Plan,
    /// The recorded cookies before the current step.
    jar: Jar,
    /// The sources of distinctive values.
    tokens: BTreeMap<String, usize>,
    /// Values that a request has sent before any answer had them. A short one has its key beside it.
    constants: BTreeSet<(String, String)>,
}

pub(crate) fn plan(recording: &Recording, documents: &[Document], guess: Guess) -> Plan {
    let exchanges = &recording.exchanges;
    let typed = typed_values(recording, documents, guess.freshness, guess.doubts_account);
    let mut binder = Binder {
        recording,
        documents,
        typed_at: typed.iter().map(|it| (letters(&it.value), it.step)).collect(),
        variable: RefCell::default(),
        offered: BTreeMap::new(),
        guess,
        codes: if guess.takes_words { codes(recording, documents) } else { Vec::new() },
        plan: Plan { typed: typed.iter().map(|t| t.value.clone()).collect(), ..Plan::default() },
        typed,
        jar: Jar::default(),
        tokens: BTreeMap::new(),
        constants: BTreeSet::new(),
    };
    for (index, mut step) in recording.steps.iter().cloned().enumerate() {
        for slot in step.slots_mut().filter(|slot| !slot.value.is_empty()) {
            slot.pieces = binder.pieces(slot, index);
        }
        binder.jar.update(&exchanges[index].target, &exchanges[index].answer_headers);
        binder.plan.steps.push(step);
    }
    if guess.is_bold {
        binder.restore_authorization();
    }
    binder.plan
}

/// The segments of paths that first appear in the answer to a write, or in the page after its redirect. A login also
/// brings up routes, so its answers do not count, nor do plain words in lower case beside segments of mixed case.
fn codes(recording: &Recording, documents: &[Document]) -> Vec<String> {
    let exchanges = &recording.exchanges;
    let creates = |step: usize| {
        let is_login = recording.steps[step]
            .body
            .slots()
            .any(|it| is_password_key(it.name()) && !it.value.is_empty());
        !exchanges[step].is_read() && !is_login
    };
    let is_code = |word: &String| {
        let is_in = |text: &str| occurrences(text, word).next().is_some();
        let sent = recording.steps.iter().position(|step| step.slots().any(|it| is_in(&it.value)));
        let shown = documents[..sent.unwrap_or(0)].iter().position(|it| {
            it.occurrences(word).next().is_some()
                || header(it.headers, "location").is_some_and(is_in)
        });
        shown.is_some_and(|it| {
            creates(it) || it > 0 && exchanges[it - 1].status / 100 == 3 && creates(it - 1)
        })
    };
    let words = BTreeSet::from_iter(exchanges.iter().flat_map(|it| url::segments(&it.target)));
    let codes = words.into_iter().filter(|it| it.len() >= 4 && !is_id(it)).filter(is_code);
    let (plain, mixed): (Vec<_>, _) =
        codes.partition(|it| it.bytes().all(|b| b.is_ascii_lowercase()));
    if mixed.is_empty() { plain } else { mixed }
}

impl Binder<'_, '_> {
    fn pieces(&mut self, slot: &Slot, step: usize) -> Vec<Piece> {
        let value = slot.value.as_str();
        if is_password_key(slot.name()) && slot.place != Place::Path {
            return Vec::new();
        }
        if let Some(piece) = self.cookie(slot) {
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
        if is_constant && let Some(source) = self.form_field(slot, step) {
            return vec![Piece::Taken(source)];
        }
        if !is_constant && let Some(source) = self.source(slot, step) {
            return vec![Piece::Taken(source)];
        }
        if !is_constant && let Some(source) = self.unrecorded_link(slot, step) {
            return vec![Piece::Taken(source)];
        }
        if csrf::is_key(slot.name()) && !is_segment && slot.place != Place::Cookie {
            return vec![Piece::Csrf];
        }
        if slot.place != Place::Referer {
            self.constants.insert(constant);
        }
        if is_segment && !is_distinctive(value) {
            Vec::new()
        } else {
            self.inner_pieces(value, step)
        }
    }

    /// A script has copied a cookie into the request.
    fn cookie(&self, slot: &Slot) -> Option<Piece> {
        if slot.place == Place::Cookie || !is_distinctive(&slot.value) {
            return None;
        }
        self.jar.all().find_map(|(name, value)| {
            let is_decoded = value != slot.value;
            (!is_decoded || url::decode(value) == slot.value)
                .then(|| Piece::Cookie { name: name.to_owned(), is_decoded })
        })
    }

    /// Replaces the known values inside a longer text, such as a URL or a query of GraphQL.
    fn inner_pieces(&mut self, text: &str, step: usize) -> Vec<Piece> {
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
        let mut places = Vec::new();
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
        pieces
    }

    /// Whether a segment of a path may differ between replays.
    fn varies(&self, segment: &str) -> bool {
        let is_known =
            || shows(segment, &self.plan.typed) || self.codes.iter().any(|it| it == segment);
        is_id(segment)
            || *self.variable.borrow_mut().entry(segment.to_owned()).or_insert_with(is_known)
    }

    fn offers(&self, step: usize, value: &str) -> Vec<Offer> {
        let varies = |segment: &str| self.varies(segment);
        let subject = || {
            let segments = url::segments(&self.recording.exchanges[step].target);
            segments.iter().rfind(|s| !varies(s)).and_then(|segment| noun(segment))
        };
        locator::offers(&self.documents[step], value, &subject, &varies)
    }

    /// The first answer that has a distinctive value.
    fn token_source(&mut self, value: &str, needed_by: usize) -> Option<usize> {
        if let Some(&source) = self.tokens.get(value) {
            return Some(source);
        }
        let (step, locator) = (0..needed_by).find_map(|step| {
            let offered = self.offers(step, value).into_iter().next().map(|offer| offer.locator);
            let in_text =
                || (value.len() >= 12).then(|| locator::in_text(&self.documents[step], value))?;
            Some((step, offered.or_else(in_text)?))
        })?;
        let source = self.add_source(step, needed_by, locator, value);
        self.tokens.insert(value.to_owned(), source);
        Some(source)
    }

    fn source(&mut self, slot: &Slot, needed_by: usize) -> Option<usize> {
        let value = slot.value.as_str();
        if is_distinctive(value) || self.codes.iter().any(|it| it == value) {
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
        let is_weak =
            self.guess.is_bold && is_reference && is_variable && slot.place != Place::Referer;
        let weak = || offers.iter().rfind(|(step, offer)| is_weak && is_new_id(*step, offer));
        let follows = self.guess.follows_links && slot.place == Place::Path;
        let linked =
            offers.iter().rfind(|(_, it)| follows && agrees(it) && self.leads_to(it, needed_by));
        let (step, offer) = linked.or(agreeing).or_else(weak)?;
        Some(self.add_source(*step, needed_by, offer.locator.clone(), value))
    }

    /// Whether an offer is part of a link with the route of a step.
    fn leads_to(&self, offer: &Offer, step: usize) -> bool {
        matches!(&offer.locator, Locator::Segment { route, .. } if *route == self.route(step))
    }

    /// The path of a step, with `None` for each segment that may differ between replays.
    fn route(&self, step: usize) -> Vec<Option<String>> {
        let segments = url::segments(&self.recording.exchanges[step].target);
        segments.into_iter().map(|s| (!self.varies(&s)).then_some(s)).collect()
    }

    /// A form offers an id that a script has already sent, from a place that no locator describes.
    fn form_field(&mut self, slot: &Slot, needed_by: usize) -> Option<usize> {
        if slot.place != Place::Body || !is_id_key(slot.name()) || !is_id(&slot.value) {
            return None;
        }
        let step = self.documents[..needed_by].iter().rposition(|page| {
            let places = page.places_of(&slot.value);
            places.is_some_and(|it| it.fields.iter().any(|nth| page.fields[*nth].name == slot.key))
        })?;
        Some(self.add_source(step, needed_by, Locator::Field(slot.key.clone()), &slot.value))
    }

    fn add_source(
        &mut self,
        step: usize,
        needed_by: usize,
        locator: Locator,
        value: &str,
    ) -> usize {
        let is_same = |s: &Source| s.step == step && s.locator == locator && s.recorded == value;
        if let Some(index) = self.plan.sources.iter().position(is_same) {
            return index;
        }
        let exchanges = &self.recording.exchanges;
        let typed = self.typed.iter().rev().filter(|typed| typed.step <= step);
        let typed: Vec<&str> = typed.map(|typed| typed.value.as_str()).collect();
        let earlier = (0..step).rfind(|&earlier| {
            exchanges[earlier].target == exchanges[step].target
                && exchanges[earlier].is_read()
                && exchanges[earlier].status == exchanges[step].status
                && exchanges[earlier..step].iter().any(|between| !between.is_read())
                && locator.find(&self.documents[earlier], value).iter().all(|f| f.value != value)
        });
        let choice = Choice::learn(&self.documents[step], &locator, value, &typed, earlier);
        self.plan.sources.push(Source { step, needed_by, locator, recorded: value.into(), choice });
        self.plan.sources.len() - 1
    }

    /// A browser drops the content of pages that the user has left. An id in a path probably came from such a page.
    fn unrecorded_link(&mut self, slot: &Slot, needed_by: usize) -> Option<usize> {
        if !self.guess.is_bold || slot.place != Place::Path || !is_id(&slot.value) {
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
        let choice = Choice::Unrecorded(typed.map(|typed| typed.value.clone()).collect());
        let (locator, recorded) =
            (Locator::Segment { in_location: false, route, index }, slot.value.clone());
        if is_distinctive(&recorded) {
            self.tokens.insert(recorded.clone(), self.plan.sources.len());
        }
        self.plan.sources.push(Source { step, needed_by, locator, recorded, choice });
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
