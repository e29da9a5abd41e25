//! Prepares the races of two requests that both need earlier steps.

use stormglass_flows::Replay;

use super::detours::{Turn, stop};
use super::{Client, Open};
use crate::flows::detour::{Detour, Fork};

/// The distance between the numbers of a user's earlier items. No other replay of a run has these.
const STRIDE: u64 = 1_000_003;

impl Client {
    /// Stops a replay at the step at which two users [gather](Detour::Gathers). The second one then takes the place of the first.
    pub(super) fn gather(&mut self, open: &mut Open) -> Option<Turn> {
        let trip = self.ledger.trip.as_ref().filter(|it| it.flow == open.flow)?;
        let [first, second] = trip.numbers();
        (trip.detours == [Detour::Gathers(open.replay.step()?)]).then_some(())?;
        if open.number == second {
            self.errands.rival = Some(open.replay.clone());
            return Some(stop("two users pause"));
        }
        let next =
            (open.number == first).then(|| Replay::new(open.replay.flow().clone(), second))?;
        self.fresh.1.extend(next.fresh_values());
        self.errands.parked = Some(std::mem::replace(&mut open.replay, next));
        (open.number, open.unseen) = (second, None);
        Some(Turn::Moved)
    }

    /// Lets the user of a [fork](Detour::Forks) begin one item after the other, and leave after the race.
    pub(super) fn fork(&mut self, open: &mut Open) -> Option<Turn> {
        let (trip, item) = self.ledger.trip.as_mut().zip(open.item)?;
        let Fork { from, step, earlier } = trip.fork()?;
        let position = open.replay.step().unwrap_or(usize::MAX);
        if trip.detours.len() > 1 {
            return (position > step || open.errors > 0).then(|| stop("the user leaves"));
        }
        trip.is_unprepared |= open.first_error.is_some() || open.has_news;
        let is_whole = (1..=earlier).contains(&item);
        (position > step || position == step && !is_whole).then_some(())?;
        if item > earlier {
            self.errands.rival = Some(open.replay.clone());
            return Some(stop("the user pauses with two items"));
        }
        let [first, second] = trip.numbers();
        let number = if item == earlier {
            second
        } else {
            first.wrapping_add(STRIDE * (u64::from(item) + 1))
        };
        let parked = self.errands.parked.get_or_insert_with(|| open.replay.clone());
        let Some((next, item)) = parked.another(from, number).zip(item.checked_add(1)) else {
            return Some(stop("the user pauses"));
        };
        (open.number, open.replay, open.item, open.unseen) = (number, next, Some(item), None);
        Some(Turn::Moved)
    }

    /// Leads the user of a [crossing](Detour::Crosses) to its two writes, and lets the user leave after their race.
    pub(super) fn cross(&mut self, open: &mut Open) -> Option<Turn> {
        let trip = self
            .ledger
            .trip
            .as_mut()
            .filter(|it| (it.flow, it.number) == (open.flow, open.number))?;
        let Detour::Crosses(crossing, stalled) = *trip.detours.first()? else { return None };
        let position = open.replay.step().unwrap_or(usize::MAX);
        if trip.detours.len() > 1 {
            return (position != stalled || open.errors > 0).then(|| stop("the user leaves"));
        }
        trip.is_unprepared |= open.first_error.is_some() || open.has_news;
        let next = crossing.course(open.replay.flow()).find(|it| *it >= position);
        match next {
            Some(step) if step == position => return None,
            Some(step) if let Some(later) = open.replay.at(step) => {
                open.replay = later;
                return Some(Turn::Moved);
            }
            Some(_) => {}
            None => {
                let mut both = crossing.rivals(&open.replay, trip.numbers()[1]);
                both.iter_mut().for_each(|it| it.sort_by_key(|it| it.step() != Some(stalled)));
                (self.errands.parked, self.errands.rival) = both.map(<(_, _)>::from).unzip();
                trip.answers[0].clear();
            }
        }
        Some(stop("the user pauses before two writes"))
    }
}
