//! Plays the script of a run. Each of its parts comes in a request of its own, and all reach one node.

use std::collections::VecDeque;

use stormglass_flows::Replay;
use stormglass_kernel::Kernel;
use stormglass_machine::{RequestId, Time};
use stormglass_oracle::ledger::{Reply, Scripted, furthest};
use stormglass_oracle::script::{Action, Script, moved_to};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::ATTEMPTS;
use stormglass_process::internal::Exchange;

use super::Client;
use super::state::{Casting, Open, Task, Work, remark};
use crate::flows::burst::Burst;
use crate::flows::detours::Detour;
use crate::flows::notes::{Note, Part};
use crate::flows::stores::{Limit, Session};
use crate::requests::Answer;

impl Part {
    /// The actions before and after the race belong to its first side.
    fn side(self) -> usize {
        usize::from(self == Part::Second)
    }
}

/// The end of an action. After a failure, the part ends with this answer, unless its time is up.
type Outcome = Result<(), Option<Answer>>;

impl Client {
    /// Takes a request with a note. `new` is the replay that it would begin without one.
    pub(super) fn take_note(&mut self, new: Open, note: Option<Note>) {
        let fits = |note: &Note| {
            note.script.fits(new.replay.flow().steps().len())
                && new.flow < self.studied.knowledge.references.flows.len()
        };
        match note.filter(fits).and_then(|note| self.begin_part(&new, note)) {
            Some((part, actions)) => {
                let (id, left, deadline) = (Some(new.id), actions.into(), new.deadline);
                self.player.latest = Some(part);
                self.player.tasks.push(Task { id, part, left, work: None, deadline });
            }
            None => self.player.answers.push((new.id, remark("no request of that replay is open"))),
        }
    }

    /// Lets the open replay with the number of a `new` one end before its next write.
    pub(super) fn stop(&mut self, new: &Open) {
        let open = self.open.iter_mut().find(|it| (it.flow, it.number) == (new.flow, new.number));
        if let Some(open) = open.filter(|it| self.may_stop && it.role.is_none())
            && let Some(step) = open.step()
        {
            open.until = self.studied.knowledge.next_stop(step).unwrap_or(open.until);
        }
        self.player.answers.push((new.id, remark("the user stops after this step")));
    }

    pub(super) fn note_of(&self, detour: Detour, new: &Open) -> Option<Note> {
        let open = self.open.iter().find(|it| (it.flow, it.number) == (new.flow, new.number));
        let known = self.studied.knowledge.references.flows.get(new.flow)?;
        let begun = self.ledger.scripted.as_ref().map(|it| &it.script);
        detour.note((new.replay.flow(), known), begun, open.and_then(|it| it.replay.step()))
    }

    /// Returns the actions of a part, if the earlier parts have led up to it.
    fn begin_part(
        &mut self,
        new: &Open,
        Note { script, part }: Note,
    ) -> Option<(Part, Vec<Action>)> {
        let is_running = |part| self.player.tasks.iter().any(|task| task.part == part);
        let is_own = |it: &&mut Scripted| {
            (it.flow, it.sides[0][0].number(), &it.script) == (new.flow, new.number, &script)
        };
        match (part, self.player.latest) {
            (Part::Before, None) => {
                self.begin_script(new.flow, script.clone(), new.replay.clone());
                Some((part, script.before))
            }
            (Part::First, Some(Part::Before)) if !is_running(Part::Before) => {
                let scripted =
                    self.ledger.scripted.as_mut().filter(is_own).filter(|it| !it.is_off_course)?;
                scripted.start = scripted.sides[0].clone();
                scripted.replies[0].clear();
                Some((part, script.first))
            }
            (Part::Second, Some(Part::First)) if is_running(Part::First) => {
                let scripted = self.ledger.scripted.as_mut().filter(is_own)?;
                scripted.sides[1] = scripted.start.clone();
                Some((part, script.second))
            }
            (Part::Second, None) if script.joins_replay() => {
                self.join_replay(new, &script)?;
                Some((part, script.second))
            }
            _ => None,
        }
    }

    fn begin_script(&mut self, flow: usize, script: Script, first: Replay) -> &mut Scripted {
        let earlier =
            self.player.earlier.take().filter(|it| it.flow().name() == first.flow().name());
        self.ledger.scripted.insert(Scripted { earlier, ..Scripted::new(flow, script, first) })
    }

    /// Makes the plain replay that is under way the first side of a race.
    fn join_replay(&mut self, new: &Open, script: &Script) -> Option<()> {
        let open =
            self.open.iter_mut().find(|it| (it.flow, it.number) == (new.flow, new.number))?;
        let ([Action::Steps { to, .. }], step) = (&script.first[..], open.replay.step()?) else {
            return None;
        };
        open.role = Some(Casting { part: Part::First, position: 0 });
        open.until = (step + 1).max(*to);
        open.attempts = if script.retries { ATTEMPTS } else { 1 };
        let replay = open.replay.clone();
        let scripted = self.begin_script(new.flow, script.clone(), replay.clone());
        scripted.is_off_course = !script.can_join_at(step);
        (scripted.start, scripted.sides[1]) = (vec![replay.clone()], vec![replay]);
        Some(())
    }

    /// Continues the parts as far as they can without waiting.
    pub(super) fn play_parts(&mut self, kernel: &mut Kernel) {
        let mut tasks = std::mem::take(&mut self.player.tasks);
        // The second side may let the first one hang up.
        tasks.sort_by_key(|task| task.part != Part::Second);
        let mut rest = None;
        tasks.retain_mut(|task| {
            let Some(outcome) = self.play_part(task, kernel) else { return true };
            if let Some(left) = self.end_part(task.part, outcome.is_ok()) {
                rest = Some(self.task_after_race(task.id, left, kernel.now()));
                return false;
            }
            let answer = outcome.map_or_else(|answer| answer, |()| Some(Answer::Done));
            self.player.answers.extend(task.id.zip(answer));
            false
        });
        self.player.tasks = tasks;
        if let Some(task) = rest {
            self.player.tasks.push(task);
            return self.play_parts(kernel);
        }
        let is_off_course = self.ledger.scripted.iter().any(|it| it.is_off_course);
        let is_over = self.player.tasks.is_empty()
            && (is_off_course || self.player.latest != Some(Part::Before));
        if let Some(limit) = self.player.lowered.take_if(|_| is_over) {
            let work = self.setting(&limit, limit.seeded, kernel);
            let (left, deadline) = (VecDeque::new(), kernel.now() + self.patience);
            self.player.tasks.push(Task { id: None, part: Part::Before, left, work, deadline });
            self.play_parts(kernel);
        }
    }

    /// Returns the actions after the race, if this part has completed it.
    fn end_part(&mut self, part: Part, is_complete: bool) -> Option<Vec<Action>> {
        let scripted = self.ledger.scripted.as_mut()?;
        match part {
            Part::Before => scripted.is_off_course |= !is_complete,
            Part::First | Part::Second => scripted.are_complete[part.side()] = is_complete,
            Part::After => return None,
        }
        let is_over = scripted.are_complete == [true; 2] && !scripted.is_off_course;
        if !is_over || scripted.script.after.is_empty() {
            return None;
        }
        scripted.sides[0] = furthest(&scripted.sides);
        Some(scripted.script.after.clone())
    }

    fn task_after_race(&self, id: Option<RequestId>, left: Vec<Action>, now: Time) -> Task {
        Task { id, part: Part::After, left: left.into(), work: None, deadline: now + self.patience }
    }

    /// True while an answer must wait, so that the last requests meet no lowered limit.
    pub(super) fn is_restoring(&self) -> bool {
        self.player.tasks.iter().any(|task| task.id.is_none())
    }

    fn play_part(&mut self, task: &mut Task, kernel: &mut Kernel) -> Option<Outcome> {
        loop {
            if let Some(work) = &mut task.work
                && let failure @ Err(_) = self.advance_work(work, task.deadline, kernel)?
            {
                return Some(failure);
            }
            let Some(action) = task.left.pop_front() else { return Some(Ok(())) };
            match self.begin_action(task, action, kernel) {
                Some(work) => task.work = work,
                None => return Some(Err(Some(remark("the user cannot go on")))),
            }
        }
    }

    fn advance_work(
        &mut self,
        work: &mut Work,
        deadline: Time,
        kernel: &mut Kernel,
    ) -> Option<Outcome> {
        let now = kernel.now();
        match work {
            Work::Steps(open) => {
                let answer = self.play(open, kernel)?;
                self.note_end(open);
                return Some(if open.has_arrived() { Ok(()) } else { Err(answer) });
            }
            Work::Look(exchange) => self.player.page = exchange.advance(kernel, now)?.ok(),
            Work::Set(session) => {
                let result = session.advance(kernel);
                if matches!(result, Ok(None)) && now < deadline {
                    return None;
                }
                session.close(kernel);
                if !matches!(result, Ok(Some(_))) {
                    return Some(Err(Some(remark("the limit cannot be set"))));
                }
            }
            Work::Burst(burst) => {
                let is_jammed = burst.advance(kernel)?;
                self.ledger.scripted.iter_mut().for_each(|it| it.is_jammed = is_jammed);
            }
        }
        Some(Ok(()))
    }

    /// Returns the work of an action, if it needs any. `None` if the replays lack its values.
    fn begin_action(
        &mut self,
        task: &Task,
        action: Action,
        kernel: &mut Kernel,
    ) -> Option<Option<Work>> {
        let scripted = self.ledger.scripted.as_mut()?;
        let (flow, replays) = (scripted.flow, &mut scripted.sides[task.part.side()]);
        Some(match action {
            Action::Steps { from, to, .. } if from == to => None,
            Action::Steps { of, from, to } => {
                let replay = moved_to(replays.get(of)?, from)?;
                let retries = scripted.script.retries || task.part == Part::Before;
                // Two users share variables only within one instance, and a limit must hold across all.
                let is_apart = !scripted.script.joins_replay()
                    && !scripted.script.replays_of_first_user().contains(&of);
                Some(Work::Steps(Box::new(Open {
                    role: Some(Casting { part: task.part, position: of }),
                    until: to,
                    attempts: if retries { ATTEMPTS } else { 1 },
                    client: self.index + usize::from(is_apart),
                    deadline: task.deadline,
                    ..self.begin(task.id?, flow, replay, kernel.now())
                })))
            }
            Action::Look(step) => replays[0].at(step).map(|page| {
                self.ledger.tally(StepId { flow, step }, page.number()).repeated += 1;
                self.ledger.latest = Some((StepId { flow, step }, page.number()));
                Work::Look(
                    Exchange::new(self.flows.request(self.index, &page), task.deadline).into(),
                )
            }),
            Action::Burst(step) => {
                let mut replay = moved_to(&replays[0], step)?;
                self.prepare(&mut replay, kernel);
                self.ledger.latest = Some((StepId { flow, step }, replay.number()));
                Some(Work::Burst(Burst::new(
                    &self.flows.request(self.index, &replay),
                    kernel.now(),
                )))
            }
            Action::Lower(_) if self.player.lowered.is_some() => return None,
            Action::Lower(column) => {
                let limit = self.studied.limits.iter().find(|it| it.column == column)?.clone();
                let work = self.setting(&limit, limit.last_unit, kernel)?;
                self.player.lowered = Some(limit);
                Some(work)
            }
            Action::HangUp => {
                self.player.hangs_up = true;
                None
            }
            _ => {
                let new = action.new_replay(replays, self.player.page.as_ref())?;
                self.fresh.1.extend(new.fresh_values());
                replays.push(new);
                None
            }
        })
    }

    fn setting(&self, limit: &Limit, number: i128, kernel: &mut Kernel) -> Option<Work> {
        let address = self.studied.stores.addresses(&self.logins).into_iter().nth(limit.server)?;
        Some(Work::Set(Session::setting(&address, &limit.column, number, kernel)?.into()))
    }

    /// Notes the end of a plain replay that has become the first side. Returns true if its request goes on after the race.
    pub(super) fn end_joined(&mut self, open: &Open, now: Time) -> bool {
        let Some(left) = open.role.and_then(|_| self.end_part(Part::First, open.has_arrived()))
        else {
            return false;
        };
        self.player.tasks.push(self.task_after_race(Some(open.id), left, now));
        true
    }

    pub(super) fn note_reply(
        &mut self,
        open: &Open,
        step: usize,
        status: u16,
        has_succeeded: bool,
    ) {
        let Some((role, scripted)) = open.role.zip(self.ledger.scripted.as_mut()) else { return };
        let (side, success) = (role.part.side(), has_succeeded.then(|| open.replay.clone()));
        scripted.is_off_course |= role.part == Part::Before && status < 400 && !has_succeeded;
        scripted.sides[side][role.position] = open.replay.clone();
        scripted.replies[side].push(Reply { step, status, success });
    }

    /// True if a replay may rightly get answers that it never gets on the course of its flow.
    pub(super) fn has_changed_order(&self, open: &Open) -> bool {
        let Some(Scripted { flow, script, .. }) = &self.ledger.scripted else { return false };
        let keeps_order = self.studied.knowledge.references.flows[*flow].keeps_order(script);
        open.role.is_some() && (script.overtakes() || !keeps_order && !self.is_reversed())
    }

    pub(super) fn is_reversed(&self) -> bool {
        self.ledger
            .scripted
            .iter()
            .any(|it| it.script.second.first() == Some(&Action::ReversedUser))
    }

    /// True if a replay is in a race whose reference runs have no error of the server.
    pub(super) fn is_racing(&self, open: &Open) -> bool {
        let Some((role, scripted)) = open.role.zip(self.ledger.scripted.as_ref()) else {
            return false;
        };
        let references =
            self.studied.knowledge.references.flows[scripted.flow].of_script(&scripted.script);
        matches!(role.part, Part::First | Part::Second)
            && !scripted.is_off_course
            && references.is_some_and(|it| !it.is_empty())
    }
}
