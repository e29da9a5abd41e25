//! Carries out deploys and failovers, one at a time and step by step.
//!
//! Each step is a request of the platform to a node, and an order that stays in force until the node has answered with
//! success. So a crash only repeats the step.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use stormglass_kernel::internal::NamedFault;
use stormglass_machine::Effect::Respond;
use stormglass_machine::{Input, NodeId, RequestId, Time};
use stormglass_process::internal::{Disk, Orders, Replacement, Server, Task};
use stormglass_simulator::internal::{PacedRequest, ScopePart};
use stormglass_simulator::{
    Attempt, ClientEvent, Cluster, Counters, Event, GapKind, Verdict, Violation,
};

use super::promise::Promise;
use super::steps::Schedule;
use super::traffic::Traffic;
use super::{Deploy, NO_DROPS, Platform, Step};
use crate::Manifest;
use crate::healed::Healed;
use crate::requests::{Answer, Node, Request, Text};

/// Time for each try of a command, and for a database to stop.
const LIMIT: Duration = Duration::from_secs(10);

/// A request over a new connection has arrived after so many latencies.
const LEAD: u32 = 4;

/// The position of a failover in the manifest, or `None` for the deploy.
type Procedure = Option<usize>;

/// The ghost state of the deploys and failovers of a run.
#[derive(Default)]
pub(crate) struct Rollout {
    /// The procedures that a request has asked for. Each occurs once.
    requested: BTreeSet<Procedure>,
    /// Those that wait for their turn, each with the type of its traffic.
    waiting: VecDeque<(Procedure, Option<Text>)>,
    /// The request that has asked last.
    accepted: Option<RequestId>,
    active: Option<Active>,
    pub(crate) finished: BTreeSet<Procedure>,
    /// The nodes that run the new release.
    replaced: BTreeSet<NodeId>,
    /// The failovers whose name has moved.
    moved: BTreeSet<usize>,
    /// The former primaries whose data a standby has, each with the numbers of its crashes and exits at that time.
    retired: BTreeMap<NodeId, (u32, u32)>,
    /// The changes of the membership that the operators have yet to learn.
    pub(crate) members: Vec<(NodeId, bool)>,
    traffic: Traffic,
    pub(crate) promise: Promise,
    /// A fault other than the deploy has occurred.
    is_disturbed: bool,
    /// The deploy has ended before any such fault.
    pub(super) has_undisturbed_deploy: bool,
    warm_up: Duration,
    /// The time at which the system has recovered from a procedure that has outlasted the faults.
    pub(crate) quiet: Time,
    violation: Option<Violation>,
}

/// A procedure that is under way.
struct Active {
    procedure: Procedure,
    steps: VecDeque<Step>,
    /// The beginning of the first of those steps.
    since: Time,
    /// Its request, once that is sent.
    request: Option<RequestId>,
    /// The node that it replaces has stopped.
    has_stopped: bool,
    disk: Option<Disk>,
}

impl Active {
    /// The present step, once its request is sent.
    fn ordered(&self) -> Option<(Step, RequestId)> {
        self.steps.front().copied().zip(self.request)
    }

    /// The node that is being replaced, with its times.
    fn schedule(&self, manifest: &Manifest) -> Option<(NodeId, Schedule)> {
        let (Step::Replace { node, runs_once: false, .. }, _) = self.ordered()? else {
            return None;
        };
        let Deploy { pre_stop, removal_delay, grace_period, .. } =
            *manifest.operators.platform.deploy.as_ref()?;
        let begins = self.since + manifest.phases.latency * LEAD;
        let (signal, removal, kill) =
            (begins + pre_stop, begins + removal_delay, begins + grace_period);
        Some((
            node,
            Schedule { cue: self.since + pre_stop.min(removal_delay), signal, removal, kill },
        ))
    }

    fn within(&self, manifest: &Manifest) -> Duration {
        let platform = &manifest.operators.platform;
        let of_deploy = platform.deploy.as_ref().map(|it| it.within).unwrap_or_default();
        self.procedure.map_or(of_deploy, |nth| platform.failovers[nth].within)
    }
}

impl Rollout {
    pub(crate) fn observe(
        &mut self,
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        self.warm_up = warm_up;
        let ordered = self.active.as_ref().and_then(Active::ordered);
        match event {
            Event::Input { node, input } => self.prepare(manifest, cluster, node, input),
            Event::Client { client, what, .. } if manifest.is_client(client) => {
                let active = self.active.as_ref().filter(|it| it.procedure.is_none());
                let step = active.and_then(|it| {
                    Some((*it.steps.front()?, it.schedule(manifest).map(|it| it.1)))
                });
                if !self.is_disturbed {
                    self.promise.observe(manifest, cluster, step, client, what);
                }
            }
            Event::Client { client, nth, what: ClientEvent::Invoked { request } } => self
                .note_request(manifest, cluster, Attempt { client, nth, attempt: 0 }.id(), request),
            Event::Effect { effect: Respond { id, response }, .. }
                if let Some((step, _)) = ordered.filter(|(_, request)| request == id) =>
            {
                self.note_answer(manifest, cluster, step, response)
            }
            Event::Crashed { node, .. }
                if let Some(active) = &mut self.active
                    && matches!(ordered, Some((Step::Replace { node: own, .. }, _)) if own == node) =>
            {
                active.has_stopped = true;
                self.replaced.insert(node);
            }
            Event::Struck(position) => self.is_disturbed |= cluster.is_fault_at(position),
            Event::Misbehaved { site, .. } => {
                self.is_disturbed |=
                    !NamedFault::read(site).is_some_and(|it| it.family.row().point.is_choice)
            }
            Event::Crashed { .. }
            | Event::Fated { .. }
            | Event::Late { .. }
            | Event::Slow { .. }
            | Event::Disk { .. } => self.is_disturbed = true,
            _ => {}
        }
    }

    /// Shows a node the state of the balancer, and gives a standby its disk.
    fn prepare(
        &self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        node: NodeId,
        input: &Input<Node>,
    ) {
        let failovers = manifest.operators.platform.failovers.iter().enumerate();
        let replicas = failovers.flat_map(|(nth, failover)| {
            let primary = failover.nodes[usize::from(self.moved.contains(&nth))];
            failover.nodes.iter().copied().filter(move |it| *it != primary)
        });
        let replaced = self.active.as_ref().and_then(|it| it.schedule(manifest));
        let removed = replaced.filter(|(_, it)| it.removal <= cluster.now()).map(|(node, _)| node);
        cluster.machine(node).withdraw(replicas.chain(removed));
        if let (Input::Start, Some(Active { disk: Some(disk), steps, .. })) = (input, &self.active)
            && steps.front().and_then(|it| it.node()) == Some(node)
        {
            cluster.machine(node).give_disk(disk.clone());
        }
    }

    fn note_request(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        id: RequestId,
        request: &Request,
    ) {
        let platform = &manifest.operators.platform;
        // A log may have the requests of another manifest.
        let (procedure, traffic) = match request {
            Request::Deploy(traffic) if platform.deploy.is_some() => (None, traffic.clone()),
            Request::Failover(Text(group))
                if let Some(nth) = platform.failovers.iter().position(|it| it.group == *group) =>
            {
                (Some(nth), None)
            }
            Request::Step(_) => {
                return self
                    .active
                    .iter_mut()
                    .for_each(|it| (it.request, it.since) = (Some(id), cluster.now()));
            }
            _ => return self.is_disturbed |= matches!(request, Request::Operator(_)),
        };
        if cluster.time_in_recovery().is_none() && self.requested.insert(procedure) {
            self.waiting.push_back((procedure, traffic));
            self.accepted = Some(id);
        }
    }

    fn note_answer(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        step: Step,
        answer: &Answer,
    ) {
        let is_overdue = self.left(manifest, cluster).is_zero();
        let Some(active) = &mut self.active else { return };
        match (answer, step) {
            // The node has exited for good.
            (Answer::Failed(_), _) => return self.end(manifest, cluster),
            // A replacement answers only when it has had all its time.
            (Answer::Unknown(Text(problem)), _)
                if is_overdue || matches!(step, Step::Replace { .. }) =>
            {
                let (words, within) =
                    (step.in_words(manifest), humantime::format_duration(active.within(manifest)));
                let subject =
                    if matches!(step, Step::Replace { .. }) { "the node" } else { "its command" };
                let detail = format!(
                    "{words} has not succeeded within {within} without faults: {subject} {problem}"
                );
                let group = step.node().map(|node| manifest.group_of(node).name.clone());
                self.violation = Some(Violation::new(detail).because(group.unwrap_or_default()));
                return self.end(manifest, cluster);
            }
            (Answer::Unknown(_), _) => return,
            (_, Step::HandOver { node, .. }) => {
                let program = cluster.machine(node);
                active.disk = program.copy_disk();
                self.retired.insert(node, (cluster.crashes(node), program.ends()));
                self.members.push((node, false));
                self.moved.extend(active.procedure);
            }
            (_, Step::TakeOver { node, .. }) => self.members.push((node, true)),
            (_, Step::Promote { .. }) => self.moved.extend(active.procedure),
            _ => {}
        }
        active.steps.pop_front();
        (active.since, active.request, active.has_stopped) = (cluster.now(), None, false);
    }

    fn end(&mut self, manifest: &Manifest, cluster: &Cluster<Node>) {
        self.active = None;
        if cluster.time_in_recovery().is_some() {
            self.quiet = cluster.now() + self.warm_up + manifest.phases.recovery;
        }
    }

    /// The time that is left for the present step. After another fault, it counts from the recovery.
    fn left(&self, manifest: &Manifest, cluster: &Cluster<Node>) -> Duration {
        let Some(active) = &self.active else { return Duration::ZERO };
        let stopped = active.schedule(manifest).map_or(active.since, |(_, it)| it.kill);
        let begins = match Healed::of(manifest, self.warm_up, cluster) {
            _ if !self.is_disturbed => stopped,
            Some(healed) => stopped.max(healed.recovered),
            None => cluster.now(),
        };
        (begins + self.warm_up + active.within(manifest)).since(cluster.now())
    }

    /// The next request of a step or of the traffic. No procedure begins while an operator is at work.
    pub(crate) fn paced_request(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        is_operated: bool,
    ) -> Option<PacedRequest<Request>> {
        let now = cluster.now();
        if self.active.is_none() && !is_operated && cluster.time_in_recovery().is_none() {
            self.begin(manifest, now)?;
        }
        let active = self.active.as_mut()?;
        let mut end = None;
        match active.steps.front().copied() {
            None => {
                self.finished.insert(active.procedure);
                self.has_undisturbed_deploy |= !self.is_disturbed;
                self.end(manifest, cluster);
                return self.paced_request(manifest, cluster, is_operated);
            }
            Some(Step::Wait(time)) if active.since + time <= now => {
                active.steps.pop_front();
                active.since = now;
                return self.paced_request(manifest, cluster, is_operated);
            }
            Some(Step::Wait(time)) => end = Some(active.since + time),
            Some(step) if active.request.is_none() => {
                let node = step.node()?;
                let client = manifest.platform_client(node);
                // Otherwise a slow request could keep its client from sending at the cue.
                if !self.is_disturbed && !self.traffic.has_paused(manifest, cluster) {
                    return None;
                }
                if cluster.is_up(node) && cluster.is_free(client) {
                    return Some(PacedRequest::Ask(
                        client,
                        node,
                        Request::Step(Text(step.in_words(manifest))),
                    ));
                }
            }
            Some(_) => {}
        }
        let cue = active.schedule(manifest).map(|(_, it)| it.cue);
        match self.traffic.next(manifest, cluster, active.since, cue) {
            Some(PacedRequest::Wait(time)) => {
                Some(PacedRequest::Wait(time.min(end.unwrap_or(time))))
            }
            other => other.or(end.map(PacedRequest::Wait)),
        }
    }

    /// Begins the next procedure, if one waits.
    fn begin(&mut self, manifest: &Manifest, now: Time) -> Option<()> {
        let (platform, (procedure, traffic)) =
            (&manifest.operators.platform, self.waiting.pop_front()?);
        let steps = match procedure {
            Some(nth) => &platform.failovers[nth].steps,
            None => &platform.deploy.as_ref()?.steps,
        };
        self.is_disturbed |= procedure.is_some();
        let last = Step::Wait(self.traffic.begin(manifest, traffic));
        let steps = steps.iter().copied().chain([last]).collect();
        self.active = Some(Active {
            procedure,
            steps,
            since: now,
            request: None,
            has_stopped: false,
            disk: None,
        });
        Some(())
    }

    /// The orders of a server, if a procedure decides them.
    pub(crate) fn orders(
        &self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        node: NodeId,
    ) -> Option<Orders> {
        if let Some(then) = self.retired.get(&node) {
            // A new start could accept writes, which the new primary would lack.
            let has_ended = *then != (cluster.crashes(node), cluster.machine(node).ends());
            let server = if has_ended { Server::Stops(Duration::ZERO) } else { Server::Runs };
            return Some(Orders { server, ..Orders::default() });
        }
        let (active, now) = (self.active.as_ref()?, cluster.now());
        let (step, request) = active.ordered().filter(|(step, _)| step.node() == Some(node))?;
        let after = |time: fn(Schedule) -> Time| {
            active.schedule(manifest).map_or(Duration::ZERO, |(_, it)| time(it).since(now))
        };
        let (server, command) = match step {
            Step::Replace { is_recreated, .. } if active.has_stopped => {
                // The balancer sends to the old node until its removal, and never to a new one that is not ready.
                let (delay, left) = (after(|it| it.removal), self.left(manifest, cluster));
                (
                    Server::Replaces(Replacement {
                        delay,
                        is_recreated,
                        retries: self.is_disturbed,
                        left,
                    }),
                    None,
                )
            }
            Step::Replace { .. } => {
                (Server::Drains { signal: after(|it| it.signal), kill: after(|it| it.kill) }, None)
            }
            Step::Demote { command, restarts: true, .. } => (Server::Stops(LIMIT), command),
            Step::TakeOver { command, .. } => (Server::LosesDisk, command),
            Step::Demote { command, .. }
            | Step::HandOver { command, .. }
            | Step::Promote { command, .. } => (Server::Runs, command),
            Step::Wait(_) => return None,
        };
        let task = Some(Task { request, command, limit: LIMIT, is_logged: true });
        Some(Orders { server, task, is_awaited: true })
    }

    /// True if this input is a request that has asked for a procedure with success.
    pub(crate) fn has_accepted(&self, input: &Input<Node>) -> bool {
        matches!(input, Input::Request { id, .. } if self.accepted == Some(*id))
    }

    pub(crate) fn is_at_work(&self) -> bool {
        self.active.is_some()
    }

    /// True while a node runs once more. It meets no faults, as in the warm-up.
    pub(crate) fn is_migrating(&self) -> bool {
        let step = self.active.as_ref().and_then(Active::ordered);
        matches!(step, Some((Step::Replace { runs_once: true, .. }, _)))
    }

    /// True if a node starts with the new release.
    pub(crate) fn has_replaced(&self, node: NodeId) -> bool {
        self.replaced.contains(&node)
    }

    pub(crate) fn verdict(&self) -> Verdict {
        self.violation.clone().map_or(Ok(()), Err)
    }
}

impl Platform {
    /// Adds its gaps and its promise to the scope of a run.
    pub(crate) fn count(&self, rollout: &Rollout, counters: &mut Counters) {
        self.gaps.iter().for_each(|gap| crate::gaps::warn(counters, GapKind::Workload, gap));
        if self.deploy.as_ref().is_some_and(|it| it.drops_nothing) {
            let reason =
                "no deploy has ended without another fault (the sweep of 10 seeds makes one)";
            counters.raise(ScopePart::Promised.of(NO_DROPS, reason));
            if rollout.has_undisturbed_deploy || rollout.promise.verdict().is_err() {
                counters.raise(ScopePart::Checked.of(NO_DROPS, ""));
            }
        }
    }
}
