//! Finds the outside calls that recur although their caller has got the first answer, as after a race or a crash.
//!
//! The checker of outside calls sees only those after a missing answer. The footprints tell the others from the equal
//! calls of two users.

use std::collections::BTreeMap;

use stormglass_outside::{Effect, MAIL, Repetition};

use super::outcomes::Equation;
use super::verdict::Failures;
use crate::data::census::Quantity;
use crate::excuses::{Doubt, Excuse, Reason};
use crate::footprints::model::Measure;
use crate::thresholds::QUIET;

impl Equation<'_> {
    /// The first call that repeats the content of an earlier one, while there are more than the requests make serially.
    /// Adds the excuses of the repetitions that the application may have cancelled after one of some `failures`.
    pub(crate) fn copy_among<'e>(
        &self,
        calls: &'e [Effect],
        failures: Failures,
        excuses: &mut Vec<Excuse>,
    ) -> Option<&'e Effect> {
        let mut times = BTreeMap::new();
        calls.iter().find(|call| {
            let Some(earlier) = times.insert(call.content, call.at) else { return false };
            let matters = match call.repetition {
                Repetition::Harmful => true,
                // A sender of mail cannot avoid a copy after an error, and a second click may ask for one. A later copy
                // may be a reminder, or may follow the end of a lease.
                Repetition::Tolerated if call.pattern == MAIL => {
                    !self.ledger.has_repetitions() && call.at < earlier + QUIET
                }
                _ => false,
            };
            matters && !call.is_retry && self.is_too_frequent(call, calls, failures, excuses)
        })
    }

    fn is_too_frequent(
        &self,
        call: &Effect,
        calls: &[Effect],
        failures: Failures,
        excuses: &mut Vec<Excuse>,
    ) -> bool {
        let quantity = Quantity::of_call(call);
        let Some(measure) = self.footprints.measures.iter().find(|it| it.quantity == quantity)
        else {
            return false;
        };
        // Where the calls of users are equal, an unrelated one must not make them look like copies.
        let is_alike = self.footprints.alike.contains(&call.pattern);
        let own = calls.iter().filter(|it| it.pattern == call.pattern);
        let unrelated = own.filter(|it| it.is_retry || is_alike && it.content != call.content);
        // A refund is a further call to the same host that the repeated step does not make.
        let is_refund = |it: &&Measure| {
            let is_of_other = it.effects.iter().all(|it| measure.effect(it.step).first == 0);
            it.quantity.is_call()
                && it.quantity.host() == quantity.host()
                && is_of_other
                && self.surplus(it) > 0
        };
        let refunds = self.footprints.measures.iter().filter(is_refund).map(|it| self.surplus(it));
        let has_failed = self.ledger.failed_steps().any(|step| measure.effect(step).first > 0);
        let cancelled = match has_failed || failures == Failures::Any {
            true => self.cancellations(&quantity) + refunds.sum::<i128>(),
            false => 0,
        };
        let copies = self.surplus(measure) - unrelated.count() as i128;
        if (1..=cancelled).contains(&copies) {
            let excuse =
                Reason::Recorded.of([call.pattern.clone()]).with_doubt(Doubt::Cancellation);
            excuses.push(excuse.after_failure(has_failed));
        }
        copies > cancelled
    }

    /// The amount by which a quantity exceeds all that the requests may rightly have added.
    fn surplus(&self, measure: &Measure) -> i128 {
        let clicks =
            measure.effects.iter().map(|it| it.first * i128::from(self.late_clicks(it.step)));
        self.found(measure) - measure.allowed(self.ledger).high - clicks.sum::<i128>()
    }
}
