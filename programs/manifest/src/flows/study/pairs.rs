//! Lets one user make several items, such as two comments on one post, or two orders with one gift card.
//!
//! A second user shares no parent row and no balance with the first, and a double click is often refused as a duplicate.

use std::collections::BTreeSet;

use stormglass_flows::{Replay, Sign};

use super::Studied;
use super::edges::{Attempted, MOST_TIMES};
use super::student::Student;
use crate::automatic::footprint::gaps::Trial;
use crate::automatic::footprint::novelties::confirmed;
use crate::automatic::footprint::values::{Place, flaw_of_page};
use crate::flows::detour::{Fork, Page, Pair};
use crate::flows::{Ledger, StepId};

/// Most steps of one flow that get a second item. They are its last ones.
const MOST_STEPS: usize = 3;

/// The pages that show a text of a write.
fn pages_of(StepId { flow, step }: StepId, studied: &Studied) -> impl Iterator<Item = &Page> {
    let all = studied.detours[flow].pages.iter();
    all.filter(move |it| it.write == step && it.new.iter().any(|it| matches!(it, Sign::Text(_))))
}

/// True if the last request of a fork differs even without a new answer.
pub(super) fn has_new_text(whole: &Replay, fork: Fork) -> bool {
    let request = |it: &Replay| Some(it.at(fork.step)?.request(""));
    whole.another(fork.from, whole.number() + 1).is_some_and(|it| request(&it) != request(whole))
}

/// True if an item has an idempotency key, or a text that a row keeps. A new password is no item, and may be set twice.
fn is_named(whole: &Replay, fork: Fork, kept: &BTreeSet<Place>) -> bool {
    let texts = whole.texts();
    whole.flow().steps()[fork.step].once().is_some()
        || kept.iter().any(|(nth, _)| (fork.from..=fork.step).contains(&texts[*nth].0))
}

impl Student<'_, '_> {
    pub(super) fn try_pairs(&mut self, flow: usize, studied: &mut Studied) -> Result<(), String> {
        let (writes, footprints) = (self.writes(flow, studied), &studied.footprints);
        let id = |nth: usize| StepId { flow, step: writes[nth] };
        let Some(whole) = self.bench.seen.whole_replay(&self.read[flow]) else { return Ok(()) };
        let makes_item = |nth: &usize| {
            (footprints.is_counted(id(*nth)) || pages_of(id(*nth), studied).count() > 0)
                && !footprints.adds_up(id(*nth))
        };
        let mut all = Vec::new();
        let items = (1..writes.len()).rev().filter(makes_item).collect();
        for nth in self.at_most(MOST_STEPS, (Trial::Pairs, flow), items) {
            // An item begins with the reads before its write, which may fetch a form.
            let [alone, with_earlier] = [1, 2].map(|back| {
                Some(Fork {
                    from: writes[nth.checked_sub(back)?] + 1,
                    step: writes[nth],
                    earlier: 0,
                })
            });
            let mut pair = None;
            if let Some(fork) = alone.filter(|it| has_new_text(&whole, *it)) {
                pair = self.pair_at_limit(flow, fork, studied)?;
                pair.take_if(|it| {
                    it.is_limited && !is_named(&whole, fork, &studied.values.kept[flow])
                });
            }
            let needs_earlier = pair.as_ref().is_none_or(|it| it.is_limited);
            all.extend(pair);
            if let Some(fork) =
                with_earlier.filter(|_| needs_earlier && footprints.is_counted(id(nth - 1)))
            {
                all.extend(self.pair_at_limit(flow, fork, studied)?);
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
        let Some((mut pair, first)) = self.pair(flow, fork, studied)? else { return Ok(None) };
        if !pair.novelties.is_empty() {
            let again = self.pair(flow, fork, studied)?.map(|it| it.0.novelties);
            pair.novelties = confirmed(&pair.novelties, &again.unwrap_or_default());
        }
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
        let unsent = second.clone();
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
            true => !is_limited || is_unchanged && self.is_lasting_limit(step, unsent, studied)?,
            false => !reads.is_empty(),
        };
        let novelties = self.novelties(&change, &[step], studied);
        Ok(is_telling.then_some((Pair { fork, is_limited, surplus, reads, novelties }, ready)))
    }

    /// True if a refused item stays refused, while another user succeeds. A cool-down or an empty stock is no such limit.
    fn is_lasting_limit(
        &mut self,
        step: StepId,
        mut refused: Replay,
        studied: &Studied,
    ) -> Result<bool, String> {
        self.bench.idle()?;
        Ok(self.step_at_limit(step, &mut refused, studied)? == Attempted::Refusal
            && self.after(step.flow, step.step + 1)?.is_some())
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
