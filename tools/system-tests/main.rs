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
#[cfg(all(feature = "manifests", target_os = "linux", target_env = "gnu"))]
mod sweeps;
mod texts;
mod workers;
