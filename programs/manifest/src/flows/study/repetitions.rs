//! Finds the writes whose repetition does harm without any fault: in a row, or in a [burst](crate::flows::burst).
//!
//! A run then repeats the trial, so that the finding has a replay log.

use super::edges::TOO_MANY_REQUESTS;
use super::pages::MOST_WRITES;
use super::student::Student;
use super::waiting::Waiting as _;
use super::{INTERNAL_ERROR, Studied};
use crate::automatic::footprint::gaps::Trial;
use crate::flows::StepId;
use crate::flows::burst::{SILENCE, SIZE};
use crate::flows::detour::Breakage;

/// Most writes of one flow that get a burst. They are its last ones.
const MOST_BURSTS: usize = 3;

impl Student<'_, '_> {
    /// Looks for the one repetition that has made a later step fail.
    ///
    /// A later write may rightly be refused, as for an old version or a changed total. So may a link from the first of two mails.
    pub(super) fn resend_writes(
        &mut self,
        flow: usize,
        studied: &mut Studied,
    ) -> Result<(), String> {
        let Some((&id @ StepId { step, .. }, &status)) =
            self.broken.iter().find(|it| it.0.flow == flow)
        else {
            return Ok(());
        };
        let read = self.read[flow].clone();
        let is_refused = status >= 400 && status != TOO_MANY_REQUESTS;
        let is_page = is_refused && self.flows.step(id).is_query() && !read.reads_mail();
        let is_suspect = |write: &usize| {
            let own = &read.steps()[*write];
            let is_idempotent = own.method() == "PUT" || own.once().is_some();
            *write < step && (status == INTERNAL_ERROR || is_page && is_idempotent)
        };
        let suspects = self.writes(flow, studied).into_iter().filter(is_suspect).collect();
        for write in self.at_most(MOST_WRITES, (Trial::Resends, flow), suspects) {
            let Some(mut replay) = self.after(flow, write)? else { break };
            self.bench.request(&mut replay)?;
            if self.bench.step(&mut replay.clone())?.is_ok()
                && let Some(stuck) = self.bench.finish(&mut replay)?
                && (replay.step(), stuck.answer.map(|it| it.status)) == (Some(step), Some(status))
            {
                studied.detours[flow].breakage = Some(Breakage { write, step, status });
                break;
            }
        }
        Ok(())
    }

    /// Looks for a write of which no request is answered in a burst.
    pub(super) fn flood_writes(
        &mut self,
        flow: usize,
        studied: &mut Studied,
    ) -> Result<(), String> {
        let (quick, writes) = (self.quick_steps(flow)?, self.writes(flow, studied).into_iter());
        let (writes, slow): (Vec<_>, Vec<_>) = writes.rev().partition(|it| quick.contains(it));
        for step in slow {
            studied.extent.leave_out_burst(&self.flows.operation(StepId { flow, step }));
        }
        for write in self.at_most(MOST_BURSTS, (Trial::Bursts, flow), writes) {
            let Some(mut replay) = self.after(flow, write)? else { break };
            let request = self.bench.request(&mut replay)?;
            if self.bench.is_jammed_by(&request)? {
                studied.detours[flow].jam = Some(write);
                // The next flow needs a system that has recovered.
                return self.bench.idle().map(drop);
            }
        }
        Ok(())
    }

    /// The steps whose burst could be answered in turns in half its time.
    fn quick_steps(&mut self, flow: usize) -> Result<Vec<usize>, String> {
        let (mut replay, mut all) = (self.replay(flow), Vec::new());
        while let Some(step) = replay.step() {
            self.bench.request(&mut replay)?;
            let began = self.bench.now();
            if !self.needed_step(flow, &mut replay)? {
                break;
            }
            all.extend((self.bench.now().since(began) * SIZE * 2 <= SILENCE).then_some(step));
        }
        Ok(all)
    }
}
