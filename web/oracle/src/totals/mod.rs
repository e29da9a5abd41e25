//! Compares the totals of a run with the sum of the footprints of its answered steps, and of any choice among the others.
//!
//! A difference of the totals names a finding, also in a run that has reference runs. So a finding keeps its name while a
//! seed with many users shrinks to one.

mod copies;
pub(crate) mod difference;
pub(crate) mod outcomes;
pub(crate) mod residue;
mod synonyms;
pub(crate) mod verdict;
