//! Runs in words: stories, timelines and summaries.

pub(crate) mod causal_chain;
pub(crate) mod changes;
pub(crate) mod clues;
pub(crate) mod decisive;
pub(crate) mod deviations;
mod effects;
pub(crate) mod ending;
mod hits;
pub(crate) mod lines;
pub(crate) mod needs;
pub(crate) mod omitted;
pub(crate) mod programs;
pub(crate) mod repetition;
mod rounds;
pub(crate) mod similar_runs;
mod stop;
pub(crate) mod stored;
pub(crate) mod summary;
mod suspects;
pub(crate) mod timeline;
pub(crate) mod watch;
