//! Draws a stress test in which the members of a cluster are away for longer than its timeouts.
//!
//! The searcher does not know which member leads, so each scene takes a random one.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::Pause;
use stormglass_simulator::internal::execution::{Episode, Holds, Schedule};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};

use super::draft::{Crashes, Draft};
use super::store::Store;
use crate::System;
use crate::sweep::trial::{LONG_OUTAGES, RECOVERY, first_request};

/// Most scenes of a test with overlapping outages.
const SCENES: u64 = 6;
/// Most requests of such a test.
const REQUESTS: u32 = 256;
/// Of so many tests, one has overlapping outages. The others have one failover each, and cost a third as much.
const TURN: u64 = 3;

/// The schedule of the test with a number and a seed.
pub(super) fn draw(system: &System, store: &Store, nth: u64, seed: u64) -> Schedule {
    let mut draft = Draft::new(system, store, Rng::new(seed, "outages", 0));
    let (start, members) = (first_request(system), Vec::from_iter(&store.roles.members));
    // Successive tests often share a start, and with it a leader. So they take the members in turn.
    let member = (nth % TURN).checked_sub(1).and_then(|it| {
        members.get((nth / TURN * (TURN - 1) + it).checked_rem(members.len() as u64)? as usize)
    });
    let (holds, end) = match member {
        Some(member) => (Vec::new(), draft.failover(**member, start)),
        None => draft.overlapping_outages(start),
    };
    Schedule { extends_holds: true, ..draft.complete(holds, Vec::new(), end) }
}

impl Draft<'_> {
    /// A member is partitioned just as all senders send a request, so it may keep changes that the others never see. Those serve
    /// some further requests and run their operators, before the member returns. Any later scene could repair the member.
    fn failover(&mut self, member: NodeId, start: Duration) -> Duration {
        let (system, round, senders) =
            (self.system, self.usual_time(), self.system.workload.senders);
        // The first requests open the connections, and find the leader.
        let lead = (round * 4).min(system.latest().saturating_sub(start) / 4);
        let at = start + whole_millis(lead) + MILLISECOND;
        self.keep_busy(start..start + lead / 4, senders);
        self.keep_busy(at..(at + MILLISECOND).min(system.latest()), senders);
        let room = whole_millis(system.strategy.room(at, system.latest()));
        let lasts = (self.time_in(&LONG_OUTAGES) + RECOVERY * 2).min(room);
        self.isolate(member, at, lasts);
        let served = at + whole_millis(lasts / 2)..at + whole_millis(lasts * 5 / 8);
        let most = (2 * senders) >> self.rng.below(3);
        let requests = self.rng.within(1..=most.max(1).into()) as u32;
        self.keep_busy(served.clone(), requests);
        for operator in system.plain_operators() {
            if self.rng.below(4) > 0 {
                let at = self.time_in(&(served.end..at + lasts * 7 / 8));
                self.asks.push(system.start_of(operator, at));
            }
        }
        at + lasts
    }

    /// Scenes in which members are away or stalled at the same time, while operators repeat.
    fn overlapping_outages(&mut self, start: Duration) -> (Vec<(NodeId, Holds)>, Duration) {
        // A restart repairs all state in memory.
        if self.rng.below(2) == 0 {
            self.crashes = Crashes::None;
        }
        let (scenes, latest) = (self.rng.within(2..=SCENES), self.system.latest());
        let requests = (REQUESTS >> self.rng.below(3)) / scenes as u32;
        let (mut holds, mut now) = (Vec::new(), start);
        for _ in 0..scenes {
            if now < latest {
                now = self.scene_of_outages(requests, now, &mut holds).min(latest);
            }
        }
        self.repeat_operators(start..now);
        (holds, now)
    }

    /// Adds a burst of requests, and the outages that begin within it. Returns the end of the scene.
    fn scene_of_outages(
        &mut self,
        requests: u32,
        start: Duration,
        holds: &mut Vec<(NodeId, Holds)>,
    ) -> Duration {
        let (system, round) = (self.system, self.usual_time());
        let rounds = requests.div_ceil(system.workload.senders);
        let burst =
            start..(start + whole_millis(round * rounds) + MILLISECOND).min(system.latest());
        self.keep_busy(burst.clone(), requests);
        // An outage in the last round leaves no backlog, which would soon change the state that the outage has left.
        let last_round = burst.end.saturating_sub(round).max(start)..burst.end;
        let onset = if self.rng.below(2) == 0 { last_round } else { burst };
        let (at, lasts) = (self.time_in(&onset), self.time_in(&LONG_OUTAGES));
        let member =
            self.pick(self.store.roles.members.iter().copied()).expect("a cluster has members");
        let others = self.store.roles.members.iter().copied().filter(move |it| *it != member);
        let second = self.time_in(&(at + lasts / 2..at + lasts));
        let shorter = self.time_in(&(RECOVERY / 2..RECOVERY));
        if self.rng.below(3) == 0 {
            self.add_outage(member, at, lasts, holds);
            if let Some(other) = self.pick(others) {
                self.add_outage(other, second, shorter, holds);
            }
        } else {
            // The member can still exchange heartbeats with the others, but they store nothing. Then it loses them.
            holds.extend(others.filter_map(|it| Some((it, self.stall_at(at, lasts)?))));
            self.isolate(member, second, shorter);
        }
        let quiet = self.time_in(&(at + lasts / 2..at + lasts));
        let few = self.rng.below(u64::from(system.workload.senders)) as u32;
        self.keep_busy(quiet..(quiet + round).min(system.latest()), few);
        self.add_crash_of_scene(at + lasts);
        at + lasts + RECOVERY * 2
    }

    /// Partitions a member from the others, or else clogs its links, if the scenario allows that.
    fn isolate(&mut self, member: NodeId, at: Duration, lasts: Duration) {
        let [cut, clog] = self.store.roles.isolations(self.system, member, at, lasts);
        self.episodes.extend(cut.or(clog).filter(|_| at < self.system.latest()));
    }

    fn stall_at(&self, at: Duration, lasts: Duration) -> Option<Holds> {
        self.system.stall_until(self.system.latest(), at, lasts)
    }

    /// Partitions, clogs, pauses or stalls a member, as far as the scenario allows that.
    fn add_outage(
        &mut self,
        node: NodeId,
        at: Duration,
        lasts: Duration,
        holds: &mut Vec<(NodeId, Holds)>,
    ) {
        let system = self.system;
        if self.rng.below(5) == 0 {
            return holds.extend(self.stall_at(at, lasts).map(|it| (node, it)));
        }
        let [cut, clog] = self.store.roles.isolations(system, node, at, lasts);
        let pause = system.allowed(Episode::Pause(Pause { node, at, lasts }));
        let allowed = [cut.clone(), cut, clog, pause].into_iter().flatten();
        let outage = self.pick(allowed.filter(|_| at < system.latest()));
        self.episodes.extend(outage);
    }

    fn add_crash_of_scene(&mut self, at: Duration) {
        if self.crashes != Crashes::None && at < self.system.latest() && self.rng.below(3) == 0 {
            self.add_crash(at);
        }
    }
}
