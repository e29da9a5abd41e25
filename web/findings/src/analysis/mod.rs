//! Compares a failing run with the run without its faults, and makes the finding.
//!
//! The stack of a statement costs a copy of its process. So an analysis first [names](Analysis::questions) the few statements
//! that matter. Its caller makes both runs again with these questions, and analyses the new accounts.

mod course;
mod faults;
mod interruption;
mod race;
mod recipe;
mod runs;
mod services;
mod source;
mod words;

use std::collections::BTreeSet;

use self::course::Course;
pub use self::runs::Analysis;
use self::runs::BURST;
use self::services::describe_path;
use self::source::Source;
use crate::account::{Account, Act, ActId, FaultKind};
use crate::{Finding, Flaw, Harm, Lanes};

/// Names the key by which a missing timeout fails no test.
pub const ONLY_WARNS: &str =
    "With `checks.fail_on` set to \"stuck\", a missing timeout is only a warning.";

impl<'a> Analysis<'a> {
    /// A read and a write of a statement's node and server. The frames that they share are those of its driver.
    fn references(&self, like: &Act) -> [Option<&'a Act>; 2] {
        let is_alike = |it: &&Act| {
            it.node == like.node
                && it.server.is_some()
                && (it.server == like.server || like.is_outside)
        };
        let of = |account: &'a Account| {
            let own = || account.acts.iter().filter(is_alike);
            let write = own().find(|it| it.is_write() && !it.meaning.writes.is_empty())?;
            let reads = || own().filter(|it| !it.is_write() && !it.meaning.reads.is_empty());
            // The first reads may be the driver's own, which asks the server for its types.
            Some([reads().rfind(|it| it.id < write.id).or(reads().next()), Some(write)])
        };
        of(self.run).or_else(|| of(self.control)).unwrap_or_default()
    }

    /// The statements whose stacks it wants, of the failing run and of the run without faults.
    pub fn questions(&self) -> [Vec<ActId>; 2] {
        let course = self.course();
        let cited = self.cited(&course).map(|it| Some(it?.0));
        let references = cited[1].map(|it| self.references(it)).unwrap_or_default();
        let mut all = Vec::from_iter(cited.into_iter().chain(references).flatten());
        all.extend(self.path(&course));
        if let Some(retry) = course.retry() {
            all.push(retry.write);
            all.extend(self.references(retry.write).into_iter().flatten());
        }
        [self.run, self.control].map(|account| {
            let is_own =
                |it: &&&Act| account.acts.as_ptr_range().contains(&std::ptr::from_ref(**it));
            all.iter().filter(is_own).map(|it| it.id).collect()
        })
    }

    /// The names under which the cause of wrong data shows. A crash that loses the rest of a job would lose the earlier
    /// writes of that job, too, if it came before them.
    pub fn names_of_cause(&self) -> Vec<&'a String> {
        let Some(residue) = &self.run.residue else { return Vec::new() };
        let crash =
            self.fault.filter(|it| matches!(it.kind, FaultKind::Kill | FaultKind::PowerFailure));
        let is_of_job = |act: &&Act| {
            crash.is_some_and(|it| it.node == act.node && act.at <= it.at && it.at < act.at + BURST)
        };
        let job = Vec::from_iter(self.run.acts.iter().filter(is_of_job));
        let is_written = |table: &String| {
            let table = BTreeSet::from([table.clone()]);
            job.iter().any(|it| it.writes_any(&table))
        };
        let earlier = residue.earlier_losses.iter().filter(|(table, _)| is_written(table));
        residue.names.values().chain(earlier.map(|(_, name)| name)).collect()
    }

    fn source(&self, course: &Course<'a>) -> Source<'a> {
        if let Some(retry) = course.retry() {
            let (write, call) = (retry.write, retry.calls[0]);
            let of_write =
                Source::of(None, (write, "this takes effect again"), self.references(write));
            let of_call = Source::of(None, (call, "this call is sent twice"), [None; 2]);
            return of_write.followed_by(of_call);
        }
        match self.cited(course) {
            [earlier, Some(culprit)] => Source::of(earlier, culprit, self.references(culprit.0)),
            _ => Source::default(),
        }
    }

    /// Completes a [plain](Finding::plain) finding.
    pub fn explain(&self, plain: Finding) -> Finding {
        let course = self.course();
        let source = self.source(&course);
        let lanes = match &course {
            Course::Interruption(it) => it.lanes(self),
            // All requests of a burst wait alike.
            Course::Race(_) if *self.harm == Harm::Flaw(Flaw::Jam) => Lanes::default(),
            Course::Race(it) => it.lanes(self),
        };
        let mut facts = self.facts(&course, describe_path(&self.path(&course), course.retry()));
        if *self.harm == Harm::FalseSuccess || facts.is_empty() {
            facts.extend(plain.facts.clone());
        }
        // A timeout belongs to the connection, and not to the callers of one statement.
        if !matches!(self.harm, Harm::MissingTimeout(..)) {
            facts.extend(source.facts(self.exception(&course), matches!(course, Course::Race(_))));
        }
        let Source { labels, caller, .. } = source;
        let (title, cure, recipe) = (self.title(&course), self.cure(&course), self.recipe(&course));
        let cure = match self.harm {
            Harm::MissingTimeout(..) if !plain.is_warning => format!("{cure} {ONLY_WARNS}"),
            _ => cure.to_owned(),
        };
        Finding { title, labels, caller, facts, lanes, cure: Some(cure), recipe, ..plain }
    }
}
