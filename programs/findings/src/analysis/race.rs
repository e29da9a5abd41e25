//! The conflicting statements of two requests that overlap.

use std::collections::BTreeSet;
use std::time::Duration;

use super::words::answer;
use super::{Analysis, Cited};
use crate::account::{Act, FaultKind, Request, is_same_table};
use crate::finding::{LaneEntry, Lanes, Role};
use crate::{Flaw, Harm};

pub(super) struct Race<'a> {
    /// The stalled request, and its rival.
    pub(super) sides: [Side<'a>; 2],
}

/// The decisive statements of one request.
pub(super) struct Side<'a> {
    pub(super) request: &'a Request,
    read: Option<&'a Act>,
    write: Option<&'a Act>,
    commit: Option<&'a Act>,
}

fn end(request: &Request) -> Duration {
    request.answer.as_ref().map_or(Duration::MAX, |it| it.at)
}

impl<'a> Side<'a> {
    /// Takes the statement that is refused, or else a write to the tables, and the read on which it relies.
    fn of(
        analysis: &Analysis<'a>,
        request: usize,
        tables: &BTreeSet<String>,
        refused: Option<&Act>,
    ) -> Self {
        let work = || analysis.run.work_for(request);
        let writes = || work().filter(|it| it.is_write() && it.writes_any(tables));
        let like = |other: Option<&Act>| {
            writes().find(|it| other.is_some_and(|other| other.key == it.key))
        };
        let write = work()
            .find(|it| it.refusal.is_some())
            .or(like(refused))
            .or(like(analysis.hit()))
            .or(writes().next());
        let tables = write.map_or(tables, |it| &it.meaning.writes);
        let reads = |it: &Act| {
            it.meaning.reads.iter().any(|own| tables.iter().any(|it| is_same_table(own, it)))
        };
        // A read after the stall has seen the work of the rival.
        let limit = write
            .into_iter()
            .chain(analysis.hit().filter(|it| it.request == Some(request)))
            .map(|it| it.id)
            .min();
        let earlier = |limit: Option<_>| {
            work().rfind(|it| !it.is_write() && reads(it) && limit.is_none_or(|id| it.id < id))
        };
        let commit = work().find(|it| {
            it.is_commit()
                && write.is_some_and(|write| write.meaning.transaction == it.meaning.transaction)
        });
        let read = earlier(limit).or_else(|| earlier(write.map(|it| it.id)));
        Side { request: &analysis.run.requests[request], read, write, commit }
    }

    pub(super) fn is_refused(&self) -> bool {
        self.write.is_some_and(|it| it.refusal.is_some())
    }
}

impl<'a> Race<'a> {
    /// `None` unless the run has only delays, and another request overlaps the stalled one.
    pub(super) fn of(analysis: &Analysis<'a>) -> Option<Self> {
        let (run, own, first) = (analysis.run, analysis.request?, analysis.request()?);
        if run.faults.iter().any(|it| !matches!(it.kind, FaultKind::Delay | FaultKind::LateAnswer))
        {
            return None;
        }
        let overlaps = |it: &Request| it.sent < end(first) && first.sent < end(it);
        let others = Vec::from_iter(
            (0..run.requests.len()).filter(|it| *it != own && overlaps(&run.requests[*it])),
        );
        let mut work = [own].into_iter().chain(others.clone()).flat_map(|it| run.work_for(it));
        let refused = work.find(|it| it.refusal.is_some() && it.is_write());
        let is_written = run.work_for(own).any(|it| it.writes_any(&analysis.tables));
        let stalled = analysis.hit().or_else(|| run.work_for(own).find(|it| it.is_write()));
        // A request may fail before it writes, since its last read has seen the work of the rival.
        let is_outrun = |read: &&Act| {
            others
                .iter()
                .flat_map(|it| run.work_for(*it))
                .any(|it| it.writes_any(&read.meaning.reads))
        };
        let tables = refused
            .map(|it| &it.meaning.writes)
            .or(is_written.then_some(&analysis.tables))
            .or(stalled.map(|it| &it.meaning.writes).filter(|it| !it.is_empty()))
            .or(run.work_for(own).rfind(is_outrun).map(|it| &it.meaning.reads));
        let side = |it| Side::of(analysis, it, tables.unwrap_or(&analysis.tables), refused);
        let rival = others.into_iter().map(side).min_by_key(|it| {
            let status = it.request.answer.as_ref().and_then(|it| it.status);
            (
                status.map(Harm::Race).as_ref() != Some(analysis.harm),
                it.write.is_none() && *analysis.harm != Harm::Flaw(Flaw::Foreign),
                it.request.label != first.label,
            )
        })?;
        Some(Race { sides: [side(own), rival] })
    }

    pub(super) fn cited(&self) -> [Option<Cited<'a>>; 2] {
        let loser = self.sides.iter().find(|it| it.is_refused()).unwrap_or(&self.sides[0]);
        let remark = match (loser.is_refused(), loser.read) {
            (true, _) => "this is refused",
            (false, Some(_)) => "this relies on that read",
            (false, None) => "both requests write here",
        };
        match loser.write {
            Some(write) => {
                [loser.read.map(|it| (it, "this read gets outdated")), Some((write, remark))]
            }
            None => [None, loser.read.map(|it| (it, "this read meets the other request"))],
        }
    }

    /// Both sides in the order in which their statements have ended.
    pub(super) fn lanes(&self, analysis: &Analysis<'a>) -> Lanes {
        let mut all = Vec::new();
        for (lane, Side { request, read, write, commit }) in self.sides.iter().enumerate() {
            let mut add = |at, role, text: &str| {
                all.push((at, LaneEntry { lane, text: text.to_owned(), role }))
            };
            for (act, role) in [(read, Role::Plain), (write, Role::Write), (commit, Role::Write)] {
                let Some(Act { at, ended, text, refusal, .. }) = act else { continue };
                add(ended.unwrap_or(*at), role, text);
                refusal.iter().for_each(|it| add(ended.unwrap_or(*at), Role::Fault, it));
            }
            analysis
                .fault
                .iter()
                .filter(|_| lane == 0)
                .for_each(|it| add(it.at, Role::Fault, "(is delayed)"));
            // The first wrong status ends the run, so the other request may have had no time.
            if request.answer.is_some() || !matches!(analysis.harm, Harm::Race(_)) {
                add(end(request), Role::Plain, &format!("→ {}", answer(request)));
            }
        }
        all.sort_by_key(|(at, _)| *at);
        let [first, second] = [0, 1].map(|it| self.sides[it].request);
        let rival = match first.user == second.user {
            true if first.step == second.step => "its double click".to_owned(),
            true => format!("meanwhile: {}", second.label),
            false => format!("another user: {}", second.label),
        };
        Lanes {
            names: vec![first.label.clone(), rival],
            entries: all.into_iter().map(|it| it.1).collect(),
        }
    }
}
