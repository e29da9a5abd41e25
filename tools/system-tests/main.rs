//! Campaigns with real processes, servers and repositories.

#![cfg(unix)]

mod chaos;
mod contract;
mod ledger;
#[cfg(feature = "nats")]
mod nats;
mod nights;
mod parts;
mod project;
mod texts;
mod workers;
