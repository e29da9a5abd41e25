//! Finds the outside calls that recur although their caller has got the first answer, as after a race or a crash.
//!
//! [The outside world](crate::outside) sees only those after a missing answer. The footprints tell the others from the equal
//! calls of two users.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_outside::{Effect, MAIL, Repetition};

use super::census::Quantity;
use super::model::Measure;
use super::outcomes::Run;

/// A later copy of a mail may be a reminder, or may follow the end of a lease.
const LATEST_COPY: Duration = Duration::from_secs(5);

impl Run<'_> {
    /// The first call that repeats the content of an earlier one, while there are more than the requests make in turns.
    pub(super) fn copy_among<'e>(&self, calls: &'e [Effect]) -> Option<&'e Effect> {
        let mut times = BTreeMap::new();
        calls.iter().find(|call| {
            let Some(earlier) = times.insert(call.content, call.at) else { return false };
            let matters = match call.repetition {
                Repetition::Harmful => true,
                // A sender of mail cannot avoid a copy after an error, and a second click may ask for one.
                Repetition::Tolerated if call.pattern == MAIL => {
                    !self.ledger.has_repetitions() && call.at < earlier + LATEST_COPY
                }
                _ => false,
            };
            let quantity = Quantity::of_call(call);
            let retries = || calls.iter().filter(|it| it.is_retry && it.pattern == call.pattern);
            let mut measures = self.footprints.measures.iter().filter(|it| it.quantity == quantity);
            matters
                && !call.is_retry
                && measures.any(|it| self.surplus(it) > retries().count() as i128)
                && !self.may_be_cancelled(&quantity)
        })
    }

    /// The amount by which a quantity exceeds all that the requests may rightly have added.
    fn surplus(&self, measure: &Measure) -> i128 {
        let clicks =
            measure.effects.iter().map(|it| it.first * i128::from(self.late_clicks(it.step)));
        self.found(measure) - measure.allowed(self.ledger).high - clicks.sum::<i128>()
    }
}
