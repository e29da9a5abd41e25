//! Tests of histories, their formats and the checker.

mod effort;
mod explain;
mod formats;
mod isolation;
mod jepsen;
mod models;
mod monitors;
mod published;
mod reference;
mod support;
