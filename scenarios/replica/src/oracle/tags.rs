//! The tag exists exactly while the node is not idle, unless calls to the sink fail.

use stormglass_replica::{CoordinatorError, Role, TagCall};

use super::handling::Handling;
use super::heard::Knowledge;
use super::step::Step;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The tag exists exactly while the node is not idle.
    Right,
    /// The tag has a tail that never decreases, and that the node and, for a leader, a peer had.
    Tail,
    /// The next tick repeats a failed call, and makes no needless one.
    Mended,
    /// Failed withdrawals are counted.
    Counted,
    /// A closed node is idle, and has withdrawn its tag.
    Closed,
}

/// Checks the tag of one node.
#[derive(Clone, Debug, Default)]
pub struct Tag {
    /// True if the last call has failed.
    pub failed: bool,
    /// The last call of this process, and whether it succeeded.
    last_call: Option<(TagCall, bool)>,
    /// The tail in the tag, after the successful calls.
    announced: Option<u64>,
    /// The tail for the next announcement.
    tail: u64,
    /// Number of calls that the operator has ordered to fail.
    failures_left: u32,
    pub findings: Findings<Rule>,
}

impl Tag {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self) {
        self.failed = false;
        self.last_call = None;
        (self.announced, self.tail, self.failures_left) = (None, 0, 0);
    }

    pub fn step(&mut self, step: &Step<'_>, known: &Knowledge) {
        let machine = step.machine;
        let trace = machine.trace();
        self.advance(step, known);
        self.follow_calls(step);
        if let Some(&(call, succeeded)) = trace.tag_calls.last() {
            self.last_call = Some((call, succeeded));
            self.failed = !succeeded;
            self.counted(step);
        }
        let last_call = self.last_call;
        let calls = || match last_call.filter(|_| trace.tag_calls.is_empty()) {
            Some(call) => format!("{}; before that, {}", calls_in_words(step), call_in_words(call)),
            None => calls_in_words(step),
        };
        let announced = self.announced;
        self.findings.expect(Rule::Right, machine.tag().announced() == announced, || {
            format!("the sink of node {} lacks {}; {}", step.node, describe(announced), calls())
        });
        let idle = machine.role() == Role::Idle;
        let closes = matches!(step.handling, Handling::Shutdown | Handling::ShutdownAtOnce);
        if closes {
            // Without hardening, a node that closes at once leaves its tag behind.
            let turn = *step.handling == Handling::Shutdown;
            if !turn && !step.intended().orderly_shutdown {
                self.failed = true;
                self.findings.expect(Rule::Closed, trace.tag_calls.is_empty(), || {
                    format!("node {} closes without the fix, but {}", step.node, calls())
                });
            } else {
                let gone = idle && (announced.is_none() || self.failed);
                self.findings.expect(Rule::Closed, gone && machine.is_closed(), || {
                    format!(
                        "node {} is {:?} and announces {} after {}; {}",
                        step.node,
                        machine.role(),
                        describe(announced),
                        step.handling,
                        calls()
                    )
                });
            }
        }
        self.findings.expect(Rule::Right, self.failed || idle == announced.is_none(), || {
            format!(
                "node {} goes from {:?} to {:?}, and announces {}; {}",
                step.node,
                step.before.role,
                machine.role(),
                describe(announced),
                calls()
            )
        });
        if matches!(step.handling, Handling::Tick) && step.intended().tag_refresh {
            let tried = trace.tag_calls.last().is_some_and(|(_, succeeded)| !succeeded);
            let wanted = (!idle).then_some(self.tail);
            self.findings.expect(Rule::Mended, tried || announced == wanted, || {
                format!(
                    "node {} announces {} instead of {} after a tick; {}",
                    step.node,
                    describe(announced),
                    describe(wanted),
                    calls()
                )
            });
            self.failed = tried;
        }
    }

    /// Checks the tail for the next announcement. The start and each tick must raise it.
    fn advance(&mut self, step: &Step<'_>, known: &Knowledge) {
        let (old, new) = (self.tail, step.machine.advertised_tail());
        if new == old && !matches!(step.handling, Handling::Start | Handling::Tick) {
            return;
        }
        let replicated = known.highest_tail().filter(|_| step.before.role == Role::Leader);
        let wanted = old.max(step.machine.tail().min(replicated.unwrap_or(u64::MAX)));
        self.findings.expect(Rule::Tail, new == wanted, || {
            let (node, role) = (step.node, step.before.role);
            format!("node {node} advertises the tail {new} instead of {wanted} as {role:?}")
        });
        self.tail = new;
    }

    /// Passes the calls to a model of the sink.
    fn follow_calls(&mut self, step: &Step<'_>) {
        if let Handling::FailTagCalls(calls) = *step.handling {
            self.failures_left = calls;
        }
        let trace = step.machine.trace();
        for &(call, succeeded) in &trace.tag_calls {
            let tag = match call {
                TagCall::Announce { tail } => Some(tail),
                TagCall::Withdraw => None,
            };
            let wanted = (tag.map(|_| self.tail), self.failures_left == 0);
            self.findings.expect(Rule::Tail, (tag, succeeded) == wanted, || {
                format!(
                    "node {} advertises the tail {}, and {} calls must fail; {}",
                    step.node,
                    self.tail,
                    self.failures_left,
                    calls_in_words(step)
                )
            });
            let refreshes = step.intended().tag_refresh && tag != self.announced;
            self.findings.expect(Rule::Mended, refreshes || !trace.transitions.is_empty(), || {
                format!("node {} needs no tag call, but {}", step.node, calls_in_words(step))
            });
            self.failures_left = self.failures_left.saturating_sub(1);
            if succeeded {
                self.announced = tag;
            }
        }
    }

    fn counted(&mut self, step: &Step<'_>) {
        let lost = step.machine.trace().transitions.iter().filter(|attempt| {
            attempt.to == Role::Idle && attempt.result == Err(CoordinatorError::TagSink)
        });
        let wanted = lost.count() as u64;
        let (old, new) = (&step.before.metrics, step.machine.metrics());
        let counted = new.announce_divergence - old.announce_divergence;
        self.findings.expect(Rule::Counted, counted == wanted, || {
            format!("node {} counted {counted} tags left behind, not {wanted}", step.node)
        });
    }
}

/// Describes the calls to the tag sink in a step, with their results.
pub(super) fn calls_in_words(step: &Step<'_>) -> String {
    let calls: Vec<_> = step.machine.trace().tag_calls.iter().copied().map(call_in_words).collect();
    match calls.is_empty() {
        true => "this step makes no tag call".to_owned(),
        false => format!("in this step {}", calls.join(", ")),
    }
}

fn call_in_words((call, succeeded): (TagCall, bool)) -> String {
    let result = if succeeded { "succeeded" } else { "failed" };
    match call {
        TagCall::Announce { tail } => format!("its tag call to announce tail {tail} {result}"),
        TagCall::Withdraw => format!("its tag call to withdraw {result}"),
    }
}

fn describe(tag: Option<u64>) -> String {
    tag.map_or("no tag".to_owned(), |tail| format!("a tag with tail {tail}"))
}
