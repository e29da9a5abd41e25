//! Finds passwords and tokens in a recording, so that outputs hide them and the user can decide whether to commit it.

use std::collections::BTreeSet;
use std::fmt;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use crate::cookies::{self, Jar};
use crate::exchange::{Exchange, Exchanges};
use crate::recording::is_incidental;
use crate::words::{
    is_csrf_key, is_distinctive, is_email, is_secret, letters, looks_random, mentions, words,
};
use crate::{json, url};

/// The first place of a password or token. It does not hold the value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Secret {
    entry: usize,
    request: String,
    place: String,
}

impl fmt::Display for Secret {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "entry {} ({}): {}", self.entry, self.request, self.place)
    }
}

/// The named strings inside one value, such as a query of GraphQL, or JSON in the field of a form.
fn inner_fields(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.match_indices(':').filter_map(|(at, _)| {
        let (value, _) = text[at + 1..].trim_start().strip_prefix('"')?.split_once('"')?;
        let before = text[..at].trim_end_matches(['"', ' ']);
        Some((before.rsplit(|it: char| !it.is_alphanumeric() && it != '_').next()?, value))
    })
}

/// The fields of a form or a query inside one value. Their values stay encoded.
fn inner_pairs(text: &str) -> impl Iterator<Item = (String, &str)> {
    text.split('&').filter_map(|pair| {
        let (before, value) = pair.split_once('=')?;
        let name = before.rsplit('?').next()?;
        let is_name = name.bytes().all(|it| it.is_ascii_alphanumeric() || b"_-.[]%".contains(&it));
        (is_name && !value.contains(char::is_whitespace)).then(|| (url::decode(name), value))
    })
}

/// The elements of XML inside one value, with their texts.
fn inner_elements(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split('<').filter_map(|element| {
        let (tag, value) = element.split_once('>').filter(|it| !it.0.ends_with('/'))?;
        let name =
            tag.split_whitespace().next().filter(|it| it.starts_with(char::is_alphabetic))?;
        Some((name.rsplit(':').next()?, value.trim()))
    })
}

/// The attributes of XML inside one value.
fn inner_attributes(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.match_indices("=\"").filter_map(|(at, _)| {
        let (value, _) = text[at + 2..].split_once('"')?;
        Some((text[..at].rsplit(|it: char| !it.is_alphanumeric() && it != '_').next()?, value))
    })
}

/// The secrets among a named value and the fields inside it.
fn secrets_in<'t>(name: &'t str, value: &'t str) -> impl Iterator<Item = (String, &'t str)> {
    let named = [(name, value)].into_iter().chain(inner_fields(value));
    let named = named.chain(inner_elements(value)).chain(inner_attributes(value));
    let all = named.map(|(name, value)| (name.to_owned(), value)).chain(inner_pairs(value));
    all.filter(|(name, value)| is_secret(name, value))
}

/// The secret that is a whole body, with the segment of the path that shows this.
fn secret_body(exchange: &Exchange) -> Option<(String, &str)> {
    const LOGINS: [&str; 5] = ["auth", "authenticate", "login", "logon", "signin"];
    let text = exchange.body.as_ref()?.whole()?.value.trim();
    // JSON may be a single string.
    let value = text.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(text);
    // The fields of a document have their own names.
    if inner_fields(value).chain(inner_elements(value)).chain(inner_attributes(value)).count() > 0 {
        return None;
    }
    let segments = url::segments(&exchange.target);
    let is_token = looks_random(value) && !value.contains('&') && !is_email(value);
    let is_login = |it: &&String| is_token && LOGINS.contains(&&*words(it).concat());
    let name = segments.last().filter(|it| is_secret(it, value));
    Some((name.or(segments.iter().find(is_login))?.clone(), value))
}

/// Calls `note` with the kind of place, the name and the value of each secret.
fn visit(exchange: &Exchange, note: &mut dyn FnMut(&str, &str, &str)) {
    for (name, value) in url::parameters(&exchange.target) {
        for (name, value) in secrets_in(&name, &value) {
            note("the parameter", &name, value);
        }
    }
    let headers = exchange.headers.iter().chain(&exchange.answer_headers);
    for (name, value) in headers.filter(|(name, value)| is_secret(name, value)) {
        note("the header", name, value);
    }
    let slots = exchange.body.iter().flat_map(|body| body.slots());
    for slot in slots {
        if exchange.is_password_input(slot) && !slot.value.is_empty() {
            note("the field", slot.name(), &slot.value);
        }
        for (name, value) in secrets_in(slot.name(), &slot.value) {
            note("the field", &name, value);
        }
    }
    if let Some((name, value)) = secret_body(exchange) {
        note("the body sent to", &name, value);
    }
    let mut jar = Jar::default();
    jar.update(&exchange.target, &exchange.answer_headers);
    let cookies = cookies::sent(&exchange.headers).chain(jar.all());
    for (name, value) in cookies.filter(|(name, value)| looks_random(value) && !is_csrf_key(name)) {
        note("the cookie", name, value);
    }
    let leaves = json::leaves(&exchange.answer).into_iter().flatten();
    for leaf in leaves.filter(|it| is_distinctive(&it.value) && is_secret(it.key(), &it.value)) {
        note("the answer's", leaf.key(), &leaf.value);
    }
}

pub(crate) fn find(exchanges: &[Exchange]) -> Vec<Secret> {
    let (mut secrets, mut seen) = (Vec::new(), BTreeSet::new());
    for exchange in exchanges {
        visit(exchange, &mut |kind, name, _| {
            let place = format!("{kind} `{name}`");
            if seen.insert((&exchange.origin, place.clone())) {
                let route = url::route(&exchange.target);
                let request = format!("{} {}{route}", exchange.method, exchange.origin);
                secrets.push(Secret { entry: exchange.entry, request, place });
            }
        });
    }
    secrets
}

/// An answer or a link without its long random words, and without the tokens that its JSON names.
pub fn without_tokens(answer: &str) -> String {
    let (mut text, leaves) = (answer.to_owned(), json::leaves(answer).unwrap_or_default());
    for leaf in leaves.into_iter().rev().filter(|it| is_secret(it.key(), &it.value)) {
        text.replace_range(leaf.span, "\"…\"");
    }
    let is_separator = |it: char| !it.is_alphanumeric();
    let hidden = |part| {
        let (word, end) = str::split_at(part, str::trim_end_matches(part, is_separator).len());
        let is_token =
            word.is_ascii() && word.contains(|it: char| it.is_ascii_digit()) && looks_random(word);
        [if is_token { "…" } else { word }, end]
    };
    text.split_inclusive(is_separator).flat_map(hidden).collect()
}

/// The passwords and tokens of a recording, in the forms in which programs send and print them.
pub fn secret_values(exchanges: &Exchanges) -> BTreeSet<String> {
    let (mut all, mut typed) = (BTreeSet::new(), BTreeSet::new());
    for exchange in exchanges.0.iter().flatten().filter(|it| !is_incidental(it)) {
        let slots = Vec::from_iter(exchange.body.iter().flat_map(|body| body.slots()));
        // Neither the slug of a typed title nor a typed address is a token.
        let texts = slots.iter().filter(|it| it.value.contains(' ') || is_email(&it.value));
        typed.extend(texts.map(|it| letters(&it.value)));
        let segments = url::segments(&exchange.target).into_iter();
        all.extend(segments.filter(|it| looks_random(it) && !typed.contains(&letters(it))));
        let raw_query = url::pairs(url::split_query(&exchange.target).1, true);
        let raw_query = Vec::from_iter(raw_query.flat_map(|it| it.0.split('=')));
        visit(exchange, &mut |_, name, value| {
            let token =
                value.split_once(' ').filter(|_| mentions(name, &["authorization"])).map(|it| it.1);
            let login =
                token.and_then(|it| String::from_utf8(BASE64_STANDARD.decode(it).ok()?).ok());
            if let Some((user, password)) = login.as_ref().and_then(|it| it.split_once(':')) {
                // Some providers take a key as the user.
                all.extend(
                    [user]
                        .into_iter()
                        .filter(|it| looks_random(it))
                        .chain([password])
                        .map(str::to_owned),
                );
            }
            all.insert(url::decode(token.unwrap_or(value)));
            let own = slots.iter().filter(|it| it.value == value);
            all.extend(
                own.map(|it| String::from_utf8_lossy(&it.recorded).trim_matches('"').to_owned()),
            );
            all.extend(
                raw_query
                    .iter()
                    .filter(|it| url::decode_form(it) == value)
                    .map(|it| (*it).to_owned()),
            );
            all.insert(token.unwrap_or(value).to_owned());
            // A short password alone would hide unrelated data.
            if value.len() < 6 {
                all.extend(
                    ["=", "\":\"", "\": \""].map(|between| format!("{name}{between}{value}")),
                );
            }
        });
    }
    all
}
