//! Tests of logs, stories and pictures.

mod common;
mod connections;
mod files;
mod isolation;
mod pictures;
mod repetitions;
mod round_trip;
mod text;
