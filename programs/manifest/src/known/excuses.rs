//! The failures that a known defect excuses, and the course of a run after them.

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_process::internal::{CHANGES, Driver as _, EFFECTS};
use stormglass_simulator::internal::UNJUDGED;
use stormglass_simulator::{Cluster, Counters, Failure, LONGEST_SPAN};

use super::signs::{Met, RESTART, Signs};
use crate::antithesis::SUCCEED;
use crate::checkers::Checkers;
use crate::manifest::{Manifest, Role};
use crate::operators::FINISH;
use crate::properties::{ANSWERED, ASSERTIONS, CHECKS, CHECKS_END, NO_LEAK};
use crate::requests::Node;
use crate::work;

/// The properties whose failure does not show that the whole system is out of order.
const SINGLE_CHECKS: [&str; 8] =
    [ANSWERED, NO_LEAK, CHECKS, CHECKS_END, FINISH, SUCCEED, work::DONE, work::READABLE];

impl Manifest {
    /// The position of the defect that explains a failure: by its signs, or since the system had to work during an
    /// outage that the defect has caused.
    pub(crate) fn defect_of(
        &self,
        checkers: &Checkers,
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<usize> {
        checkers.signs.shown(&self.known, cluster, failure).or_else(|| {
            let (until, defect) = checkers.signs.outage?;
            let needed_from = match &*failure.property {
                CHECKS => checkers.start_of_finally(self, cluster.now())?,
                property if self.needs_recovery(property) => {
                    Time::ZERO + cluster.now().since(Time::ZERO + cluster.time_in_recovery()?)
                }
                _ => return None,
            };
            (until > needed_from).then_some(defect)
        })
    }

    /// True for a property that only a working system can have.
    fn needs_recovery(&self, property: &str) -> bool {
        self.properties_of_recovery().contains(&property)
            || [CHANGES, EFFECTS, FINISH, SUCCEED, work::READABLE].contains(&property)
    }

    /// Notes a failure that a defect explains. If the run can continue, returns the time for which the failed node
    /// stays down.
    pub(crate) fn meet(
        &self,
        checkers: &mut Checkers,
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<Duration> {
        let (defect, now) = (self.defect_of(checkers, cluster, failure)?, cluster.now());
        let (signs, property) = (&mut checkers.signs, &*failure.property);
        let node = signs.culprit(failure);
        let is_repeated = signs.met.iter().any(|met| met.node == node);
        let met = Met { defect, signature: failure.signature(), node };
        if !signs.met.contains(&met) {
            signs.met.push(met);
        }
        let Some(node) = node.filter(|_| property != ASSERTIONS) else {
            if self.needs_recovery(property) && !SINGLE_CHECKS.contains(&property) {
                signs.extend_outage(Time::MAX, defect);
            }
            return Some(Duration::ZERO);
        };
        if self.node(node).0 != Role::Server {
            signs.extend_outage(Time::MAX, defect);
            return None;
        }
        // Another failure of this node needs signs of its own.
        signs.printed.retain(|(position, _, printer)| (*position, *printer) != (defect, node));
        signs.is_restarting = true;
        let cannot_start = is_repeated && signs.is_starting(node, now);
        // All nodes start at the end of the fault phase, so its last attempt comes then.
        let is_for_good = cannot_start && cluster.time_in_recovery().is_some();
        signs.extend_outage(
            if is_for_good { Time::MAX } else { now + RESTART + signs.warm_up },
            defect,
        );
        Some(if cannot_start { LONGEST_SPAN } else { RESTART })
    }

    /// Counts a run in which a defect has left nothing to judge, or has failed a checker itself.
    pub(crate) fn count_defects(&self, signs: &Signs, counters: &mut Counters) {
        let is_judged = (self.clients.is_some() || self.has_finally() || self.set_up.is_some())
            && signs.met.iter().all(|met| met.node.is_some())
            && !signs.is_out_for_good();
        if !signs.met.is_empty() && !is_judged {
            counters.add(&format!("{UNJUDGED}nothing was judged"), 1);
        }
    }
}
