//! Tests of the documents, of the architecture, and of all scenarios together.

mod api;
mod architecture;
mod clients;
mod determinism;
mod imports;
mod readme;
mod rumours;
