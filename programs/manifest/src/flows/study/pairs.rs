//! Lets one user make several items, such as two comments on one post, or two orders with one gift card.
//!
//! A second user shares no parent row and no balance with the first, and a double click is often refused as a duplicate.

use stormglass_flows::{Replay, Sign};

use super::Studied;
use super::edges::{Attempted, MOST_TIMES};
use super::pages::MOST_WRITES;
use super::student::Student;
use crate::automatic::footprint::values::flaw_of_page;
use crate::flows::detour::{Fork, Page, Pair};
use crate::flows::{Ledger, StepId};

/// Most pairs of one flow. Those of its later steps come first.
const MOST_PAIRS: usize = 4;

/// The pages that show a text of a write.
fn pages_of(StepId { flow, step }: StepId, studied: &Studied) -> impl Iterator<Item = &Page> {
    let all = studied.detours[flow].pages.iter();
    all.filter(move |it| it.write == step && it.new.iter().any(|it| matches!(it, Sign::Text(_))))
}

impl Student<'_, '_> {
    pub(super) fn try_pairs(&mut self, flow: usize, studied: &mut Studied) -> Result<(), String> {
        let (writes, mut all) = (self.writes(flow, studied), Vec::new());
        let id = |nth: usize| StepId { flow, step: writes[nth] };
        let Some(whole) = self.bench.seen.whole_replay(&self.read[flow]) else { return Ok(()) };
        for nth in (1..writes.len()).rev().take(MOST_WRITES) {
            let (footprints, step) = (&studied.footprints, writes[nth]);
            let has_item = footprints.is_counted(id(nth)) || pages_of(id(nth), studied).count() > 0;
            if !has_item || footprints.adds_up(id(nth)) || all.len() >= MOST_PAIRS {
                continue;
            }
            // An item begins with the reads before its write, which may fetch a form.
            let after = |nth: usize| Fork { from: writes[nth] + 1, step, earlier: 0 };
            let request = |it: Option<Replay>| Some(it?.at(step)?.request(""));
            let another = whole.another(after(nth - 1).from, self.next_number());
            let mut pair = None;
            if request(another) != request(Some(whole.clone())) {
                pair = self.pair_at_limit(flow, after(nth - 1), studied)?;
            }
            let needs_item = pair.as_ref().is_none_or(|it| it.is_limited);
            all.extend(pair);
            if needs_item && nth > 1 && footprints.is_counted(id(nth - 1)) {
                all.extend(self.pair_at_limit(flow, after(nth - 2), studied)?);
            }
        }
        studied.detours[flow].pairs = all;
        Ok(())
    }

    /// The pair whose second item a limit refuses, or else the first two items.
    fn pair_at_limit(
        &mut self,
        flow: usize,
        fork: Fork,
        studied: &Studied,
    ) -> Result<Option<Pair>, String> {
        let Some((pair, first)) = self.pair(flow, fork, studied)? else { return Ok(None) };
        let step = StepId { flow, step: fork.step };
        let may_be_limited = !pair.is_limited && studied.footprints.is_counted(step);
        for earlier in (1..MOST_TIMES).filter(|_| may_be_limited) {
            let Some(mut next) = self.another(&first, fork)? else { break };
            match self.step_at_limit(step, &mut next, studied)? {
                Attempted::Success => {}
                Attempted::Error => break,
                Attempted::Refusal => {
                    let last = self.pair(flow, Fork { earlier, ..fork }, studied)?.map(|it| it.0);
                    return Ok(last.filter(|it| it.is_limited).or(Some(pair)));
                }
            }
        }
        Ok(Some(pair))
    }

    /// Another item before its last step, unless an earlier one fails.
    fn another(&mut self, first: &Replay, fork: Fork) -> Result<Option<Replay>, String> {
        let Some(mut replay) = first.another(fork.from, self.next_number()) else {
            return Ok(None);
        };
        for _ in fork.from..fork.step {
            if self.bench.step(&mut replay)?.is_err() {
                return Ok(None);
            }
        }
        Ok(Some(replay))
    }

    /// Takes a fork in turns. Also returns the replay of the first item, before its last step.
    fn pair(
        &mut self,
        flow: usize,
        fork: Fork,
        studied: &Studied,
    ) -> Result<Option<(Pair, Replay)>, String> {
        let step = StepId { flow, step: fork.step };
        self.bench.settle(true)?;
        let Some(ready) = self.after(flow, fork.step)? else { return Ok(None) };
        for _ in 0..fork.earlier {
            let Some(mut it) = self.another(&ready, fork)? else { return Ok(None) };
            if self.step_at_limit(step, &mut it, studied)? != Attempted::Success {
                return Ok(None);
            }
        }
        let is_different = |it: &Replay| it.request("") != ready.request("");
        let (mut first, second) = (ready.clone(), self.another(&ready, fork)?);
        let Some(mut second) = second.filter(is_different) else { return Ok(None) };
        let is_limited =
            match [&mut first, &mut second].map(|it| self.step_at_limit(step, it, studied)) {
                [Err(problem), _] | [_, Err(problem)] => return Err(problem),
                [Ok(Attempted::Success), Ok(Attempted::Success)] => false,
                [Ok(Attempted::Success), Ok(Attempted::Refusal)] => true,
                _ => return Ok(None),
            };
        let wholes = (0..fork.earlier).flat_map(|_| fork.from..=fork.step);
        let last = fork.from..fork.step + usize::from(!is_limited);
        let answered = (0..=fork.step).chain(wholes).chain(last).map(|step| StepId { flow, step });
        let (footprints, change) = (&studied.footprints, self.bench.settle(true)?);
        let surplus = footprints.surplus(&Ledger::of_answered(answered), &change.amounts);
        // An answer may only look unusual, so the data must show the refusal.
        let is_unchanged = surplus.iter().all(|it| !footprints.is_exact(&it.0));
        let mut reads = Vec::new();
        for page in pages_of(step, studied).filter(|_| !is_limited) {
            reads.extend(self.shows_both(page, [&first, &second])?.then_some(page.read));
        }
        let is_telling = match footprints.is_counted(step) {
            true => !is_limited || is_unchanged,
            false => !reads.is_empty(),
        };
        Ok(is_telling.then_some((Pair { fork, is_limited, surplus, reads }, ready)))
    }

    /// True if a page of the first item has the texts of both.
    fn shows_both(&mut self, page: &Page, both: [&Replay; 2]) -> Result<bool, String> {
        let Some(reader) = both[0].at(page.read) else { return Ok(false) };
        let texts = both.map(Replay::texts);
        let differs =
            |it: &Sign| matches!(*it, Sign::Text(nth) if texts[0].get(nth) != texts[1].get(nth));
        Ok(page.new.iter().any(differs)
            && self.bench.ask(self.flows.request(0, &reader))?.is_ok_and(|answer| {
                answer.status == page.statuses.1
                    && both.iter().all(|it| flaw_of_page(page, &it.signs(&answer), true).is_none())
            }))
    }
}
