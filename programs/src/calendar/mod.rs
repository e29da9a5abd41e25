//! Long times: the dates at which seeds start, the age of nodes, and idle connections.
//!
//! A date holds for the whole run of a seed. A step of the clocks by months would end all leases at once, and let
//! schedulers catch up on each missed job, which no night does to a real system.

mod certificates;
pub(crate) mod dates;
mod days;
pub(crate) mod zones;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::faults::{CALENDAR, CERTIFICATE_EXPIRY};
use stormglass_kernel::internal::Family;
use stormglass_machine::Kind;
use stormglass_simulator::internal::strategy::{Baseline, Occasion, Profile};
use stormglass_simulator::{Checker, LONGEST_SPAN, LoggedRequest, Scenario};

use self::dates::{Dates, LATEST, unix_time};
use self::days::{DAY, first_day, is_leap_year, year_of};
use self::zones::Zone;
use crate::{Program, Programs};

/// The first special moments of each kind after a time: the changes of all zones, and the midnights of the first one.
fn special_dates(zones: &BTreeMap<&str, Zone>, after: i64) -> Vec<(i64, String)> {
    let mut dates = Vec::new();
    for (sets_back, change) in [(true, "end"), (false, "beginning")] {
        dates.extend(zones.iter().filter_map(|(name, zone)| {
            Some((zone.next_change(sets_back)?, format!("the {change} of summer time in {name}")))
        }));
    }
    let utc = Zone::default();
    let (name, zone) = zones.first_key_value().unwrap_or((&"UTC", &utc));
    let years = || year_of(after)..;
    let leap_days = || years().filter(|it| is_leap_year(*it)).map(|it| first_day(it, 3) - 1);
    let months = years().flat_map(|year| (2..=12).map(move |month| first_day(year, month)));
    let kinds: [(&mut dyn Iterator<Item = i64>, &str); 5] = [
        (&mut years().map(|year| first_day(year, 1)), "the end of a year"),
        (&mut leap_days(), "a leap day"),
        (&mut { months }, "the end of a month"),
        (&mut leap_days().map(|day| day + 1), "the end of a leap day"),
        (&mut (after / DAY..), "midnight"),
    ];
    for (days, kind) in kinds {
        let next = days.map(|day| zone.midnight(day)).find(|time| *time > after);
        dates.extend(next.map(|time| (time, format!("{kind} in {name}"))));
    }
    dates
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Lets so much time pass between the [warm-up](Programs::warm_up) and the first request or fault. A node that
    /// restarts does not get this time again.
    ///
    /// # Panics
    ///
    /// If it is longer than half a year.
    #[must_use]
    #[track_caller]
    pub fn age(mut self, age: Duration) -> Self {
        assert!(age <= LONGEST_SPAN / 2, "nodes are at most half a year old, not {age:?}");
        self.servers.age = age;
        self.replanned()
    }

    /// Lets seeds [reset](crate::faults::IDLE_RESET) or [forget](crate::faults::IDLE_DROP) the connections between nodes
    /// that have had no packet for this time, as balancers and NATs do. By default they stay open.
    #[must_use]
    pub fn idle_timeout(mut self, timeout: Duration) -> Self {
        self.servers.common.idle_timeout = Some(timeout);
        self.changed()
    }

    /// The moments before which seeds start. No certificate has expired by then, unless its expiry is that moment.
    pub(crate) fn occasions(&self, dates: &Dates) -> Vec<Occasion> {
        let (settings, start) = (Scenario::settings(self), Scenario::start_date(self));
        // No run starts before its files were prepared.
        let after = unix_time(start + settings.storm) + 1;
        let zones = dates.zones(after);
        let is_usual = settings.faults.sites && self.servers.start_date.is_none();
        let has_calendar = self.switch_of(CALENDAR).unwrap_or(is_usual && !zones.is_empty());
        let mut all = if has_calendar { special_dates(&zones, after) } else { Vec::new() };
        let expiries = dates
            .certificates(|_| true)
            .into_iter()
            .flat_map(|(path, validities)| validities.into_iter().map(move |it| (it.end, path)));
        let expiry = expiries.filter(|(end, _)| *end > unix_time(start)).min();
        if let Some((end, path)) = expiry {
            all.retain(|(time, _)| time + DAY + (after - unix_time(start)) < end);
            if self.switch_of(CERTIFICATE_EXPIRY) == Some(true) && end > after {
                all.insert(0, (end, format!("the expiry of a certificate in {path}")));
            }
        }
        let occasion = |(time, name)| Occasion { at: Duration::from_secs(time as u64), name };
        all.into_iter().filter(|(time, _)| *time < LATEST).map(occasion).collect()
    }

    /// Adds the certificates that are invalid in the fault-free run to its result, and the faults that cannot occur.
    pub(crate) fn note_times(&self, baseline: &mut Baseline, profile: &Profile, dates: &Dates) {
        let has_failed = baseline.outcome.failure.is_some() || baseline.unanswered > 0;
        baseline.hints =
            dates.invalid_certificates(unix_time(Scenario::start_date(self)), has_failed);
        let idle = [Family::IDLE_RESET, Family::IDLE_DROP];
        let is_reached = |it: &Family| profile.calls.get(*it as usize).is_some_and(|it| *it > 0);
        let is_on = |it: &Family| it.row().switched_by(&self.setup.switches) == Some(true);
        let gap = match self.servers.common.idle_timeout {
            Some(timeout) if !idle.iter().any(is_reached) => Some(format!(
                "no connection meets a fault after {} of idleness (raise `faults.lasts`, and allow `idle reset` or `idle drop`)",
                humantime::format_duration(timeout)
            )),
            None if idle.iter().any(is_on) => {
                Some("no connection counts as idle (set `faults.idle_timeout`)".to_owned())
            }
            _ => None,
        };
        baseline.warnings.extend(gap);
        if self.switch_of(CERTIFICATE_EXPIRY) == Some(true)
            && dates.certificates(|_| true).is_empty()
        {
            baseline.warnings.push("no program opens a certificate in the format PEM".to_owned());
        }
    }
}
