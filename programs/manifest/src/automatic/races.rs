//! Finds the steps of flows that fail only because they overlap with another request.
//!
//! The [study](crate::flows::study) shows the answers that steps get in a serial run. A run that has had no
//! fault, or only one *stall* of a message or a thread, must not give worse ones. A stall can also cause a timeout, whose
//! error is no race. [`Stall::explains`] tells them apart.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_oracle::ledger::{Attempt, Ledger, Refusal};
use stormglass_process::internal::Peers as _;
use stormglass_simulator::Cluster;

use crate::Manifest;
use crate::findings::Cause;
use crate::flows::ledger_of;
use crate::requests::Node;

/// No usual timeout of a lock or a pool is shorter.
const SHORTEST_TIMEOUT: Duration = Duration::from_secs(1);
/// Nor is any usual timeout of a call.
const BRIEF: Duration = Duration::from_millis(250);

/// The faults of a run so far, as far as they are one stall.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Stall {
    #[default]
    None,
    /// A hold of a thread counts as a moment, unless it is longer than the shortest timeout.
    ///
    /// A late message has its sender and its receiver.
    One { begins: Time, ends: Time, link: Option<[NodeId; 2]> },
    /// The run has had other faults, or a server has given up a connection during the stall.
    Worse,
}

impl Stall {
    /// Adds a delay. All messages of one step are one stall.
    pub(super) fn with(self, now: Time, by: Duration, link: Option<[NodeId; 2]>) -> Stall {
        match self {
            Stall::None => Stall::One { begins: now, ends: now + by, link },
            Stall::One { begins, ends, .. } if begins == now => {
                Stall::One { begins, ends: ends.max(now + by), link }
            }
            _ => Stall::Worse,
        }
    }

    /// Notes the end of a connection between servers, whose last data was sent at the time `used`.
    pub(super) fn note_close(&mut self, [one, other]: [NodeId; 2], used: Time, now: Time) {
        if matches!(*self, Stall::One { begins, ends, link } if link.is_none_or(|it| it.contains(&one) && it.contains(&other)) && used == begins && begins < now && now < ends)
        {
            *self = Stall::Worse;
        }
    }

    /// True if it is too short for any usual timeout.
    pub(super) fn is_brief(self) -> bool {
        matches!(self, Stall::One { begins, ends, link: Some(_) } if ends < begins + BRIEF)
    }

    /// True if a refusal may be a timeout, the lack of data that the stall holds up, or the effect of another fault.
    fn explains(
        self,
        &Refusal { attempt: Attempt { sent, .. }, status, .. }: &Refusal,
        now: Time,
    ) -> bool {
        match self {
            Stall::None => false,
            Stall::One { begins, ends, .. } => {
                now < ends && (status < 500 || sent < begins || now >= sent + SHORTEST_TIMEOUT)
            }
            Stall::Worse => true,
        }
    }
}

#[derive(Default)]
pub(super) struct Races {
    /// Number of the refusals that it has seen, for each client.
    seen: Vec<usize>,
}

impl Races {
    /// The name and the detail of a race that a client has met in a step.
    ///
    /// `crowded` is the latest time at which several replays were under way.
    pub(super) fn find(
        &mut self,
        (manifest, cluster): (&Manifest, &Cluster<Node>),
        (node, client): (NodeId, usize),
        (stall, crowded): (Stall, Option<Time>),
    ) -> Option<(String, String)> {
        let flows = manifest.flows.as_ref().filter(|_| stall != Stall::Worse)?;
        self.seen.resize(self.seen.len().max(client + 1), 0);
        let (seen, mut refusals) = (&mut self.seen[client], Vec::new());
        cluster.read_notes(node, &mut |notes| {
            let all = notes.downcast_ref::<Ledger>().map_or(&[][..], |it| &it.refusals);
            refusals.extend(all.iter().skip(std::mem::replace(seen, all.len())).copied());
        });
        if let (
            Stall::One { begins, ends, link: Some(link) },
            Some(Refusal { attempt, status, .. }),
        ) = (stall, refusals.first())
            && (begins..ends).contains(&attempt.sent)
            && cluster.now() < attempt.sent + SHORTEST_TIMEOUT
            && manifest.replicates(link)
        {
            let ([primary, replica], step) = (link.map(|it| manifest.host(it)), attempt.step);
            let detail = format!(
                "{} gets status {status} if {replica} lags behind {primary}",
                flows.describe(step)
            );
            let cause = Cause::Lag(flows.label(step).to_owned(), *status);
            return Some((flows.finding(cause.to_string(), "", step), detail));
        }
        refusals.retain(|it| {
            crowded >= Some(it.attempt.replay_began) && !stall.explains(it, cluster.now())
        });
        refusals.into_iter().find_map(|Refusal { attempt, status, is_unusual_if_repeated }| {
            let Attempt { step, replay, .. } = attempt;
            let ledger = ledger_of(cluster, manifest.client_nodes().map(NodeId));
            let other = match ledger.doubled.get(&replay) {
                // The later steps of that user may rightly fail, as after a second login.
                Some(doubled) if *doubled != step || !is_unusual_if_repeated => return None,
                Some(_) => "its user sends it twice at the same time, as by a double click",
                // The second user may only have come at the same time.
                None if matches!(stall, Stall::One { .. }) => {
                    "a message or a thread is late, while another user is active. The cause is a race with that user, or a \
                     read from a replica or a worker that lags behind"
                }
                None => "another user's requests overlap with those of this user",
            };
            let detail = format!(
                "{} gets status {status} if {other}. It does not in a serial run without a delay",
                flows.describe(step)
            );
            let cause = Cause::Race(flows.label(step).to_owned(), status);
            Some((flows.finding(cause.to_string(), "", step), detail))
        })
    }
}
