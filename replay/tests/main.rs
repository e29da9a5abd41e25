//! Tests of logs, stories and pictures.

mod common;
mod connections;
mod files;
mod isolation;
mod margins;
mod pictures;
mod repair;
mod repetitions;
mod round_trip;
mod text;
