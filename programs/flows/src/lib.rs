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
mod exchange;
mod expected;
mod flow;
mod form;
mod fresh;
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

use stormglass_http::{Headers, header};
#[doc(hidden)]
pub use {
    error::Error,
    exchange::Exchanges,
    expected::Difference,
    flow::{Flow, Step},
    form::Form,
    marks::Marks,
    recording::{Dropped, Obstacle},
    replay::{Progress, Replay, Request},
    secrets::{Secret, secret_values},
    written::{WrittenBody, WrittenStep},
};
