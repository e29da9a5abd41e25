//! Checks the events of a run: assertions, the ends of checks, and the answers of clients.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{Effect, Input, NodeId, Time};
use stormglass_oracle::finding::{Finding, ONCE};
use stormglass_oracle::thresholds::QUIET;
use stormglass_outside::Repetition;
use stormglass_process::internal::Peers as _;
use stormglass_simulator::internal::{CounterKind, NO_SUCCESS, ScopePart, UNJUDGED};
use stormglass_simulator::{
    Checker, ClientEvent, Cluster, Counters, Event, GapKind, Holds, Property, Scenario, Verdict,
    Violation,
};

use crate::antithesis::Timeline;
use crate::assertions::Assertions;
use crate::automatic::Warnings;
use crate::automatic::timers::Timers;
use crate::automatic::watch::Watch;
use crate::flows::checker::Notes;
use crate::gaps::Usage;
use crate::healed::Healed;
use crate::known::Signs;
use crate::manifest::Role;
use crate::operators::Progress;
use crate::properties::{ASSERTIONS, CHECKS, CHECKS_END, OUTSIDE_ONCE, PROGRESS, PROTOCOL};
use crate::requests::{Answer, Node, Request, Text};
use crate::work::Work;
use crate::{Manifest, outside};

const UNDONE_COMMITS: &str = "\nA power failure can undo the last commits of SQLite, unless `PRAGMA synchronous` is EXTRA, \
    or FULL with a WAL. To tolerate that, add to [faults]: off = [\"power failure\"]";

/// The ghost state of a run.
#[derive(Default)]
pub(crate) struct Checkers {
    pub(crate) assertions: Assertions,
    pub(crate) operators: Progress,
    pub(crate) timeline: Timeline,
    pub(crate) signs: Signs,
    pub(crate) watch: Watch,
    pub(crate) timers: Timers,
    pub(crate) usage: Usage,
    pub(crate) warnings: Warnings,
    /// The nodes that have not got ready before the end of the fault phase. The faults wait for them.
    pub(crate) setting_up: BTreeSet<NodeId>,
    /// The latest violation of each property. A run continues after that of a known defect.
    violations: BTreeMap<&'static str, Violation>,
    /// The `finally` commands that run, each with the violation for the case that it does not end.
    running: BTreeMap<NodeId, Violation>,
    /// The time by which they must end.
    deadline: Time,
    /// The nodes that may have lost unsynced changes.
    have_lost: BTreeSet<NodeId>,
    /// The checkers of work and of data that run. They end by themselves.
    working: BTreeSet<NodeId>,
    /// The checker of data, while it checks the recovery.
    recovering: Option<NodeId>,
    /// The time at which the system has had its `recovery` after the faults and the last change.
    quiet: Time,
    /// The time at which the work of the latest request is at rest, unless the data show more of it.
    rested: Time,
    /// An early check has left no doubt, so the run needs no last requests.
    pub(crate) is_conclusive: bool,
    /// The nodes of checks whose command has ended.
    ended: BTreeSet<NodeId>,
    /// The servers that have exited for good, with their statuses.
    exited: BTreeMap<NodeId, i32>,
    /// The clients with an open request that changes data.
    writing: BTreeSet<u32>,
    /// A request of a client has succeeded.
    pub(crate) has_succeeded: bool,
    /// The system has had its time to recover, or the last requests have begun before.
    has_recovered: bool,
}

impl Checkers {
    /// Checks an event. `warm_up` is the time in which nodes get ready, also after the faults.
    pub(crate) fn check(
        &mut self,
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        // The shrinker moves requests, so their times decide what they can prove.
        let healed = Healed::of(manifest, warm_up, cluster);
        let is_past = |time| healed.is_some_and(|it| cluster.now() >= it.ready + time);
        self.quiet = self.quiet.max(healed.map_or(Time::ZERO, |it| it.recovered));
        self.has_recovered = is_past(manifest.phases.recovery) || cluster.early_checks().is_some();
        match event {
            Event::Input { node, input: Input::Request { request: Request::EarlyCheck, .. } }
                if manifest.data_checker() == Some(node)
                    && self.writing.is_empty()
                    && healed.is_some() =>
            {
                self.working.insert(node);
            }
            // A final check may rely on the clients being done.
            Event::Input { node, input: Input::Request { .. } }
                if manifest.node(node).0 == Role::Finally
                    && self.writing.is_empty()
                    && is_past(manifest.time_of_finally()) =>
            {
                if manifest.work_of(node).is_some() || manifest.data_checker() == Some(node) {
                    self.working.insert(node);
                    return;
                }
                self.deadline = cluster.now() + manifest.phases.check;
                let within = humantime::format_duration(manifest.phases.check);
                let command = manifest.node(node).1.run.text();
                let detail = format!("`{command}` has not ended within {within}");
                self.running.insert(node, Violation::new(detail).because(command));
            }
            Event::Input { node, input: Input::Start }
                if let Some(status) = self.exited.get(&node) =>
            {
                cluster.machine(node).stay_down(*status)
            }
            Event::Crashed { node, lost } if lost > 0 || !cluster.has_power(node) => {
                self.have_lost.insert(node);
            }
            Event::Stepped { node, effects } => self.stepped(manifest, cluster, node, effects),
            Event::Client { client, what, .. } => {
                self.client(manifest, cluster.now(), client, what)
            }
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
        // The faults in a log without a learned plan may rely on a slow start.
        if program.is_setting_up() || program.is_getting_ready() && cluster.is_prompt() {
            self.setting_up.insert(node);
        } else if cluster.time_in_recovery().is_none() {
            self.setting_up.remove(&node);
        }
        self.exited.extend(program.exit_status().map(|status| (node, status)));
        if !cluster.is_faulty(node)
            && let Err(violation) = self.assertions.stepped(manifest, node, program, cluster.now())
        {
            self.report(ASSERTIONS, violation);
        }
        if let Some(problem) = program.wrong_answer() {
            self.report(PROTOCOL, format!("{}: {problem}", manifest.host(node)).into());
        }
        if self.recovering == Some(node) {
            self.data_compared(manifest, cluster, node);
        }
        for effect in effects {
            let Effect::Respond { response, .. } = effect else { continue };
            match (self.working.remove(&node), manifest.work_of(node)) {
                (true, Some(work)) => self.work_judged(node, work, response),
                (true, None) => self.data_compared(manifest, cluster, node),
                (false, _) => {}
            }
            let (role, check) = manifest.node(node);
            let is_final = cluster.now() <= self.deadline && self.running.remove(&node).is_some();
            let counts = is_final || role == Role::Anytime;
            if counts {
                self.ended.insert(node);
            }
            if let (Answer::Objection(Text(end)), true) = (response, counts) {
                let command = check.run.text();
                self.report(CHECKS, Violation::new(format!("`{command}` {end}")).because(command));
            }
        }
    }

    fn data_compared(&mut self, manifest: &Manifest, cluster: &Cluster<Node>, node: NodeId) {
        cluster.read_notes(node, &mut |notes| {
            let Some(notes @ Notes { continues, copy, unread, with_sqlite, .. }) =
                notes.downcast_ref()
            else {
                return;
            };
            let copy = if self.watch.is_calm() { &notes.calm_copy } else { copy };
            if let Some(call) = copy
                && manifest.checks.automatic.fails()
                && (call.repetition == Repetition::Harmful || self.watch.is_calm())
            {
                let cause = "the same requests make it less often in a serial run";
                self.report(OUTSIDE_ONCE, outside::repetition(manifest, cluster, call, cause));
            }
            self.ended.extend(unread.is_none().then_some(node));
            self.recovering = continues.then_some(node);
            self.is_conclusive = notes.is_conclusive;
            let finding = notes.finding(self.watch.is_calm(), self.watch.has_only_stalled());
            let may_be_undone = finding.is_some_and(|it| it.property == ONCE)
                && with_sqlite.iter().any(|it| self.have_lost.contains(it));
            let hint = if may_be_undone { UNDONE_COMMITS } else { "" };
            if let Some(finding @ Finding { property, name, companions, detail, .. }) = finding
                && let Some(violation) =
                    manifest.checks.automatic.report(&mut self.warnings, (name, companions), || {
                        format!("{detail}{hint}")
                    })
            {
                self.report(property, violation.shown_by(notes.calls_of(finding)));
            }
        });
    }

    fn work_judged(&mut self, node: NodeId, work: &Work, answer: &Answer) {
        if *answer != Answer::Count(0) {
            self.ended.insert(node);
        }
        if let Answer::Finding(finding) = answer {
            let violation = Violation::new(&finding.detail).because(work.name());
            self.report(finding.property, violation.shown_by(finding.call));
        }
    }

    fn client(
        &mut self,
        manifest: &Manifest,
        now: Time,
        client: u32,
        event: ClientEvent<'_, Node>,
    ) {
        if !manifest.is_client(client) {
            return;
        }
        match event {
            ClientEvent::Invoked { request } if !request.is_repeatable() => {
                self.writing.insert(client);
                // The shrinker has moved a change beside the final checks, which then prove nothing.
                if now <= self.deadline {
                    self.running.clear();
                }
            }
            ClientEvent::Completed { .. } | ClientEvent::Failed | ClientEvent::GaveUp => {
                self.has_succeeded |= matches!(event, ClientEvent::Completed { .. });
                self.rested = now + QUIET;
                if self.writing.remove(&client) && self.has_recovered {
                    self.quiet = self.quiet.max(now + manifest.phases.recovery);
                }
            }
            _ => {}
        }
    }

    /// True if a last request, or the end of the run, must wait for the sake of the `finally` commands.
    pub(crate) fn delay(&self, now: Time, next: Option<&Request>) -> bool {
        !self.running.is_empty() && now <= self.deadline
            || !self.working.is_empty()
            || next.is_none() && self.recovering.is_some()
            || next == Some(&Request::Check) && now < self.quiet
            || next == Some(&Request::EarlyCheck) && now < self.rested
    }

    /// Counts the scope of the automatic checks in this run.
    pub(crate) fn count_scope(
        &self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        counters: &mut Counters,
    ) {
        let mut findings = &self.warnings.accepted | &self.watch.accepted.borrow();
        findings.extend(self.timers.findings(manifest).map(|(name, _)| name));
        let mut count = |notes @ Notes { extent, doubts, accepted, unread, .. }: &Notes| {
            notes.count(self.watch.is_calm(), self.watch.has_only_stalled(), counters);
            extent.count(manifest, counters);
            for doubt in doubts {
                let gap = format!("{doubt} (see `{}`)", manifest.flow_command());
                crate::gaps::warn(counters, GapKind::Workload, &gap);
            }
            findings.extend(accepted.clone());
            if let Some(problem) = unread {
                counters.add(
                    "WARNING: the data cannot be read after the faults, and are not compared",
                    1,
                );
                counters
                    .raise(GapKind::Uncompared.of("some runs have not compared their data", ""));
                counters.raise(ScopePart::LeftOut.of("the data of some runs", problem));
            }
        };
        match manifest.data_checker() {
            Some(node) => cluster
                .read_notes(node, &mut |it| it.downcast_ref().into_iter().for_each(&mut count)),
            None if manifest.flows.is_some() => {
                counters.raise(ScopePart::LeftOut.of("all data", "`checks.automatic` is false"))
            }
            None => {}
        }
        manifest.flows.iter().for_each(|flows| flows.count_dropped(counters));
        manifest.checks.automatic.count(&findings, counters);
    }

    /// Counts the clients, the checks and the listed assertions that have had no result in this run.
    pub(crate) fn count_unjudged(&self, manifest: &Manifest, counters: &mut Counters) {
        // The history also counts the end of a check as a success.
        if !self.has_succeeded && !manifest.client_nodes().is_empty() {
            counters.add(&format!("{UNJUDGED}{NO_SUCCESS}"), 1);
        }
        for host in self.setting_up.iter().map(|node| manifest.host(*node)) {
            let problem = format!(
                "no fault has occurred, since the start of {host} has outlasted the fault phase: unless it hangs, raise `warm_up`"
            );
            counters.add(&format!("{UNJUDGED}{problem}"), 1);
            counters.add(&problem, 1);
        }
        let checks = [Role::Anytime, Role::Finally].map(|role| manifest.nodes_of(role)).concat();
        for node in checks.into_iter().filter(|node| !self.ended.contains(node)) {
            if let Some(kind) = manifest.work_of(node).map(|work| work.name()) {
                counters.add(
                    &format!("{UNJUDGED}`checks.work` has seen no accepted `{kind}` with an id"),
                    1,
                );
                continue;
            }
            if manifest.data_checker() == Some(node) {
                counters
                    .raise(CounterKind::Unjudged("the data were never compared after the faults"));
                continue;
            }
            let (command, host) = (manifest.node(node).1.run.text(), manifest.host(node));
            counters.add(&format!("{UNJUDGED}the check `{command}` of {host} has never ended"), 1);
        }
        for message in manifest.checks.sometimes.iter().filter(|it| !self.assertions.knows(it)) {
            let name = format!(
                "{UNJUDGED}no program has declared or reached the assertion \"{message}\": check \
                 its spelling in `checks.sometimes`, or run more seeds"
            );
            counters.add(&name, 1);
        }
    }

    /// Reports a finding of an [automatic checker](crate::automatic::Automatic::report).
    pub(crate) fn find(
        &mut self,
        manifest: &Manifest,
        property: &'static str,
        name: &str,
        detail: impl FnOnce() -> String,
    ) {
        if let Some(violation) =
            manifest.checks.automatic.report(&mut self.warnings, (name, &[]), detail)
        {
            self.report(property, violation);
        }
    }

    fn report(&mut self, property: &'static str, violation: Violation) {
        self.violations.insert(property, violation);
    }

    /// The time at which the `finally` commands have begun, while they have time left.
    pub(crate) fn start_of_finally(&self, manifest: &Manifest, now: Time) -> Option<Time> {
        let start = self.deadline.since(Time::ZERO).checked_sub(manifest.phases.check)?;
        (now <= self.deadline).then_some(Time::ZERO + start)
    }

    /// True if the rest of the recovery phase can show nothing more.
    pub(crate) fn are_done(&self) -> bool {
        self.has_recovered
            && self.running.is_empty()
            && self.working.is_empty()
            && self.recovering.is_none()
            && !self.timeline.is_busy()
    }

    pub(crate) fn verdict(ghost: &impl Holds<Checkers>, property: &str) -> Verdict {
        ghost.checker().violations.get(property).cloned().map_or(Ok(()), Err)
    }

    fn unfinished(ghost: &impl Holds<Checkers>) -> Verdict {
        ghost.checker().running.values().next().cloned().map_or(Ok(()), Err)
    }
}

impl Checker<Node> for Checkers {
    /// The scenario calls [`Checkers::check`], which needs the manifest.
    fn observe(&mut self, _: &Cluster<Node>, _: Event<'_, Node>) {}

    fn has_findings(&self) -> bool {
        !self.violations.is_empty()
    }

    fn properties<S: Scenario<Machine = Node, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![
            Property::always(ASSERTIONS, |world, _| Checkers::verdict(world.ghost(), ASSERTIONS)),
            Property::always(PROTOCOL, |world, _| Checkers::verdict(world.ghost(), PROTOCOL)),
            Property::always(CHECKS, |world, _| Checkers::verdict(world.ghost(), CHECKS)),
            Property::<S>::finally(PROGRESS, |world| world.meets_demands(PROGRESS)),
            Property::finally(CHECKS_END, |world| Checkers::unfinished(world.ghost())),
        ]
    }
}
