//! Reads and changes the deviations that preempt threads.

use std::time::Duration;

use super::{SiteKind, Strategy};
use crate::faults::parameters;
use crate::{Deviation, SiteFires};

impl Strategy {
    /// True if a deviation holds a thread, or lets it give way.
    pub fn is_preemption(&self, deviation: &Deviation) -> bool {
        matches!(self.site_kind(deviation), Some(SiteKind::Preemption(_)))
    }

    fn preemption<'d>(&self, deviation: &'d Deviation) -> Option<&'d SiteFires> {
        let Deviation::Site(fault) = deviation else { return None };
        self.is_preemption(deviation).then_some(fault)
    }

    /// True for two preemptions that differ at most in their numbers, such as those of many threads at one place.
    pub fn are_alike(&self, one: &Deviation, other: &Deviation) -> bool {
        matches!((one, other), (Deviation::Site(fault), Deviation::Site(other))
            if (fault.node, &fault.site) == (other.node, &other.site) && self.is_preemption(one))
    }

    /// The time for which a deviation holds a thread. The only parameter of a hold is its milliseconds.
    pub fn length_of_hold(&self, deviation: &Deviation) -> Option<Duration> {
        Some(Duration::from_millis(parameters(&self.preemption(deviation)?.site).next()?.1))
    }

    /// A hold with another length. `None` if no hold at its place can have that.
    pub fn with_length(&self, hold: &Deviation, length: Duration) -> Option<Deviation> {
        let mut changed = self.preemption(hold)?.clone();
        let (place, _) = parameters(&changed.site).next()?;
        changed.site.replace_range(place, &format!("{{{}}}", length.as_millis()));
        Some(Deviation::Site(changed)).filter(|it| self.is_preemption(it))
    }

    /// The deviation by which a thread only gives way at the place of a hold.
    pub fn as_switch(&self, hold: &Deviation) -> Option<Deviation> {
        let hold = self.preemption(hold)?;
        Some(Deviation::Site(SiteFires { site: self.switch_of_hold?(&hold.site)?, ..*hold }))
    }

    /// A list in which threads give way in place of their holds.
    pub fn with_switches(&self, list: &[Deviation]) -> Vec<Deviation> {
        list.iter().map(|it| self.as_switch(it).unwrap_or_else(|| it.clone())).collect()
    }
}
