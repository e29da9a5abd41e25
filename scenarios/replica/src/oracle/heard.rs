//! A model of a node's knowledge of its peers, and of the decisions that follow from it: the
//! believed leader, elections, and stepping down.

use std::cmp::Reverse;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_replica::{NackCode, Role, Signal, Stamp};

use super::epochs::Epochs;
use super::handling::{Handling, Heard};
use super::step::Step;
use super::tags::calls_in_words;
use crate::plan::in_words;
use stormglass_simulator::Findings;

/// The last heartbeat of a peer.
#[derive(Clone, Copy, Debug)]
pub struct Peer {
    pub at: Time,
    pub tail: u64,
    epoch: u64,
    elected_at: u64,
    pub last: Stamp,
    distance: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A leader's heartbeat moves the belief only if the leader ranks higher.
    Moves,
    /// A heartbeat with another role ends the belief in its sender.
    Demoted,
    /// An election ends the belief.
    Election,
    /// A refusal by a node that does not lead ends the belief in it.
    NotLeader,
    /// Nothing else changes the belief.
    Unasked,
    /// Silence is measured by the monotonic clock, and only silence makes a candidate.
    Silence,
    /// An election has the expected winner.
    Winner,
    /// A leader steps down for one that ranks higher.
    MakesWay,
    /// A leader does not step down for any other.
    StandsFirm,
    /// The metrics have the silence of the leader, or the longest one of a peer.
    Lag,
}

/// The expected knowledge of one node.
#[derive(Clone, Debug, Default)]
pub struct Knowledge {
    peers: Vec<Option<Peer>>,
    waiting_since: Time,
    /// The time of the last change of the role.
    role_since: Time,
    pub findings: Findings<Rule>,
}

/// The order of members in an election: the least one wins. Depending on the hardening, either the
/// position of the log or the distance counts; the other is equal for all.
type Rank = (Reverse<(u64, u64)>, Duration, NodeId);

/// The expected result of an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Election {
    Won,
    Lost,
    Nobody,
}

impl Knowledge {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self) {
        self.peers.clear();
        self.waiting_since = Time::ZERO;
    }

    /// The highest tail in the last heartbeats of the peers.
    pub fn highest_tail(&self) -> Option<u64> {
        self.peers.iter().flatten().map(|peer| peer.tail).max()
    }

    pub fn peer(&self, node: NodeId) -> Option<&Peer> {
        self.peers.get(node.index())?.as_ref()
    }

    /// `live_token` is true if the current answer belongs to an unanswered request.
    pub fn step(&mut self, step: &Step<'_>, live_token: bool, epochs: &Epochs) {
        match *step.handling {
            Handling::Message(from, Heard::Heartbeat { .. }) => self.heartbeat(step, from, epochs),
            Handling::Message(from, Heard::Nack { code: NackCode::NotLeader, .. }) => {
                let counts = live_token && step.before.belief == Some(from);
                let wanted = step.before.belief.filter(|_| !counts);
                self.belief(step, wanted, Rule::NotLeader);
            }
            Handling::Tick => self.tick(step),
            _ => self.belief(step, step.before.belief, Rule::Unasked),
        }
        let cleared = step.before.belief.is_some() && step.machine.belief().is_none();
        let became_replica =
            step.before.role != Role::Replica && step.machine.role() == Role::Replica;
        let tried =
            matches!(step.handling, Handling::Tick) && !step.machine.trace().transitions.is_empty();
        if cleared || became_replica || tried {
            self.waiting_since = step.clock;
        }
        if step.before.role != step.machine.role() {
            self.role_since = step.clock;
        }
    }

    fn belief(&mut self, step: &Step<'_>, wanted: Option<NodeId>, rule: Rule) {
        let belief = step.machine.belief();
        self.findings.expect(rule, belief == wanted, || {
            let mut text = format!("{} after {}", wrong_belief(step, wanted), step.handling);
            if step.before.role != step.machine.role() {
                text += &format!(" that makes it {:?}", step.machine.role());
            }
            if !step.machine.trace().tag_calls.is_empty() {
                text += &format!("; {}", calls_in_words(step));
            }
            text
        });
    }

    fn heartbeat(&mut self, step: &Step<'_>, from: NodeId, epochs: &Epochs) {
        let Handling::Message(_, heard) = *step.handling else { return };
        let Heard::Heartbeat { role, tail, wall, epoch, elected_at, last } = heard else { return };
        let distance = step.wall.since(Time::from_nanos(wall));
        let peer = Peer { at: step.clock, tail, epoch, elected_at, last, distance };
        if self.peers.len() <= from.index() {
            self.peers.resize(from.index() + 1, None);
        }
        self.peers[from.index()] = Some(peer);
        let seen = step.machine.tracker().peer(from).map(|peer| peer.last_seen);
        self.findings.expect(Rule::Silence, seen == Some(step.clock), || {
            let seen = seen.map_or("no time".to_owned(), |time| time.to_string());
            format!(
                "node {} hears node {from} at {} by its monotonic clock, and records {seen}",
                step.node, step.clock
            )
        });
        let believed = step.before.belief;
        if role == Role::Leader {
            let known = believed.and_then(|node| Some((node, *self.peer(node)?)));
            let moves = known
                .is_none_or(|(node, known)| stand(step, from, &peer) > stand(step, node, &known));
            let wanted = if moves { Some(from) } else { believed };
            self.findings.expect(Rule::Moves, step.machine.belief() == wanted, || {
                let reason = match known {
                    Some((node, known)) if node != from => {
                        compare_leaders(step, (from, &peer), (node, &known))
                    }
                    _ => "it knows no other leader".to_owned(),
                };
                format!("{} after {}: {reason}", wrong_belief(step, wanted), step.handling)
            });
            self.way(step, from, &peer, epochs);
        } else {
            let revoked = step.intended().revoke_demoted_leader && believed == Some(from);
            self.belief(step, believed.filter(|_| !revoked), Rule::Demoted);
        }
    }

    /// Of two leaders, the one that ranks higher stays.
    fn way(&mut self, step: &Step<'_>, from: NodeId, peer: &Peer, epochs: &Epochs) {
        if step.before.role != Role::Leader || from == step.node {
            return;
        }
        let before = step.before;
        let own = Peer {
            at: step.clock,
            tail: before.tail,
            epoch: epochs.stamp.epoch,
            elected_at: epochs.elected_at,
            last: before.last,
            distance: Duration::ZERO,
        };
        let higher = stand(step, from, peer) > stand(step, step.node, &own);
        let makes_way = step.machine.role() == Role::Replica;
        let rule = if higher { Rule::MakesWay } else { Rule::StandsFirm };
        self.findings.expect(rule, higher == makes_way, || {
            let action = if makes_way { "steps down" } else { "still leads" };
            let reason = compare_leaders(step, (step.node, &own), (from, peer));
            format!("node {} {action} after {}: {reason}", step.node, step.handling)
        });
    }

    fn tick(&mut self, step: &Step<'_>) {
        let silence = step.silence();
        self.lag(step);
        let misses = match step.before.belief {
            Some(leader) => !self.is_healthy(leader, step.clock, silence),
            None => {
                step.intended().silence_without_belief
                    && step.clock.since(self.waiting_since) >= silence
            }
        };
        let stands = match step.before.role {
            Role::Replica => misses,
            Role::Candidate => step.intended().candidate_retry,
            Role::Leader | Role::Idle => false,
        };
        let mut attempts = step.machine.trace().transitions.iter();
        let missed = |signal| signal == Signal::MissedHeartbeats;
        let stood = attempts.clone().any(|attempt| missed(attempt.signal));
        let should_stand = stands && step.before.role == Role::Replica;
        self.findings.expect(Rule::Silence, stood == should_stand, || {
            let action = if stood { "stands" } else { "does not stand" };
            let length = if misses { "at least" } else { "less than" };
            format!(
                "node {} {action} for election after a silence of {length} {silence:?}; it took \
                 {} for the leader",
                step.node,
                in_words(step.before.belief)
            )
        });
        let election = stands.then(|| self.election(step, silence));
        let seen = attempts.find_map(|attempt| match attempt.signal {
            Signal::ElectionWon => Some(Election::Won),
            Signal::ElectionLost => Some(Election::Lost),
            _ => None,
        });
        let wanted = election.filter(|election| *election != Election::Nobody);
        if seen != wanted {
            let text = self.wrong_election(step, silence, seen, wanted);
            self.findings.add(Rule::Winner, "", || text);
        }
        let ended = wanted.is_some();
        self.belief(step, step.before.belief.filter(|_| !ended), Rule::Election);
    }

    fn lag(&mut self, step: &Step<'_>) {
        let seen = match step.before.role {
            Role::Leader => self.peers.iter().flatten().map(|peer| peer.at).min(),
            Role::Replica => step.before.belief.and_then(|leader| Some(self.peer(leader)?.at)),
            Role::Candidate | Role::Idle => return,
        };
        let wanted = seen.map_or(Duration::ZERO, |at| step.clock.since(at));
        let lag = step.machine.metrics().lag;
        self.findings.expect(Rule::Lag, lag == wanted, || {
            format!("node {} reports a lag of {lag:?} instead of {wanted:?}", step.node)
        });
    }

    pub fn is_healthy(&self, node: NodeId, clock: Time, silence: Duration) -> bool {
        self.peer(node).is_some_and(|peer| clock.since(peer.at) < silence)
    }

    fn election(&self, step: &Step<'_>, silence: Duration) -> Election {
        match self.ranks(step, silence).min() {
            Some((.., winner)) if winner == step.node => Election::Won,
            Some(_) => Election::Lost,
            None => Election::Nobody,
        }
    }

    /// The ranks of the members that a node may elect.
    fn ranks(&self, step: &Step<'_>, silence: Duration) -> impl Iterator<Item = Rank> {
        let eligible = move |member: &NodeId| {
            *member == step.node || self.is_healthy(*member, step.clock, silence)
        };
        step.members().iter().copied().filter(eligible).map(|member| {
            let (epoch, tail, distance) = self.standing(step, member);
            match step.intended().tail_aware_election {
                true => (Reverse((epoch, tail)), Duration::ZERO, member),
                false => (Reverse((0, 0)), distance, member),
            }
        })
    }

    /// The epoch of a member's last entry, its tail and its distance.
    fn standing(&self, step: &Step<'_>, member: NodeId) -> (u64, u64, Duration) {
        match self.peer(member).filter(|_| member != step.node) {
            Some(peer) => (peer.last.epoch, peer.tail, peer.distance),
            None => (step.before.last.epoch, step.before.tail, Duration::ZERO),
        }
    }

    /// Describes a wrong election: the expected winner, against the node itself or the runner-up.
    #[cold]
    fn wrong_election(
        &self,
        step: &Step<'_>,
        silence: Duration,
        seen: Option<Election>,
        wanted: Option<Election>,
    ) -> String {
        let node = step.node;
        let actual = match seen {
            Some(Election::Won) => format!("node {node} elects itself"),
            Some(_) => format!("node {node} concedes its election"),
            None if step.before.role == Role::Candidate => format!(
                "node {node} has been Candidate for {:.1?}, and its tick holds no election",
                step.clock.since(self.role_since)
            ),
            None => format!("node {node} misses its leader, and its tick holds no election"),
        };
        let mut ranks: Vec<Rank> = self.ranks(step, silence).collect();
        ranks.sort_unstable();
        let Some(best) = ranks.first().filter(|_| wanted.is_some()) else {
            return format!("{actual}, but no election is due, or no member is eligible");
        };
        let describe = |member: NodeId| {
            let (epoch, tail, distance) = self.standing(step, member);
            match member == node {
                true => format!("itself (log epoch {epoch}, tail {tail}, no distance)"),
                false => {
                    format!("node {member} (log epoch {epoch}, tail {tail}, {distance:.1?} away)")
                }
            }
        };
        let winner = describe(best.2);
        let rival = ranks[1..].iter().find(|rank| rank.2 == node).or(ranks.get(1));
        let Some(rival) = rival.filter(|_| seen.is_some()) else {
            return format!("{actual}; it should elect {winner}");
        };
        let criterion = match step.intended().tail_aware_election {
            true if best.0 == rival.0 => "the logs tie, so the lower id wins",
            true => "the higher log epoch wins, then the higher tail",
            false => "the shorter distance wins, then the lower id",
        };
        format!("{actual}, but {winner} beats {}: {criterion}", describe(rival.2))
    }
}

fn wrong_belief(step: &Step<'_>, wanted: Option<NodeId>) -> String {
    let (before, belief) = (step.before.belief, step.machine.belief());
    let change = match before == belief {
        true => "still believes in".to_owned(),
        false => format!("moves its belief from {} to", in_words(before)),
    };
    format!("node {} {change} {} instead of {}", step.node, in_words(belief), in_words(wanted))
}

/// The rank of a leader: by its epoch and its tail at the election, or by its current tail. A lower
/// id ranks higher.
fn stand(step: &Step<'_>, node: NodeId, peer: &Peer) -> (u64, u64, Reverse<NodeId>) {
    match step.intended().epoch_order {
        true => (peer.epoch, peer.elected_at, Reverse(node)),
        false => (0, peer.tail, Reverse(node)),
    }
}

/// Says which of two leaders ranks higher, and by which criterion.
fn compare_leaders(step: &Step<'_>, one: (NodeId, &Peer), other: (NodeId, &Peer)) -> String {
    let rank = |(node, peer): (NodeId, &Peer)| stand(step, node, peer);
    let (high, low) = if rank(one) > rank(other) { (one, other) } else { (other, one) };
    let criterion = if rank(high).0 != rank(low).0 {
        "by its higher epoch"
    } else if rank(high).1 == rank(low).1 {
        "in a tie, by its lower id"
    } else if step.intended().epoch_order {
        "by its higher tail when elected"
    } else {
        "by its higher tail"
    };
    let [high, low] = [high, low].map(|(node, Peer { epoch, tail, elected_at, .. })| {
        format!("node {node} (epoch {epoch}, tail {tail}, {elected_at} when elected)")
    });
    format!("{high} outranks {low} {criterion}")
}
