//! Replays a user's way through an HTTP application, which a browser has recorded or a manifest spells out.
//!
//! A `Flow` is a list of requests with their variable parts marked. A `Replay` fills those parts from fresh values and
//! earlier answers, and compares each answer with the recorded one. If a replay fails, its `Evidence` yields
//! further `Reading`s of the recording. Nothing here does I/O or reads a clock.
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.
#![forbid(unsafe_code)]

mod bind;
mod cookies;
mod csrf;
mod document;
mod doubts;
mod error;
mod events;
mod exchange;
mod expected;
mod flow;
mod form;
mod fresh;
mod html;
mod json;
mod locator;
mod mail;
mod marks;
mod mend;
mod multipart;
mod operation;
mod origins;
mod recording;
mod replay;
mod scripts;
mod secrets;
mod sight;
mod sign;
mod source;
mod suite;
mod template;
mod typed;
mod url;
mod users;
mod words;
mod written;

use stormglass_http::{Headers, header};
#[doc(hidden)]
pub use {
    doubts::Doubt,
    error::Error,
    events::Once,
    exchange::Exchanges,
    expected::Difference,
    flow::{Flow, Step},
    form::Form,
    marks::Marks,
    mend::{Evidence, Reading},
    origins::{Origin, Suspicion},
    recording::{Dropped, Obstacle},
    replay::{Progress, Replay, Request},
    scripts::{excerpt_of_script, scripts_in},
    secrets::{Secret, secret_values, without_tokens},
    sight::{Sign, shows},
    sign::Signature,
    suite::Test,
    written::{Converted, Definition, Part, Slip, WrittenBody, WrittenStep},
};
