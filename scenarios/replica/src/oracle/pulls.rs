//! The requests for entries that a replica must send: one at each tick while it lags, unless it
//! pauses after useless responses.

use std::time::Duration;

use stormglass_machine::{Effect, NodeId, Time};
use stormglass_replica::{Message, Role, SyncRequest};
use stormglass_simulator::Findings;

use super::entries::Entries;
use super::gates::Change;
use super::handling::Handling;
use super::heard::Knowledge;
use super::step::Step;
use crate::promised::{PAUSE_FORGOTTEN_AFTER, PAUSES};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Misasked;

/// The consecutive useless responses of one leader.
#[derive(Clone, Copy, Debug, Default)]
struct Strikes {
    count: usize,
    pause_ends: Option<Time>,
}

/// Checks the requests of one node.
#[derive(Clone, Debug, Default)]
pub struct Pulls {
    /// By the index of the leader.
    strikes: Vec<Strikes>,
    /// Number of useless responses.
    pub useless: u64,
    pub findings: Findings<Misasked>,
}

impl Pulls {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self) {
        self.strikes.clear();
    }

    /// True if the node must send no request to this leader.
    fn pauses(&self, leader: NodeId, clock: Time) -> bool {
        let ends = self.strikes.get(leader.index()).and_then(|strikes| strikes.pause_ends);
        ends.is_some_and(|end| clock < end)
    }

    pub fn step(&mut self, step: &Step<'_>, change: Change, known: &Knowledge, log: &Entries) {
        let ticks = matches!(step.handling, Handling::Tick);
        if ticks {
            self.forget_expired(step.clock);
        }
        let leader = step.machine.belief();
        if let Some(leader) = leader {
            self.count(step, leader, change, known);
        }
        let follows = step.before.role == Role::Replica && step.machine.role() == Role::Replica;
        let is_due = follows && (ticks || change == Change::Truncated);
        let wanted = is_due
            && leader.is_some_and(|leader| {
                lags(step, leader, known, log) && !self.pauses(leader, step.clock)
            });
        let mut sent = 0;
        for effect in step.effects {
            if let Effect::Send { message: Message::SyncRequest(request), .. } = effect {
                sent += 1;
                self.content(step, request, log);
            }
        }
        let wanted = u32::from(wanted);
        self.findings.expect(Misasked, sent == wanted, || {
            let (node, handling) = (step.node, step.handling);
            format!("node {node} sends {sent} requests instead of {wanted} after {handling}")
        });
    }

    fn forget_expired(&mut self, clock: Time) {
        for strikes in &mut self.strikes {
            if strikes.pause_ends.is_some_and(|end| clock.since(end) > PAUSE_FORGOTTEN_AFTER) {
                *strikes = Strikes::default();
            }
        }
    }

    /// An empty response is useless if a healthy leader advertises more entries.
    fn count(&mut self, step: &Step<'_>, leader: NodeId, change: Change, known: &Knowledge) {
        if change == Change::Extended
            && let Some(strikes) = self.strikes.get_mut(leader.index())
        {
            *strikes = Strikes::default();
        }
        let useless = change == Change::Empty
            && known.is_healthy(leader, step.clock, step.silence())
            && known.peer(leader).is_some_and(|peer| peer.tail > step.before.tail);
        if !useless {
            return;
        }
        self.useless += 1;
        self.strikes.resize(self.strikes.len().max(leader.index() + 1), Strikes::default());
        let strikes = &mut self.strikes[leader.index()];
        let pause = Duration::from_secs(PAUSES[strikes.count.min(PAUSES.len() - 1)]);
        strikes.count += 1;
        strikes.pause_ends = (!pause.is_zero()).then(|| step.clock + pause);
    }

    fn content(&mut self, step: &Step<'_>, request: &SyncRequest, log: &Entries) {
        let (config, last) = (step.config(), log.last_stamp());
        let run_start = match step.fixes.prefix_check {
            true if log.is_sorted() => log.run(last).next().unwrap_or(0),
            true => request.run_start,
            false => 0,
        };
        let wanted = SyncRequest {
            channel: config.channel,
            since_seq: log.tail(),
            chunk_max: config.chunk_bytes_max,
            class: config.bandwidth_class,
            request_id: request.request_id,
            last,
            run_start,
        };
        self.findings.expect(Misasked, *request == wanted, || {
            format!("node {} sends {request:?} instead of {wanted:?}", step.node)
        });
    }
}

/// True if the last heartbeat of the leader shows that the node has to catch up.
fn lags(step: &Step<'_>, leader: NodeId, known: &Knowledge, log: &Entries) -> bool {
    known.peer(leader).is_some_and(|peer| match step.fixes.prefix_check {
        true => (peer.tail, peer.last) != (log.tail(), log.last_stamp()),
        false => peer.tail > log.tail(),
    })
}
