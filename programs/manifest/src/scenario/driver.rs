//! Connects the agents and the checkers of a manifest with its runs.

use std::cell::RefCell;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng, Time};
use stormglass_oracle::finding;
use stormglass_process::internal::{Agent, Driver, Duty, Key, Study};
use stormglass_simulator::internal::strategy::{Damage, NamedData, Operator};
use stormglass_simulator::internal::{Pacing, Witness};
use stormglass_simulator::{Asked, Cluster, Counters, Event, Failure, Tuned};

use crate::audit::Audit;
use crate::automatic::Mode;
use crate::automatic::timers::TIMERS;
use crate::checkers::Checkers;
use crate::flows::checker::Checker;
use crate::http::client::Client;
use crate::manifest::Role;
use crate::operators::{EQUAL, FINISH, HEALTHY, UP};
use crate::properties::{ANSWERED, CAUSED, CHECKS, CHECKS_END, NO_LEAK, PROGRESS, PROTOCOL};
use crate::protocol::Session;
use crate::requests::{Answer, Node, Request, Text};
use crate::{Manifest, findings, flows, platform, work};

impl Manifest {
    /// The code of the test that answers the requests of a node.
    fn agent(&self, node: NodeId) -> Option<Box<RefCell<dyn Agent<Request, Answer>>>> {
        Some(match (self.node(node).0, self.work_of(node)) {
            (_, Some(work)) => Box::new(RefCell::new(work::checker::Checker::new(work.clone()))),
            (Role::Finally, _) if self.data_checker() == Some(node) => {
                Box::new(RefCell::new(Checker::new(self, self.flows.clone()?)))
            }
            (Role::Finally, _) => Box::new(RefCell::new(Audit::new(self.checks.history.clone()?))),
            (Role::Client, _) => {
                let index = (node.0 - self.client_nodes().start) as usize;
                let patience = self.phases.patience;
                match self.flows.clone() {
                    Some(all) => {
                        Box::new(RefCell::new(flows::client::Client::new(self, all, index)))
                    }
                    None => Box::new(RefCell::new(Client::new(
                        self.http.clone()?,
                        self.mask(),
                        index,
                        patience,
                    ))),
                }
            }
            _ => return None,
        })
    }

    /// Shows an event to the checkers of hangs, leaks and failed requests.
    fn watch(
        &self,
        checkers: &mut Checkers,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        if self.checks.automatic.mode != Mode::Off
            && let Some((name, detail)) = checkers.watch.observe(self, warm_up, cluster, event)
        {
            checkers.find(self, CAUSED, &name, || detail);
        }
    }
}

impl Driver<Request, Answer, Checkers> for Manifest {
    fn duty(&self, node: NodeId) -> Option<Duty<Request, Answer>> {
        if let Some(agent) = self.agent(node) {
            return Some(Duty::Agent(agent));
        }
        match self.node(node).0 {
            Role::Server | Role::Outside => None,
            Role::Client => Some(Duty::Client(Box::new(Session::default()))),
            Role::Operator => Some(Duty::Command {
                starts: |request| matches!(request, Request::Operator(_)),
                answer: |failure| failure.map_or(Answer::Done, |end| Answer::Unknown(Text(end))),
            }),
            Role::Anytime | Role::Finally => Some(Duty::Command {
                starts: |request| *request == Request::Check,
                answer: |failure| failure.map_or(Answer::Done, |end| Answer::Objection(Text(end))),
            }),
        }
    }

    /// The commands of a test template depend on each other.
    fn has_optional_requests(&self) -> bool {
        self.set_up.is_none()
    }

    fn study(&self) -> Option<&dyn Study> {
        self.flows.is_some().then_some(self)
    }

    fn witness(&self, questions: &str, studied: &str) -> Option<Box<dyn Witness<Node> + '_>> {
        Some(Box::new(findings::Witness::new(self, questions, studied)?))
    }

    fn explains(&self, property: &str) -> bool {
        self.flows.is_some() && findings::EXPLAINED.contains(&property)
    }

    fn recovery(&self) -> Duration {
        self.phases.recovery
    }

    fn requests(&self, warm_up: Duration, rng: &mut Rng, asked: &mut Vec<Asked<Request>>) {
        self.draw_requests(warm_up, rng, asked);
    }

    fn observe(
        &self,
        checkers: &mut Checkers,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        checkers.operators.observe(self, warm_up, cluster, event);
        checkers.timeline.observe(self, warm_up, cluster, event);
        self.watch(checkers, warm_up, cluster, event);
        checkers.timers.observe(self, cluster, event);
        checkers.signs.observe(&self.known, warm_up, cluster, event);
        checkers.usage.observe(self, cluster, event);
        self.observe_outside(cluster, event);
        checkers.check(self, warm_up, cluster, event);
    }

    fn properties_of_recovery(&self) -> &'static [&'static str] {
        &[
            PROGRESS,
            CHECKS,
            CHECKS_END,
            EQUAL,
            HEALTHY,
            UP,
            work::DONE,
            ANSWERED,
            NO_LEAK,
            finding::ONCE,
            finding::WHOLE,
            finding::SERIALIZABLE,
        ]
    }

    fn damages(&self) -> &'static [(&'static str, Damage)] {
        &[
            (PROGRESS, Damage::Stuck),
            (CHECKS_END, Damage::Stuck),
            (HEALTHY, Damage::Stuck),
            (UP, Damage::Stuck),
            (ANSWERED, Damage::Stuck),
            (TIMERS, Damage::Stuck),
            (NO_LEAK, Damage::Stuck),
            (CAUSED, Damage::Error),
            (FINISH, Damage::Stuck),
            (work::READABLE, Damage::Stuck),
            (PROTOCOL, Damage::Error),
            (finding::HONEST, Damage::Error),
            (platform::FINISH, Damage::Stuck),
            (platform::NO_DROPS, Damage::Error),
        ]
    }

    fn bounds(&self, checkers: &Checkers, cluster: &Cluster<Node>) -> Vec<Tuned> {
        [self.lifetimes(cluster), checkers.watch.bounds(self)].concat()
    }

    fn aims_requests(&self) -> bool {
        self.checks.automatic.fails() && self.clients.is_some()
    }

    fn lists_defects(&self) -> bool {
        !self.known.is_empty() || self.checks.automatic.fail_on.is_some()
    }

    fn known_defect(
        &self,
        checkers: &Checkers,
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<&str> {
        let listed = self.defect_of(checkers, cluster, failure).map(|it| &*self.known[it].name);
        checkers.watch.accepted.borrow_mut().extend(self.lines_of(failure).cloned());
        listed.or_else(|| Some(self.excuse(failure)?.name()))
    }

    fn meet_defect(
        &self,
        checkers: &mut Checkers,
        cluster: &Cluster<Node>,
        failure: &Failure,
    ) -> Option<Duration> {
        match self.defect_of(checkers, cluster, failure) {
            Some(_) => self.meet(checkers, cluster, failure),
            None => self.continues_after(checkers, failure).then_some(Duration::ZERO),
        }
    }

    fn delays(&self, checkers: &Checkers, now: Time, next: Option<&Request>) -> bool {
        // Commands inside a server that never starts again would be awaited for ever.
        let has_commands = || checkers.operators.delays(now, next) || checkers.timeline.is_busy();
        checkers.delay(now, next)
            || next.is_none() && checkers.watch.delays(self, now)
            || !checkers.signs.is_out_for_good() && has_commands()
    }

    fn early(&self, request: &Request) -> Option<Request> {
        match request {
            _ if !self.checks_only_data() => None,
            Request::Check => Some(Request::EarlyCheck),
            Request::Listed(_) => Some(request.clone()),
            _ => None,
        }
    }

    fn have_sufficed(&self, checkers: &Checkers) -> bool {
        checkers.is_conclusive
    }

    fn ignored(&self) -> NamedData {
        self.ignored_data()
    }

    fn pacing(&self) -> Option<&dyn Pacing<Node, Checkers>> {
        Some(self)
    }

    fn first_operator(&self) -> Option<u32> {
        (!self.operators.is_empty() || self.set_up.is_some()).then(|| self.concurrent_clients().end)
    }

    fn procedures(&self) -> Vec<(u32, NodeId, Request)> {
        self.starts_of_procedures()
    }

    fn operators(&self) -> Vec<(u32, Request, Operator)> {
        self.starts_of_operators()
    }

    fn senders(&self) -> Option<Vec<(u32, NodeId)>> {
        Some(self.all_senders())
    }

    fn has_judged(&self, checkers: &Checkers) -> bool {
        self.is_judged() || !checkers.assertions.is_empty()
    }

    fn count(&self, checkers: &Checkers, cluster: &Cluster<Node>, counters: &mut Counters) {
        crate::outside::count(cluster, counters);
        checkers.assertions.count(counters);
        checkers.operators.count(self, counters);
        checkers.watch.count(self, counters);
        checkers.timeline.count(self, counters);
        checkers.count_scope(self, cluster, counters);
        self.operators.platform.count(&checkers.operators.rollout, counters);
        checkers.count_unjudged(self, counters);
        checkers.usage.count(self, counters);
        self.count_undecoded(cluster, counters);
        checkers.warnings.count(counters);
        self.count_defects(&checkers.signs, counters);
    }

    fn inputs(&self) -> Vec<(String, String)> {
        self.log_inputs()
    }

    fn key(&self) -> Option<Key> {
        Some(Key::of(self))
    }

    fn key_and_accepted(&self) -> Option<(Key, Vec<String>)> {
        Some((self.key_without_accepted(), self.checks.automatic.accepted.clone()))
    }
}
