//! The times of files: their range, and the modification times of mounted files.
//!
//! Each checkout has other times, and a run must not depend on them. But `make` needs their order. So all mounted
//! files have the same second, and the fraction is their rank. Headers of HTTP, archives and the run hash leave it out.

use std::collections::{BTreeSet, VecDeque};
use std::fs::{self, Metadata};
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use stormglass_machine::Time;

use super::constants::{CACHE, LOGS};

const SECOND: u64 = 1_000_000_000;

/// The seconds since 1970 that ext4 can store: from 1901 to 2446. A [`Time`] reaches until 2554, so the times before 1970
/// wrap around to its end.
const STORED: RangeInclusive<i64> = -(1 << 31)..=(1 << 34) - (1 << 31) - 1;

/// The second of all mounted files: the start of 2020.
pub(super) const MOUNTED: Time = Time::from_nanos(1_577_836_800 * SECOND);

/// Most entries of folders whose times are collected. Deeper files are ordered against them, but not among each other.
const MOST_ENTRIES: usize = 100_000;

/// The distinct modification times of real files, oldest first.
#[doc(hidden)]
#[derive(Clone, Debug, Default, Hash)]
pub struct FileOrder(Arc<[Time]>);

impl FileOrder {
    /// Collects the times of these real files, and of the files in these real folders.
    pub fn of<'p>(mounted: impl IntoIterator<Item = &'p Path>) -> FileOrder {
        let roots = mounted.into_iter().filter_map(|path| fs::canonicalize(path).ok());
        let mut queue = VecDeque::from_iter(BTreeSet::from_iter(roots));
        let (mut times, mut left) = (BTreeSet::new(), MOST_ENTRIES);
        while let Some(path) = queue.pop_front() {
            let Ok(metadata) = fs::symlink_metadata(&path) else { continue };
            if metadata.is_file() {
                times.insert(since_1970(modified(&metadata)));
            } else if metadata.is_dir()
                && ![".git", CACHE, LOGS].iter().any(|it| path.ends_with(it))
            {
                for entry in fs::read_dir(path).into_iter().flatten().flatten().take(left) {
                    // Linux then need not walk the whole path of each file.
                    match entry.file_type() {
                        Ok(kind) if kind.is_file() => {
                            times.extend(entry.metadata().map(|it| since_1970(modified(&it))))
                        }
                        _ => queue.push_back(entry.path()),
                    }
                    left -= 1;
                }
            }
        }
        FileOrder(times.into_iter().collect())
    }

    /// The time in a node for a real one. The ranks are nanoseconds apart, or else spread over the whole second.
    pub(super) fn shown(&self, real: Time, is_spread: bool) -> Time {
        let rank = match self.0.binary_search(&since_1970(real)) {
            Ok(position) => 2 * position,
            Err(next) => (2 * next).saturating_sub(1),
        };
        let step = if is_spread { SECOND / (2 * self.0.len() as u64 + 1) } else { 1 };
        MOUNTED + Duration::from_nanos(rank as u64 * step)
    }

    /// Removes the rank from the time of a mounted file or of its copy. Other times stay as they are.
    pub fn unranked(time: Time) -> Time {
        if seconds(time) == seconds(MOUNTED) { MOUNTED } else { time }
    }
}

pub(super) fn seconds(time: Time) -> u64 {
    time.as_nanos() / SECOND
}

/// The modification time of a real file.
pub(super) fn modified(metadata: &Metadata) -> Time {
    let nanos = match metadata.modified().unwrap_or(UNIX_EPOCH).duration_since(UNIX_EPOCH) {
        Ok(after) => after.as_nanos() as i128,
        Err(before) => -(before.duration().as_nanos() as i128),
    };
    file_time(nanos.div_euclid(SECOND.into()) as i64, nanos.rem_euclid(SECOND.into()) as u32)
}

/// The time of a file for a `timespec`. Like Linux, it takes the nearest time that it can store.
pub(crate) fn file_time(seconds: i64, nanos: u32) -> Time {
    let (first, last) = STORED.into_inner();
    let nanos = if first < seconds && seconds < last { nanos } else { 0 };
    let whole = (seconds.clamp(first, last) as u64).wrapping_mul(SECOND);
    Time::from_nanos(whole.wrapping_add(nanos.into()))
}

/// The `timespec` for the time of a file, which is also a `statx_timestamp`.
pub(crate) fn timespec_of(time: Time) -> [u64; 2] {
    let before_first = STORED.start().unsigned_abs();
    let nanos = time.as_nanos().wrapping_add(before_first * SECOND);
    [(nanos / SECOND).wrapping_sub(before_first), nanos % SECOND]
}

/// Replaces the times before 1970 by its start, so that times can be compared.
fn since_1970(time: Time) -> Time {
    if seconds(time) > STORED.end().unsigned_abs() { Time::ZERO } else { time }
}
