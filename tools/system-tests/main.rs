//! Campaigns with real processes, servers and repositories.

#![cfg(unix)]

mod batches;
mod chaos;
mod contract;
mod github;
mod ledger;
#[cfg(feature = "nats")]
mod nats;
mod nights;
mod parts;
mod project;
mod texts;
mod workers;
