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
mod fresh_values;
mod html;
mod json;
mod locator;
mod mail;
mod marks;
mod mend;
mod multipart;
mod operation;
mod origins;
mod plan;
mod protocol;
mod reading;
mod recording;
mod replay;
mod scripts;
mod secrets;
mod sight;
mod sign;
mod source;
mod spot;
mod step;
mod suite;
mod template;
mod typed;
mod url;
mod users;
mod words;
mod written;

#[doc(hidden)]
pub use doubts::Doubt;
#[doc(hidden)]
pub use error::Error;
#[doc(hidden)]
pub use events::Once;
#[doc(hidden)]
pub use exchange::Exchanges;
#[doc(hidden)]
pub use expected::Difference;
#[doc(hidden)]
pub use flow::Flow;
#[doc(hidden)]
pub use form::Form;
#[doc(hidden)]
pub use fresh_values::FreshValues;
#[doc(hidden)]
pub use marks::Marks;
#[doc(hidden)]
pub use mend::Evidence;
#[doc(hidden)]
pub use origins::{Origin, Suspicion};
#[doc(hidden)]
pub use reading::Reading;
#[doc(hidden)]
pub use recording::{Dropped, Obstacle};
#[doc(hidden)]
pub use replay::{Progress, Replay, Request};
#[doc(hidden)]
pub use scripts::{excerpt_of_script, scripts_in};
#[doc(hidden)]
pub use secrets::{Secret, secret_values, without_tokens};
#[doc(hidden)]
pub use sight::Sign;
#[doc(hidden)]
pub use sign::Signature;
#[doc(hidden)]
pub use step::Step;
use stormglass_http::{Headers, header};
#[doc(hidden)]
pub use suite::Test;
#[doc(hidden)]
pub use words::shows;
#[doc(hidden)]
pub use written::step::WrittenStep;
#[doc(hidden)]
pub use written::{Converted, Definition, Part, Slip, WrittenBody};
