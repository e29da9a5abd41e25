//! The findings on a failing run of programs that several parts of its story or summary use.

use super::blame::{LikelyCause, likely_causes};
use super::output::{Passage, first_traceback};
use crate::trace::entries::Trace;

/// The facts that a run alone shows about its violation. It is empty for state machines.
pub(crate) struct Analysis {
    /// The most likely one comes first.
    pub(crate) causes: Vec<LikelyCause>,
    pub(crate) traceback: Option<Passage>,
}

impl Analysis {
    pub(crate) fn of(trace: &Trace) -> Analysis {
        let causes = likely_causes(trace);
        let traceback = first_traceback(trace, if trace.is_crowded() { &causes } else { &[] });
        Analysis { causes, traceback }
    }
}
