//! Parsers of the values that several subcommands take.

use std::num::NonZeroUsize;
use std::ops::Range;
use std::time::Duration;

use stormglass_campaign::SeedsError;

const MAX_JOBS: usize = 1_024;

/// A range of seeds that may have no end.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seeds {
    pub(crate) start: u64,
    pub(crate) end: Option<u64>,
}

impl Seeds {
    /// Reads `20`, `10..30` or `10..`.
    pub(super) fn parse(text: &str) -> Result<Seeds, String> {
        let (start, end) = text.split_once("..").unwrap_or(("0", text));
        let is_open = text.ends_with("..") && end.is_empty();
        let end = if is_open { &u64::MAX.to_string() } else { end };
        match stormglass_campaign::parse_seeds(&format!("{start}..{end}")) {
            Ok(Range { start, end }) => Ok(Seeds { start, end: (!is_open).then_some(end) }),
            Err(SeedsError::Form(_)) => Err("write 20 for the first twenty, or 10..30".to_owned()),
            Err(empty) => Err(empty.to_string()),
        }
    }

    pub(crate) fn range(self) -> Range<u64> {
        self.start..self.end.unwrap_or(u64::MAX)
    }
}

/// Reads the seeds of a command that has its result only after the last one.
pub(super) fn parse_range(text: &str) -> Result<Range<u64>, String> {
    let Seeds { start, end } = Seeds::parse(text)?;
    Ok(start..end.ok_or("this command needs an end of the range; write 10..30")?)
}

pub(super) fn parse_seed(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("a seed is a number from 0 to {}", u64::MAX))
}

pub(super) fn parse_time(text: &str) -> Result<Duration, String> {
    match humantime::parse_duration(text) {
        Ok(time) if time.is_zero() => Err("the time is zero; write 90s or 8h".to_owned()),
        Ok(time) => Ok(time),
        Err(error) => Err(format!("{error}; write 90s or 8h")),
    }
}

pub(super) fn parse_jobs(text: &str) -> Result<NonZeroUsize, String> {
    let jobs = text.parse().ok().filter(|jobs: &NonZeroUsize| jobs.get() <= MAX_JOBS);
    jobs.ok_or_else(|| format!("write a number from 1 to {MAX_JOBS}"))
}

/// A number of runs, or `all`.
pub(super) fn parse_runs(text: &str) -> Result<u64, String> {
    match text {
        "all" => Ok(u64::MAX),
        _ => {
            text.parse().map_err(|_| "write a number of runs, such as 0 or 500, or all".to_owned())
        }
    }
}
