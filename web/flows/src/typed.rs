//! Guesses which of the values that the user has typed must be fresh in each replay.

use std::collections::{BTreeMap, BTreeSet};

use crate::document::Document;
use crate::events::is_event_id;
use crate::exchange::Exchange;
use crate::fresh::can_vary;
use crate::recording::Recording;
use crate::step::Step;
use crate::template::{Encoding, Place, Slot};
use crate::url;
use crate::words::{
    SHORTEST_INNER, ends_with_any, is_csrf_key, is_distinctive, is_email, is_id, is_id_key,
    is_number, is_password_key, is_uuid, letters, mentions, occurrences, shown, words,
};

/// A text with fewer words may be a choice from a list.
const FEWEST_WORDS: usize = 3;
/// Most sentences at the end of a text that are looked for in the answers.
const MOST_RUNS: usize = 8;

/// The reason to make a value fresh.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Freshness {
    /// It names an existing account, so it stays.
    Login,
    /// It names a new account.
    Account,
    /// It is a name, a title, a slug, an e-mail address, or a key or id that the client has made.
    Name,
    /// It is any other text, or the last word of a URL. Only a replay can show that it must be unique.
    Possible,
    /// It is a segment that may be a route, even if later steps use it, too.
    Route,
}

/// A recorded value that is fresh in each replay.
pub(crate) struct Typed {
    pub value: String,
    /// The step that first stores it.
    pub step: usize,
}

/// Decides for each value of a recording, in the order of the steps.
struct Typist<'t, 'd> {
    recording: &'t Recording,
    documents: &'t [Document<'d>],
    wants_all: bool,
    typed: Vec<Typed>,
    /// The letters of the values that need no further look.
    decided: BTreeSet<String>,
    /// The last step that acts on the item with these letters.
    last_use: BTreeMap<String, usize>,
}

/// The values that probably must be fresh, or with `wants_all` each one that may have to be.
pub(crate) fn typed_values(
    recording: &Recording,
    documents: &[Document],
    wants_all: bool,
) -> Vec<Typed> {
    let acting = recording.steps.iter().enumerate().filter(|it| acts(it.1));
    let uses = acting.flat_map(|(index, step)| {
        let names = step
            .slots()
            .filter(|it| matches!(it.place, Place::Path | Place::Query) || is_id_key(it.name()));
        names.map(move |it| (letters(&it.value), index))
    });
    let (typed, decided, last_use) = (Vec::new(), BTreeSet::new(), uses.collect());
    let mut typist = Typist { recording, documents, wants_all, typed, decided, last_use };
    for (index, step) in recording.steps.iter().enumerate() {
        let exchange = &recording.exchanges[index];
        let slots = || {
            step.slots()
                .filter(|it| it.encoding != Encoding::JsonValue && !exchange.is_password_input(it))
        };
        slots().for_each(|slot| typist.add_value(index, slot));
        slots().filter(|_| acts(step)).for_each(|slot| typist.add_prose(index, slot));
    }
    typist.typed
}

/// True for a write, and for a read with a token against forgery, which only an action needs.
pub(crate) fn acts(step: &Step) -> bool {
    let is_token = |slot: &Slot| {
        slot.place == Place::Query
            && !slot.value.is_empty()
            && (is_csrf_key(&slot.key) || mentions(&slot.key, &["nonce"]))
    };
    !step.is_query() || step.target.slots().any(is_token)
}

impl Typist<'_, '_> {
    fn add_value(&mut self, index: usize, slot: &Slot) {
        let is_reused = slot.value.len() >= SHORTEST_INNER
            && self.last_use.get(&letters(&slot.value)).is_some_and(|last| *last > index);
        let of_url = last_word_of_url(&slot.value).filter(|_| self.wants_all || is_reused);
        let value = of_url.unwrap_or(&slot.value);
        if !can_vary(value) && !is_email(value) || self.decided.contains(&letters(value)) {
            return;
        }
        let Some(mut needs) = self.freshness(index, slot, value) else { return };
        // Replays that share the name of an item would disturb each other.
        if needs == Freshness::Possible && is_reused && self.is_echoed(index, value) {
            needs = Freshness::Name;
        }
        // A user may search for a value or check it before it is saved, and get it back.
        let has_value = |it: &Step| self.wants_all && it.slots().any(|it| it.value == slot.value);
        let first_use = self.recording.steps.iter().position(has_value).unwrap_or(index);
        // A sign-up page may show an example, but any other offered value is a choice or an id.
        let is_offered = needs != Freshness::Account
            && self.documents[..first_use].iter().any(|document| offers(document, value));
        let is_probable = matches!(needs, Freshness::Account | Freshness::Name);
        if needs == Freshness::Login {
            self.decided.insert(letters(value));
        } else if (self.wants_all || is_probable) && !is_offered {
            self.add(first_use, value);
        }
    }

    /// Makes the new sentence of a text fresh, so that answers show whether it has reached the replay's own item.
    fn add_prose(&mut self, index: usize, slot: &Slot) {
        let name = slot.name();
        if !matches!(slot.place, Place::Body | Place::Query)
            || is_password_key(name)
            || is_choice(name)
        {
            return;
        }
        // The results of a search show its words, too.
        if ends_with_any(name, &["q", "query", "search", "term"]) && !slot.value.contains('{') {
            return;
        }
        let texts = if is_code(name) { quoted(&slot.value) } else { vec![&*slot.value] };
        let is_sign = |it: char| !it.is_alphanumeric() && !" ,-".contains(it);
        let runs = texts.into_iter().rev().flat_map(|it| it.rsplit(is_sign));
        // A quoted name may be the only text by which a replay finds its own item in a list.
        let is_alone =
            slot.value.contains(['"', '\'']) && self.typed.iter().all(|it| it.step != index);
        let fewest = FEWEST_WORDS - usize::from(is_alone);
        let runs =
            runs.map(|it| it.trim_matches([' ', ',', '-'])).filter(|it| is_prose(it, fewest));
        let is_new = |run: &&str| {
            !self.decided.contains(&letters(run))
                && self.typed.iter().all(|it| !run.contains(&it.value))
                && self.is_echoed(index, run)
        };
        if let Some(run) = runs.take(MOST_RUNS).find(is_new) {
            self.add(index, run);
        }
    }

    fn add(&mut self, step: usize, value: &str) {
        // The user may have typed it inside an earlier text, as the link to a new page of a wiki.
        let has_it = |it: &Step| {
            acts(it) && it.body.slots().any(|it| occurrences(&it.value, value).next().is_some())
        };
        let inner = self.recording.steps[..step].iter().position(has_it);
        let step = inner
            .filter(|it| value.len() >= SHORTEST_INNER && self.is_echoed(*it, value))
            .unwrap_or(step);
        self.typed.push(Typed { value: value.to_owned(), step });
        self.decided.insert(letters(value));
    }

    /// True if answers show a text, but none before this step.
    fn is_echoed(&self, index: usize, text: &str) -> bool {
        self.documents.iter().position(|it| it.shows(text)).is_some_and(|first| first >= index)
    }

    /// The user may have typed a name into the address, as that of a wiki's new page. Most segments are routes, though.
    fn freshness_of_segment(
        &self,
        index: usize,
        value: &str,
        otherwise: Freshness,
    ) -> Option<Freshness> {
        let is_written = self.last_use.get(&letters(value)).is_some_and(|last| *last >= index);
        (is_written && !is_id(value) && self.is_echoed(index, value)).then_some(())?;
        // Links and the keys of JSON repeat a route, too.
        let has_text = |answer: &Document| {
            shown(answer.text, value).any(|at| {
                let rest = answer.text[at..].strip_prefix(value).unwrap_or_default();
                !answer.text[..at].ends_with('/') && !rest.starts_with("\":")
            })
        };
        self.documents[index..].iter().any(has_text).then_some(())?;
        let names_item = |answer: &Document| {
            let mut leaves = answer.places_of(value).into_iter().flat_map(|it| &it.leaves);
            leaves.any(|nth| {
                ends_with_any(answer.leaves[*nth].key(), &["key", "name", "title", "slug"])
            })
        };
        let is_new = self.recording.exchanges[index].status == 404
            && self.documents[index].leaves.is_empty()
            || self.documents[index..].iter().any(names_item);
        let is_name = value.contains(' ') || is_new && self.is_last_segment(index, value);
        Some(if is_name { Freshness::Name } else { otherwise })
    }

    fn is_last_segment(&self, index: usize, value: &str) -> bool {
        let segments = self.recording.steps[index].target.slots().filter(|it| is_segment(it));
        segments.last().is_some_and(|it| it.value == value)
    }

    /// `value` is that of the slot, or the last word of its URL.
    fn freshness(&self, index: usize, slot: &Slot, value: &str) -> Option<Freshness> {
        let (step, exchange) = (&self.recording.steps[index], &self.recording.exchanges[index]);
        match slot.place {
            _ if is_event_id(slot, step) => Some(Freshness::Name),
            Place::Header if mentions(&slot.key, &["idempotency", "requestid"]) => {
                Some(Freshness::Name)
            }
            Place::Header if is_uuid(value) => Some(Freshness::Possible),
            // The client chooses the name of what it creates.
            Place::Path => {
                let is_item = exchange.method != "POST"
                    && !slot.key.is_empty()
                    && self.is_last_segment(index, &slot.value);
                match (exchange.status, exchange.method.as_str()) {
                    (201, _) if is_item => Some(Freshness::Name),
                    (_, "PUT") if is_item => Some(Freshness::Possible),
                    (_, "PUT") => self.freshness_of_segment(index, value, Freshness::Possible),
                    _ => self.freshness_of_segment(index, value, Freshness::Route),
                }
            }
            Place::Body | Place::Query
                if !step.is_read() || exchange.status == 201 || acts(step) =>
            {
                match account(slot, step, exchange) {
                    Some(is_new) if is_new || self.wants_all => Some(Freshness::Account),
                    Some(_) => Some(Freshness::Login),
                    None => {
                        needs(slot)
                            .or((value != slot.value || is_serial(slot))
                                .then_some(Freshness::Possible))
                    }
                }
            }
            // A search may lead to a new item, as in a wiki.
            Place::Query => {
                needs(slot).filter(|_| self.is_echoed(index, value)).and(Some(Freshness::Possible))
            }
            _ => None,
        }
    }
}

fn is_prose(text: &str, fewest_words: usize) -> bool {
    let words = text.split(' ').filter(|it| it.contains(char::is_alphabetic));
    words.count() >= fewest_words && text.ends_with(char::is_alphabetic) && can_vary(text)
}

/// True for a field whose words outside of quotes are keywords and identifiers.
fn is_code(name: &str) -> bool {
    const NAMES: [&str; 7] = ["sql", "query", "script", "code", "command", "expression", "formula"];
    // `queryText` has code, but `queryDescription` has none.
    let mut words = words(name);
    words.pop_if(|it| ["text", "string", "source", "body"].contains(&it.as_str()));
    words.last().is_some_and(|it| NAMES.contains(&it.as_str()))
}

/// The strings of some code. Its first quote decides between single and double quotes.
fn quoted(code: &str) -> Vec<&str> {
    let quote = code.matches(['"', '\'']).next();
    quote.into_iter().flat_map(|it| code.split(it).skip(1).step_by(2)).collect()
}

fn is_choice(name: &str) -> bool {
    ends_with_any(name, &["type", "kind", "status", "state", "action", "method", "role"])
        || mentions(name, &["token", "secret", "currency", "locale", "lang", "country", "scope"])
}

fn last_word_of_url(text: &str) -> Option<&str> {
    let (_, rest) = text.split_once("://").filter(|_| text.starts_with("http"))?;
    let words = rest.split(['?', '#', ' ']).next()?.split(|c: char| !c.is_ascii_alphanumeric());
    { words }.rfind(|word| word.len() >= SHORTEST_INNER && !is_number(word))
}

/// True for a text such as a phone number.
fn is_serial(slot: &Slot) -> bool {
    slot.value.len() >= SHORTEST_INNER
        && is_number(slot.value.trim_start_matches('+'))
        && !is_password_key(slot.name())
}

fn is_segment(slot: &Slot) -> bool {
    slot.place == Place::Path && !slot.value.is_empty()
}

fn offers(document: &Document, value: &str) -> bool {
    let places = document.places_of(value);
    places.is_some_and(|it| it.is_segment || it.leaves.len() + it.fields.len() > 0)
        || document.location().is_some_and(|place| place.contains(value))
        || value.len() >= 16 && !value.contains(' ') && document.occurrences(value).next().is_some()
}

/// If the slot names an account, tells whether the request seems to create that account.
fn account(slot: &Slot, step: &Step, exchange: &Exchange) -> Option<bool> {
    const NAMES: [&str; 8] =
        ["email", "mail", "username", "user", "login", "identity", "identifier", "account"];
    // A password in an object with a name and a value says nothing about the other names.
    let is_labelled = |slot: &Slot| {
        step.body.slots().any(|it| ["name", "key"].contains(&it.name()) && it.value == slot.key)
    };
    let is_password = |it: &&Slot| {
        is_password_key(it.name()) && !is_labelled(it) || exchange.is_password_input(it)
    };
    let passwords = step.body.slots().filter(is_password).count();
    let path = url::path(&exchange.target);
    let says = |parts| mentions(path, parts);
    let is_sign_up = says(&["signup", "regist", "join", "create", "install", "setup"]);
    let is_login = says(&["login", "signin", "logon", "session", "token", "auth"]);
    let is_name = is_email(&slot.value)
        || ends_with_any(slot.name(), &NAMES)
        || matches!(&words(slot.name())[..], [.., kind, last] if last == "name" && NAMES.contains(&&**kind))
        || ["name", "username"].contains(&letters(slot.name()).as_str()) && passwords > 0;
    (is_name && !is_password_key(slot.name()) && (passwords > 0 || is_sign_up || is_login))
        .then_some(
            is_sign_up || passwords > 1 || !is_login && (exchange.status == 201 || says(&["user"])),
        )
}

fn needs(slot: &Slot) -> Option<Freshness> {
    const NAMES: [&str; 13] = [
        "name",
        "caption",
        "title",
        "slug",
        "username",
        "nickname",
        "handle",
        "label",
        "subject",
        "sku",
        "reference",
        "alias",
        "identifier",
    ];
    let (name, value) = (slot.name(), slot.value.as_str());
    if mentions(name, &["idempotency"]) {
        return Some(Freshness::Name);
    }
    // Fields such as `operationName` and `__typename` belong to a protocol.
    if is_password_key(name) || is_csrf_key(name) || mentions(name, &["operation", "typename"]) {
        return None;
    }
    let is_own_id =
        is_id_key(name) && words(name).len() == 1 || mentions(name, &["client", "request"]);
    if is_uuid(value) {
        return Some(if is_own_id { Freshness::Name } else { Freshness::Possible });
    }
    if is_own_id && is_distinctive(value) && !value.contains('/') && !is_email(value) {
        return Some(Freshness::Possible);
    }
    // Numbers, dates, URLs and code have a syntax that a shift would break.
    let is_text = value.matches(char::is_alphabetic).count() * 2 > letters(value).chars().count()
        && !value.contains(['/', '{', '<'])
        && !["true", "false", "null", "none"].contains(&letters(value).as_str());
    if is_email(value)
        || ends_with_any(name, &NAMES)
            && (is_text || value.starts_with(char::is_alphabetic) && !value.contains('/'))
    {
        return Some(Freshness::Name);
    }
    (is_text && !is_choice(name) && !name.is_empty()).then_some(Freshness::Possible)
}
