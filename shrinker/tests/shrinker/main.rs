//! Tests of the shrinker's guarantees: its results, their minimality, the number of attempts, the
//! budget, and the use of verdicts.

mod attempts;
mod budget;
mod cheaper;
mod entry;
mod exhaustion;
mod lookahead;
mod minimality;
mod results;
mod verdict;
