//! Tests of the checker of isolation.

mod anomalies;
mod elle;
mod reference;
