//! Replays a user's way through an HTTP application, which a browser has recorded or a manifest spells out.
//!
//! A `Flow` is a list of requests with their variable parts marked. A `Replay` fills those parts from fresh values and
//! earlier answers, and compares each answer with the recorded one. Nothing here does I/O or reads a clock.
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.
#![forbid(unsafe_code)]

mod bind;
mod cookies;
mod csrf;
mod document;
mod error;
mod expected;
mod flow;
mod form;
mod fresh;
mod har;
mod html;
mod json;
mod locator;
mod marks;
mod multipart;
mod recording;
mod replay;
mod secrets;
mod source;
mod template;
mod typed;
mod url;
mod words;
mod written;

#[doc(hidden)]
pub use {
    error::Error,
    expected::Difference,
    flow::{Flow, Step},
    form::Form,
    har::MAX_HAR_BYTES,
    marks::Marks,
    replay::{Progress, Replay, Request},
    secrets::Secret,
    written::{WrittenBody, WrittenStep},
};

type Headers = [(String, String)];

/// The first value of a header.
fn header<'a>(headers: &'a Headers, name: &str) -> Option<&'a str> {
    headers.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}
