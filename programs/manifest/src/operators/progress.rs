//! Turns the requests of operators into orders for their nodes, and judges the results.
//!
//! The shrinker moves and removes requests. So all rules that keep operators safe are enforced here, during the run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::Effect::Respond;
use stormglass_machine::internal::{Numbers, without_numbers};
use stormglass_machine::{Input, NodeId, RequestId, Time};
use stormglass_process::internal::{Orders, Server, Task, TaskResult};
use stormglass_simulator::internal::UNJUDGED;
use stormglass_simulator::{Cluster, Counters, Event, Verdict, Violation};

use super::comparison::Comparison;
use super::health::Unhealthy;
use super::uptime::Uptime;
use super::{Effect, Members, Operator};
use crate::Manifest;
use crate::error::{excerpt, without_middle};
use crate::healed::Healed;
use crate::manifest::Role;
use crate::platform::Rollout;
use crate::requests::{Answer, Node, Request, Text};

pub(crate) const FINISH: &str = "operators finish after the faults";
pub(crate) const EQUAL: &str = "members become equal";

/// A command that must succeed has time for so many tries after the recovery, even if each one hangs.
const TRIES: u32 = 3;

/// Most characters of an output in an answer or a counter.
const QUOTED: usize = 160;

/// An operator at work.
struct Started {
    /// Its position in the manifest.
    operator: usize,
    effect: Option<Effect>,
    task: Task,
    /// The end of its latest try.
    failure: Option<String>,
}

/// The ghost state of the operators of a run.
#[derive(Default)]
pub(crate) struct Progress {
    pub(crate) rollout: Rollout,
    members: Members,
    started: BTreeMap<NodeId, Started>,
    /// The time that the server which has left gets to stop.
    grace: Duration,
    /// By the positions of their groups.
    comparisons: BTreeMap<usize, Comparison>,
    pub(crate) unhealthy: Unhealthy,
    pub(crate) uptime: Uptime,
    healed: Option<Healed>,
    /// The time at which the system has recovered from the last operator.
    quiet: Time,
    pub(crate) succeeded: BTreeSet<usize>,
    /// The latest failure of each operator.
    failures: BTreeMap<usize, String>,
}

fn answer(result: TaskResult<'_>) -> Answer {
    match result {
        TaskResult::Skipped => Answer::Failed(Text("skipped".to_owned())),
        TaskResult::Succeeded([]) => Answer::Done,
        TaskResult::Succeeded(output) => {
            Answer::Answered(Text(excerpt(String::from_utf8_lossy(output).trim(), QUOTED)))
        }
        TaskResult::Failed(end) => Answer::Unknown(Text(end)),
    }
}

/// Like [`answer`], for the step in which a server gets the request for a deploy or a failover.
fn accept(result: TaskResult<'_>) -> Answer {
    if matches!(result, TaskResult::Skipped) { Answer::Done } else { answer(result) }
}

impl Progress {
    pub(crate) fn observe(
        &mut self,
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        self.healed = Healed::of(manifest, warm_up, cluster);
        self.uptime.observe(manifest, self.healed, cluster, event);
        if !manifest.operators.platform.is_empty() {
            self.rollout.observe(manifest, warm_up, cluster, event);
            self.members.changed.extend(self.rollout.members.drain(..));
            self.uptime.postpone(self.rollout.quiet);
        }
        match event {
            _ if manifest.operators.is_empty() => {}
            Event::Input { node, input } => self.order(manifest, cluster, node, input),
            Event::Effect { node, effect: Respond { id, response }, .. } => {
                let pause = warm_up + manifest.phases.recovery;
                self.note_answer(cluster, pause, node, *id, response)
            }
            Event::Stepped { node, .. } if !self.members.has(&manifest.operators, node) => {
                self.uptime.forget(node)
            }
            Event::Crashed { node, .. } => {
                self.started.retain(|its, it| *its != node || it.effect.is_some())
            }
            _ => {}
        }
    }

    /// Gives a server its orders for the step with this input.
    fn order(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        node: NodeId,
        input: &Input<Node>,
    ) {
        if let Input::Request { id, request } = input {
            let now = cluster.now();
            match request {
                Request::Operator(Text(name)) if now >= cluster.end_of_warm_up() => {
                    self.start(manifest, node, *id, name)
                }
                Request::Compare => self.compare(manifest, node, *id, now),
                Request::Health => self.check_health(manifest, node, *id, now),
                Request::Operator(_) | Request::Command(_) => {}
                Request::Deploy(_) | Request::Failover(_) | Request::Step(_) => {}
                // Without orders, a server refuses the requests of clients.
                _ => return cluster.machine(node).order(None, answer),
            }
        }
        if manifest.node(node).0 == Role::Server {
            let orders = self.rollout.orders(manifest, cluster, node);
            let orders = orders.unwrap_or_else(|| self.orders(manifest, node));
            let answer = if self.rollout.has_accepted(input) { accept } else { answer };
            cluster.machine(node).order(Some(orders), answer);
        }
    }

    /// Notes the end of a try of a task. The system has the time `pause` to recover from an operator.
    fn note_answer(
        &mut self,
        cluster: &Cluster<Node>,
        pause: Duration,
        node: NodeId,
        id: RequestId,
        response: &Answer,
    ) {
        let failure = match response {
            Answer::Unknown(end) | Answer::Failed(end) => Some(&end.0),
            _ => None,
        };
        let is_answered = |task: Task| task.request == id;
        if self.started.get(&node).is_some_and(|it| is_answered(it.task)) {
            self.finish(node, failure, cluster.now() + pause);
        } else if self.unhealthy.task_of(node).is_some_and(is_answered) {
            self.unhealthy.note(node, failure);
            if failure.is_none() {
                self.uptime.postpone(cluster.now());
            }
        } else if let Some(it) =
            self.comparisons.values_mut().find(|it| it.task_of(node).is_some_and(is_answered))
        {
            let output = cluster.machine(node).output_of_task();
            it.note(node, failure.cloned().map_or_else(|| Ok(output.to_vec()), Err));
        }
    }

    /// Starts an operator, if that is safe now.
    fn start(&mut self, manifest: &Manifest, node: NodeId, request: RequestId, name: &str) {
        let operators = &manifest.operators;
        let Some(operator) = operators.all.iter().position(|it| it.name == name) else { return };
        let Operator { ref targets, effect, within, .. } = operators.all[operator];
        let collides =
            |(its, other): (&NodeId, &Started)| *its == node || effect.and(other.effect).is_some();
        if let Some(&command) = targets.get(&node)
            // A node of its own runs the command at any time.
            && (self.healed.is_none() || manifest.node(node).0 == Role::Operator)
            && !self.started.iter().any(collides)
            && !self.rollout.is_at_work()
            && self.members.allow(operators, effect, node)
        {
            self.members.apply(effect, node);
            self.grace = self.grace.max(within);
            let task = Task { request, command, limit: within, is_logged: true };
            self.started.insert(node, Started { operator, effect, task, failure: None });
        }
    }

    /// Notes the end of a try. The system has recovered from it at the time `quiet`.
    fn finish(&mut self, node: NodeId, failure: Option<&String>, quiet: Time) {
        let started = self.started.remove(&node).expect("it has answered");
        match failure {
            Some(end) => _ = self.failures.insert(started.operator, end.clone()),
            None => _ = self.succeeded.insert(started.operator),
        }
        if failure.is_some() && started.effect.is_some() {
            self.started.insert(node, Started { failure: failure.cloned(), ..started });
        } else if self.healed.is_some() {
            self.quiet = quiet;
            self.uptime.postpone(quiet);
        }
    }

    fn compare(&mut self, manifest: &Manifest, node: NodeId, request: RequestId, now: Time) {
        let (operators, within) = (&manifest.operators, manifest.phases.check);
        let is_member = self.members.has(operators, node) && !self.started.contains_key(&node);
        let is_free = self.unhealthy.task_of(node).is_none();
        let Some(Healed { recovered, .. }) = self.healed.filter(|_| is_member && is_free) else {
            return;
        };
        for (group, (_, members)) in operators.compared.iter().enumerate() {
            if let Some(&command) = members.get(&node) {
                let task = Task { request, command, limit: within / TRIES, is_logged: false };
                let count = members.keys().filter(|it| self.members.has(operators, **it)).count();
                let deadline = now.max(recovered) + within;
                self.comparisons.entry(group).or_default().add(node, count, task, deadline);
            }
        }
    }

    fn check_health(&mut self, manifest: &Manifest, node: NodeId, request: RequestId, now: Time) {
        let is_free = self.members.has(&manifest.operators, node)
            && self.orders(manifest, node).task.is_none();
        if let (Some(check), Some(Healed { recovered, .. }), true) =
            (manifest.operators.healthy.get(&node), self.healed, is_free)
        {
            self.unhealthy.begin(node, check, request, now.max(recovered));
        }
    }

    fn orders(&self, manifest: &Manifest, node: NodeId) -> Orders {
        match self.started.get(&node) {
            Some(&Started { effect, task, .. }) => {
                let server = match effect {
                    None => Server::Runs,
                    Some(Effect::Restart | Effect::Join) => Server::Stops(task.limit),
                    Some(Effect::NewDisk) => Server::LosesDisk,
                    Some(Effect::Leave) => Server::MayExit,
                };
                Orders { server, task: Some(task), is_awaited: false }
            }
            None if self.members.has(&manifest.operators, node) => Orders {
                server: Server::Runs,
                task: self
                    .unhealthy
                    .task_of(node)
                    .or_else(|| self.comparisons.values().find_map(|it| it.task_of(node))),
                is_awaited: false,
            },
            None => Orders { server: Server::Stops(self.grace), ..Orders::default() },
        }
    }

    pub(crate) fn is_at_work(&self) -> bool {
        !self.started.is_empty() || self.rollout.is_at_work()
    }

    /// True if an operator has had all its time.
    fn is_overdue(&self, started: &Started, now: Time) -> bool {
        self.healed.is_some_and(|it| now >= it.recovered + started.task.limit * (TRIES + 1))
    }

    /// True if a last request, or the end of the run, must wait.
    pub(crate) fn delays(&self, now: Time, next: Option<&Request>) -> bool {
        let is_early = matches!(next, Some(Request::Compare | Request::Health))
            && self.healed.is_some_and(|it| now < it.ready);
        now < self.quiet.max(self.rollout.quiet)
            || self.rollout.is_at_work()
            || is_early
            || next.is_none() && self.awaits_servers(now)
            || next != Some(&Request::Health) && self.unhealthy.have_time(now)
            || self.started.values().any(|it| !self.is_overdue(it, now))
            || self.comparisons.values().any(|it| it.deadline.is_some_and(|time| now < time))
    }

    /// An open health check or comparison has its own time, after which the run fails anyway.
    fn awaits_servers(&self, now: Time) -> bool {
        self.unhealthy.is_empty()
            && self.comparisons.values().all(|it| it.deadline.is_none())
            && self.uptime.has_time(now)
    }

    pub(crate) fn have_finished(&self, manifest: &Manifest, now: Time) -> Verdict {
        let mut all = self.started.iter();
        let Some((node, stuck)) =
            all.find(|(_, it)| it.effect.is_some() && self.is_overdue(it, now))
        else {
            return Ok(());
        };
        let (name, host) = (&manifest.operators.all[stuck.operator].name, manifest.host(*node));
        let end = stuck.failure.as_deref().unwrap_or("has not ended");
        let detail = format!(
            "the operator `{name}` has not succeeded in {host}, also after the faults. Its last try {end}"
        );
        Err(Violation::new(detail).because(name.clone()))
    }

    pub(crate) fn are_equal(&self, manifest: &Manifest, now: Time) -> Verdict {
        let mut all = self.comparisons.iter();
        let Some((group, open)) = all.find(|(_, it)| it.deadline.is_some_and(|time| now >= time))
        else {
            return Ok(());
        };
        let ((name, _), (cause, detail)) =
            (&manifest.operators.compared[*group], open.difference(manifest));
        let within = humantime::format_duration(manifest.phases.check);
        Err(Violation::new(format!("after {within} without faults, {detail}"))
            .because(format!("{name} {cause}")))
    }

    pub(crate) fn count(&self, manifest: &Manifest, counters: &mut Counters) {
        self.unhealthy.count(counters);
        for (operator, end) in self.failures.iter().filter(|it| !self.succeeded.contains(it.0)) {
            let name = &manifest.operators.all[*operator].name;
            let end = without_numbers(end.as_bytes(), Numbers::Words);
            counters.add(&format!("the operator `{name}` {}", without_middle(&end, QUOTED)), 1);
        }
        for (group, (name, _)) in manifest.operators.compared.iter().enumerate() {
            if !self.comparisons.get(&group).is_some_and(Comparison::has_judged) {
                counters.add(
                    &format!("{UNJUDGED}`nodes.{name}.equal` has printed nothing to compare"),
                    1,
                );
            }
        }
    }
}
