//! The changes of a log by catch-up. An answer counts only if it was requested, only once, and only
//! from the believed leader; then it changes the log exactly as specified.

use stormglass_machine::{Effect, NodeId, Time};
use stormglass_replica::catch_up::ApplyError;
use stormglass_replica::{Message, NackCode, OnUnderCapacity, Role, Storage, SyncAction};

use super::handling::{Handling, Heard};
use super::step::Step;
use crate::promised::{OPEN_REQUESTS, REQUEST_LIFETIME};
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
    /// The metrics count skips, truncations and responses without room.
    Counters,
}

/// The expected result of an answer that counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// None that other oracles depend on.
    Other,
    /// The response has no entries.
    Empty,
    /// Entries of the response follow the tail, and are appended.
    Extended,
    /// No entry of the response is appended, for lack of room.
    NoRoom,
    /// A suffix is truncated.
    Truncated,
    /// The leader has closed the channel.
    Closed,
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
    /// True if the last response that counted did not fit.
    pub lacked_room: bool,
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
        match *step.handling {
            Handling::Message(from, Heard::Response { request_id, .. }) => {
                self.use_up(from, request_id, step.clock)
            }
            Handling::Message(from, Heard::Nack { request_id, .. }) => {
                step.before.belief == Some(from) && self.use_up(from, request_id, step.clock)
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

    pub fn step(&mut self, step: &Step<'_>, live: bool) -> Change {
        let mut change = Change::Other;
        match *step.handling {
            Handling::Message(from, answer @ Heard::Response { .. }) => {
                self.answered(step, from, live);
                let gate = live && step.before.belief == Some(from);
                change = self.response(step, answer, gate && step.before.role == Role::Replica);
            }
            Handling::Message(from, answer @ Heard::Nack { .. }) => {
                self.answered(step, from, live);
                change = self.nack(step, answer, live && step.before.belief == Some(from));
            }
            Handling::Append(_) => {
                let (before, tail) = (step.before.tail, step.machine.tail());
                self.tail(step, tail == before || tail == before + 1, before);
            }
            // Another oracle checks the tail of an empty log after a restart.
            Handling::Start => {}
            _ => change = self.ignores(step),
        }
        self.abandon(step, change);
        self.register(step);
        let tokens = step.machine.outstanding().tokens().len();
        self.findings.expect(Rule::Bound, tokens >= self.tokens.len(), || {
            format!("node {} keeps {tokens} of {} open requests", step.node, self.tokens.len())
        });
        change
    }

    fn counters(&mut self, step: &Step<'_>) {
        let mut wanted = [0; 3];
        for action in &step.machine.trace().sync {
            match action {
                SyncAction::Skipped { .. } => wanted[0] += 1,
                SyncAction::Truncated { .. } => wanted[1] += 1,
                SyncAction::Rejected { error: ApplyError::AppendFailed(_), .. } => wanted[2] += 1,
                _ => {}
            }
        }
        let (old, new) = (&step.before.metrics, step.machine.metrics());
        let counted = [
            new.skip_ahead - old.skip_ahead,
            new.truncations - old.truncations,
            new.under_capacity - old.under_capacity,
        ];
        self.findings.expect(Rule::Counters, counted == wanted, || {
            format!(
                "node {} counts {counted:?} skips, truncations and full logs, not {wanted:?}",
                step.node
            )
        });
    }

    /// The node may have acted on the answer only if it was requested and from the believed leader.
    fn answered(&mut self, step: &Step<'_>, from: NodeId, live: bool) {
        let acted = step.machine.trace().sync.iter().any(|action| {
            use SyncAction::{Applied, Rejected, Skipped, Truncated};
            matches!(action, Applied { .. } | Rejected { .. } | Skipped { .. } | Truncated { .. })
        });
        self.counters(step);
        let (node, answer) = (step.node, *step.handling);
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

    /// The tail must not move.
    fn ignores(&mut self, step: &Step<'_>) -> Change {
        self.tail(step, step.machine.tail() == step.before.tail, step.before.tail);
        Change::Other
    }

    fn response(&mut self, step: &Step<'_>, answer: Heard, gate: bool) -> Change {
        let before = step.before;
        let Heard::Response { first, count, sizes, previous, valid: true, .. } = answer else {
            return self.ignores(step);
        };
        if !gate || first < before.tail {
            return self.ignores(step);
        }
        if count == 0 {
            self.ignores(step);
            return Change::Empty;
        }
        let gap = first > before.tail;
        self.gaps += u64::from(gap);
        if gap && !can_skip(step) {
            return self.ignores(step);
        }
        if !gap && step.intended().prefix_check && previous != before.last {
            let stays = step.machine.tail() == before.tail;
            self.findings.expect(Rule::Prefix, stays, || {
                format!(
                    "node {} takes what comes after {previous:?}, not {:?}",
                    step.node, before.last
                )
            });
            return Change::Other;
        }
        let there = !gap || step.machine.tail() >= first;
        self.findings.expect(Rule::Skip, there, || wrong_skip(step, first, first));
        if !there {
            return Change::Other;
        }
        let held = if gap { 0 } else { before.live_bytes };
        let config = step.machine.config();
        let fits = |bytes| held + bytes <= config.segment_bytes;
        self.lacked_room = !fits(if step.is_fully_hardened() { sizes.first } else { sizes.all });
        if !self.lacked_room {
            let (tail, end) = (step.machine.tail(), first + count);
            match fits(sizes.all) {
                true => self.tail(step, tail == end, end),
                false => self.tail(step, first < tail && tail < end, first + 1),
            }
            return if gap { Change::Other } else { Change::Extended };
        }
        self.tail(step, step.machine.tail() == first, first);
        let role = match config.on_under_capacity {
            OnUnderCapacity::Withdraw => Role::Idle,
            OnUnderCapacity::EvictOldest => Role::Replica,
        };
        self.findings.expect(Rule::Pressure, step.machine.role() == role, || {
            format!("node {} has no room and is {:?}", step.node, step.machine.role())
        });
        Change::NoRoom
    }

    fn nack(&mut self, step: &Step<'_>, answer: Heard, gate: bool) -> Change {
        let Heard::Nack { code, since, floor, .. } = answer else { return Change::Other };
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
                Change::Other
            }
            NackCode::PrefixMismatch
                if gate && mended && before.role == Role::Replica && since == before.tail =>
            {
                self.truncations += 1;
                let wanted = before.tail.min(floor);
                self.tail(step, tail == wanted, wanted);
                if wanted < before.tail { Change::Truncated } else { Change::Other }
            }
            NackCode::ChannelClosed if gate => {
                self.ignores(step);
                Change::Closed
            }
            _ => self.ignores(step),
        }
    }

    /// Drops the requests to a leader that is no longer believed in. After a truncation all
    /// requests are dropped, since their ranges are obsolete.
    fn abandon(&mut self, step: &Step<'_>, change: Change) {
        let abandoned = step.before.belief.filter(|_| step.machine.belief().is_none());
        if abandoned.is_none() && change != Change::Truncated {
            return;
        }
        let is_dropped = |leader| change == Change::Truncated || abandoned == Some(leader);
        let open = step.machine.outstanding().tokens();
        let kept = self.tokens.iter().find(|token| {
            is_dropped(token.leader) && open.iter().any(|open| open.request_id == token.request_id)
        });
        self.findings.expect(Rule::Asked, kept.is_none(), || {
            format!("node {} keeps an obsolete request open after {}", step.node, step.handling)
        });
        self.tokens.retain(|token| !is_dropped(token.leader));
    }

    /// A request stays open for its lifetime. With the bound, only the newest ones do.
    fn register(&mut self, step: &Step<'_>) {
        for effect in step.effects {
            let Effect::Send { to, message: Message::SyncRequest(request) } = effect else {
                continue;
            };
            self.tokens.push(Token { leader: *to, request_id: request.request_id, at: step.clock });
            let expired = self.tokens.partition_point(|token| !token.is_live(step.clock));
            let bound = if step.intended().registry_bound { OPEN_REQUESTS } else { usize::MAX };
            self.tokens.drain(..expired.max(self.tokens.len().saturating_sub(bound)));
            let kept = step.machine.outstanding().tokens().len();
            self.findings.expect(Rule::Bound, kept <= self.tokens.len().max(OPEN_REQUESTS), || {
                format!("node {} waits for {kept} answers", step.node)
            });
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
