//! Finds passwords and tokens in a recording, so that the user can decide whether to commit it.

use std::collections::BTreeSet;
use std::fmt;

use crate::cookies::{self, Jar};
use crate::har::Exchange;
use crate::words::{is_distinctive, is_password_key, mentions};
use crate::{csrf, json, url};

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

fn is_secret(name: &str, value: &str) -> bool {
    let is_token =
        mentions(name, &["token", "secret", "apikey", "authorization", "jwt", "privatekey"]);
    is_password_key(name) && !["", "true", "false", "null"].contains(&value)
        || is_token && value.len() >= 8 && !csrf::is_key(name)
}

pub(crate) fn find(exchanges: &[Exchange]) -> Vec<Secret> {
    let (mut secrets, mut seen) = (Vec::new(), BTreeSet::new());
    for exchange in exchanges {
        let mut note = |kind: &str, name: &str, is_secret: bool| {
            let place = format!("{kind} `{name}`");
            if is_secret && seen.insert((&exchange.origin, place.clone())) {
                let route = url::route(&exchange.target);
                let request = format!("{} {}{route}", exchange.method, exchange.origin);
                secrets.push(Secret { entry: exchange.entry, request, place });
            }
        };
        for (name, value) in url::parameters(&exchange.target) {
            note("the parameter", &name, is_secret(&name, &value));
        }
        for (name, value) in exchange.headers.iter().chain(&exchange.answer_headers) {
            note("the header", name, is_secret(name, value));
        }
        for slot in exchange.body.iter().flat_map(|body| body.slots()) {
            note("the field", slot.name(), is_secret(slot.name(), &slot.value));
        }
        let mut jar = Jar::default();
        jar.update(&exchange.target, &exchange.answer_headers);
        for (name, value) in cookies::sent(&exchange.headers).chain(jar.all()) {
            note(
                "the cookie",
                name,
                is_distinctive(value) && value.len() >= 16 && !csrf::is_key(name),
            );
        }
        for leaf in json::leaves(&exchange.answer).into_iter().flatten() {
            let is_secret = is_secret(leaf.key(), &leaf.value) && is_distinctive(&leaf.value);
            note("the answer's", leaf.key(), is_secret);
        }
    }
    secrets
}
