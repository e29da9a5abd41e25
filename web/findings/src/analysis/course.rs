//! Tells a race from an interruption, and chooses its decisive statements.

use super::interruption::Interruption;
use super::race::Race;
use super::runs::Analysis;
use super::services::Retry;
use super::source::Cited;
use crate::Harm;
use crate::account::{Act, Exception};

/// The course of a failure.
pub(super) enum Course<'a> {
    Interruption(Interruption<'a>),
    Race(Race<'a>),
}

impl<'a> Course<'a> {
    pub(super) fn retry(&self) -> Option<Retry<'a>> {
        if let Course::Interruption(it) = self { it.retry } else { None }
    }
}

impl<'a> Analysis<'a> {
    pub(super) fn course(&self) -> Course<'a> {
        Race::of(self).map_or_else(|| Course::Interruption(Interruption::of(self)), Course::Race)
    }

    /// The calls and messages that have led to the interrupted work.
    pub(super) fn path(&self, course: &Course<'a>) -> Vec<&'a Act> {
        let Course::Interruption(work) = course else { return Vec::new() };
        let act = work.retry.map(|it| it.write).or(work.saved.first().copied()).or(self.hit());
        act.map(|it| self.path_to(it)).unwrap_or_default()
    }

    /// An earlier statement and the culprit.
    pub(super) fn cited(&self, course: &Course<'a>) -> [Option<Cited<'a>>; 2] {
        match course {
            _ if self.is_of_two_nodes() => [
                None,
                self.run
                    .acts
                    .iter()
                    .rfind(|it| it.is_outside)
                    .map(|it| (it, "each instance does this")),
            ],
            _ if matches!(self.harm, Harm::Lag(_)) => {
                let work = self.run.acts.iter().filter(|it| {
                    it.request.is_some_and(|it| {
                        self.harmed().is_some_and(|own| std::ptr::eq(own, &self.run.requests[it]))
                    })
                });
                [
                    None,
                    { work }
                        .rfind(|it| !it.meaning.reads.is_empty())
                        .map(|it| (it, "this reads old data")),
                ]
            }
            Course::Interruption(it) => it.cited(self),
            Course::Race(it) => it.cited(self),
        }
    }

    /// The last unusual exception of the harmed request, or of a side of a race.
    pub(super) fn exception(&self, course: &Course<'a>) -> Option<&'a Exception> {
        let sides = if let Course::Race(it) = course { &it.sides[..] } else { &[] };
        let usual = self
            .control
            .requests
            .iter()
            .filter(|it| it.has_succeeded())
            .flat_map(|it| &it.exceptions);
        let requests = sides.iter().map(|it| it.request).chain(self.harmed());
        let last = requests
            .flat_map(|it| &it.exceptions)
            .rfind(|it| usual.clone().all(|usual| usual.text != it.text));
        last.filter(|it| !sides.iter().any(|side| side.shows(it)))
    }
}
