//! The rules by which test commands start, end and pause the faults, and the verdicts on them.
//!
//! The shrinker moves and removes requests. So the rules are enforced here, during the run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{Effect, Input, NodeId, RequestId, Time};
use stormglass_process::internal::{Job, JobEnd, Wanted};
use stormglass_simulator::internal::{Admission, UNJUDGED};
use stormglass_simulator::{Attempt, ClientEvent, Cluster, Counters, Event, Violation};

use super::{Kind, SetUp};
use crate::Manifest;
use crate::requests::{Answer, Node, Request, Text};

pub(crate) const SUCCEED: &str = "test commands succeed";

const UNCHECKED: &str = "no `eventually_` or `finally_` command has succeeded";

const OVERDUE: &str = "was killed, since it has not ended in the time of `antithesis.within`";

/// A command that has not answered yet.
struct Open {
    node: NodeId,
    /// Its position in the set-up.
    command: usize,
    kind: Kind,
    wanted: Wanted,
    /// The time at which it has got that state.
    since: Time,
}

/// The ghost state of a set-up. Numbers are the positions of its commands.
#[derive(Default)]
pub(crate) struct Timeline {
    pub(super) is_set_up: bool,
    open: BTreeMap<RequestId, Open>,
    /// The commands that have begun. All are of one template.
    pub(super) begun: BTreeSet<usize>,
    pub(crate) succeeded: BTreeSet<usize>,
    overdue: BTreeSet<usize>,
    /// A command has not ended by itself.
    is_interrupted: bool,
    has_crashed: bool,
    pub(crate) violation: Option<Violation>,
}

fn answer(end: JobEnd) -> Answer {
    match end {
        JobEnd::Succeeded => Answer::Done,
        JobEnd::Failed(end) => Answer::Objection(Text(end)),
        JobEnd::Interrupted(end) => Answer::Unknown(Text(end.to_owned())),
    }
}

impl SetUp {
    pub(super) fn position(&self, request: &Request) -> Option<usize> {
        let Request::Command(Text(name)) = request else { return None };
        self.commands.binary_search_by(|it| it.name.cmp(name)).ok()
    }

    pub(super) fn has_any(
        &self,
        commands: &BTreeSet<usize>,
        is_wanted: impl Fn(Kind) -> bool,
    ) -> bool {
        commands.iter().any(|it| is_wanted(self.commands[*it].kind))
    }
}

impl Timeline {
    pub(crate) fn observe(
        &mut self,
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        let Some(set_up) = &manifest.set_up else { return };
        match event {
            Event::Client { client, nth, what: ClientEvent::Invoked { request } } => {
                if let Some((command, node)) =
                    set_up.position(request).zip(manifest.node_of_shell(client))
                {
                    let (kind, since) = (set_up.commands[command].kind, cluster.now());
                    let wanted = if kind.is_last() { Wanted::Waiting } else { Wanted::Running };
                    self.kill(|_| kind.is_last(), "was killed for the `eventually_` command");
                    self.open.insert(
                        Attempt { client, nth, attempt: 0 }.id(),
                        Open { node, command, kind, wanted, since },
                    );
                    self.begun.insert(command);
                }
            }
            Event::Input { node, input } => {
                let restart = if self.has_crashed { warm_up } else { Duration::ZERO };
                self.advance(set_up, restart + manifest.phases.recovery, cluster);
                let jobs =
                    self.open.iter().filter(|(_, it)| it.node == node).map(|(&request, it)| {
                        let command = set_up.commands[it.command].nodes[&node];
                        Job {
                            request,
                            command,
                            wanted: it.wanted,
                            is_durable: it.kind == Kind::First,
                        }
                    });
                let is_request =
                    matches!(input, Input::Request { request: Request::Command(_), .. });
                cluster.machine(node).list_jobs(jobs, is_request, answer);
            }
            Event::Stepped { node, .. } => {
                self.is_set_up |= cluster.get(node).is_some_and(Node::has_completed_set_up)
            }
            Event::Effect { effect: Effect::Respond { id, response }, .. } => {
                if let Some(open) = self.open.remove(id) {
                    self.finish(manifest, set_up, &open, response);
                }
            }
            Event::Crashed { node, .. } => {
                self.has_crashed = true;
                self.kill(
                    |it| it.node == node && it.wanted == Wanted::Running,
                    "has ended with its node",
                );
            }
            _ => {}
        }
    }

    fn kill(&mut self, is_hit: impl Fn(&Open) -> bool, reason: &'static str) {
        self.open
            .values_mut()
            .filter(|it| is_hit(it))
            .for_each(|it| it.wanted = Wanted::Killed(reason));
    }

    /// Starts the last command once the system has had its `recovery`, and kills those that are overdue.
    fn advance(&mut self, set_up: &SetUp, recovery: Duration, cluster: &Cluster<Node>) {
        let (now, is_alone) = (cluster.now(), self.open.len() == 1);
        let healed = cluster.time_in_recovery().unwrap_or_default();
        for open in self.open.values_mut() {
            let age = now.since(open.since);
            match open.wanted {
                Wanted::Waiting if is_alone && age.max(healed) >= recovery => {
                    (open.wanted, open.since) = (Wanted::Running, now)
                }
                Wanted::Running if age.min(healed) >= set_up.within => {
                    open.wanted = Wanted::Killed(OVERDUE)
                }
                _ => {}
            }
        }
    }

    fn finish(&mut self, manifest: &Manifest, set_up: &SetUp, open: &Open, answer: &Answer) {
        let is_overdue = matches!(answer, Answer::Unknown(Text(end)) if end == OVERDUE);
        let end = match answer {
            Answer::Done => return self.succeeded.extend([open.command]),
            Answer::Objection(Text(end)) => end,
            _ if is_overdue && set_up.must_end && open.kind.is_last() => OVERDUE,
            _ => {
                self.is_interrupted = true;
                return self.overdue.extend(is_overdue.then_some(open.command));
            }
        };
        let name = &set_up.commands[open.command].name;
        let detail = format!("`{name}` in {} {end}", manifest.host(open.node));
        let cause = if is_overdue { format!("{name} hangs") } else { name.clone() };
        self.violation.get_or_insert(Violation::new(detail).because(cause));
    }

    /// Decides on a command. `is_late` is true after the fault phase.
    pub(super) fn admission(&self, set_up: &SetUp, command: usize, is_late: bool) -> Admission {
        let (kind, template) = (set_up.commands[command].kind, set_up.commands[command].template());
        let has = |is_wanted: fn(Kind) -> bool| {
            set_up.commands.iter().any(|it| is_wanted(it.kind) && it.template() == template)
        };
        let has_begun = |is_wanted: fn(Kind) -> bool| set_up.has_any(&self.begun, is_wanted);
        let runs = |is_wanted: fn(Kind) -> bool| self.open.values().any(|it| is_wanted(it.kind));
        let has_worked = || match has(Kind::is_driver) {
            true => has_begun(Kind::is_driver),
            false => self.has_workload(set_up),
        };
        let (is_allowed, must_wait) = match kind {
            Kind::First => (self.begun.is_empty(), false),
            Kind::Parallel => {
                (!has_begun(|it| it == Kind::Singleton), runs(|it| it == Kind::Serial))
            }
            Kind::Serial => (!has_begun(|it| it == Kind::Singleton), runs(Kind::is_driver)),
            Kind::Singleton => (!has_begun(Kind::is_driver), false),
            Kind::Anytime => (true, false),
            Kind::Eventually => (true, !has_worked()),
            Kind::Finally => (!self.is_interrupted, !has_worked() || !self.open.is_empty()),
        };
        let is_foreign =
            self.begun.first().is_some_and(|it| set_up.commands[*it].template() != template);
        if !is_allowed || is_foreign || has_begun(Kind::is_last) || is_late && !kind.is_last() {
            return Admission::Never;
        }
        let lacks_first = kind != Kind::First
            && has(|it| it == Kind::First)
            && !set_up.has_any(&self.succeeded, |it| it == Kind::First);
        if must_wait || lacks_first || !self.is_set_up { Admission::Later } else { Admission::Now }
    }

    /// True if the template of this run has a command of these kinds.
    fn template_has(&self, set_up: &SetUp, is_wanted: fn(Kind) -> bool) -> bool {
        let template = self.begun.first().map(|it| set_up.commands[*it].template());
        set_up.commands.iter().any(|it| is_wanted(it.kind) && Some(it.template()) == template)
    }

    /// True once the workload has begun. Without a command for it, it is the main process of a container.
    pub(super) fn has_workload(&self, set_up: &SetUp) -> bool {
        set_up.commands.is_empty()
            || set_up.has_any(&self.begun, Kind::meets_faults)
            || !self.succeeded.is_empty() && !self.template_has(set_up, Kind::meets_faults)
    }

    /// True while a command is open.
    pub(crate) fn is_busy(&self) -> bool {
        !self.open.is_empty()
    }

    pub(crate) fn count(&self, manifest: &Manifest, counters: &mut Counters) {
        let Some(set_up) = &manifest.set_up else { return };
        for command in &self.overdue {
            counters.add(&format!("`{}` {OVERDUE}", set_up.commands[*command].name), 1);
        }
        if self.template_has(set_up, Kind::is_last)
            && !set_up.has_any(&self.succeeded, Kind::is_last)
        {
            counters.add(&format!("{UNJUDGED}{UNCHECKED}"), 1);
            counters.add(UNCHECKED, 1);
        }
        let problem = if !self.is_set_up {
            "the set-up was never complete"
        } else if !self.has_workload(set_up) {
            "no driver has started, since `first_` has outlasted the faults: raise `faults.lasts`"
        } else if self.template_has(set_up, |it| it != Kind::First)
            && !set_up.has_any(&self.succeeded, |it| it != Kind::First)
        {
            "no driver or check has ended by itself: keep their nodes running, or raise `antithesis.within`"
        } else {
            return;
        };
        counters.add(&format!("{UNJUDGED}{problem}"), 1);
        counters.add(problem, 1);
    }
}
