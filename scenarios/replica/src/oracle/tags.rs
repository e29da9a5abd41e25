//! The tag exists exactly while the node is not idle, unless calls to the sink fail.

use stormglass_replica::{CoordinatorError, Role};

use super::handling::Handling;
use super::step::Step;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The tag exists exactly while the node is not idle.
    Right,
    /// The next tick repeats a failed call.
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
    pub findings: Findings<Rule>,
}

impl Tag {
    /// Resets the state of a process that starts.
    pub fn reset(&mut self) {
        self.failed = false;
    }

    pub fn step(&mut self, step: &Step<'_>) {
        let machine = step.machine;
        let trace = machine.trace();
        if let Some((_, succeeded)) = trace.tag_calls.last() {
            self.failed = !succeeded;
            self.counted(step);
        }
        let announced = machine.tag().announced();
        let idle = machine.role() == Role::Idle;
        let closes = matches!(step.handling, Handling::Shutdown | Handling::ShutdownAtOnce);
        if closes {
            // Without hardening, a node that closes at once leaves its tag behind.
            let turn = step.handling == Handling::Shutdown;
            if !turn && !step.intended().orderly_shutdown {
                self.failed = true;
            } else {
                let gone = idle && (announced.is_none() || self.failed);
                self.findings.expect(Rule::Closed, gone && machine.is_closed(), || {
                    format!(
                        "node {} is {:?} after {:?}, and announces {}",
                        step.node,
                        machine.role(),
                        step.handling,
                        describe(announced)
                    )
                });
            }
        }
        self.findings.expect(Rule::Right, self.failed || idle == announced.is_none(), || {
            format!(
                "node {} goes from {:?} to {:?}, and announces {}",
                step.node,
                step.before.role,
                machine.role(),
                describe(announced)
            )
        });
        if step.handling == Handling::Tick && step.intended().tag_refresh {
            let tried = trace.tag_calls.last().is_some_and(|(_, succeeded)| !succeeded);
            let wanted = (!idle).then(|| machine.advertised_tail());
            self.findings.expect(Rule::Mended, tried || announced == wanted, || {
                format!(
                    "node {} announces {} instead of {}, and its tick makes {} calls to the tag \
                 sink",
                    step.node,
                    describe(announced),
                    describe(wanted),
                    trace.tag_calls.len()
                )
            });
            self.failed = tried;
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

fn describe(tag: Option<u64>) -> String {
    tag.map_or("no tag".to_owned(), |tail| format!("a tag with the tail {tail}"))
}
