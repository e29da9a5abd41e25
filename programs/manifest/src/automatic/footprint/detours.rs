//! Compares the values of a run, and the outcome of its [detour](Detour), with those of requests in turns.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use stormglass_findings::Flaw;
use stormglass_flows::{Flow, Replay, Sign};

use super::census::{ONE, Quantity};
use super::excuses::Evidence;
use super::finding::Finding;
use super::model::{Footprints, Measure, Rule};
use super::outcomes::{Run, Totals};
use super::round::Round;
use super::snapshot::{Change, Snapshot};
use super::values::flaw_of_page;
use crate::flows::detour::{Conflict, Detour, Order, Page, Pair, Trip};
use crate::flows::study::Studied;
use crate::flows::{Flows, Mishap, StepId};

/// The end of a run.
pub(super) struct Outcome<'o> {
    pub(super) flows: &'o Flows,
    pub(super) read: &'o [Arc<Flow>],
    pub(super) studied: &'o Studied,
    pub(super) round: &'o Round,
    pub(super) totals: &'o Totals,
    /// The data before the first request.
    pub(super) base: &'o Snapshot,
    /// The changes since then, once a check has asked for them.
    pub(super) change: OnceCell<Change>,
}

/// The opposite order of two writes that have overlapped, if both have succeeded at once. A refusal may report their conflict.
pub(super) fn order_of<'s>(studied: &'s Studied, trip: &Trip) -> Option<&'s Order> {
    let mut all = studied.detours[trip.flow].orders.iter();
    let order =
        all.find(|it| it.first == trip.open && trip.detours == [Detour::Overtakes(it.second)])?;
    let has_passed =
        |side: usize| trip.answers[side].first().is_some_and(|it| it.success.is_some());
    (has_passed(0) && has_passed(1)).then_some(order)
}

/// The two items that have raced, if as many have succeeded as in turns. A refusal may report their conflict.
pub(super) fn pair_as_in_turns<'s>(studied: &'s Studied, trip: &Trip) -> Option<&'s Pair> {
    let pair = studied.pair_of(trip)?;
    let successes = trip.after(pair.fork.step).into_iter().chain(trip.second_item()).count();
    (successes + usize::from(pair.is_limited) == 2).then_some(pair)
}

/// The footprints of an order of steps that makes these further changes.
fn with_surplus<'f>(
    mut footprints: Cow<'f, Footprints>,
    surplus: &[(Quantity, i128)],
) -> Cow<'f, Footprints> {
    for measure in &mut footprints.to_mut().measures {
        measure.base += surplus.iter().find(|it| it.0 == measure.quantity).map_or(0, |it| it.1);
    }
    footprints
}

/// Allows the `surplus` of two items in turns. A row that only the first one makes must not be made twice.
/// Any other surplus may depend on their order.
fn allow_surplus(footprints: &mut Footprints, surplus: &[(Quantity, i128)]) {
    // A worker may put both items into one batch.
    let has_worker = footprints.works.iter().any(|it| it.1.has_background);
    footprints.measures.retain_mut(|measure| {
        let Some((quantity, by)) = surplus.iter().find(|it| it.0 == measure.quantity) else {
            return true;
        };
        measure.base += by;
        matches!((quantity, measure.rule), (Quantity::Rows(_), Rule::Exact))
            && *by < 0
            && !has_worker
    });
}

/// The pages that the user of a detour reads after the faults.
fn pages_of<'s>(studied: &'s Studied, trip: &Trip) -> Vec<&'s Page> {
    let (known, last) = (&studied.detours[trip.flow], trip.last_write());
    if let Some(Pair { fork, reads, .. }) = pair_as_in_turns(studied, trip) {
        let all = known.pages.iter();
        return all.filter(|it| it.write == fork.step && reads.contains(&it.read)).collect();
    }
    match order_of(studied, trip).is_some_and(|it| it.has_usual_values)
        && trip.replay.step().is_none()
    {
        true => known.last_pages().collect(),
        // The detour may have come too late or too early for its step.
        false => known
            .pages
            .iter()
            .filter(|it| Some(it.write) == last && trip.open <= it.write)
            .collect(),
    }
}

/// The replays that read those pages, and the page of the user before, each with its step.
pub(super) fn reads_of(studied: &Studied, trip: &Trip) -> Vec<(usize, Replay)> {
    let lasting = studied.detours[trip.flow]
        .lasting
        .as_ref()
        .filter(|_| matches!(trip.detours[..], [Detour::GivesUp(_)]));
    let own = pages_of(studied, trip).into_iter().map(|it| (it.read, &trip.replay));
    own.chain(lasting.map(|it| it.0).zip(trip.earlier.as_ref()))
        .filter_map(|(step, it)| Some((step, it.at(step)?)))
        .collect()
}

/// Allows the repetition of a step only a further row in its `logs`, and a count of 1. If it repeats its whole work, it has no log,
/// unless it is an event that is only logged.
fn forbid_repetition(footprints: &mut Footprints, step: StepId, logs: &BTreeSet<String>) {
    let repeats = |it: &Measure| it.effect(step).again == it.effect(step).first;
    let is_work = |it: &Measure| it.effect(step).first != 0 && !logs.contains(it.quantity.owner());
    let has_work = !footprints.events.contains(&step) || footprints.measures.iter().any(is_work);
    let is_blind = has_work && footprints.measures.iter().filter(|it| it.is_atomic()).all(repeats);
    for measure in footprints.measures.iter_mut().filter(|it| it.is_atomic()) {
        let is_log = logs.contains(measure.quantity.owner())
            || measure.quantity.is_sum() && measure.effect(step).again == ONE;
        if repeats(measure) && (is_blind || !is_log) {
            measure.effects.iter_mut().filter(|it| it.step == step).for_each(|it| it.again = 0);
            measure.rule = if measure.quantity.is_call() { Rule::Exact } else { measure.rule };
        }
    }
}

impl<'o> Outcome<'o> {
    pub(super) fn new(
        (flows, read): (&'o Flows, &'o [Arc<Flow>]),
        studied: &'o Studied,
        base: &'o Snapshot,
        round: &'o Round,
        totals: &'o Totals,
    ) -> Self {
        Outcome { flows, read, studied, round, totals, base, change: OnceCell::new() }
    }

    /// The footprints of which any one may explain the data. There are none if the right data are unknown.
    pub(super) fn footprints(&self) -> Vec<Cow<'_, Footprints>> {
        let usual = self.studied.footprints.valid_for(&self.round.ledger);
        let mut own = usual.clone();
        let Some(trip @ &Trip { flow, .. }) = self.round.ledger.trip.as_ref() else {
            return vec![own];
        };
        if let Some(Conflict { turns, .. }) = self.studied.conflict_of(trip) {
            // A job may run before, between or after both writes.
            own.to_mut().measures.retain(|it| !usual.is_late(it));
            let fitting = turns.iter().filter(|it| self.lacking(&it.novelties).is_none());
            return fitting.map(|it| with_surplus(own.clone(), &it.surplus)).collect();
        }
        match (&trip.detours[..], order_of(self.studied, trip)) {
            _ if trip.has_usual_order() => {}
            _ if let Some(pair) = pair_as_in_turns(self.studied, trip) => {
                allow_surplus(own.to_mut(), &pair.surplus)
            }
            (_, Some(Order { is_possible: false, .. })) => {}
            (&[Detour::Redelivers(step)], _) => {
                let events = self.studied.detours[flow].events.iter().filter(|it| it.0 == step);
                events.for_each(|(_, logs)| {
                    forbid_repetition(own.to_mut(), StepId { flow, step }, logs)
                });
            }
            // A skipped old event rightly leaves no row, and sends no mail.
            ([Detour::Swaps(..)], _) if trip.replay.step().is_none() => {
                let logs =
                    Vec::from_iter(self.studied.detours[flow].events.iter().flat_map(|it| &it.1));
                own.to_mut().measures.retain(|it| {
                    it.is_atomic() && matches!(&it.quantity, Quantity::Word(column, _) if !logs.contains(&&column.table))
                });
            }
            (_, Some(Order { surplus, end, .. }))
                if *end == trip.replay.step() || surplus.is_empty() =>
            {
                return vec![usual, with_surplus(own, surplus)];
            }
            _ => return Vec::new(),
        }
        vec![own]
    }

    /// Names a difference of the data after the delivery of the event that has caused it.
    pub(super) fn renamed(&self, finding: Finding) -> Finding {
        let (Some(Trip { flow, detours, .. }), Some(residue)) =
            (&self.round.ledger.trip, &finding.residue)
        else {
            return finding;
        };
        let (flaw, step, harm) = match detours[..] {
            [Detour::Redelivers(step)] => {
                (Flaw::Redelivery, step, "takes effect again if it arrives twice")
            }
            [Detour::Swaps(step, _)] => {
                (Flaw::Disorder, step, "leaves an old state if it arrives after a newer event")
            }
            _ => return finding,
        };
        let Some(step) =
            (step < self.read[*flow].steps().len()).then_some(StepId { flow: *flow, step })
        else {
            return finding;
        };
        let renamed =
            Finding::of(flaw, (self.flows, step), "", harm.to_owned(), residue.amounts.clone());
        residue.tables.iter().fold(renamed, |it, table| it.in_table(table))
    }

    pub(super) fn of_detour(&self) -> Vec<Finding> {
        let Some(trip) = &self.round.ledger.trip else { return Vec::new() };
        let items = || [&trip.replay].into_iter().chain(trip.second_item());
        let pages = pages_of(self.studied, trip).into_iter();
        let pages = pages.filter_map(|page| items().find_map(|it| self.of_page(trip, it, page)));
        pages
            .chain(self.of_earlier_user(trip))
            .chain(self.of_dip(trip))
            .chain(self.of_edge(trip))
            .chain(self.of_pair(trip))
            .chain(self.of_conflict(trip))
            .chain(self.of_repetition(trip))
            .collect()
    }

    /// A step that a retry would complete may stay half done. But it must not lose data that exist before and after it,
    /// unless a row shows that its work is open.
    fn of_dip(&self, Trip { flow, detours, .. }: &Trip) -> Option<Finding> {
        let (&[Detour::GivesUp(step)], Round { ledger, .. }) = (&detours[..], self.round) else {
            return None;
        };
        let (step, footprints) =
            (StepId { flow: *flow, step }, self.studied.footprints.valid_for(ledger));
        let run = Run::new(&footprints, ledger, self.totals);
        let lack = |it: &Measure| run.found(it) - it.allowed(ledger).low;
        let measure @ Measure { quantity, .. } =
            footprints.dips_of(step).find(|it| lack(it) < 0)?;
        let (place, by) = (quantity.place(), quantity.change(lack(measure)));
        let fact = format!(
            "{} stays at {by} from its value before or after the step, unless the user retries",
            quantity.subject()
        );
        let harm = format!("removes the old {place} without saving the new");
        Some(
            Finding::of(Flaw::Lost, (self.flows, step), &place, harm, vec![fact])
                .in_table(quantity.owner())
                .unless(self.open_work_up_to(step, Evidence::Unusual)),
        )
    }

    /// Looks for the texts of a replay on a page.
    fn of_page(
        &self,
        trip @ Trip { flow, .. }: &Trip,
        replay: &Replay,
        page: &Page,
    ) -> Option<Finding> {
        let [write, read] = [page.write, page.read].map(|step| StepId { flow: *flow, step });
        // After an error, a redirect may lead to its message.
        let is_unseen = matches!(trip.detours[..], [Detour::GivesUp(_) | Detour::Retries(_)])
            && trip.answers[0].last().is_some_and(|it| it.status >= 300);
        let is_written = trip.after(page.write).is_some() && !is_unseen;
        let signs = replay.signs(self.round.pages.get(&(trip.replay.number(), page.read))?);
        let (flaw, sign) = flaw_of_page(page, &signs, is_written)?;
        // Open work excuses only a flaw that a failed write may leave.
        let excuse = self
            .open_work_up_to(write, Evidence::FailedOrUnfinished)
            .filter(|_| flaw_of_page(page, &signs, false).is_none());
        let (read, sign) = (
            self.flows.operation(read),
            match sign {
                Sign::Status(status) => format!("status {status}"),
                Sign::Text(nth) => format!("{:?}", replay.texts().get(nth)?.1),
                Sign::Field(path, value) => format!("{path} = {value}"),
            },
        );
        let (harm, fact) = match flaw {
            Flaw::Broken => (
                format!("leaves {read} broken"),
                format!("{read} keeps getting {sign}, unless the user retries"),
            ),
            Flaw::Access => (
                format!("does not end the access to {read}"),
                format!(
                    "{read} still gets {sign} after two minutes, and in turns it gets {}",
                    page.statuses.1
                ),
            ),
            Flaw::Stale => (
                format!("leaves {read} out of date"),
                format!("{read} still has {sign} after five minutes"),
            ),
            _ => (
                "loses a value".to_owned(),
                format!("{read} still lacks {sign} after five minutes"),
            ),
        };
        Some(Finding::of(flaw, (self.flows, write), &read, harm, vec![fact]).unless(excuse))
    }

    /// A restart may end a session, so a page that depends on a cookie does not count.
    fn of_earlier_user(&self, trip @ &Trip { flow, .. }: &Trip) -> Option<Finding> {
        let ((read, texts), earlier) =
            self.studied.detours[flow].lasting.as_ref().zip(trip.earlier.as_ref())?;
        let has_cookie =
            self.flows.request(0, &earlier.at(*read)?).headers.iter().any(|it| it.0 == "Cookie");
        let answer = self
            .round
            .pages
            .get(&(earlier.number(), *read))
            .filter(|it| !has_cookie && [200, 404].contains(&it.status))?;
        let Sign::Text(nth) = *texts.difference(&earlier.signs(answer)).next()? else {
            return None;
        };
        let (read, at) = (
            self.flows.operation(StepId { flow, step: *read }),
            (self.flows, StepId { flow, step: trip.open }),
        );
        let fact = format!("{read} no longer has {:?}", earlier.texts().get(nth)?.1);
        Some(Finding::of(
            Flaw::Lost,
            at,
            &read,
            "loses the data of an earlier user".to_owned(),
            vec![fact],
        ))
    }

    pub(super) fn foreign_values(&self) -> Vec<Finding> {
        let finding = |(step, Mishap { text, .. }): (&StepId, &Mishap)| {
            let fact = format!("its answer has {text:?}, which another user has typed");
            Finding::of(
                Flaw::Foreign,
                (self.flows, *step),
                "",
                "shows foreign data".to_owned(),
                vec![fact],
            )
        };
        self.round.ledger.foreign.iter().map(finding).collect()
    }
}
