//! Common code of tests and benchmarks: generated histories, and a brute-force reference checker.
//! Each of them uses only a part.
#![allow(dead_code, missing_docs)]

pub mod clients;
pub mod database;
pub mod draw;
pub mod large;
pub mod mutate;
pub mod reference;
pub mod rng;
pub mod script;
pub mod unique;
