//! The text of a violation.

use std::fmt::{self, Write};

use crate::call::{Call, CallId, Moment};
use crate::model::{HistoryOf, Model};

use super::dead_end::{Candidate, DeadEnd, Fate};
use super::violation::{Violation, ViolationOf};

/// Maximum number of dead ends, and of candidates for each, in the text.
const MAX_LISTED: usize = 8;

pub(super) struct Report<'a, M: Model> {
    pub(super) model: &'a M,
    pub(super) history: &'a HistoryOf<M>,
    pub(super) violation: &'a ViolationOf<M>,
    /// Formats the time of an event.
    pub(super) moment: &'a dyn Fn(Moment) -> String,
}

impl<M: Model> Report<'_, M> {
    pub(super) fn write(&self, text: &mut String) -> fmt::Result {
        let Violation { key, call, prefix, dead_ends, .. } = self.violation;
        let name = self.model.name();
        match self.model.describe_key(key) {
            None => writeln!(text, "{name}: not linearizable")?,
            Some(key) => writeln!(text, "{name}, key {key}: not linearizable")?,
        }
        writeln!(text, "{} fits nowhere", self.name(*call))?;
        self.write_times(text, self.history.call(*call))?;
        if dead_ends.is_empty() {
            return writeln!(text, "the search reached its bounds before it could list the states");
        }
        let order = self.names(prefix, MAX_LISTED);
        match prefix.len() {
            0 => writeln!(text, "before its completion no other call has to take effect")?,
            1 => writeln!(text, "before its completion one call can be placed: {order}")?,
            calls => {
                writeln!(text, "before its completion {calls} calls can be put in order: {order}")?
            }
        }
        for dead_end in dead_ends.iter().take(MAX_LISTED) {
            self.write_dead_end(text, dead_end)?;
        }
        if dead_ends.len() > MAX_LISTED || !self.violation.all_dead_ends {
            writeln!(text, "the same holds in every other possible state")?;
        }
        Ok(())
    }

    fn write_times(&self, text: &mut String, call: &Call<M::Operation, M::Result>) -> fmt::Result {
        let (at, _) = call.completion().expect("only a completed call violates");
        let [from, to] = [call.invoked, at].map(self.moment);
        writeln!(text, "  invoked at {from}, completed at {to}")
    }

    fn write_dead_end(&self, text: &mut String, dead_end: &DeadEnd<M::State>) -> fmt::Result {
        let state = self.model.describe_state(&dead_end.state);
        match dead_end.before.is_empty() {
            true => writeln!(text, "in state {state}, at the beginning:")?,
            false => {
                writeln!(text, "in state {state}, after {}:", self.names(&dead_end.before, 3))?
            }
        }
        for candidate in dead_end.candidates.iter().take(MAX_LISTED) {
            self.write_candidate(text, dead_end, candidate)?;
        }
        let more = dead_end.candidates.len().saturating_sub(MAX_LISTED);
        if more > 0 {
            writeln!(text, "  and {more} more that do not help")?;
        }
        Ok(())
    }

    fn write_candidate(
        &self,
        text: &mut String,
        dead_end: &DeadEnd<M::State>,
        candidate: &Candidate<M::State>,
    ) -> fmt::Result {
        let call = self.history.call(candidate.call);
        let name = match candidate.call == self.violation.call {
            true => self.name(candidate.call),
            false => self.name_before(candidate.call),
        };
        write!(text, "  {name}")?;
        match (&candidate.fate, call.result()) {
            (Fate::LeadsTo(states), _) => {
                let states: Vec<_> =
                    states.iter().map(|state| self.model.describe_state(state)).collect();
                write!(text, " leads to state {}", states.join(" or "))?;
            }
            (Fate::Refused, Some(result)) => {
                let why = self.model.describe_refusal(&dead_end.state, &call.operation, result);
                write!(text, " {why}")?;
            }
            (Fate::Refused, None) => write!(text, " has no effect")?,
        }
        if candidate.call == self.violation.call && !dead_end.after.is_empty() {
            write!(text, ", and it must come before {}", self.names(&dead_end.after, 3))?;
        }
        writeln!(text)
    }

    /// The call with its client and result.
    fn name(&self, id: CallId) -> String {
        let call = self.history.call(id);
        format!("{}: {}", call.client, self.model.describe(&call.operation, call.result()))
    }

    /// The call with its client, and with its result only if it completed before the violating
    /// call.
    fn name_before(&self, id: CallId) -> String {
        let call = self.history.call(id);
        let end = self.history.call(self.violation.call).completion();
        let (end, _) = end.expect("only a completed call violates");
        match call.completion() {
            Some((at, _)) if at.event < end.event => self.name(id),
            _ => format!("{}: {} (open)", call.client, self.model.describe(&call.operation, None)),
        }
    }

    /// The last calls of an order, at most `max`.
    fn names(&self, calls: &[CallId], max: usize) -> String {
        let first = calls.len().saturating_sub(max);
        let mut names: Vec<_> = calls[first..].iter().map(|&call| self.name_before(call)).collect();
        if first > 0 {
            names.insert(0, "...".to_owned());
        }
        names.join(", ")
    }
}
