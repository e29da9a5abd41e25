//! The work: clients that ask a service.

/// Number of clients, each with one connection.
pub const CLIENTS: usize = 4;

/// Requests of each client in a seed.
pub const EACH: u64 = 1_000;

/// Requests of all clients in a seed.
pub(crate) const PER_SEED: u64 = EACH * CLIENTS as u64;
