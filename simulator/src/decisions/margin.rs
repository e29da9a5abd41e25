//! Lengthens the faults of a list, within the limits that a search has.

use std::ops::Range;
use std::time::Duration;

use crate::Deviation;
use crate::any::AnyScenario;
use crate::faults::{Fate, LONGEST_DELAY, LateTimer, MessageFault, SlowFlush, parameters};
use crate::strategy::leaves_room;

/// Additional time for a fault.
#[derive(Clone, Copy, Debug)]
pub struct Margin {
    /// An episode begins so much earlier.
    pub before: Duration,
    /// An episode or a delay ends so much later.
    pub after: Duration,
}

impl Margin {
    /// Lengthens the faults at these positions of a list. `None` if its outages then leave too little time to recover.
    pub fn added_to(
        self,
        all: &[Deviation],
        positions: Range<usize>,
        scenario: &dyn AnyScenario,
    ) -> Option<Vec<Deviation>> {
        let settings = scenario.settings();
        let phase = scenario.warm_up()..Deviation::end_of_faults(all, &settings);
        let (mut longer, is_alone) = (all.to_vec(), positions.len() == 1);
        for deviation in &mut longer[positions] {
            match deviation {
                // Only one at a time, since a search limits the total time for which threads are held.
                Deviation::Site(fault) if is_alone => self.add_to_parameter(&mut fault.site),
                _ if !deviation.is_switched_on(scenario) => {}
                Deviation::Message(MessageFault {
                    fate: Fate::Delayed { by } | Fate::Duplicated { by },
                    ..
                })
                | Deviation::Timer(LateTimer { late: by, .. })
                | Deviation::Flush(SlowFlush { slow: by, .. }) => {
                    *by = self.lengthened(*by, settings.latency * LONGEST_DELAY);
                }
                // The time of a crash decides which data it loses.
                Deviation::Crash(crash) => {
                    crash.down = self.lengthened(crash.down, phase.end.saturating_sub(crash.at));
                }
                // A scenario may rely on the gaps between upgrades, or between replaced disks.
                other if other.ends_with_starts() => {}
                other => self.add_to_episode(other, &phase),
            }
        }
        leaves_room(all, &longer, scenario).then_some(longer)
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
