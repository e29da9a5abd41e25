//! Guesses which of the values that the user has typed must be fresh in each replay.

use std::collections::BTreeSet;

use crate::document::Document;
use crate::events::is_event_id;
use crate::flow::Step;
use crate::fresh::can_vary;
use crate::recording::Recording;
use crate::template::{Encoding, Place, Slot};
use crate::words::{
    ends_with_any, is_email, is_id_key, is_number, is_password_key, is_uuid, letters, mentions,
    words,
};
use crate::{csrf, url};

/// The least length of a typed value that is also replaced inside of longer texts.
pub(crate) const SHORTEST_INNER: usize = 5;

/// The reason to make a value fresh.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Freshness {
    /// It names a new account.
    Account,
    /// It is a name, a title, a slug, an e-mail address, or a key or id that the client has made.
    Name,
    /// It is any other text, or the last word of a URL. Only a replay can show that it must be unique.
    Possible,
}

/// A recorded value that is fresh in each replay.
pub(crate) struct Typed {
    pub value: String,
    /// The step that first stores it.
    pub step: usize,
}

/// The values that probably must be fresh, or with `wants_all` each one that may have to be.
pub(crate) fn typed_values(
    recording: &Recording,
    documents: &[Document],
    wants_all: bool,
) -> Vec<Typed> {
    let mut typed = Vec::new();
    let mut decided = BTreeSet::new();
    for (index, (step, exchange)) in recording.steps.iter().zip(&recording.exchanges).enumerate() {
        let last_segment = step.target.slots().filter(|slot| is_segment(slot)).last();
        for slot in step.slots() {
            let of_url = last_word_of_url(&slot.value).filter(|_| wants_all);
            let value = of_url.unwrap_or(&slot.value);
            let is_name = last_segment.is_some_and(|last| std::ptr::eq(last, slot));
            if slot.encoding == Encoding::JsonValue
                || !can_vary(value) && !is_email(value)
                || decided.contains(&letters(value))
            {
                continue;
            }
            let needs = match slot.place {
                _ if is_event_id(slot, step) => Some(Freshness::Name),
                Place::Header if mentions(&slot.key, &["idempotency", "requestid"]) => {
                    Some(Freshness::Name)
                }
                Place::Header if is_uuid(value) => Some(Freshness::Possible),
                // The client chooses the name of what it creates.
                Place::Path if is_name && exchange.method != "POST" && !slot.key.is_empty() => {
                    match (exchange.status, exchange.method.as_str()) {
                        (201, _) => Some(Freshness::Name),
                        (_, "PUT") => Some(Freshness::Possible),
                        _ => continue,
                    }
                }
                Place::Body | Place::Query if !exchange.is_read() || exchange.status == 201 => {
                    match account(slot, step, &exchange.target, exchange.status) {
                        Some(is_new) => (is_new || wants_all).then_some(Freshness::Account),
                        None => match needs(slot)
                            .or((of_url.is_some() || is_serial(slot))
                                .then_some(Freshness::Possible))
                        {
                            None => continue,
                            needs => needs,
                        },
                    }
                }
                _ => continue,
            };
            // A user may search for a value or check it before it is saved, and get it back.
            let has_value = |it: &Step| wants_all && it.slots().any(|it| it.value == slot.value);
            let first_use = recording.steps.iter().position(has_value).unwrap_or(index);
            // A sign-up page may show an example, but any other offered value is a choice or an id.
            let is_offered = needs != Some(Freshness::Account)
                && documents[..first_use].iter().any(|document| offers(document, value));
            if needs.is_some_and(|needs| wants_all || needs != Freshness::Possible) && !is_offered {
                typed.push(Typed { value: value.to_owned(), step: first_use });
                decided.insert(letters(value));
            } else if needs.is_none() {
                decided.insert(letters(value));
            }
        }
    }
    typed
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
fn account(slot: &Slot, step: &Step, target: &str, status: u16) -> Option<bool> {
    const NAMES: [&str; 8] =
        ["email", "mail", "username", "user", "login", "identity", "identifier", "account"];
    // A password in an object with a name and a value says nothing about the other names.
    let is_labelled = |slot: &Slot| {
        step.body.slots().any(|it| ["name", "key"].contains(&it.name()) && it.value == slot.key)
    };
    let passwords =
        step.body.slots().filter(|it| is_password_key(it.name()) && !is_labelled(it)).count();
    let path = url::path(target);
    let says = |parts| mentions(path, parts);
    let is_sign_up = says(&["signup", "regist", "join", "create", "install", "setup"]);
    let is_login = says(&["login", "signin", "logon", "session", "token", "auth"]);
    let is_name = is_email(&slot.value)
        || ends_with_any(slot.name(), &NAMES)
        || ["name", "username"].contains(&letters(slot.name()).as_str()) && passwords > 0;
    (is_name && !is_password_key(slot.name()) && (passwords > 0 || is_sign_up || is_login))
        .then_some(is_sign_up || passwords > 1 || !is_login && (status == 201 || says(&["user"])))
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
    if is_password_key(name) || csrf::is_key(name) || mentions(name, &["operation", "typename"]) {
        return None;
    }
    let is_own_id =
        is_id_key(name) && words(name).len() == 1 || mentions(name, &["client", "request"]);
    if is_uuid(value) {
        return Some(if is_own_id { Freshness::Name } else { Freshness::Possible });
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
    let is_choice =
        ends_with_any(name, &["type", "kind", "status", "state", "action", "method", "role"])
            || mentions(
                name,
                &["token", "secret", "currency", "locale", "lang", "country", "scope"],
            );
    (is_text && !is_choice && !name.is_empty()).then_some(Freshness::Possible)
}
