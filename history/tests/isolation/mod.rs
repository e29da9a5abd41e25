//! Tests of the checker of isolation.

mod anomalies;
mod reference;
