//! Asks the simulation for faults, each under the name of its subject.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::FaultFamily;

use crate::Kernel;
use crate::disk::write_back::Fires;
use crate::faults::LATE_WAKE;

/// Most subjects with descriptions of their own. Further ones share that of the family.
const MOST_SUBJECTS: usize = 8192;

/// The descriptions of one subject, each with the name of its family.
type Descriptions = Vec<(&'static str, &'static str)>;

/// The description of a family for one subject, such as `GET /orders: the program wakes {} ms late`.
fn description(family: &'static str, subject: &str) -> &'static str {
    // No lock: a process that another thread forks would find it taken.
    thread_local!(static KEPT: RefCell<BTreeMap<String, Descriptions>> = RefCell::default());
    KEPT.with_borrow_mut(|kept| {
        let known = kept.get(subject).and_then(|all| all.iter().find(|(name, _)| *name == family));
        match known {
            Some((_, description)) => description,
            None if kept.len() >= MOST_SUBJECTS => family,
            None => {
                // Braces stand for parameters.
                let plain = subject.replace('{', "(").replace('}', ")");
                let description = &*format!("{plain}: {family}").leak();
                kept.entry(subject.to_owned()).or_default().push((family, description));
                description
            }
        }
    })
}

impl Kernel {
    /// Lets the kernel ask for the families of calls with these names. Threads then wait for
    /// [`decide_call`](Kernel::decide_call). The other families of calls cost nothing.
    #[doc(hidden)]
    #[must_use]
    pub fn with_faults(mut self, families: Vec<&'static str>) -> Self {
        self.families = families;
        self
    }

    #[inline]
    pub(crate) fn allows<const N: usize>(&self, family: &FaultFamily<N>) -> bool {
        self.families.contains(&family.name())
    }

    /// Asks for a fault of one subject, if the family is [allowed](Kernel::with_faults). Returns its parameters
    /// if it occurs.
    pub(crate) fn ask<const N: usize>(
        &self,
        family: &FaultFamily<N>,
        subject: &str,
        fires: &mut Fires<'_>,
    ) -> Option<[u64; N]> {
        if !self.allows(family) {
            return None;
        }
        let described = family.described_as(description(family.name(), subject));
        fires(described.point())?.first_chunk().copied()
    }

    /// Asks for [`LATE_WAKE`], if the input of this step has woken a thread. `cause` names that input.
    #[doc(hidden)]
    pub fn decide_wake(&mut self, cause: &str, fires: &mut Fires<'_>) {
        if self.threads.can_run()
            && let Some([milliseconds]) = self.ask(&LATE_WAKE, cause, fires)
        {
            self.threads.late_until = Some(self.time() + Duration::from_millis(milliseconds));
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::{NodeId, Rng};

    use super::*;

    #[test]
    fn braces_in_a_subject_are_no_parameters() {
        let mut logged = String::new();
        let kernel =
            Kernel::new(NodeId(0), 1, Rng::new(0, "", 0)).with_faults(vec![LATE_WAKE.name()]);
        let values = kernel.ask(&LATE_WAKE, "GET /{}/{7}", &mut |point| {
            logged = point.logged(&[3]).into_owned();
            Some([3, 0, 0, 0])
        });
        assert_eq!((values, &*logged), (Some([3]), "GET /()/(7): the program wakes {3} ms late"));
    }
}
