//! Asks the simulation for faults, each under the name of its subject.

use std::time::Duration;

use super::subjects::{Fires, Subject};
use crate::Kernel;
use crate::internal::{Families, Family};

impl Kernel {
    /// Lets the kernel ask for these families. Threads then wait for [`decide_call`](Kernel::decide_call). The other
    /// families cost nothing.
    #[doc(hidden)]
    #[must_use]
    pub fn with_faults(mut self, families: Families) -> Self {
        if families.has(Family::FAILING_SYNC) {
            self.expect_failing_syncs();
        }
        self.families = families;
        self
    }

    #[inline]
    pub(crate) fn allows(&self, family: Family) -> bool {
        self.families.has(family)
    }

    /// The subject with a name. Each packet asks, so the kernel knows its subjects by the addresses of their names.
    #[inline]
    pub(crate) fn subject(&mut self, name: &'static str) -> &'static Subject {
        let known = self.subjects.iter().find(|(known, _)| std::ptr::eq(*known, name)).copied();
        let new = || *self.subjects.push_mut((name, Subject::of(Some(name))));
        known.unwrap_or_else(new).1
    }

    /// Asks for a fault of one subject, if the family is [allowed](Kernel::with_faults). Returns its parameters
    /// if it occurs.
    #[inline]
    pub(crate) fn ask(
        &self,
        family: Family,
        subject: &Subject,
        fires: &mut Fires<'_>,
    ) -> Option<[u64; 4]> {
        if self.allows(family) { fires(subject.point(family)) } else { None }
    }

    /// Asks for a fault of the outside call with this name. Returns its first parameter if it occurs.
    #[doc(hidden)]
    pub fn ask_about_call(&self, family: Family, name: &str, fires: &mut Fires<'_>) -> Option<u64> {
        self.ask(family, Subject::of(Some(name)), fires).map(|[value, ..]| value)
    }

    /// Asks for [`LATE_WAKE`](super::LATE_WAKE), if the input of this step has woken a thread. `cause` names that input.
    #[doc(hidden)]
    #[inline]
    pub fn decide_wake(&mut self, cause: &'static str, fires: &mut Fires<'_>) {
        if self.allows(Family::LATE_WAKE)
            && self.threads.can_run()
            && let subject = self.subject(cause)
            && let Some([milliseconds, ..]) = self.ask(Family::LATE_WAKE, subject, fires)
        {
            self.threads.late_until = Some(self.time() + Duration::from_millis(milliseconds));
        }
    }
}
