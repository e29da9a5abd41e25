//! Runs of programs in the terms of their authors: output, requests and answers, calls on files, and waiting threads.

pub(crate) mod analysis;
pub(crate) mod blame;
pub(crate) mod choice;
pub(crate) mod comparison;
pub(crate) mod interleaving;
mod interruption;
pub(crate) mod lanes;
mod lateness;
pub(crate) mod output;
pub(crate) mod summary;
pub(crate) mod symptom;
pub(crate) mod words;
