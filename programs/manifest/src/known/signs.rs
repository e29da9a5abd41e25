//! The signs by which a run shows a known defect.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_kernel::internal::NamedFault;
use stormglass_machine::{Input, NodeId, Time};
use stormglass_replay::internal::heading;
use stormglass_simulator::{Cluster, Event, Failure, NO_PANIC, SIMULATED_CALLS, Signature};

use super::{Defect, Fault};
use crate::findings::{names_steps, without_steps};
use crate::properties::ASSERTIONS;
use crate::requests::Node;

/// Time after which a server starts again that a known defect has ended.
pub(super) const RESTART: Duration = Duration::from_millis(500);

impl Defect {
    /// True if it lists a part of this signature, or of its heading in reports. A part that is only the name of a
    /// step does not list each failure that this step causes.
    pub(crate) fn lists(&self, signature: &Signature) -> bool {
        let whole = signature.to_string();
        let short = without_steps(&whole);
        self.failures.iter().any(|part| {
            let name = short.as_ref().filter(|_| !names_steps(part)).unwrap_or(&whole);
            name.contains(part) || heading(name, true).contains(part)
        })
    }
}

impl Fault {
    /// The fault that an event shows, with its port.
    fn of(event: Event<'_, Node>) -> Option<(Fault, Option<u16>)> {
        match event {
            Event::Crashed { .. } => Some((Fault::Crash, None)),
            Event::CutOff { .. } => Some((Fault::Cut, None)),
            Event::Misbehaved { site, .. } => {
                NamedFault::read(site).map(|it| (Fault::Family(it.family), it.port))
            }
            _ => None,
        }
    }
}

fn has_any(output: &str, texts: &[String]) -> bool {
    texts.iter().any(|text| output.contains(text))
}

/// A failure after which a run has continued.
#[derive(PartialEq)]
pub(super) struct Met {
    /// The position of its defect.
    pub(super) defect: usize,
    pub(super) signature: Signature,
    /// The node that has failed, unless the failure is one of the whole system.
    pub(super) node: Option<NodeId>,
}

/// The signs that a run has had, and the defects that it has met. Both name a defect by its position.
#[derive(Default)]
pub(crate) struct Signs {
    /// Each with the position of a list of texts, and the node that has printed one of them.
    pub(super) printed: BTreeSet<(usize, usize, NodeId)>,
    fired: BTreeSet<usize>,
    /// The node of the latest step.
    stepping: Option<NodeId>,
    /// The ports of the packet that has begun that step.
    ports: Option<[u16; 2]>,
    /// The time at which each node has had its warm-up since its latest start.
    ready: BTreeMap<NodeId, Time>,
    pub(super) warm_up: Duration,
    pub(super) met: Vec<Met>,
    /// The time up to which a defect keeps the system from working, and that defect.
    pub(super) outage: Option<(Time, usize)>,
    /// The next crash only ends a process that a defect has failed.
    pub(super) is_restarting: bool,
}

impl Signs {
    pub(crate) fn observe(
        &mut self,
        defects: &[Defect],
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        match event {
            _ if defects.is_empty() => {}
            Event::Started { node } => {
                self.warm_up = warm_up;
                self.ready.insert(node, cluster.now() + warm_up);
            }
            Event::Input { node, input } => {
                self.stepping = Some(node);
                self.ports = match input {
                    Input::Message { message, .. } => Some([message.from, message.to]),
                    _ => None,
                };
            }
            Event::Stepped { node, .. } => self.read_output(defects, cluster, node),
            Event::Crashed { .. } if self.is_restarting => self.is_restarting = false,
            _ => {
                let Some((fault, port)) = Fault::of(event) else { return };
                // The name of a fault lacks the port if it has the packet's name in a protocol.
                let ports = port.map(|port| [port; 2]).or(self.ports);
                let is_at = |port| ports.is_some_and(|all| all.contains(&port));
                let has_it = |it: &Defect| it.faults.contains(&fault) && it.port.is_none_or(is_at);
                self.fired.extend((0..defects.len()).filter(|it| has_it(&defects[*it])));
            }
        }
    }

    fn read_output(&mut self, defects: &[Defect], cluster: &Cluster<Node>, node: NodeId) {
        let output = cluster.get(node).map_or("", Node::new_output);
        for (position, defect) in defects.iter().enumerate() {
            let found = (0..2).filter(|list| has_any(output, &defect.outputs[*list]));
            self.printed.extend(found.map(|list| (position, list, node)));
        }
    }

    /// The node that has failed, unless the failure is one of the whole system.
    pub(super) fn culprit(&self, failure: &Failure) -> Option<NodeId> {
        let is_of_node = [NO_PANIC, SIMULATED_CALLS, ASSERTIONS].contains(&&*failure.property);
        self.stepping.filter(|_| is_of_node)
    }

    /// The first defect whose signs a failure has. A node that fails again in its restart need not repeat them.
    pub(super) fn shown(
        &self,
        defects: &[Defect],
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<usize> {
        let (signature, culprit) = (failure.signature(), self.culprit(failure));
        let found = defects.iter().enumerate().position(|(position, defect)| {
            let is_concerned = |node: NodeId| match &defect.nodes[..] {
                [] => culprit.is_none_or(|it| it == node),
                nodes => nodes.contains(&node),
            };
            // A step that ends with a crash is not observed.
            let has_printed = |list: usize, node: NodeId| {
                self.printed.contains(&(position, list, node))
                    || cluster
                        .get(node)
                        .is_some_and(|it| has_any(it.new_output(), &defect.outputs[list]))
            };
            let is_printed = |(list, texts): (usize, &Vec<String>)| {
                texts.is_empty()
                    || has_any(&failure.violation.detail, texts)
                    || cluster.ids().any(|node| is_concerned(node) && has_printed(list, node))
            };
            defect.lists(&signature)
                && culprit.is_none_or(is_concerned)
                && defect.outputs.iter().enumerate().all(is_printed)
                && (defect.faults.is_empty() || self.fired.contains(&position))
        });
        let is_same = |met: &&Met| met.signature == signature && met.node == culprit;
        let may_repeat = culprit.is_none_or(|node| self.is_starting(node, cluster.now()));
        found.or_else(|| Some(self.met.iter().find(is_same).filter(|_| may_repeat)?.defect))
    }

    pub(super) fn is_starting(&self, node: NodeId, now: Time) -> bool {
        self.ready.get(&node).is_some_and(|ready| now <= *ready + RESTART)
    }

    /// True if a defect keeps the system from working for the rest of the run.
    pub(crate) fn is_out_for_good(&self) -> bool {
        self.outage.is_some_and(|(until, _)| until == Time::MAX)
    }

    pub(super) fn extend_outage(&mut self, until: Time, defect: usize) {
        self.outage = self.outage.max(Some((until, defect)));
    }
}
