//! The Gregorian calendar. Days and seconds count from the Unix epoch.

pub(super) const DAY: i64 = 86_400;

pub(super) fn is_leap_year(year: i64) -> bool {
    year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
}

/// The number of the first day of a month, from 1 to 12. Month 13 is January of the next year.
pub(super) fn first_day(year: i64, month: i64) -> i64 {
    // In a year that begins in March, the leap day is the last one.
    let (year, month) = if month < 3 { (year - 1, month + 9) } else { (year, month - 3) };
    year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 - 719_468
}

/// The year of a time from 1970 on.
pub(super) fn year_of(seconds: i64) -> i64 {
    let mut year = 1970 + seconds / DAY / 366;
    while first_day(year + 1, 1) * DAY <= seconds {
        year += 1;
    }
    year
}
