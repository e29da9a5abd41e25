//! Turns the fault of a finding into one that a proxy can make.

use super::course::Course;
use super::runs::Analysis;
use crate::account::{Act, Answer, FaultKind};
use crate::{Break, Harm, Recipe};

impl<'a> Analysis<'a> {
    pub(super) fn recipe(&self, course: &Course<'a>) -> Option<Recipe> {
        let (request, earlier) = (self.request()?, &self.run.requests[..=self.request?]);
        let own = || earlier.iter().filter(|it| it.flow == request.flow);
        let label = |step| Some(own().find(|it| it.step == step)?.label.clone());
        let hit = self.hit();
        Some(Recipe {
            flow: request.flow.clone(),
            steps: (0..=request.step).map(label).collect::<Option<_>>()?,
            is_first_use: own().all(|it| it.user == request.user),
            fault: self.as_break(course).unwrap_or_else(|| Break::Other(self.faults().join("; "))),
            server: hit.and_then(|it| it.server.clone()).unwrap_or_default(),
            statement: hit.map(|it| it.text.clone()).unwrap_or_default(),
            is_awaited: hit.is_some_and(|hit| {
                let end = hit.ended.or(self.fault.map(|it| it.at));
                let follows = |answer: &Answer| Some(answer.at) > end;
                hit.request.is_some() && request.answer.as_ref().is_none_or(follows)
            }),
            keys: hit.map(|it| self.keys(it)).unwrap_or_default(),
        })
    }

    fn as_break(&self, course: &Course<'a>) -> Option<Break> {
        let (fault, hit) =
            (self.fault?, self.hit().filter(|it| it.server.is_some() && !it.is_outside)?);
        Some(match (course, &fault.kind) {
            (Course::Race(race), _) if race.sides[1].request.is_double_click => Break::DoubleClick,
            (Course::Race(race), _) if race.sides[0].request.user == race.sides[1].request.user => {
                Break::Other(format!(
                    "{}, and {} is sent meanwhile",
                    self.describe(fault),
                    race.sides[1].request.label
                ))
            }
            (Course::Race(race), _) => Break::SecondUser(race.sides[1].request.flow.clone()),
            _ if matches!(self.harm, Harm::MissingTimeout(..)) => Break::Silence,
            _ if self.faults().len() > 1 => return None,
            (_, FaultKind::Reset) => Break::Reset,
            (_, FaultKind::LostAnswer) => Break::LostAnswer,
            (_, FaultKind::Close) => Break::Close,
            (_, FaultKind::Victim) => Break::Victim,
            (_, FaultKind::Silence | FaultKind::PowerFailure) if fault.node != hit.node => {
                Break::Silence
            }
            _ => return None,
        })
    }

    /// A request has its equal statements counted. A poll may equal a statement of a job, so a job also has its earlier writes.
    fn keys(&self, hit: &Act) -> Vec<u64> {
        let work = self
            .work_in(self.run)
            .into_iter()
            .filter(|it| it.id <= hit.id && it.server == hit.server);
        let counts = |it: &&Act| match hit.request {
            Some(_) => it.key == hit.key,
            None => it.id == hit.id || it.is_write(),
        };
        work.filter(counts).map(|it| it.key).collect()
    }
}
