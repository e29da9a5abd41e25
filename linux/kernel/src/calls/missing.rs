//! Calls that fail for lack of a feature or a privilege, and those that are refused.

use super::attempts::negated;
use super::state::{MOST_NAMES, MissingFeatures};
use super::{Call, Done, Outcome};
use crate::{Errno, Kernel};

impl Call<'_> {
    /// Fails as on a Linux without a feature or a privilege, and notes its name for the report.
    #[cold]
    pub(super) fn lack<T>(&mut self, name: &str, error: Errno) -> Done<T> {
        self.kernel.missing.note(name, error);
        Err(error.into())
    }
}

impl Kernel {
    /// Notes that a call fails for lack of a feature or a privilege. Returns its value.
    #[doc(hidden)]
    #[cold]
    pub fn lack(&mut self, name: &str, error: Errno) -> i64 {
        self.missing.note(name, error);
        negated(error)
    }

    /// If true, calls that are not simulated fail with `EOPNOTSUPP`.
    #[doc(hidden)]
    pub fn allow_unsimulated_calls(&mut self, allows: bool) {
        self.missing.allows_unsimulated = allows;
    }

    /// The value of a call that is not simulated, if it may fail. Otherwise it ends the run.
    #[doc(hidden)]
    pub fn fail_unsimulated(&mut self, name: &str) -> Option<i64> {
        let MissingFeatures { allows_unsimulated, unsimulated, .. } = &mut self.missing;
        if !*allows_unsimulated {
            return None;
        }
        if unsimulated.len() < MOST_NAMES && !unsimulated.contains(name) {
            unsimulated.insert(name.to_owned());
        }
        Some(self.lack(name, Errno::EOPNOTSUPP))
    }

    /// The calls that have failed because they are not simulated.
    #[doc(hidden)]
    pub fn unsimulated_calls(&self) -> impl Iterator<Item = &str> {
        self.missing.unsimulated.iter().map(String::as_str)
    }

    #[cold]
    pub(super) fn fail_unknown_call(&mut self, number: u64) -> Outcome {
        Outcome::Returned(self.lack(&format!("system call {number}"), Errno::ENOSYS))
    }

    /// The calls that have lacked a feature or a privilege since the start, each with its error.
    #[doc(hidden)]
    pub fn missing_features(&self) -> &[(String, Errno)] {
        &self.missing.names
    }

    /// Those of them that are new since the last call.
    #[doc(hidden)]
    #[inline]
    pub fn take_missing_features(&mut self) -> &[(String, Errno)] {
        let MissingFeatures { names, taken, .. } = &mut self.missing;
        &names[std::mem::replace(taken, names.len())..]
    }
}
