//! The changes of a log by catch-up. An answer counts only if it was requested, only once, and only
//! from the believed leader; then it changes the log exactly as specified.

use stormglass_machine::{Effect, NodeId, Time};
use stormglass_replica::constants::{REQUEST_LIFETIME, REQUEST_REGISTRY_CAPACITY};
use stormglass_replica::{Message, NackCode, OnUnderCapacity, Role, Storage, SyncAction};

use super::handling::{Handling, Heard};
use super::step::Step;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// An answer counts only if it was requested, and only once.
    Asked,
    /// An answer counts only from the believed leader.
    Believed,
    /// A log grows only by the entries that come next.
    Growth,
    /// A skip goes to the beginning of the leader's log.
    Skip,
    /// With the prefix check, entries are applied only after the entry that precedes them.
    Prefix,
    /// A replica without room reacts as configured.
    Pressure,
    /// The registry of unanswered requests is bounded.
    Bound,
}

#[derive(Clone, Copy, Debug)]
struct Token {
    leader: NodeId,
    request_id: u64,
    at: Time,
}

/// The unanswered requests of one node.
#[derive(Clone, Debug, Default)]
pub struct Gates {
    tokens: Vec<Token>,
    /// The request that was answered last, and the time of the answer.
    used: Option<(Token, Time)>,
    /// Number of responses in the recovery phase for which there was no room.
    pub pressed_in_calm: u64,
    pub gaps: u64,
    pub bad_ranges: u64,
    pub truncations: u64,
    pub findings: Findings<Rule>,
}

impl Gates {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self) {
        self.used = None;
        self.tokens.clear();
    }

    /// Uses up the request of the current answer, if the earlier checks pass. True if there was
    /// such a request and it had not expired.
    pub fn take(&mut self, step: &Step<'_>) -> bool {
        match step.handling {
            Handling::Message(from, Heard::Response { request_id, .. }) => {
                step.members().contains(&from) && self.use_up(from, request_id, step.clock)
            }
            Handling::Message(from, Heard::Nack { request_id, .. }) => {
                let counts = step.members().contains(&from) && step.before.belief == Some(from);
                counts && self.use_up(from, request_id, step.clock)
            }
            _ => false,
        }
    }

    fn use_up(&mut self, leader: NodeId, request_id: u64, clock: Time) -> bool {
        let known = |token: &Token| token.leader == leader && token.request_id == request_id;
        let Some(position) = self.tokens.iter().position(known) else { return false };
        let token = self.tokens.remove(position);
        self.used = Some((token, clock));
        token.is_live(clock)
    }

    pub fn step(&mut self, step: &Step<'_>, live: bool, calm: bool) {
        match step.handling {
            Handling::Message(from, answer @ Heard::Response { .. }) => {
                self.answered(step, from, live);
                let gate = live && step.before.belief == Some(from);
                self.response(step, answer, gate && step.before.role == Role::Replica, calm);
            }
            Handling::Message(from, answer @ Heard::Nack { .. }) => {
                self.answered(step, from, live);
                self.nack(step, answer, live && step.before.belief == Some(from));
            }
            Handling::Append => {
                let (before, tail) = (step.before.tail, step.machine.tail());
                self.tail(step, tail == before || tail == before + 1, before);
            }
            // Another oracle checks the tail of an empty log after a restart.
            Handling::Start => {}
            _ => self.tail(step, step.machine.tail() == step.before.tail, step.before.tail),
        }
        self.abandon(step);
        self.register(step);
        let tokens = step.machine.outstanding().tokens().len();
        let bounded = step.intended().registry_bound;
        self.findings.expect(Rule::Bound, !bounded || tokens <= REQUEST_REGISTRY_CAPACITY, || {
            format!("node {} waits for {tokens} answers", step.node)
        });
    }

    /// The node may have acted on the answer only if it was requested and from the believed leader.
    fn answered(&mut self, step: &Step<'_>, from: NodeId, live: bool) {
        let acted = step.machine.trace().sync.iter().any(|action| {
            matches!(
                action,
                SyncAction::Applied { .. }
                    | SyncAction::Rejected { .. }
                    | SyncAction::Skipped { .. }
                    | SyncAction::Truncated { .. }
            )
        });
        let (node, answer) = (step.node, step.handling);
        let believed = step.before.belief == Some(from);
        self.findings.expect(Rule::Believed, !acted || believed, || {
            let leader = crate::plan::in_words(step.before.belief);
            format!("node {node} acts on {answer}, but believes in {leader}")
        });
        self.findings.expect(Rule::Asked, !acted || live || !believed, || {
            let request = match self.used.filter(|(token, _)| token.is_answered_by(answer)) {
                Some((token, at)) if token.is_live(at) => {
                    format!("was already answered {:?} ago", step.clock.since(at))
                }
                Some((token, _)) => format!(
                    "is {:?} old, and expired after {REQUEST_LIFETIME:?}",
                    step.clock.since(token.at)
                ),
                None => "is not open: it was answered, abandoned or never sent".to_owned(),
            };
            format!("node {node} acts on {answer}, but the request with that id {request}")
        });
    }

    fn tail(&mut self, step: &Step<'_>, right: bool, wanted: u64) {
        self.findings.expect(Rule::Growth, right, || {
            format!(
                "the tail of node {} goes from {} to {} instead of {wanted} after {}",
                step.node,
                step.before.tail,
                step.machine.tail(),
                step.handling
            )
        });
    }

    fn response(&mut self, step: &Step<'_>, answer: Heard, gate: bool, calm: bool) {
        let Heard::Response { first, count, bytes, previous, .. } = answer else { return };
        let before = step.before;
        if !gate || count == 0 || first < before.tail {
            return self.tail(step, step.machine.tail() == before.tail, before.tail);
        }
        let gap = first > before.tail;
        self.gaps += u64::from(gap);
        if gap && !can_skip(step) {
            return self.tail(step, step.machine.tail() == before.tail, before.tail);
        }
        if !gap && step.intended().prefix_check && previous != before.last {
            let stays = step.machine.tail() == before.tail;
            return self.findings.expect(Rule::Prefix, stays, || {
                format!(
                    "node {} takes what comes after {previous:?}, not {:?}",
                    step.node, before.last
                )
            });
        }
        let there = !gap || step.machine.tail() >= first;
        self.findings.expect(Rule::Skip, there, || wrong_skip(step, first, first));
        if !there {
            return;
        }
        let held = if gap { 0 } else { before.live_bytes };
        let config = step.machine.config();
        if held + bytes <= config.segment_bytes {
            let wanted = first + count;
            return self.tail(step, step.machine.tail() == wanted, wanted);
        }
        self.tail(step, step.machine.tail() == first, first);
        self.pressed_in_calm += u64::from(calm);
        let role = match config.on_under_capacity {
            OnUnderCapacity::Withdraw => Role::Idle,
            OnUnderCapacity::EvictOldest => Role::Replica,
        };
        self.findings.expect(Rule::Pressure, step.machine.role() == role, || {
            format!("node {} has no room and is {:?}", step.node, step.machine.role())
        });
    }

    fn nack(&mut self, step: &Step<'_>, answer: Heard, gate: bool) {
        let Heard::Nack { code, since, floor, .. } = answer else { return };
        let before = step.before;
        let tail = step.machine.tail();
        let mended = step.intended().prefix_check;
        match code {
            NackCode::BadRange if gate && (!mended || before.role == Role::Replica) => {
                self.bad_ranges += 1;
                let target = if floor > 0 { floor } else { since.saturating_add(1) };
                let wanted = if can_skip(step) { before.tail.max(target) } else { before.tail };
                self.findings
                    .expect(Rule::Skip, tail == wanted, || wrong_skip(step, target, wanted));
            }
            NackCode::PrefixMismatch
                if gate && mended && before.role == Role::Replica && since == before.tail =>
            {
                self.truncations += 1;
                let wanted = before.tail.min(floor);
                self.tail(step, tail == wanted, wanted);
            }
            _ => self.tail(step, tail == before.tail, before.tail),
        }
    }

    /// Drops the requests to a leader that is no longer believed in. After a truncation all
    /// requests are dropped, since their ranges are obsolete.
    fn abandon(&mut self, step: &Step<'_>) {
        let cut = |action: &SyncAction| matches!(action, SyncAction::Truncated { .. });
        if step.machine.trace().sync.iter().any(cut) {
            self.tokens.clear();
        }
        if let (Some(leader), None) = (step.before.belief, step.machine.belief()) {
            self.tokens.retain(|token| token.leader != leader);
        }
    }

    fn register(&mut self, step: &Step<'_>) {
        for effect in step.effects {
            let Effect::Send { to, message: Message::SyncRequest(request) } = effect else {
                continue;
            };
            if self.tokens.len() >= REQUEST_REGISTRY_CAPACITY {
                self.tokens.retain(|token| token.is_live(step.clock));
                if step.intended().registry_bound && self.tokens.len() >= REQUEST_REGISTRY_CAPACITY
                {
                    self.tokens.remove(0);
                }
            }
            let request_id = request.request_id;
            self.tokens.push(Token { leader: *to, request_id, at: step.clock });
        }
    }
}

impl Token {
    fn is_answered_by(&self, answer: Handling) -> bool {
        matches!(
            answer,
            Handling::Message(from, Heard::Response { request_id, .. } | Heard::Nack { request_id, .. })
                if from == self.leader && request_id == self.request_id
        )
    }

    fn is_live(&self, clock: Time) -> bool {
        clock.since(self.at) < REQUEST_LIFETIME
    }
}

/// Describes a wrong tail after the leader has said that its log begins at `floor`.
fn wrong_skip(step: &Step<'_>, floor: u64, wanted: u64) -> String {
    let storage = match step.machine.config().storage {
        Storage::Heap => "in memory",
        Storage::Persistent => "on disk",
    };
    format!(
        "node {} (log {storage}, tail {}) learns by {} that the leader's log begins at {floor}; \
         its tail is now {} instead of {wanted}",
        step.node,
        step.before.tail,
        step.handling,
        step.machine.tail()
    )
}

fn can_skip(step: &Step<'_>) -> bool {
    step.machine.config().storage == Storage::Heap || step.intended().persistent_skip
}
