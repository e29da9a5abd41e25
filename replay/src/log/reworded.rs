//! The faults that logs of earlier releases name in other words.

use stormglass_simulator::Deviation;

use crate::log::format::Log;

/// Each former name with today's.
const REWORDED: [(&str, &str); 2] = [
    ("mail: the provider refuses it with 429", "mail: the provider refuses it with 450"),
    ("mail: the provider refuses it with 503", "mail: the provider refuses it with 451"),
];

impl<R> Log<R> {
    /// Gives its faults today's names, so that its run stays the same.
    pub(crate) fn reword_faults(&mut self) {
        for deviation in &mut self.deviations {
            if let Deviation::Site(fault) = deviation
                && let Some((_, name)) = REWORDED.iter().find(|(former, _)| *former == fault.site)
            {
                fault.site = (*name).to_owned();
            }
        }
    }
}
