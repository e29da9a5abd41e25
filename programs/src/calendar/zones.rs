//! Reads time zones in the format TZif of RFC 8536.

use super::days::{DAY, first_day, year_of};

const HOUR: i64 = 3_600;
/// Length of a header, which ends with six counts.
const HEADER: usize = 44;
/// The rule of a zone is applied to so many years, which include a leap day.
const YEARS: i64 = 9;

/// The offsets of a time zone in the years from some time on. The default is UTC.
#[derive(Debug, Default)]
pub struct Zone {
    /// The seconds by which it is ahead of UTC before its first change.
    first: i64,
    /// Each with its Unix time and the new offset, in order.
    changes: Vec<(i64, i64)>,
}

impl Zone {
    /// Reads a file for the years from a Unix time on. `None` if the file is damaged, or older than version 2.
    pub fn read(file: &[u8], from: i64) -> Option<Zone> {
        let (_, rest) = block(file, 4)?;
        let (mut changes, footer) = block(rest, 8)?;
        // The rule holds after the last change of the table.
        let last = changes.last()?.0;
        let of_rule = str::from_utf8(footer).ok().and_then(|it| rule(it.trim(), year_of(from)));
        changes.extend(of_rule.into_iter().flatten().filter(|(at, _)| *at > last));
        changes.sort_unstable();
        changes.dedup_by_key(|(_, offset)| *offset);
        let first = changes.iter().rfind(|(at, _)| *at <= from)?.1;
        changes.retain(|(at, _)| (from + 1..from + YEARS * 366 * DAY).contains(at));
        Some(Zone { first, changes })
    }

    pub(super) fn is_utc(&self) -> bool {
        self.first == 0 && self.changes.is_empty()
    }

    /// The Unix time of the first change that sets the clocks back, or forward.
    pub fn next_change(&self, sets_back: bool) -> Option<i64> {
        let before = [self.first].into_iter().chain(self.changes.iter().map(|it| it.1));
        let mut changes = self.changes.iter().zip(before);
        changes.find(|((_, new), old)| (new < old) == sets_back).map(|((at, _), _)| *at)
    }

    /// The Unix time at which a day begins.
    pub fn midnight(&self, day: i64) -> i64 {
        let latest = self.changes.iter().rfind(|(at, offset)| at + offset <= day * DAY);
        day * DAY - latest.map_or(self.first, |(_, offset)| *offset)
    }
}

/// The second at which the offset of a zone changes, and its new offset.
type Shift = (i64, i64);

/// The changes in a header and its data, whose times have so many bytes, and the rest of the file. The first change has
/// the earliest offset.
fn block(file: &[u8], width: usize) -> Option<(Vec<Shift>, &[u8])> {
    let (header, data) = file.split_at_checked(HEADER)?;
    let counts = header[20..].as_chunks().0.iter().map(|it| u32::from_be_bytes(*it) as usize);
    let [universal, standard, leaps, count, types, letters] = *Vec::from_iter(counts) else {
        return None;
    };
    let (times, data) = data.split_at_checked(count * width)?;
    let (kinds, data) = data.split_at_checked(count)?;
    let (types, data) = data.split_at_checked(types * 6)?;
    let offset = |kind: u8| Some(signed(types.get(usize::from(kind) * 6..)?.get(..4)?));
    let changes = times.chunks(width).zip(kinds).map(|(at, it)| Some((signed(at), offset(*it)?)));
    let changes = [offset(0).map(|it| (i64::MIN, it))].into_iter().chain(changes);
    let rest = data.get(letters + leaps * (width + 4) + standard + universal..)?;
    Some((changes.collect::<Option<_>>()?, rest))
}

/// A number in two's complement, with its highest byte first.
fn signed(bytes: &[u8]) -> i64 {
    let sign = if bytes[0] < 0x80 { 0 } else { -1 };
    bytes.iter().fold(sign, |number, byte| number << 8 | i64::from(*byte))
}

/// The changes of a rule such as `CET-1CEST,M3.5.0,M10.5.0/3` around a year. `None` if it has no summer time.
fn rule(text: &str, year: i64) -> Option<Vec<(i64, i64)>> {
    let (zones, dates) = text.split_once(',')?;
    let (begin, end) = dates.split_once(',')?;
    // A name has only letters, or stands in angle brackets. Offsets count westwards.
    let outside = zones.split(['<', '>']).step_by(2);
    let offsets = outside.flat_map(|it| it.split(char::is_alphabetic)).filter(|it| !it.is_empty());
    let mut offsets = offsets.map(seconds);
    let winter = -offsets.next()??;
    let summer = offsets.next().map_or(Some(winter + HOUR), |it| Some(-it?))?;
    let mut changes = Vec::new();
    for year in year - 1..=year + YEARS {
        changes.push((local_time(begin, year)? - winter, summer));
        changes.push((local_time(end, year)? - summer, winter));
    }
    Some(changes)
}

/// The time of a date such as `M10.5.0/3`: in October, on the last Sunday, at 3 o'clock.
fn local_time(date: &str, year: i64) -> Option<i64> {
    let (day, time) = date.strip_prefix('M').map(|it| it.split_once('/').unwrap_or((it, "2")))?;
    let mut numbers = day.split('.').map(|it| it.parse::<u8>().ok().map(i64::from));
    let (month, week, weekday) = (numbers.next()??, numbers.next()??, numbers.next()??);
    let first = first_day(year, month);
    // Day 0 was a Thursday.
    let day = first + (weekday - first - 4).rem_euclid(7) + 7 * (week - 1);
    let day = if day < first_day(year, month + 1) { day } else { day - 7 };
    Some(day * DAY + seconds(time)?)
}

/// Reads `-3:30`, with optional minutes and seconds.
fn seconds(text: &str) -> Option<i64> {
    let (sign, text) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    let parts = text.split(':').zip([HOUR, 60, 1]);
    parts.map(|(part, unit)| Some(sign * unit * i64::from(part.parse::<u8>().ok()?))).sum()
}
