//! Judges if a command's output becomes equal on the members of a group.

use std::collections::BTreeMap;

use stormglass_machine::{NodeId, Time};
use stormglass_process::internal::Task;

use crate::Manifest;
use crate::error::excerpt;

/// Most characters of a line in a violation.
const QUOTED: usize = 160;

/// The output of a command, or the description of its failure.
type Output = Result<Vec<u8>, String>;

/// The members repeat their commands until their latest outputs are equal.
#[derive(Default)]
pub(super) struct Comparison {
    members: BTreeMap<NodeId, (Task, Output)>,
    /// Some members have not been asked yet, so the outputs of the others must stay fresh.
    is_partial: bool,
    /// The time by which they must agree, if they do not.
    pub(super) deadline: Option<Time>,
}

impl Comparison {
    /// Adds one of `count` members.
    pub(super) fn add(&mut self, node: NodeId, count: usize, task: Task, deadline: Time) {
        self.members.insert(node, (task, Err("has not ended".to_owned())));
        (self.is_partial, self.deadline) = (self.members.len() < count, Some(deadline));
    }

    pub(super) fn task_of(&self, node: NodeId) -> Option<Task> {
        self.members
            .get(&node)
            .filter(|_| self.is_partial || self.deadline.is_some())
            .map(|(task, _)| *task)
    }

    pub(super) fn note(&mut self, node: NodeId, output: Output) {
        self.members.entry(node).and_modify(|(_, latest)| *latest = output);
        if self.outputs().all(|it| it.is_ok() && Some(it) == self.outputs().next()) {
            self.deadline = None;
        }
    }

    fn outputs(&self) -> impl Iterator<Item = &Output> {
        self.members.values().map(|(_, output)| output)
    }

    /// True if it has compared several outputs that are not empty.
    pub(super) fn has_judged(&self) -> bool {
        self.outputs().flatten().filter(|it| !it.trim_ascii().is_empty()).count() > 1
    }

    /// The cause and the description of their disagreement.
    pub(super) fn difference(&self, manifest: &Manifest) -> (&'static str, String) {
        let mut all = Vec::new();
        for (node, (_, output)) in &self.members {
            let host = manifest.host(*node);
            match output {
                Ok(bytes) => {
                    all.push((host, Vec::from_iter(bytes.split_inclusive(|it| *it == b'\n'))))
                }
                Err(end) => return ("fails", format!("the command `equal` of {host} {end}")),
            }
        }
        let first = &all[0].1;
        let is_shared = |nth: &usize| all.iter().all(|(_, it)| it.get(*nth) == first.get(*nth));
        let nth = (0..first.len()).take_while(is_shared).count();
        let lines = all.iter().map(|(host, lines)| match lines.get(nth) {
            Some(line) => {
                let line = line.trim_ascii_end();
                let text =
                    str::from_utf8(line).map_or(line.escape_ascii().to_string(), str::to_owned);
                format!("{host} prints `{}`", excerpt(&text, QUOTED))
            }
            None => format!("{host} has no such line"),
        });
        (
            "differs",
            format!("line {} of the output differs: {}", nth + 1, Vec::from_iter(lines).join(", ")),
        )
    }
}
