//! Transitions of the role: the role matrix, the counters, and the events for observers.

use stormglass_replica::{
    CoordinatorError, ObserverEvent, Outcome, Role, Signal, TransitionAttempt, TransitionError,
};

use super::gates::Change;
use super::handling::{Handling, Heard};
use super::step::Step;
use stormglass_simulator::Findings;

/// The whole role matrix. All other triples are refused.
pub const ALLOWED: [(Role, Role, Signal); 13] = [
    (Role::Idle, Role::Idle, Signal::ChannelClose),
    (Role::Idle, Role::Replica, Signal::CapabilitySelected),
    (Role::Replica, Role::Idle, Signal::DiskPressureWithdraw),
    (Role::Replica, Role::Idle, Signal::ChannelClose),
    (Role::Replica, Role::Candidate, Signal::MissedHeartbeats),
    (Role::Candidate, Role::Idle, Signal::CandidateDiskPressureWithdraw),
    (Role::Candidate, Role::Idle, Signal::ChannelClose),
    (Role::Candidate, Role::Replica, Signal::ElectionLost),
    (Role::Candidate, Role::Leader, Signal::ElectionWon),
    (Role::Leader, Role::Idle, Signal::GracefulRelinquish),
    (Role::Leader, Role::Idle, Signal::LeaderDiskPressureWithdraw),
    (Role::Leader, Role::Idle, Signal::ChannelClose),
    (Role::Leader, Role::Replica, Signal::PeerLeaderObserved),
];

/// The name of a triple in reports: `Replica→Candidate/MissedHeartbeats`.
pub fn triple_name((from, to, signal): (Role, Role, Signal)) -> String {
    format!("{}→{}/{signal:?}", from.name(), to.name())
}

/// The names of the counters of refusals.
pub const REFUSED: [&str; 2] = ["refused: SignalMismatch", "refused: InvalidPair"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Every transition obeys the matrix.
    Matrix,
    /// A machine never attempts a refused transition on its own.
    OwnWish,
    /// Only ticks, orders, placement, other leaders and some answers change the role.
    Reason,
    /// The metrics count the transitions correctly.
    Counters,
    /// Each transition has its event for observers.
    Events,
}

/// Checks every attempt to change the role, and counts the triples.
#[derive(Clone, Debug, Default)]
pub struct Roles {
    pub reached: [u64; 13],
    pub refused: [u64; 2],
    pub findings: Findings<Rule>,
}

impl Roles {
    #[inline]
    pub fn step(&mut self, step: &Step<'_>, change: Change) {
        let (trace, before, now) = (step.machine.trace(), step.before.role, step.machine.role());
        let wanted = match *step.handling {
            Handling::Select if before == Role::Idle => Role::Replica,
            _ if change == Change::Closed => Role::Idle,
            // Other oracles check these.
            Handling::Start
            | Handling::Tick
            | Handling::Transition(..)
            | Handling::Shutdown
            | Handling::ShutdownAtOnce => now,
            Handling::Message(_, Heard::Heartbeat { role: Role::Leader, .. })
                if before == Role::Leader =>
            {
                now
            }
            _ if change == Change::NoRoom => now,
            _ => before,
        };
        self.findings.expect(Rule::Reason, now == wanted, || {
            format!("node {} is {now:?} instead of {wanted:?} after {}", step.node, step.handling)
        });
        if !trace.transitions.is_empty() || !trace.events.is_empty() || before != now {
            self.attempts(step);
        }
    }

    fn attempts(&mut self, step: &Step<'_>) {
        let trace = step.machine.trace();
        let mut role = step.before.role;
        let (mut led, mut missed) = (0, 0);
        let mut told = trace.events.iter();
        for attempt in &trace.transitions {
            let chained = attempt.from == role;
            self.findings.expect(Rule::Matrix, chained, || {
                format!("node {} was {role:?}, not {:?}", step.node, attempt.from)
            });
            if !self.attempt(step, attempt) {
                continue;
            }
            role = attempt.to;
            led += u64::from(attempt.to == Role::Leader);
            missed += u64::from(attempt.signal == Signal::MissedHeartbeats);
            let event = match attempt.result {
                Ok(Outcome::Changed) => event_of(attempt.from, attempt.to),
                _ => None,
            };
            if let Some(event) = event {
                let seen = told.next().copied();
                self.findings.expect(Rule::Events, seen == Some(event), || {
                    format!("node {} told its observers {seen:?}, not {event:?}", step.node)
                });
            }
        }
        let more = told.next().copied();
        self.findings.expect(Rule::Events, more.is_none(), || {
            format!("node {} told its observers of {more:?}, which did not happen", step.node)
        });
        let now = step.machine.role();
        self.findings.expect(Rule::Matrix, now == role, || {
            format!("node {} became {now:?} without asking the matrix", step.node)
        });
        let (old, new) = (&step.before.metrics, step.machine.metrics());
        let counted =
            (new.leader_changes - old.leader_changes, new.election_thrash - old.election_thrash);
        self.findings.expect(Rule::Counters, counted == (led, missed), || {
            format!("node {} counted {counted:?}, not {:?}", step.node, (led, missed))
        });
    }

    /// Checks one attempt. True if it is allowed.
    fn attempt(&mut self, step: &Step<'_>, attempt: &TransitionAttempt) -> bool {
        let triple = (attempt.from, attempt.to, attempt.signal);
        let allowed = ALLOWED.iter().position(|one| *one == triple);
        let refusal = match attempt.result {
            Err(CoordinatorError::Refused(error)) => Some(error),
            _ => None,
        };
        let right = match allowed {
            Some(_) => refusal.is_none(),
            None => refusal == Some(expected_refusal(triple)),
        };
        self.findings.expect(Rule::Matrix, right, || {
            format!("node {}: {} gave {:?}", step.node, triple_name(triple), attempt.result)
        });
        let Some(position) = allowed else {
            let mismatch = matches!(refusal, Some(TransitionError::SignalMismatch { .. }));
            self.refused[usize::from(!mismatch)] += 1;
            let asked = matches!(step.handling, Handling::Transition(..));
            self.findings.expect(Rule::OwnWish, asked, || {
                format!("node {} itself wanted {}", step.node, triple_name(triple))
            });
            return false;
        };
        self.reached[position] += 1;
        true
    }
}

fn expected_refusal((from, to, signal): (Role, Role, Signal)) -> TransitionError {
    let pair_exists = to == Role::Idle || ALLOWED.iter().any(|one| (one.0, one.1) == (from, to));
    match pair_exists {
        true => TransitionError::SignalMismatch { from, to, signal },
        false => TransitionError::InvalidPair { from, to },
    }
}

fn event_of(from: Role, to: Role) -> Option<ObserverEvent> {
    match (from, to) {
        (Role::Idle, Role::Idle) => None,
        (Role::Idle, _) => Some(ObserverEvent::BecameHolder),
        (Role::Leader, Role::Idle) => Some(ObserverEvent::LeaderLostAndIdled),
        (Role::Leader, _) => Some(ObserverEvent::LeaderLost),
        (_, Role::Idle) => Some(ObserverEvent::Idled),
        (_, Role::Leader) => Some(ObserverEvent::LeaderChanged),
        _ => None,
    }
}
