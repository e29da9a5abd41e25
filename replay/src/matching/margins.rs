//! Variants of a list whose faults have a margin.
//!
//! The shrinker leaves each fault just long enough, and at just one event. A millisecond more in a handler, or one
//! more connection, then lets the run pass.

use std::collections::BTreeSet;
use std::ops::Range;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::Deviation;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::Margin;

/// A change of some faults of a list.
#[derive(Clone, Copy, Debug)]
enum Variation {
    /// Episodes and delays end so many latencies later.
    Longer(u32),
    /// Episodes begin so many latencies earlier. They and delays end as much later.
    Wider(u32),
    /// Faults of messages and calls move by so many events of their kind.
    Shifted(i32),
    /// Faults of messages also hit the next message of their kind.
    Repeated,
}

/// The variations that a replay tries, from mild to strong.
const VARIATIONS: [Variation; 12] = {
    use Variation::{Longer, Repeated, Shifted, Wider};
    [
        Longer(1),
        Shifted(1),
        Wider(1),
        Longer(4),
        Wider(4),
        Repeated,
        Shifted(-1),
        Shifted(2),
        Longer(16),
        Wider(16),
        Longer(64),
        Wider(64),
    ]
};

/// In longer lists, faults are varied only all together.
const MOST_SINGLES: usize = 16;

/// Varies all faults of a list together, and then each alone. Deviations keep their positions, and
/// new ones follow them.
pub(crate) fn variants<'a>(
    all: &'a [Deviation],
    scenario: &'a dyn AnyScenario,
) -> impl Iterator<Item = Vec<Deviation>> {
    let singles = (0..all.len()).filter(|_| all.len() <= MOST_SINGLES).map(|one| one..one + 1);
    std::iter::once(0..all.len()).chain(singles).flat_map(move |positions| {
        VARIATIONS.into_iter().filter_map(move |it| it.apply(all, positions.clone(), scenario))
    })
}

impl Variation {
    fn apply(
        self,
        all: &[Deviation],
        positions: Range<usize>,
        scenario: &dyn AnyScenario,
    ) -> Option<Vec<Deviation>> {
        let latency = scenario.settings().latency;
        let margin = |before, after| Margin { before: latency * before, after: latency * after };
        match self {
            Variation::Longer(by) => margin(0, by).added_to(all, positions, scenario),
            Variation::Wider(by) => margin(by, by).added_to(all, positions, scenario),
            Variation::Shifted(by) => {
                let mut all = all.to_vec();
                for fault in &mut all[positions] {
                    if let Some(shifted) = shifted(fault, by) {
                        *fault = shifted;
                    }
                }
                Some(all)
            }
            Variation::Repeated => {
                let known = BTreeSet::from_iter(all.iter().map(hash_of));
                let repeats = all[positions]
                    .iter()
                    .filter(|it| matches!(it, Deviation::Message(_)) && it.is_switched_on(scenario))
                    .filter_map(|it| shifted(it, 1))
                    .filter(|it| !known.contains(&hash_of(it)));
                Some(all.iter().cloned().chain(repeats).collect())
            }
        }
    }
}

/// The same fault of a message or a call, at another event of its kind.
pub(crate) fn shifted(fault: &Deviation, by: i32) -> Option<Deviation> {
    let is_numbered = matches!(fault, Deviation::Message(_) | Deviation::Site(_));
    let mut fault = is_numbered.then(|| fault.clone())?;
    let nth = fault.nth_mut()?;
    *nth = nth.checked_add_signed(by)?;
    Some(fault)
}
