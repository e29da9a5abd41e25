//! The conflicting statements of two requests that overlap.

use std::collections::BTreeSet;

use stormglass_simulator::internal::steps::Protocol;

use super::runs::Analysis;
use super::source::Cited;
use crate::account::{Act, Exception, Request, is_same_table};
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
    /// Its last write to the wrong data, if that repeats the first with other values.
    rewrite: Option<&'a Act>,
    commit: Option<&'a Act>,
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
        let writes = || {
            work().filter(|it| {
                it.is_write()
                    && it.writes_any(tables)
                    && (it.refusal.is_none() || analysis.is_refused(it))
            })
        };
        let like = |other: Option<&Act>| {
            writes().find(|it| other.is_some_and(|other| other.key == it.key))
        };
        let write = work()
            .find(|it| analysis.is_refused(it))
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
            let mut all = work()
                .filter(|it| !it.is_write() && reads(it) && limit.is_none_or(|id| it.id < id));
            // An insert relies on the read that has missed its row.
            let is_check =
                |it: &&Act| it.finds_nothing && write.is_some_and(|it| it.has_verb("INSERT"));
            let last = all.next_back();
            all.chain(last).rfind(is_check).or(last)
        };
        let commit = work().find(|it| {
            it.is_commit()
                && write.is_some_and(|write| write.meaning.transaction == it.meaning.transaction)
        });
        let read = earlier(limit).or_else(|| earlier(write.map(|it| it.id)));
        let rewrite = writes().rfind(|it| {
            it.has_verb("UPDATE")
                && it.writes_any(&analysis.tables)
                && write.is_some_and(|write| write.key == it.key && write.id < it.id)
        });
        Side { request: &analysis.run.requests[request], read, write, rewrite, commit }
    }

    /// True if an exception only repeats the refusal of its write, whose message follows a word and a code.
    pub(super) fn shows(&self, exception: &Exception) -> bool {
        let message = self.write.and_then(|it| it.refusal.as_ref()?.splitn(3, ' ').last());
        message.is_some_and(|it| exception.text.replace(['"', '`'], "").contains(it))
    }

    fn is_refused(&self) -> bool {
        self.write.is_some_and(|it| it.refusal.is_some())
    }
}

impl<'a> Race<'a> {
    /// `None` unless the run has only delays, and another request overlaps the stalled one.
    pub(super) fn of(analysis: &Analysis<'a>) -> Option<Self> {
        let (run, own, first) = (analysis.run, analysis.request?, analysis.request()?);
        if !run.has_only_delays() {
            return None;
        }
        let others = run.rivals_of(own);
        let mut work = [own].into_iter().chain(others.clone()).flat_map(|it| run.work_for(it));
        let refused = work.find(|it| analysis.is_refused(it) && it.is_write());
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
        let mut race = Race { sides: [side(own), rival] };
        if race
            .sides
            .iter()
            .all(|it| it.read.is_none() && it.write.is_none_or(|it| it.server.is_none()))
        {
            race.add_files(analysis);
        }
        Some(race)
    }

    /// Gives changes of files to the sides without a write. No connection tells their requests, so their times must.
    fn add_files(&mut self, analysis: &Analysis<'a>) {
        let stall = analysis.fault.map(|it| it.at).unwrap_or_default();
        let is_of_side = |it: usize| {
            self.sides.iter().any(|side| std::ptr::eq(side.request, &analysis.run.requests[it]))
        };
        let mut changes = Vec::from_iter(analysis.run.acts.iter().filter(|it| {
            it.server.is_none() && it.at >= stall && it.request.is_none_or(is_of_side)
        }));
        // Beside a database, most files are logs and caches.
        if !analysis.run.acts.iter().all(|it| it.is_of_plain_file() || it.is_outside) {
            changes.retain(|it| !it.is_of_plain_file());
        }
        let during = |of: &'a Request| {
            changes.iter().copied().filter(move |it| (of.sent..of.end()).contains(&it.at))
        };
        let [own, rival] = &mut self.sides;
        own.write = own.write.or(during(own.request).next());
        rival.write = rival
            .write
            .or(during(rival.request).rfind(|it| own.write.is_some_and(|own| own.id != it.id)));
    }

    /// The side that is refused or harmed, or else the stalled one.
    fn loser(&self, analysis: &Analysis<'a>) -> &Side<'a> {
        let is_harmed = |it: &&Side<'a>| {
            it.write.or(it.read).is_some()
                && analysis.harmed().is_some_and(|own| std::ptr::eq(own, it.request))
        };
        let refused = self.sides.iter().find(|it| it.is_refused());
        refused.or(self.sides.iter().find(is_harmed)).unwrap_or(&self.sides[0])
    }

    pub(super) fn cure(&self, analysis: &Analysis<'a>, has_exception: bool) -> &'static str {
        let is_surplus = analysis.run.residue.as_ref().is_some_and(|it| it.is_surplus);
        let has_no_locks =
            |it: &Act| matches!(it.meaning.protocol, Protocol::Redis | Protocol::MongoDb);
        match self.loser(analysis).write {
            Some(it) if it.refusal.is_some() && it.meaning.transaction.is_some() => {
                "Handle the conflict: roll back to a savepoint after this error, write with an upsert, or lock first."
            }
            Some(it) if it.refusal.is_some() => {
                "Handle the conflict: catch this error, write with an upsert, or lock before the read."
            }
            _ if has_exception && matches!(analysis.harm, Harm::Race(_)) => {
                "Catch this exception, and answer as if the requests had run serially; or lock before the read."
            }
            _ if analysis.hit().is_some_and(has_no_locks) => {
                "Change the value with one atomic command, or write only if it is still the one that was read."
            }
            Some(it) if it.is_of_plain_file() => {
                "Let one request at a time read, change and save this state, as with a mutex."
            }
            Some(it) if it.has_verb("INSERT") || it.server.is_none() && is_surplus => {
                "Add a unique key and handle its conflict, or hold one lock from the check to the write."
            }
            Some(it) if it.server.is_none() => {
                "Read and write in one statement, or in a transaction that starts with BEGIN IMMEDIATE."
            }
            _ => "Read and write in one statement, or under a lock such as SELECT … FOR UPDATE.",
        }
    }

    pub(super) fn cited(&self, analysis: &Analysis<'a>) -> [Option<Cited<'a>>; 2] {
        let loser = self.loser(analysis);
        let remark = match (loser.is_refused(), loser.read) {
            (true, _) => "this is refused",
            _ if loser.write.is_some_and(|it| it.finds_nothing) => "this changes no row",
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
        for (lane, Side { request, read, write, rewrite, commit }) in self.sides.iter().enumerate()
        {
            let mut add = |at, role, text: &str| {
                all.push((at, LaneEntry { lane, text: text.to_owned(), role }))
            };
            for (act, role) in [
                (read, Role::Plain),
                (write, Role::Write),
                (rewrite, Role::Write),
                (commit, Role::Write),
            ] {
                let Some(Act { at, ended, text, refusal, finds_nothing, .. }) = act else {
                    continue;
                };
                add(
                    ended.unwrap_or(*at),
                    role,
                    &format!("{}{text}", if *finds_nothing { "(no row) " } else { "" }),
                );
                refusal.iter().for_each(|it| add(ended.unwrap_or(*at), Role::Fault, it));
            }
            analysis
                .fault
                .iter()
                .filter(|_| lane == 0)
                .for_each(|it| add(it.at, Role::Fault, "(is delayed)"));
            // The first wrong status ends the run, so the other request may have had no time.
            if request.answer.is_some() || !matches!(analysis.harm, Harm::Race(_)) {
                add(request.end(), Role::Plain, &format!("→ {}", request.answer_in_words()));
            }
        }
        all.sort_by_key(|(at, _)| *at);
        let [first, second] = [0, 1].map(|it| self.sides[it].request);
        let rival = match first.user == second.user {
            true if first.is_double_click || second.is_double_click => {
                "its double click".to_owned()
            }
            true => format!("meanwhile: {}", second.label),
            false => format!("another user: {}", second.label),
        };
        Lanes {
            names: vec![first.label.clone(), rival],
            entries: all.into_iter().map(|it| it.1).collect(),
        }
    }
}
