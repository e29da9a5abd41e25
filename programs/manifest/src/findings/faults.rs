//! Adds the faults of a run to its account, each with the work that it hits.

use std::time::Duration;

use stormglass_findings::account::{Act, Fault, FaultKind};
use stormglass_kernel::internal::{Class, Family, NamedFault};
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::NodeId;
use stormglass_simulator::{Cluster, Event};

use super::witness::{Witness, broken};
use crate::requests::Node;

/// A fault of a whole node hits its work within this time. It covers each hold of a thread, except at a stalled disk.
const NEAR: Duration = Duration::from_millis(1_100);

impl Witness<'_> {
    pub(super) fn add_fault(
        &mut self,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) -> Option<()> {
        let fault = match event {
            Event::Misbehaved { node, site } => self.of_site(cluster, node, site)?,
            Event::Crashed { node, .. } => self.of_crash(cluster, node)?,
            Event::Fated { from, to, .. } | Event::HeldUp { from, to, .. }
                if self.manifest.replicates([from, to]) =>
            {
                self.fault(FaultKind::Lag(self.group(to)), from, None)
            }
            Event::Fated { from, to, message, .. }
            | Event::HeldUp { from, to, message, .. }
            | Event::CutOff { from, to, message } => {
                self.of_message(from, message, cluster.is_linked(from, to))?
            }
            _ => return None,
        };
        self.account.faults.push(fault);
        Some(())
    }

    /// A fault of a node, at the latest message of a connection if it has one.
    fn fault(&self, kind: FaultKind, node: NodeId, connection: Option<u32>) -> Fault {
        let line = connection.and_then(|it| self.lines.get(&it));
        let (act, request) = line.map(|it| (it.act, it.request)).unwrap_or_default();
        Fault { at: self.now, kind, node: self.group(node), act, request }
    }

    fn of_message(&self, from: NodeId, packet: &Packet, is_linked: bool) -> Option<Fault> {
        let Segment::Data { connection, .. } = packet.segment else { return None };
        let kind = match (is_linked, packet.is_reply()) {
            (false, _) => FaultKind::Silence,
            (true, true) => FaultKind::LateAnswer,
            (true, false) => FaultKind::Delay,
        };
        Some(self.fault(kind, from, Some(connection)))
    }

    fn of_site(&mut self, cluster: &Cluster<Node>, node: NodeId, site: &str) -> Option<Fault> {
        let (connection, is_answer) = self.nodes.get(&node).and_then(|it| it.cause).unzip();
        let kind = match NamedFault::read(site).map(|it| it.family) {
            Some(Family::CONNECTION_RESET) if is_answer == Some(true) => FaultKind::LostAnswer,
            Some(Family::CONNECTION_CLOSED) => FaultKind::Close,
            Some(Family::CONNECTION_RESET) => FaultKind::Reset,
            Some(Family::DEADLOCK_VICTIM) => FaultKind::Victim,
            Some(Family::CONNECTION_FORGOTTEN) => FaultKind::Silence,
            Some(Family::GRACEFUL_STOP) => {
                return Some(self.fault(
                    FaultKind::Other(format!("{} restarts", self.group(node))),
                    node,
                    None,
                ));
            }
            None | Some(Family::HOLD_AT_CALL | Family::HOLD_IN_CODE | Family::SLOW_SYNC) => {
                return Some(self.fault(FaultKind::Delay, node, None));
            }
            Some(it)
                if it.row().class == Class::Error
                    || matches!(it, Family::LATE_ANSWER | Family::KILLED_WORKER) =>
            {
                FaultKind::Other(stormglass_decoders::secrets::masked(&cluster.fault_in_words()?))
            }
            Some(_) => return None,
        };
        let fault = self.fault(kind, node, connection);
        if let (FaultKind::LostAnswer | FaultKind::Close, Some(request)) =
            (&fault.kind, fault.request)
        {
            self.account.requests[request].answer = Some(broken(self.now));
        }
        Some(fault)
    }

    /// Also takes back the work that the crash prevents.
    fn of_crash(&mut self, cluster: &Cluster<Node>, node: NodeId) -> Option<Fault> {
        let latest = self.nodes.remove(&node).unwrap_or_default();
        // The end of a graceful stop is no further fault.
        let restarts = FaultKind::Other(format!("{} restarts", self.group(node)));
        if self.account.faults.last().is_some_and(|it| it.kind == restarts) {
            return None;
        }
        let prevented = Vec::from_iter(
            latest.acts.iter().filter(|(_, later)| *later < latest.left).map(|it| it.0),
        );
        prevented.iter().for_each(|it| self.account.acts[*it].ended = None);
        let kind = if cluster.has_power(node) { FaultKind::Kill } else { FaultKind::PowerFailure };
        Some(Fault { act: prevented.first().copied(), ..self.fault(kind, node, None) })
    }

    /// Finds the work and the request of the faults that hit a whole node.
    pub(super) fn place_faults(&mut self) {
        let acts = &self.account.acts;
        for fault in self.account.faults.iter_mut().filter(|it| it.request.is_none()) {
            let is_near = |it: &Act| {
                (it.node == fault.node || it.server.as_ref() == Some(&fault.node))
                    && it.at.abs_diff(fault.at) < NEAR
            };
            let latest = acts.iter().rposition(|it| is_near(it) && it.at <= fault.at);
            let unfinished = acts.iter().position(|it| {
                is_near(it) && it.at >= fault.at && it.ended.is_none_or(|_| it.refusal.is_some())
            });
            let of_node = match fault.kind {
                FaultKind::Delay
                | FaultKind::Lag(_)
                | FaultKind::Reset
                | FaultKind::LostAnswer
                | FaultKind::Close => None,
                FaultKind::Other(_) => unfinished.or(latest),
                _ => latest,
            };
            fault.act = fault.act.or(of_node);
            let mut requests = self.account.requests.iter();
            let open = requests.rposition(|it| {
                it.sent <= fault.at && it.answer.as_ref().is_none_or(|it| it.at > fault.at)
            });
            fault.request = fault.act.map_or(open, |it| acts[it].request);
        }
    }
}
