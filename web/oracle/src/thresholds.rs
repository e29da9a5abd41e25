//! The numbers on which the study and its verdicts depend, each with its reason.

use std::time::Duration;

/// A longer text is prose, and no state.
pub const LONGEST_WORD: usize = 40;
/// A shorter value or name of a file may occur by chance.
pub const SHORTEST_NAME: usize = 6;
/// A shorter text is an id, and no token.
pub const SHORTEST_TOKEN: usize = 16;
/// A column with more values has names or ids, and no states.
pub const MOST_STATES: usize = 16;
/// Larger numbers are no codes or counts of attempts.
pub const LARGEST_CODE: i128 = 1000;
/// A larger number may be a day such as 20270103, or seconds since 1970.
pub const EARLIEST_TIME: i128 = 10_000_000;

/// Most changed rows of a table that are examined. Pairing them with their old versions takes quadratic time.
pub const MOST_CHANGED_ROWS: usize = 500;
/// A table of more rows is only counted, unless a flow changes it. Each run reads all other tables.
pub const LARGE_TABLE: usize = 2_000;
/// Most commits of one step after which the data are read. Each reading costs about as much as a request.
pub const MOST_COMMITS: usize = 100;
/// Most pauses in which the data of one step may keep changing. A longer chain of jobs is a gap.
pub const MOST_PAUSES: usize = 5;
/// Most combinations of outcomes that are tried for the totals. That takes about a second.
pub const MOST_TRIES: u32 = 100_000;
/// Most combinations of reference runs for the users of one run. It covers five users with a failed request each.
pub const MOST_COMBINATIONS: usize = 32;

/// Number of the users that the study lets act together. A list that keeps only its latest items has room for them.
pub const FEW_USERS: usize = 4;
/// Most writes of a flow that get reference runs and cheap scripts. Their cost grows with the square of its length.
pub const MOST_WRITES: usize = 8;
/// Most pages of a flow, and most scripts of each kind that needs a preparation. Each adds several runs to a sweep.
pub const MOST_SCRIPTS: usize = 4;
/// Most repetitions in the search for a limit. It reaches a quota of ten.
pub const MOST_REPETITIONS: usize = 11;
/// Number of the requests of a burst. The default pools of the usual drivers have up to 15 connections.
pub const BURST: u32 = 16;
/// Most attempts of a user at a step. Most users give up by then.
pub const ATTEMPTS: u32 = 3;

/// The further time of each statement of a slow node. A short job ends within it, and a request stays below usual timeouts.
pub const DELAY: Duration = Duration::from_millis(100);
/// The time in which a user reacts, and in which a job usually begins.
pub const PAUSE: Duration = Duration::from_secs(1);
/// The data are at rest if they do not change for so long. Workers commonly poll each second, or each five.
pub const QUIET: Duration = Duration::from_secs(6);
/// The time within which late work begins, and a server answers. It covers a job that runs once a minute.
pub const LATE: Duration = Duration::from_secs(65);
/// The time in which a system must catch up. Queues commonly take up to a minute to notice a dead worker.
pub const CATCH_UP: Duration = Duration::from_secs(120);
/// The time for which a page may be out of date, or a step blocked. It outlasts a cache of five minutes.
pub const STALE: Duration = Duration::from_secs(310);
/// The longest wait for an expiry or for a timer of the application. An idle system costs real time, too.
pub const LONGEST_WAIT: Duration = Duration::from_secs(20 * 60);
