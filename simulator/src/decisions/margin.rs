//! Lengthens the faults of a list, within the limits that a search has.

use std::ops::Range;
use std::time::Duration;

use crate::Deviation;
use crate::any::AnyScenario;
use crate::faults::{Fate, LONGEST_DELAY, LateTimer, MessageFault, SlowFlush, parameters};
use crate::strategy::times::fit_outages;

/// Additional time for a fault.
#[derive(Clone, Copy, Debug)]
pub struct Margin {
    /// An episode begins so much earlier.
    pub before: Duration,
    /// An episode or a delay ends so much later.
    pub after: Duration,
}

impl Margin {
    /// Lengthens the faults at these positions of a list.
    pub fn add_to(
        self,
        all: &mut [Deviation],
        positions: Range<usize>,
        scenario: &dyn AnyScenario,
    ) {
        let settings = scenario.settings();
        let phase = scenario.warm_up()..settings.storm + Deviation::extension(all);
        for deviation in &mut all[positions] {
            match deviation {
                Deviation::Message(MessageFault {
                    fate: Fate::Delayed { by } | Fate::Duplicated { by },
                    ..
                })
                | Deviation::Timer(LateTimer { late: by, .. })
                | Deviation::Flush(SlowFlush { slow: by, .. }) => {
                    *by = self.lengthened(*by, settings.latency * LONGEST_DELAY);
                }
                Deviation::Site(fault) => self.add_to_parameter(&mut fault.site),
                // The time of a crash decides which data it loses.
                Deviation::Crash(crash) if settings.faults.crash => {
                    crash.down = self.lengthened(crash.down, phase.end.saturating_sub(crash.at));
                }
                // A scenario may rely on the order of upgrades and of its own restarts.
                other if other.ends_with_starts() => {}
                other => self.add_to_episode(other, &phase),
            }
        }
        if let Some(strategy) = scenario.strategy().filter(|it| it.learns) {
            fit_outages(all, strategy, phase.end);
        }
    }

    fn lengthened(self, span: Duration, longest: Duration) -> Duration {
        (span + self.after).min(longest).max(span)
    }

    fn add_to_episode(self, episode: &mut Deviation, phase: &Range<Duration>) {
        let fields = episode.fields();
        let (Some(at), Some(lasts)) = (fields.at, fields.lasts) else { return };
        let end = self.lengthened(*at + *lasts, phase.end);
        *at -= self.before.min(at.saturating_sub(phase.start));
        *lasts = end - *at;
    }

    /// Raises the milliseconds in the description of a declared fault. Beyond their range, the fault has no effect.
    fn add_to_parameter(self, site: &mut String) {
        let is_time = |end: usize| site[end..].split_whitespace().next() == Some("ms");
        let Some((place, millis)) = parameters(site).find(|it| is_time(it.0.end)) else { return };
        let more = millis.saturating_add(self.after.as_micros().div_ceil(1_000) as u64);
        site.replace_range(place, &format!("{{{more}}}"));
    }
}
