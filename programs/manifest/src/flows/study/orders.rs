//! Makes the steps of a flow in other orders: neighbours exchanged, items reversed, and events once more.

use std::collections::BTreeSet;

use stormglass_flows::{Once, Progress};

use super::pages::MOST_WRITES;
use super::student::Student;
use super::{INTERNAL_ERROR, Studied};
use crate::automatic::footprint::gaps::Trial;
use crate::automatic::footprint::values::{flaw_of_page, lost};
use crate::flows::detour::Order;
use crate::flows::{Ledger, StepId};

impl Student<'_, '_> {
    pub(super) fn try_orders(&mut self, flow: usize, studied: &mut Studied) -> Result<(), String> {
        let (writes, mut replay) = (self.writes(flow, studied), self.replay(flow));
        let (mut pairs, mut is_reversible) = (Vec::new(), false);
        while let Some(step) = replay.step() {
            let next = writes
                .iter()
                .skip_while(|it| **it != step)
                .nth(1)
                .filter(|it| replay.at(**it).is_some());
            pairs.extend(next.map(|it| (step, *it)));
            is_reversible |= writes.contains(&step) && replay.is_reversible();
            if !self.needed_step(flow, &mut replay)? {
                return Ok(());
            }
        }
        for step in self.steps(flow).filter(|it| replay.flow().steps()[it.step].once().is_some()) {
            studied.footprints.events.extend(
                (replay.flow().steps()[step.step].once() == Some(Once::Event)).then_some(step),
            );
            let Some(mut again) = replay.at(step.step) else { continue };
            let request = self.bench.request(&mut again)?;
            let visits = self.visits.iter().filter(|it| it.step == step);
            // Without an id, a log shows by its copy of the body.
            let logs = visits.flat_map(|it| {
                let body = String::from_utf8_lossy(&it.request.body).into_owned();
                let marks = Vec::from_iter(
                    it.key.clone().into_iter().chain((!body.is_empty()).then_some(body)),
                );
                it.rows
                    .iter()
                    .filter(move |row| row.has_any(&marks) || it.key.is_none() && row.has_json())
            });
            let logs = BTreeSet::from_iter(logs.map(|it| it.table.clone()));
            // An error of the server may be its way to refuse a duplicate.
            if self.bench.ask(request)?.is_ok_and(|it| it.status < INTERNAL_ERROR) {
                studied.detours[flow].events.push((step.step, logs));
            }
        }
        // The rest of such a replay would disturb the next user.
        if self.in_turns.has_failure() {
            return Ok(());
        }
        let mut reversed = self.replay(flow).reversed();
        studied.detours[flow].is_reversible =
            is_reversible && self.bench.finish(&mut reversed)?.is_none();
        pairs.reverse();
        for pair in self.at_most(MOST_WRITES, (Trial::Orders, flow), pairs) {
            let order = self.exchange(flow, pair, studied)?;
            studied.detours[flow].orders.extend(order);
        }
        Ok(())
    }

    /// Sends two writes in the opposite order, as a client does whose first request is late.
    fn exchange(
        &mut self,
        flow: usize,
        (first, second): (usize, usize),
        studied: &Studied,
    ) -> Result<Option<Order>, String> {
        self.bench.settle(true)?;
        let Some((mut replay, mut early)) =
            self.after(flow, first)?.and_then(|it| it.at(second).map(|early| (it, early)))
        else {
            return Ok(None);
        };
        let request = self.bench.request(&mut early)?;
        let (answer, late) = (self.bench.ask(request)?, self.bench.step(&mut replay)?);
        let answer = match (answer, &late) {
            (_, Err(stuck)) if stuck.is_error_of_server => return Ok(None),
            (Ok(it), _) if it.status < INTERNAL_ERROR => it,
            _ => return Ok(None),
        };
        let mut replay = replay.at(second).unwrap_or(early);
        let can_overtake =
            replay.answer(answer.status, &answer.headers, &answer.body) == Progress::Next;
        let is_possible = late.is_ok() && can_overtake;
        // A step that needs the cookie of the first one cannot overtake it.
        let sets_cookie =
            late.is_ok_and(|it| stormglass_http::header(&it.headers, "set-cookie").is_some());
        if !can_overtake && sets_cookie
            || is_possible
                && self.bench.finish(&mut replay)?.is_some_and(|it| it.is_error_of_server)
        {
            return Ok(None);
        }
        let (end, change) = (replay.step(), self.bench.settle(true)?);
        let is_made = |it: &StepId| {
            !(first + 1..second).contains(&it.step) && end.is_none_or(|end| it.step < end)
        };
        let surplus = studied
            .footprints
            .surplus(&Ledger::of_answered(self.steps(flow).filter(is_made)), &change.amounts);
        let mut has_usual_values = !is_possible
            || end.is_none()
                && lost(&studied.values.kept[flow], &replay, &self.bench.latest).is_empty();
        for page in studied.detours[flow].last_pages().filter(|_| is_possible) {
            has_usual_values &= self
                .look(&replay, page.read)?
                .is_some_and(|it| flaw_of_page(page, &it, true).is_none());
        }
        Ok(Some(Order { first, second, can_overtake, is_possible, end, surplus, has_usual_values }))
    }
}
