//! The known defects of a manifest, the signs by which a run shows one, and the failures that it excuses.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_kernel::internal::{Family, NamedFault};
use stormglass_machine::{Input, NodeId, Time};
use stormglass_process::internal::{CHANGES, Driver as _, EFFECTS};
use stormglass_replay::internal::heading;
use stormglass_simulator::internal::UNJUDGED;
use stormglass_simulator::{
    Cluster, Counters, Event, Failure, LONGEST_SPAN, NO_PANIC, SIMULATED_CALLS, Signature,
};

use crate::antithesis::SUCCEED;
use crate::automatic::watch::{ANSWERED, NO_LEAK};
use crate::checkers::{ASSERTIONS, CHECKS, CHECKS_END, Checkers, Node};
use crate::findings::{names_steps, without_steps};
use crate::manifest::{Manifest, Role};
use crate::operators::FINISH;
use crate::work;

/// Time after which a server starts again that a known defect has ended.
const RESTART: Duration = Duration::from_millis(500);

/// The properties whose failure does not show that the whole system is out of order.
const SINGLE_CHECKS: [&str; 8] =
    [ANSWERED, NO_LEAK, CHECKS, CHECKS_END, FINISH, SUCCEED, work::DONE, work::READABLE];

/// A table `[[known]]`. Each of its lists of texts or faults needs one match, unless it is empty.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Defect {
    pub(crate) name: String,
    /// Parts of signatures.
    pub(crate) failures: Vec<String>,
    /// The nodes that have it. Empty if any node may.
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) outputs: [Vec<String>; 2],
    pub(crate) faults: Vec<Fault>,
    /// The port at which the fault of a family must have hit a connection.
    pub(crate) port: Option<u16>,
}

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

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Fault {
    Crash,
    /// A cut that has lost a packet.
    Cut,
    Family(Family),
}

impl Fault {
    /// True if its subject can be a port.
    pub(crate) fn has_port(self) -> bool {
        matches!(self, Fault::Family(family) if family.row().has_port)
    }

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
struct Met {
    /// The position of its defect.
    defect: usize,
    signature: Signature,
    /// The node that has failed, unless the failure is one of the whole system.
    node: Option<NodeId>,
}

/// The signs that a run has had, and the defects that it has met. Both name a defect by its position.
#[derive(Default)]
pub(crate) struct Signs {
    /// Each with the position of a list of texts, and the node that has printed one of them.
    printed: BTreeSet<(usize, usize, NodeId)>,
    fired: BTreeSet<usize>,
    /// The node of the latest step.
    stepping: Option<NodeId>,
    /// The ports of the packet that has begun that step.
    ports: Option<[u16; 2]>,
    /// The time at which each node has had its warm-up since its latest start.
    ready: BTreeMap<NodeId, Time>,
    warm_up: Duration,
    met: Vec<Met>,
    /// The time up to which a defect keeps the system from working, and that defect.
    outage: Option<(Time, usize)>,
    /// The next crash only ends a process that a defect has failed.
    is_restarting: bool,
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
    fn culprit(&self, failure: &Failure) -> Option<NodeId> {
        let is_of_node = [NO_PANIC, SIMULATED_CALLS, ASSERTIONS].contains(&&*failure.property);
        self.stepping.filter(|_| is_of_node)
    }

    /// The first defect whose signs a failure has. A node that fails again in its restart need not repeat them.
    fn shown(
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

    fn is_starting(&self, node: NodeId, now: Time) -> bool {
        self.ready.get(&node).is_some_and(|ready| now <= *ready + RESTART)
    }

    /// True if a defect keeps the system from working for the rest of the run.
    pub(crate) fn is_out_for_good(&self) -> bool {
        self.outage.is_some_and(|(until, _)| until == Time::MAX)
    }

    fn extend_outage(&mut self, until: Time, defect: usize) {
        self.outage = self.outage.max(Some((until, defect)));
    }
}

impl Manifest {
    /// The position of the defect that explains a failure: by its signs, or since the system had to work during an
    /// outage that the defect has caused.
    pub(crate) fn defect_of(
        &self,
        checkers: &Checkers,
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<usize> {
        checkers.signs.shown(&self.known, cluster, failure).or_else(|| {
            let (until, defect) = checkers.signs.outage?;
            let needed_from = match &*failure.property {
                CHECKS => checkers.start_of_finally(self, cluster.now())?,
                property if self.needs_recovery(property) => {
                    Time::ZERO + cluster.now().since(Time::ZERO + cluster.time_in_recovery()?)
                }
                _ => return None,
            };
            (until > needed_from).then_some(defect)
        })
    }

    /// True for a property that only a working system can have.
    fn needs_recovery(&self, property: &str) -> bool {
        self.properties_of_recovery().contains(&property)
            || [CHANGES, EFFECTS, FINISH, SUCCEED, work::READABLE].contains(&property)
    }

    /// Notes a failure that a defect explains. If the run can continue, returns the time for which the failed node
    /// stays down.
    pub(crate) fn meet(
        &self,
        checkers: &mut Checkers,
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<Duration> {
        let (defect, now) = (self.defect_of(checkers, cluster, failure)?, cluster.now());
        let (signs, property) = (&mut checkers.signs, &*failure.property);
        let node = signs.culprit(failure);
        let is_repeated = signs.met.iter().any(|met| met.node == node);
        let met = Met { defect, signature: failure.signature(), node };
        if !signs.met.contains(&met) {
            signs.met.push(met);
        }
        let Some(node) = node.filter(|_| property != ASSERTIONS) else {
            if self.needs_recovery(property) && !SINGLE_CHECKS.contains(&property) {
                signs.extend_outage(Time::MAX, defect);
            }
            return Some(Duration::ZERO);
        };
        if self.node(node).0 != Role::Server {
            signs.extend_outage(Time::MAX, defect);
            return None;
        }
        // Another failure of this node needs signs of its own.
        signs.printed.retain(|(position, _, printer)| (*position, *printer) != (defect, node));
        signs.is_restarting = true;
        let cannot_start = is_repeated && signs.is_starting(node, now);
        // All nodes start at the end of the fault phase, so its last attempt comes then.
        let is_for_good = cannot_start && cluster.time_in_recovery().is_some();
        signs.extend_outage(
            if is_for_good { Time::MAX } else { now + RESTART + signs.warm_up },
            defect,
        );
        Some(if cannot_start { LONGEST_SPAN } else { RESTART })
    }

    /// Counts a run in which a defect has left nothing to judge, or has failed a checker itself.
    pub(crate) fn count_defects(&self, signs: &Signs, counters: &mut Counters) {
        let is_judged = (self.clients.is_some() || self.has_finally() || self.set_up.is_some())
            && signs.met.iter().all(|met| met.node.is_some())
            && !signs.is_out_for_good();
        if !signs.met.is_empty() && !is_judged {
            counters.add(&format!("{UNJUDGED}nothing was judged"), 1);
        }
    }
}
