//! A run that was watched, as text and as data.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::story::causal_chain::CausalChain;
use crate::story::changes::changed;
use crate::story::lines::{self, Form};
use crate::story::programs::analysis::Analysis;
use crate::trace::entries::{Actor, Entry, EntryKind, Trace, Weight};
use crate::trace::printed::Printed;
use crate::trace::recorder::IS_ASKED;

/// Number of the last printed lines that a story lists, unless it is printed in full.
const MOST_PRINTED: usize = 200;

/// The steps of a run in order of time.
///
/// Of a run with tens of thousands of steps, only the last ones are kept.
#[derive(Clone, Debug)]
pub struct Timeline {
    pub(crate) trace: Trace,
    printed: Printed,
    pub(crate) inconclusive: Option<String>,
}

/// A step of a run: an input of a machine with its effects, a fault, or an action of a client.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Step<'t> {
    /// Number of the step, as in the story.
    pub number: usize,
    /// Virtual time in seconds.
    pub time_s: f64,
    /// The node, if it happens on one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<u32>,
    /// The client, if it is an action of one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client: Option<u32>,
    /// `start`, `message`, `timer`, `request`, `flushed`, `fault`, `fault-begins`, `fault-ends`,
    /// `crash`, `client` or `recovery`.
    pub kind: &'static str,
    /// The step in words, without its effects.
    pub text: &'t str,
    /// The new state of the node, if the step changes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub becomes: Option<&'t str>,
    /// All effects, with their values in full.
    pub effects: &'t [String],
    /// Numbers of the earlier steps that caused it.
    pub causes: Vec<usize>,
    /// It is a deviation from the fault-free run.
    pub deviation: bool,
    /// It is part of the causal chain of the violation.
    pub in_chain: bool,
}

impl Timeline {
    pub(crate) fn new(trace: Trace) -> Timeline {
        Timeline { trace, printed: Printed::default(), inconclusive: None }
    }

    /// The lines of the story.
    pub fn story(&self, form: Form) -> Vec<String> {
        [lines::render(&self.trace, form), self.printed_lines(form)].concat()
    }

    /// The story with a causal chain that leaves out the [irrelevant](crate::Summary::irrelevant) steps, unless one
    /// sent the message or set the timer of another step in it.
    pub fn story_without(&self, irrelevant: &[usize], form: Form) -> Vec<String> {
        [lines::render_without(&self.trace, irrelevant, form), self.printed_lines(form)].concat()
    }

    /// Adds the lines that state machines have printed in this run.
    #[doc(hidden)]
    pub fn add_printed(&mut self, printed: Printed) {
        self.printed = printed;
    }

    /// The section of the story with the printed lines of state machines.
    #[doc(hidden)]
    pub fn printed_lines(&self, form: Form) -> Vec<String> {
        self.trace.list_printed(&self.printed, if form.full { usize::MAX } else { MOST_PRINTED })
    }

    /// Number of steps of machines up to the step with this number. That includes those that are not listed.
    #[doc(hidden)]
    pub fn inputs_up_to(&self, number: usize) -> u64 {
        let earlier = self.trace.numbers().take_while(|nth| *nth < number);
        earlier.map(|nth| self.trace.entry(nth).input).max().unwrap_or_default()
    }

    /// The [inputs up to](Timeline::inputs_up_to) a step. Also its time, if it is no input, but a fault for example.
    #[doc(hidden)]
    pub fn end_of_step(
        &self,
        number: usize,
    ) -> Result<(u64, Option<stormglass_machine::Time>), String> {
        self.check_step(number)?;
        let entry = self.trace.entry(number - 1);
        Ok((self.inputs_up_to(number), (!entry.is_step()).then_some(entry.time)))
    }

    /// The number of the step that violated a property: the last one if a liveness property did not hold in time.
    pub fn violating_step(&self) -> Option<usize> {
        let violation = self.trace.violation.as_ref()?;
        Some(violation.at.map_or(self.trace.numbers().end, |at| at + 1))
    }

    /// If this is the replay of a log, and it passes without meeting all faults of the log: the reason in words. Such a
    /// run does not confirm a repair.
    pub fn inconclusive(&self) -> Option<&str> {
        self.inconclusive.as_deref()
    }

    /// True if the run ends with a known defect.
    #[doc(hidden)]
    pub fn is_known_defect(&self) -> bool {
        self.trace.violation.as_ref().is_some_and(|violation| violation.is_known)
    }

    /// The input of the step with this number in a few words, such as `receives Heartbeat`. `None` if it is no
    /// step of a machine.
    pub fn input_of(&self, number: usize) -> Option<&str> {
        let entry = self.trace.get(number.checked_sub(1)?)?;
        entry.is_step().then_some(&entry.predicate)
    }

    /// True if an [input](Timeline::input_of), which a report may have stored, is a request.
    #[doc(hidden)]
    pub fn is_request(input: &str) -> bool {
        input.starts_with(IS_ASKED)
    }

    /// The name of a node in stories: `redis-0` or `node 3`.
    pub fn name_of(&self, node: u32) -> String {
        self.trace.name(Actor::Node(node))
    }

    /// The kind of the message that the step with this number receives.
    pub fn message_of(&self, number: usize) -> Option<&str> {
        let entry = self.trace.get(number.checked_sub(1)?)?;
        (entry.kind == EntryKind::Message).then_some(&entry.label)
    }

    /// The lines that a node prints in the step with this number, each as `[log: LINE]`.
    pub fn printed_in(&self, number: usize) -> Option<&str> {
        self.trace.get(number.checked_sub(1)?)?.printed()
    }

    /// The state that a node enters in the step with this number, also by starting.
    pub fn state_entered(&self, number: usize) -> Option<&str> {
        let entry = self.trace.get(number.checked_sub(1)?)?;
        match entry.kind {
            EntryKind::Start => Some(&entry.after.as_ref()?.state),
            _ => entry.becomes(),
        }
    }

    /// All steps, including those that the story leaves out.
    pub fn steps(&self) -> Vec<Step<'_>> {
        let chain = CausalChain::of(&self.trace, &Analysis::of(&self.trace));
        let numbered = self.trace.numbers().map(|number| (number, self.trace.entry(number)));
        numbered.map(|(number, entry)| step(number, entry, chain.has(number))).collect()
    }
}

/// A node after a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NodeState<'t> {
    /// Its number.
    pub node: u32,
    /// The state of its machine; `None` if it is down.
    pub state: Option<&'t str>,
    /// Its description by the scenario.
    pub description: &'t str,
    /// The change that the step has made; empty if it made none.
    pub change: String,
}

impl Timeline {
    /// The nodes that have started, after the step with this number.
    pub fn nodes_after(&self, number: usize) -> Vec<NodeState<'_>> {
        let mut latest = BTreeMap::new();
        for nth in self.trace.numbers().take_while(|nth| *nth < number) {
            let entry = self.trace.entry(nth);
            if let Actor::Node(node) = entry.actor
                && (entry.changes() || entry.after.is_some())
            {
                latest.insert(node, (nth, entry));
            }
        }
        let mut nodes = Vec::new();
        for (node, (nth, entry)) in latest {
            let change = match (&entry.before, &entry.after) {
                (Some(before), Some(after)) if nth + 1 == number => changed(before, after),
                _ => String::new(),
            };
            let after = entry.after.as_ref();
            let state = after.map(|after| &*after.state);
            let description = after.map_or("", |after| &after.description);
            nodes.push(NodeState { node, state, description, change });
        }
        nodes
    }
}

fn step(number: usize, entry: &Entry, in_chain: bool) -> Step<'_> {
    let (node, client) = match entry.actor {
        Actor::Node(node) => (Some(node), None),
        Actor::Client(client) => (None, Some(client)),
        Actor::Network => (None, None),
    };
    let begun =
        entry.retries.filter(|begun| entry.cause.is_none_or(|cause| cause.number != *begun));
    let causes = entry.cause.map(|cause| cause.number).into_iter().chain(begun);
    Step {
        number: number + 1,
        time_s: entry.time.as_nanos() as f64 / 1e9,
        node,
        client,
        kind: entry.kind.name(),
        text: &entry.text,
        becomes: entry.becomes(),
        effects: &entry.effects,
        causes: causes.map(|number| number + 1).collect(),
        deviation: entry.weight == Weight::Deviates,
        in_chain,
    }
}
