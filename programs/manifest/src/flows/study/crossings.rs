//! Sends two writes of one user in both orders, such as a further item and the checkout that closes its cart.
//!
//! The course of a flow has each write once and in its turn, so the check of the earlier one never meets the later one.

use std::time::Duration;

use super::Studied;
use super::edges::Attempted;
use super::pairs::has_new_text;
use super::student::Student;
use super::waiting::Waiting as _;
use crate::automatic::footprint::gaps::Trial;
use crate::automatic::footprint::novelties::confirmed;
use crate::automatic::footprint::values::places_of_texts;
use crate::flows::detour::{Conflict, Crossing, Fork, Turns};
use crate::flows::{Ledger, StepId};

/// Most writes of one flow that are the second of a crossing. They are its last ones.
const MOST_SECONDS: usize = 3;
/// Most writes after which a postponed one is sent.
const FARTHEST: usize = 3;
/// Most crossings of one flow that are tried, and most that the sweep gets.
const MOST_TRIED: usize = 6;
const MOST_KEPT: usize = 3;
/// The pause before both writes, which a run has, too.
const PAUSE: Duration = Duration::from_secs(1);

/// The writes that have succeeded in one order.
enum Tried {
    Both(Turns),
    /// The later one was refused.
    One,
    Impossible,
}

impl Conflict {
    /// True if the order of its writes makes no difference.
    fn commutes(&self) -> bool {
        matches!(&self.turns[..], [one, other] if (&one.surplus, &one.novelties) == (&other.surplus, &other.novelties))
    }
}

impl Student<'_, '_> {
    pub(super) fn cross_writes(
        &mut self,
        flow: usize,
        studied: &mut Studied,
    ) -> Result<(), String> {
        let mut all = Vec::new();
        let candidates = self.crossings(flow, studied);
        let writes = self.writes(flow, studied);
        let last_writes = &writes[writes.len().saturating_sub(MOST_SECONDS)..];
        let most = candidates.iter().filter(|it| last_writes.contains(&it.second)).count();
        for crossing in self.at_most(most.min(MOST_TRIED), (Trial::Crossings, flow), candidates) {
            let mut turns = Vec::new();
            if !self.add_order(flow, (crossing, [1, 0]), studied, &mut turns)?
                || !self.add_order(flow, (crossing, [0, 1]), studied, &mut turns)?
            {
                continue;
            }
            let conflict = Conflict { crossing, turns };
            let [first, second] =
                [crossing.first, crossing.second].map(|step| StepId { flow, step });
            if !conflict.commutes() || studied.footprints.share_table(first, second) {
                all.push(conflict);
            }
        }
        all.sort_by_key(Conflict::commutes);
        studied.detours[flow].conflicts = self.at_most(MOST_KEPT, (Trial::Conflicts, flow), all);
        Ok(())
    }

    /// The crossings that may work, those with the last write first.
    fn crossings(&self, flow: usize, studied: &Studied) -> Vec<Crossing> {
        let Some(whole) = self.bench.seen.whole_replay(&self.read[flow]) else { return Vec::new() };
        let (writes, footprints) = (self.writes(flow, studied), &studied.footprints);
        let crossing = |(nth, later): (usize, usize)| {
            let (first, second, distance) = (writes[nth], writes[later], later - nth);
            let (id, fork) =
                (StepId { flow, step: first }, Fork { from: first, step: first, earlier: 0 });
            // The first write of a flow makes its user or its item, and another one would concern no later step.
            let is_repeated = nth > 0
                && (footprints.adds_up(id)
                    || footprints.is_counted(id) && has_new_text(&whole, fork));
            let can_wait = studied.detours[flow]
                .orders
                .iter()
                .any(|it| it.first == first && it.can_overtake && distance <= FARTHEST);
            (is_repeated || can_wait).then_some(Crossing { first, second, is_repeated })
        };
        let seconds = (0..writes.len()).rev();
        let pairs = seconds.flat_map(|later| (0..later).rev().map(move |nth| (nth, later)));
        pairs.filter_map(crossing).collect()
    }

    /// Adds the outcome of an order if both writes succeed. Returns false if the order is not possible.
    fn add_order(
        &mut self,
        flow: usize,
        order: (Crossing, [usize; 2]),
        studied: &Studied,
        turns: &mut Vec<Turns>,
    ) -> Result<bool, String> {
        let mut own = match self.in_order(flow, order, studied)? {
            Tried::Both(own) => own,
            other => return Ok(matches!(other, Tried::One)),
        };
        if !own.novelties.is_empty() {
            let Tried::Both(again) = self.in_order(flow, order, studied)? else { return Ok(false) };
            own.novelties = confirmed(&own.novelties, &again.novelties);
        }
        turns.push(own);
        Ok(true)
    }

    /// Sends the writes of a crossing in the order of these positions.
    fn in_order(
        &mut self,
        flow: usize,
        (crossing, order): (Crossing, [usize; 2]),
        studied: &Studied,
    ) -> Result<Tried, String> {
        self.bench.settle(true)?;
        let (mut ready, mut answered) = (self.replay(flow), Vec::new());
        for step in crossing.course(&self.read[flow].clone()) {
            if ready.step() != Some(step) {
                let Some(later) = ready.at(step) else { return Ok(Tried::Impossible) };
                ready = later;
            }
            if self.bench.step(&mut ready)?.is_err() {
                return Ok(Tried::Impossible);
            }
            answered.push(StepId { flow, step });
        }
        let Some(mut rivals) = crossing.rivals(&ready, self.next_number()) else {
            return Ok(Tried::Impossible);
        };
        self.bench.sleep(PAUSE)?;
        for nth in order {
            let step = StepId { flow, step: [crossing.first, crossing.second][nth] };
            match self.step_at_limit(step, &mut rivals[nth], studied)? {
                Attempted::Success => answered.push(step),
                Attempted::Refusal if nth == order[1] => return Ok(Tried::One),
                _ => return Ok(Tried::Impossible),
            }
        }
        let change = self.bench.settle(true)?;
        let novelties = self.novelties(&change, &answered[answered.len() - 2..], studied);
        let surplus = studied.footprints.surplus(&Ledger::of_answered(answered), &change.amounts);
        let kept =
            &places_of_texts(&ready, &self.bench.latest, &|_| true) & &studied.values.kept[flow];
        Ok(Tried::Both(Turns { surplus, kept, novelties }))
    }
}
