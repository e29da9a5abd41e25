//! The plan that a replay follows, for a recorded or a written flow.

use crate::expected::shows;
use crate::reading::Mend;
use crate::source::Source;
use crate::step::Step;
use crate::words::is_id;

/// The steps of a flow, and the origins of their variable values.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Plan {
    pub steps: Vec<Step>,
    pub sources: Vec<Source>,
    /// The recorded values that are fresh in a replay.
    pub typed: Vec<String>,
    /// For each skipped step, the position of the next one that is sent.
    pub skipped: Vec<usize>,
    /// The mends that a written flow spells out. All its readings have them.
    pub mends: Vec<Mend>,
}

impl Plan {
    /// True if a replay replaces this recorded segment of a path.
    pub(crate) fn varies(&self, segment: &str) -> bool {
        shows(segment, &self.typed)
            || !is_id(segment) && self.sources.iter().any(|it| it.recorded == segment)
    }
}
