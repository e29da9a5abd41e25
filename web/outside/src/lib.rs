//! The outside world of a simulation: providers of HTTP, HTTPS and SMTP that count their effects. Not a stable API.
//!
//! The crate has no sockets, clocks or random numbers. Its user moves the bytes of each [`Session`], and decides the
//! [`Fault`] of each call. So equal inputs give equal bytes, also with TLS.
//!
//! | module | job |
//! |---|---|
//! | `providers` | carries out calls: faults and answers; begin here |
//! | `keys` | idempotency keys |
//! | `aws` | the objects of S3, and the other answers in XML |
//! | `unsimulated` | the conditions that a provider refuses by name |
//! | `session` | one connection, with or without TLS |
//! | `http`, `smtp` | turn bytes into calls, and answers into bytes |
//! | `call`, `repetition` | the name of a call, and the harm of its repetition |
//! | `config`, `answers`, `har` | the answers of a manifest, and those of a recording |
//! | `ledger` | the effects of a run, and the checker that finds repeated ones |
//! | `authority`, `tls` | the certificates, and deterministic TLS |
#![forbid(unsafe_code)]

mod answers;
mod authority;
mod aws;
mod call;
mod config;
mod har;
mod http;
mod keys;
mod ledger;
mod message;
mod providers;
mod repetition;
mod session;
mod smtp;
mod tls;
mod unsimulated;

pub use answers::Answer;
pub use authority::{authority_pem, java_store};
pub use call::MAIL;
pub use config::{Config, Target};
pub use ledger::{Effect, Ledger, Repeat};
pub use providers::{Fault, Providers, Refusal, Served};
pub use repetition::Repetition;
pub use session::{Caller, Session};
