//! Turns the end of a run into its failure.

use stormglass_simulator::{NOT_DETERMINISTIC, Outcome, Signature, Violation};

use crate::results::Hit;
use crate::worker::Ended;

/// The failure of a seed, if there is one; `again` is the outcome of its second run.
pub(crate) fn failure_of(ended: Ended, again: Option<Outcome>) -> Option<(Signature, Hit)> {
    let signature = ended.signature();
    let Ended { seed, outcome, fatal, lacks, .. } = ended;
    if again.is_some_and(|again| !again.is_same_run(&outcome)) {
        let property = NOT_DETERMINISTIC.to_owned();
        let detail = "two runs of this seed differ".to_owned();
        let hit = Hit::new(seed, outcome.chain, detail);
        return Some((Signature { property, cause: String::new() }, hit));
    }
    let (signature, violation) = (signature?, outcome.failure?.violation);
    let Violation { known, follows_known, mut detail, hint, .. } = violation;
    detail.extend(hint.map(|hint| format!("\n{hint}")));
    let [without_crash, without_reset] = lacks.map(|it| it.then_some(seed));
    Some((
        signature,
        Hit {
            known,
            follows_known,
            fatal,
            without_crash,
            without_reset,
            ..Hit::new(seed, outcome.chain, detail)
        },
    ))
}
