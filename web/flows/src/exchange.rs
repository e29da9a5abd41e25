//! An entry of a recording, with the slots of its body.

use std::collections::BTreeSet;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use stormglass_http::body::text;
use stormglass_http::har::{Entries, Entry, Pair};

use crate::template::{Encoding, Place, Slot, Template};
use crate::words::{looks_random, noun};
use crate::{header, html, multipart, url};

/// The parsed entries of a recording. A damaged one has its problem.
#[derive(Debug)]
pub struct Exchanges(pub(crate) Vec<Result<Exchange, String>>);

impl Exchanges {
    /// Parses the URLs and bodies.
    pub fn of(entries: Entries) -> Self {
        let mut all = Vec::from_iter(entries.into_iter().map(|it| it.map(Exchange::of)));
        let mut inputs = BTreeSet::new();
        for exchange in all.iter_mut().flatten() {
            let names = exchange.body.iter().flat_map(Template::slots).map(|it| &it.key);
            exchange.passwords = names.filter(|it| inputs.contains(*it)).cloned().collect();
            inputs.extend(html::password_inputs(&exchange.answer));
        }
        Self(all)
    }
}

/// A recorded request with its answer.
#[derive(Debug)]
pub(crate) struct Exchange {
    /// The position in the file, from 1.
    pub entry: usize,
    /// The first of the equal reads that have ended with it.
    pub first_entry: usize,
    pub day: Option<String>,
    pub method: String,
    /// Empty if the URL is not one of HTTP.
    pub origin: String,
    pub target: String,
    pub headers: Vec<(String, String)>,
    /// `None` if the request had a body that the recording lacks.
    pub body: Option<Template>,
    /// The fields of its body that an earlier page has as inputs for passwords.
    passwords: Vec<String>,
    /// What the browser has fetched, such as `script`.
    pub resource: String,
    /// 0 if no answer has come.
    pub status: u16,
    pub answer_headers: Vec<(String, String)>,
    pub answer_type: String,
    pub answer: String,
}

impl Exchange {
    fn of(entry: Entry) -> Exchange {
        let url = entry.url.strip_prefix("ws").map_or(entry.url.clone(), |it| format!("http{it}"));
        let (body, (origin, target)) = (body(&entry), url::split_origin(&url));
        let destination = header(&entry.headers, "sec-fetch-dest").map(Into::into);
        Exchange {
            entry: entry.number,
            first_entry: entry.number,
            day: entry.day,
            method: entry.method,
            origin: origin.to_owned(),
            target: format!("/{}", target.strip_prefix('/').unwrap_or(target)),
            body,
            passwords: Vec::new(),
            resource: entry.resource.or(destination).unwrap_or_default(),
            headers: entry.headers,
            status: entry.status,
            // A binary answer offers no values.
            answer: String::from_utf8(entry.answer).unwrap_or_else(|other| {
                if other.as_bytes().contains(&0) { String::new() } else { text(other.as_bytes()) }
            }),
            answer_type: entry.answer_type,
            answer_headers: entry.answer_headers,
        }
    }

    /// Its method and its route.
    pub(crate) fn label(&self) -> String {
        format!("{} {}", self.method, url::route(&self.target))
    }

    /// The noun of its path. `varies` tells the segments that differ between replays.
    pub(crate) fn subject(&self, varies: &dyn Fn(&str) -> bool) -> Option<String> {
        noun(url::segments(&self.target).iter().rfind(|it| !varies(it))?)
    }

    /// True if an earlier page has an input for a password with the name of this slot.
    pub(crate) fn is_password_input(&self, slot: &Slot) -> bool {
        self.passwords.contains(&slot.key)
    }

    /// True if the browser has only expected the user to need its answer.
    pub(crate) fn is_prefetch(&self) -> bool {
        let says_so = |(name, value): &(String, String)| {
            let name = name.to_ascii_lowercase();
            name.ends_with("-prefetch")
                || (name.ends_with("purpose") || name == "x-moz") && value.contains("prefetch")
        };
        self.is_read() && (self.resource == "prefetch" || self.headers.iter().any(says_so))
    }

    pub(crate) fn is_read(&self) -> bool {
        ["GET", "HEAD"].contains(&self.method.as_str())
    }
}

/// The body of a request for which the recording has only the fields.
fn joined_fields(fields: &[Pair], boundary: Option<&str>) -> String {
    let value = |field: &Pair| field.value.clone().unwrap_or_default();
    let Some(boundary) = boundary.filter(|_| !fields.is_empty()) else {
        // Chrome stores fields encoded, and Firefox decoded.
        let encoded = |text: &str| url::encode(&url::decode(text));
        let pair = |field: &Pair| format!("{}={}", encoded(&field.name), encoded(&value(field)));
        return fields.iter().map(pair).collect::<Vec<_>>().join("&");
    };
    let part = |field: &Pair| {
        let head =
            multipart::head(&field.name, field.file_name.as_deref(), field.content_type.as_deref());
        format!("--{boundary}\r\n{head}\r\n\r\n{}\r\n", value(field))
    };
    format!("{}--{boundary}--\r\n", fields.iter().map(part).collect::<String>())
}

/// True for a text without fields. Scripts and `curl` send it as a form by default, and Base64 may end in `=`.
fn is_one_value(text: &str) -> bool {
    !text.contains(['=', '&']) || looks_random(text) && BASE64_STANDARD.decode(text).is_ok()
}

fn body(Entry { headers, body, fields, is_exact, .. }: &Entry) -> Option<Template> {
    let kind = header(headers, "content-type").unwrap_or_default();
    let boundary = multipart::boundary(kind);
    let bytes = if body.is_empty() { &joined_fields(fields, boundary).into_bytes() } else { body };
    if let Some(boundary) = boundary {
        return multipart::template(bytes, boundary, *is_exact);
    }
    let mut template = Template::default();
    match str::from_utf8(bytes) {
        Ok("") if header(headers, "content-length").is_some_and(|size| size != "0") => {
            return None;
        }
        Ok("") => {}
        Ok(text) => match Template::json(text) {
            Some(json) => template = json,
            None if kind.contains("x-www-form-urlencoded") && !is_one_value(text) => {
                template.push_pairs(Place::Body, text)
            }
            None => template.push_slot(Place::Body, "", text, Encoding::Plain),
        },
        Err(_) => template.push(bytes),
    }
    Some(template)
}
