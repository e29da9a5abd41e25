//! Finds the requests that succeed beyond a limit, and those whose repetition does harm.

use stormglass_findings::Flaw;

use super::census::Column;
use super::detours::Outcome;
use super::finding::Finding;
use crate::flows::StepId;
use crate::flows::burst::{SILENCE, SIZE};
use crate::flows::detour::{Breakage, Conflict, Detour, Edge, Fork, Trip};

/// The status for a login that is gone.
const UNAUTHORIZED: u16 = 401;

impl Outcome<'_> {
    pub(super) fn of_edge(
        &self,
        trip @ Trip { flow, detours, answers, .. }: &Trip,
    ) -> Option<Finding> {
        let [Detour::Approaches(step, edge), Detour::Resumes, rival] = &detours[..] else {
            return None;
        };
        let is_known = self.studied.detours[*flow].edges.contains(&(*step, edge.clone()));
        (is_known && !trip.is_unprepared).then_some(())?;
        let at = (self.flows, StepId { flow: *flow, step: *step });
        let finding =
            |flaw, harm: &str, fact: String| Finding::of(flaw, at, "", harm.to_owned(), vec![fact]);
        let found = match (edge, rival) {
            (Edge::LastUnit(Column { table, name }), Detour::Second) => {
                let fact = format!("{table}.{name} is enough for one user, and two succeed");
                let have_succeeded =
                    trip.numbers().iter().all(|it| self.round.ledger.whole.contains(&(*flow, *it)));
                let uses = self.studied.footprints.of_replay(*flow);
                let is_updated = uses.iter().any(|it| it.0.owner() == table);
                let tables =
                    uses.iter().map(|it| it.0.owner()).filter(|it| !is_updated || it == table);
                have_succeeded.then(|| {
                    tables.fold(
                        finding(Flaw::OverLimit, &format!("exceeds {table}.{name}"), fact),
                        Finding::in_table,
                    )
                })
            }
            (Edge::Repeated(earlier), Detour::Repeats) if trip.open == *step => {
                let twin =
                    answers[1].iter().map_while(|it| it.success.as_ref()).nth((*earlier).into())?;
                // A link that only confirms an address may work twice.
                let before = trip.after(step.checked_sub(1)?);
                let is_harmful = trip.after(*step)?.credentials_since(before)
                    != twin.credentials_since(before)
                    || *earlier > 0;
                let fact = format!(
                    "it succeeds {} times, and in turns request {0} is refused",
                    earlier + 2
                );
                is_harmful.then(|| finding(Flaw::OverLimit, "succeeds once too often", fact))
            }
            (Edge::Expired(seconds), Detour::Repeats) if trip.open == *step => {
                let fact = format!(
                    "after a pause of {seconds} s, a request gets {UNAUTHORIZED}; in turns, none does"
                );
                let is_refused = answers
                    .iter()
                    .flatten()
                    .any(|it| it.status == UNAUTHORIZED && it.success.is_none());
                is_refused.then(|| finding(Flaw::Expiry, "loses an expired login", fact))
            }
            _ => None,
        };
        let lowered = if let Edge::LastUnit(column) = edge { Some(column) } else { None };
        Some(found?.unless(self.open_work_at_limit(&[at.1], lowered)))
    }

    pub(super) fn of_pair(&self, trip: &Trip) -> Option<Finding> {
        let Fork { step, earlier, .. } =
            self.studied.pair_of(trip).filter(|it| it.is_limited)?.fork;
        trip.after(step).and(trip.second_item())?;
        let (step, count) = (StepId { flow: trip.flow, step }, u32::from(earlier) + 2);
        let fact = format!(
            "it succeeds for {count} items of one user, and in turns item {count} is refused"
        );
        let harm = "succeeds once too often".to_owned();
        let finding = Finding::of(Flaw::OverLimit, (self.flows, step), "", harm, vec![fact])
            .unless(self.open_work_at_limit(&[step], None));
        let own = self.studied.footprints.measures.iter().filter(|it| it.effect(step).first != 0);
        Some(own.map(|it| it.quantity.owner()).fold(finding, Finding::in_table))
    }

    /// Two writes have both succeeded, although each refuses the other in turns.
    pub(super) fn of_conflict(&self, trip @ &Trip { flow, .. }: &Trip) -> Option<Finding> {
        let Conflict { crossing, turns } = self.studied.conflict_of(trip)?;
        turns.is_empty().then_some(())?;
        let [first, second] = [crossing.first, crossing.second].map(|step| StepId { flow, step });
        let other = self.flows.operation(first);
        let harm = format!("succeeds together with {other}");
        let fact = "in turns, the later of the two is refused".to_owned();
        let finding = Finding::of(Flaw::OverLimit, (self.flows, second), &other, harm, vec![fact])
            .unless(self.open_work_at_limit(&[first, second], None));
        let own = self.studied.footprints.works.iter().filter(|it| [first, second].contains(&it.0));
        Some(own.flat_map(|it| &it.1.tables).fold(finding, |it, table| it.in_table(table)))
    }

    pub(super) fn of_repetition(&self, trip @ &Trip { flow, .. }: &Trip) -> Option<Finding> {
        let (known, id) = (&self.studied.detours[flow], |step| StepId { flow, step });
        match (&trip.detours[..], known.breakage) {
            (&[Detour::Floods(write)], _) if trip.is_jammed && known.jam == Some(write) => {
                let harm = format!("stalls if {SIZE} requests arrive at once");
                let fact = format!(
                    "none is answered within {SILENCE:?}, and a single one is answered at once"
                );
                Some(Finding::of(Flaw::Jam, (self.flows, id(write)), "", harm, vec![fact]))
            }
            (&[Detour::Resends(resent)], Some(Breakage { write, step, status }))
                if resent == write =>
            {
                trip.answers[1].first()?.success.as_ref()?;
                trip.answers[0]
                    .last()
                    .filter(|it| (it.step, it.status) == (step, status) && it.success.is_none())?;
                let later = self.flows.operation(id(step));
                let harm = format!("breaks {later} if it arrives twice");
                let fact = format!("both requests succeed, and {later} then gets status {status}");
                Some(Finding::of(
                    Flaw::Repetition,
                    (self.flows, id(write)),
                    &later,
                    harm,
                    vec![fact],
                ))
            }
            _ => None,
        }
    }
}
