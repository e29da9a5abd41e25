//! The order in which seeds try the places of the run without faults.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Rng;

use super::{Listed, Trial};

/// Most places of the list. Workers get it in a variable.
const MOST_LISTED: usize = 500;

/// Places, the rarest first: each with its passes, its faults, the millisecond of its last pass, and its key.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Trials(Vec<(u32, u32, u64, u64)>);

impl Trials {
    pub(crate) fn new(places: &BTreeMap<u64, Listed>) -> Trials {
        let row = |(key, it): (&u64, &Listed)| {
            (it.faults > 0).then_some((it.passes, it.faults, it.last.as_millis() as u64, *key))
        };
        let mut rows = Vec::from_iter(places.iter().filter_map(row));
        // The places of first requests and new connections are rare, too, but most other seeds strike them.
        rows.sort_by_key(|&(passes, _, last, _)| (passes, std::cmp::Reverse(last)));
        rows.truncate(MOST_LISTED);
        Trials(rows)
    }

    /// The nth trial, unless the list is empty.
    ///
    /// A place has two rounds for each fault: alone, and with further faults in the recovery. The more frequent a place
    /// is, the later its rounds come. After the last one, all begin again with other passes and lengths.
    pub(crate) fn nth(&self, nth: u64, rng: &mut Rng) -> Option<Trial> {
        let mut all = Vec::new();
        for (place, &(passes, faults, ..)) in self.0.iter().enumerate() {
            let delay = 1 + passes.ilog2();
            all.extend((0..2 * faults).map(|round| ((round + 1) * delay, round, place)));
        }
        let nth = nth.checked_rem(all.len() as u64)? as usize;
        let (_, round, place) = *all.select_nth_unstable(nth).1;
        let (passes, _, last, key) = self.0[place];
        Some(Trial {
            key,
            // This seed may have fewer requests.
            skipped: rng.below(passes.div_ceil(2).into()) as u32,
            expected: Duration::from_millis(last),
            fault: round as usize / 2,
            known: (round % 2 == 1).then(|| self.0.iter().map(|it| it.3).collect()),
        })
    }
}
