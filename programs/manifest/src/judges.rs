//! Judges the events of a run: assertions, the ends of checks, and the answers of clients.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{Effect, Input, NodeId};
use stormglass_process::Program;
use stormglass_simulator::{
    Checker, ClientEvent, Cluster, Event, Holds, Property, Scenario, Verdict, Violation,
};

use crate::Manifest;
use crate::assertions::Assertions;
use crate::manifest::Role;
use crate::requests::{Answer, Request, Text};

/// The machine of each node.
pub(crate) type Node = Program<Request, Answer>;

const ASSERTIONS: &str = "assertions hold";
const CHECKS: &str = "checks pass";
const CHECKS_END: &str = "checks end in time";
const PROTOCOL: &str = "clients follow the protocol";
const PROGRESS: &str = "reads complete after the faults";
const BACKLOG: &str = "clients finish their requests";

/// The ghost state of a run.
#[derive(Default)]
pub(crate) struct Judges {
    pub(crate) assertions: Assertions,
    /// The first violation of each property.
    violations: BTreeMap<&'static str, Violation>,
    /// The `finally` commands that run, each with the violation for the case that it does not end.
    running: BTreeMap<NodeId, Violation>,
    /// The open requests that must succeed, by their clients.
    promised: BTreeMap<u32, Request>,
    /// The clients with an open request that changes data.
    writing: BTreeSet<u32>,
    /// A request of a client has succeeded.
    pub(crate) has_succeeded: bool,
    /// The system has had its time to recover.
    has_recovered: bool,
}

impl Judges {
    /// Judges an event. `warm_up` is the time in which nodes get ready, also after the faults.
    pub(crate) fn judge(
        &mut self,
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        // The shrinker moves requests, so their times decide what they can prove.
        let is_past = |time| cluster.time_in_recovery().is_some_and(|now| now >= warm_up + time);
        self.has_recovered = is_past(manifest.phases.recovery);
        // Under a load, the property of throughput judges a backlog.
        let has_load = manifest.clients.as_ref().is_some_and(|clients| clients.load.is_some());
        let must_be_done = !has_load && is_past(manifest.time_of_finally());
        if let Some(client) = self.writing.first().filter(|_| must_be_done) {
            let time = humantime::format_duration(manifest.time_of_finally());
            let detail = format!(
                "client {client} still makes requests of the fault phase {time} after it, so its last \
                 reads come too late. If the story shows no answers after the faults, the system has not \
                 recovered. Otherwise lower `clients.operations`, or raise `faults.lasts`"
            );
            self.report(BACKLOG, detail.into());
        }
        match event {
            Event::Input { node, input: Input::Request { .. } }
                if manifest.node(node).0 == Role::Finally
                    && is_past(manifest.time_of_finally()) =>
            {
                let within = humantime::format_duration(manifest.phases.check);
                let command = manifest.node(node).1.run.text();
                let detail = format!("`{command}` has not ended within {within}");
                self.running.insert(node, Violation::new(detail).because(command));
            }
            Event::Stepped { node, effects } => self.stepped(manifest, cluster, node, effects),
            Event::Client { client, what, .. } => self.client(manifest, client, what),
            _ => {}
        }
    }

    fn stepped(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        node: NodeId,
        effects: &[Effect<Node>],
    ) {
        let Some(program) = cluster.get(node) else { return };
        let reports = if cluster.is_faulty(node) { "" } else { program.reports() };
        let host = LazyCell::new(|| manifest.host(node));
        for line in reports.lines().filter(|line| !line.trim().is_empty()) {
            if let Err(violation) = self.assertions.read(&host, line) {
                self.report(ASSERTIONS, violation);
            }
        }
        if let Some(problem) = program.wrong_answer() {
            self.report(PROTOCOL, format!("{}: {problem}", manifest.host(node)).into());
        }
        for effect in effects {
            let Effect::Respond { response, .. } = effect else { continue };
            let (role, check) = manifest.node(node);
            // A final check may rely on the clients being done.
            let is_final = self.running.remove(&node).is_some();
            let counts =
                is_final && !self.violations.contains_key(BACKLOG) || role == Role::Anytime;
            if let (Answer::Objection(Text(end)), true) = (response, counts) {
                let command = check.run.text();
                self.report(CHECKS, Violation::new(format!("`{command}` {end}")).because(command));
            }
        }
    }

    fn client(&mut self, manifest: &Manifest, client: u32, event: ClientEvent<'_, Node>) {
        if client as usize >= manifest.client_nodes().len() {
            return;
        }
        if let ClientEvent::Completed { .. } | ClientEvent::Failed | ClientEvent::GaveUp = event {
            self.writing.remove(&client);
        }
        match event {
            ClientEvent::Invoked { request } if !request.is_repeatable() => {
                self.writing.insert(client);
            }
            ClientEvent::Invoked { request } if self.has_recovered => {
                self.promised.insert(client, request.clone());
            }
            ClientEvent::Completed { .. } => {
                self.promised.remove(&client);
                self.has_succeeded = true;
            }
            ClientEvent::Failed | ClientEvent::GaveUp => {
                let Some(request) = self.promised.remove(&client) else { return };
                let [recovery, patience] = [manifest.phases.recovery, manifest.phases.patience]
                    .map(humantime::format_duration);
                let detail = format!(
                    "{request:?} of client {client} began at least {recovery} after the faults, and \
                     has not succeeded within {patience}"
                );
                self.report(PROGRESS, detail.into());
            }
            _ => {}
        }
    }

    fn report(&mut self, property: &'static str, violation: Violation) {
        self.violations.entry(property).or_insert(violation);
    }

    /// True if the rest of the recovery phase can show nothing more.
    pub(crate) fn are_done(&self) -> bool {
        self.has_recovered && self.running.is_empty()
    }

    fn verdict(ghost: &impl Holds<Judges>, property: &str) -> Verdict {
        ghost.checker().violations.get(property).cloned().map_or(Ok(()), Err)
    }

    fn unfinished(ghost: &impl Holds<Judges>) -> Verdict {
        ghost.checker().running.values().next().cloned().map_or(Ok(()), Err)
    }
}

impl Checker<Node> for Judges {
    /// The scenario calls [`Judges::judge`], which needs the manifest.
    fn observe(&mut self, _: &Cluster<Node>, _: Event<'_, Node>) {}

    fn has_findings(&self) -> bool {
        !self.violations.is_empty()
    }

    fn properties<S: Scenario<Machine = Node, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![
            Property::always(ASSERTIONS, |world, _| Judges::verdict(world.ghost(), ASSERTIONS)),
            Property::always(PROTOCOL, |world, _| Judges::verdict(world.ghost(), PROTOCOL)),
            Property::always(CHECKS, |world, _| Judges::verdict(world.ghost(), CHECKS)),
            Property::finally(PROGRESS, |world| Judges::verdict(world.ghost(), PROGRESS)),
            Property::finally(BACKLOG, |world| Judges::verdict(world.ghost(), BACKLOG)),
            Property::finally(CHECKS_END, |world| Judges::unfinished(world.ghost())),
        ]
    }
}
