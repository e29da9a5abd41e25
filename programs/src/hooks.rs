//! The answers of [`Programs`] to the simulator's questions about programs.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_machine::{Kind, NodeId, RequestId, Rng, Time};
use stormglass_simulator::internal::builder::Receivers;
use stormglass_simulator::internal::strategy::{Baseline, Learner, Profile, Strategy};
use stormglass_simulator::internal::{
    Act, AnyHooks, Hooks, KeptRuns, LastRequests, Names, Pacing, ProgramInfo, Sharing, Witness,
};
use stormglass_simulator::{Checker, Cluster, Failure, LoggedRequest, Scenario, Violation, World};

use crate::groups::nodes_of;
use crate::program::Shared;
use crate::{Program, Programs, must_end};

/// Difference between the clocks of successive nodes. It also shows in whole microseconds.
const CLOCK_LEAD: Duration = Duration::from_nanos(1_001);

impl<Q, A, C> AnyHooks for Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    stormglass_simulator::hook_methods!();

    fn seeds_per_start(&self) -> u32 {
        let seeds = self
            .servers
            .seeds_per_start
            .unwrap_or_else(|| self.usual_sharing(self.start_facts().calls));
        if Scenario::warm_up(self).is_zero() { 1 } else { seeds.max(1) }
    }

    fn strategy(&self) -> Option<&Strategy> {
        Some(self.servers.derived.strategy.get_or_init(|| self.new_strategy()))
    }

    fn profile(&self) -> Option<&Profile> {
        self.strategy()?.learns.then(|| self.servers.derived.profile.get_or_init(|| self.learn()))
    }

    fn baseline(&self) -> Option<&Baseline> {
        self.servers.derived.baseline.get_or_init(|| self.make_baseline()).as_ref()
    }

    fn sharing(&self) -> Option<Sharing<'_>> {
        self.shared_state()
    }

    fn hash_of_sources(&self, ignored: &[&std::path::Path]) -> Option<String> {
        Some(self.system()?.key_of_contents(ignored)?.to_string())
    }

    fn kept_runs(&self, name: &str) -> Option<Box<dyn KeptRuns + '_>> {
        Some(Box::new(self.is_expensive().then(|| self.kept(name))??))
    }

    fn is_expensive(&self) -> bool {
        self.unprepared().is_none()
            && self.has_expensive_start(self.start_facts().calls)
            && self.has_executables()
    }

    fn explains(&self, property: &str) -> bool {
        self.driver.as_ref().is_some_and(|it| it.explains(property))
    }

    fn measurements(&self) -> Option<String> {
        if self.has_acts() {
            return self.servers.outline.clone();
        }
        let prepared =
            self.servers.prepared.get()?.as_ref().ok().filter(|_| self.has_executables())?;
        prepared
            .measurements(self.setup.name.to_owned(), self.servers.derived.profile.get().cloned())
            .encoded()
    }

    /// Restarts, the ends of pauses, healed links and broadcasts all wake several nodes at once. Programs that seed
    /// their timeouts from equal clocks would then stay in lockstep. No lead exceeds the latency of a packet.
    fn clock_lead(&self, node: NodeId) -> Duration {
        let most = self.setup.settings.latency / *self.nodes().end();
        most.clamp(Duration::from_nanos(1), CLOCK_LEAD) * node.0
    }

    /// A manifest aims its outages at timeouts by its profile. A node that must end has its time counted from the start.
    /// Without clients and properties, the nodes check themselves, and they cannot learn when the faults have ended.
    fn has_long_outages(&self) -> bool {
        let has_end = self.ending_nodes().next().is_some();
        let is_observed = self.client.is_some() || !self.checks.properties.is_empty();
        self.driver.is_none() && !self.servers.waits_out_outages && !has_end && is_observed
    }

    fn times_work(&self) -> bool {
        let (knobs, rules) = (self.usual_knobs(), &self.servers.common.rules);
        nodes_of(&self.servers.groups).any(|(group, node)| {
            group.programs(node, &knobs).iter().any(|program| program.times_work(node, rules))
        })
    }

    #[inline]
    fn has_acts(&self) -> bool {
        self.servers.directed.is_some()
    }

    fn affordable_seeds(&self) -> Option<u64> {
        self.servers.directed?.affordable_seeds
    }

    fn node_names(&self) -> Names {
        let nodes = nodes_of(&self.servers.groups);
        let hosts = nodes.map(|(_, node)| node.is_named().then(|| node.name()));
        let clients = match self.workload.receivers {
            Receivers::After { servers, clients } => servers..servers + clients,
            _ => self.setup.nodes..self.setup.nodes,
        };
        Names::of_programs(
            hosts.collect(),
            clients,
            self.driver.as_ref().and_then(|it| it.first_operator()),
        )
    }
}

impl<Q, A, C> Hooks<Self> for Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn learner(&self) -> Option<Box<dyn Learner<Self> + '_>> {
        self.strategy()?.learns.then(|| Box::new(self.observer(None)) as _)
    }

    fn witness(&self, questions: &str) -> Option<Box<dyn Witness<Program<Q, A>> + '_>> {
        let prepared = self.servers.prepared.get()?.as_ref().ok()?;
        self.driver.as_ref()?.witness(questions, prepared.studied.as_deref()?)
    }

    fn program_info(&self) -> Option<ProgramInfo<Program<Q, A>>> {
        Some(crate::inspection::program_info(self.driver.is_some()))
    }

    #[inline]
    fn pacing(&self) -> Option<&dyn Pacing<Program<Q, A>, C>> {
        self.driver.as_ref()?.pacing()
    }

    #[inline]
    fn next_act(&self, cluster: &Cluster<Program<Q, A>>) -> Option<Act> {
        self.servers.directed.and_then(|_| cluster.common::<Shared>().board.next_act())
    }

    fn known_defect(
        &self,
        ghost: &C,
        cluster: &Cluster<Program<Q, A>>,
        failure: &Failure,
    ) -> Option<&str> {
        self.driver.as_ref()?.known_defect(ghost, cluster, failure)
    }

    fn meet_defect(
        &self,
        ghost: &mut C,
        cluster: &Cluster<Program<Q, A>>,
        failure: &Failure,
    ) -> Option<Duration> {
        // The run would continue with a second start of that node.
        if cluster.live().any(|(_, program)| program.has_failed_before_its_end()) {
            return None;
        }
        self.driver.as_ref()?.meet_defect(ghost, cluster, failure)
    }

    fn take_abandoned(&self, cluster: &Cluster<Program<Q, A>>, node: NodeId) -> Option<RequestId> {
        cluster.get(node)?.desk.abandoned.borrow_mut().pop()
    }

    fn last_requests(&self) -> Option<&dyn LastRequests<Program<Q, A>, C>> {
        self.has_last().then_some(self)
    }

    fn await_programs(
        &self,
        world: &World<'_, Self>,
    ) -> Result<Option<Time>, (&'static str, Box<Violation>)> {
        self.await_ending_nodes(world).map_err(|violation| (must_end::IN_TIME, violation.into()))
    }
}
