//! The methods that only the scenarios of Stormglass itself have, above all those of programs.

use std::path::Path;
use std::time::Duration;

use stormglass_machine::{Machine, NodeId, RequestId, Rng, Time};

use super::isolation::Sharing;
use super::names::Names;
use super::program_info::ProgramInfo;
use crate::strategy::{Baseline, Learner, Profile, Strategy};
use crate::world::acts::Act;
use crate::world::clients::last::LastRequests;
use crate::world::pacing::Pacing;
use crate::{Cluster, Failure, Scenario, Violation, Watch, World};

/// The hooks of a scenario that do not depend on the type of its machine.
pub trait AnyHooks {
    /// Number of successive seeds that have the same warm-up: the same knobs, wrong clocks and random numbers of
    /// nodes. Only for a cluster of one size.
    fn seeds_per_start(&self) -> u32 {
        1
    }

    /// The rules for the seeds of programs.
    fn strategy(&self) -> Option<&Strategy> {
        None
    }

    /// The behaviour without faults, if its strategy learns that. The first call makes a run.
    fn profile(&self) -> Option<&Profile> {
        None
    }

    /// The result of its fault-free run, if a campaign checks that first. The first call makes the run, and learns the
    /// profile from it.
    fn baseline(&self) -> Option<&Baseline> {
        None
    }

    /// Its state, if several processes can continue from one start of it.
    fn sharing(&self) -> Option<Sharing<'_>> {
        None
    }

    /// A hash of the real files and the environment of its programs, without the `ignored` folders. It reads all these
    /// files. `None` if they are not known.
    fn hash_of_sources(&self, _ignored: &[&Path]) -> Option<String> {
        None
    }

    /// The place in the cache for the results of the searchers' runs that have this name, if it has one.
    fn kept_runs(&self, _name: &str) -> Option<Box<dyn KeptRuns + '_>> {
        None
    }

    /// True if a run takes about a second or more, so that a campaign must make few. It depends on no clock.
    fn is_expensive(&self) -> bool {
        false
    }

    /// True if its [`Witness`] explains a violation of this property, so that the failure needs no proven summary and no page.
    fn explains(&self, _property: &str) -> bool {
        false
    }

    /// The results of its trial runs so far. A worker finds them in its [environment](crate::internal::measurements), and need not repeat them.
    fn measurements(&self) -> Option<String> {
        None
    }

    /// Time by which both clocks of a node are ahead in the fault-free run.
    fn clock_lead(&self, _node: NodeId) -> Duration {
        Duration::ZERO
    }

    /// True if the work of a node takes time, unless the run has the knob [of an older log](crate::Tuned::instant_work).
    fn times_work(&self) -> bool {
        false
    }

    /// True if its first node runs a test whose [acts](Hooks::next_act) start the other nodes.
    #[inline(always)]
    fn has_acts(&self) -> bool {
        false
    }

    /// The most seeds that a test runs, unless the user chooses them.
    fn affordable_seeds(&self) -> Option<u64> {
        None
    }

    /// The names of its nodes and clients.
    fn node_names(&self) -> Names {
        Names::default()
    }

    /// Number of the first nodes of a cluster of `count` that run the system. The others only send it requests.
    fn server_count(&self, count: u32) -> u32 {
        count
    }

    /// True if [aimed faults](crate::AIMED_FAULTS) need no switch.
    fn aims_by_default(&self) -> bool {
        false
    }

    /// True if [long outages](crate::LONG_OUTAGES) need no switch.
    fn has_long_outages(&self) -> bool {
        false
    }

    /// True if each request of the fault phase could as well have been drawn for any other time and node.
    fn has_movable_requests(&self) -> bool {
        false
    }

    /// True if a [`Generator`](crate::Generator) draws and simplifies the requests.
    fn has_generator(&self) -> bool {
        false
    }

    /// Draws the requests of a seed once more, to learn how they can be simplified.
    fn trace_requests(&self, _rng: &mut Rng) {}
}

/// Results that outlive their command. They are valid until one of their [sources](crate::execution::Observed::sources) changes.
pub trait KeptRuns {
    /// The results and their sources. Returns true with them if more findings are accepted now, so that a failure may pass.
    fn read(&self) -> Option<(String, Vec<String>, bool)>;

    /// The paths of their sources that are files, and have changed.
    fn changed_files(&self) -> Vec<String>;

    /// Replaces them.
    fn write(&self, results: &str, sources: &mut dyn Iterator<Item = &String>);
}

/// A watch that the scenario itself provides. Its questions and its account are text, since they cross processes.
pub trait Witness<M: Machine>: Watch<M> {
    /// Its account of the run, which has ended.
    fn account(&mut self, cluster: &Cluster<M>) -> String;
}

/// All hooks of a scenario.
pub trait Hooks<S: Scenario>: AnyHooks {
    /// Makes that run in a given world.
    fn learner(&self) -> Option<Box<dyn Learner<S> + '_>> {
        None
    }

    /// The watch that answers these questions about a run. It may begin after the warm-up.
    fn witness(&self, _questions: &str) -> Option<Box<dyn Witness<S::Machine> + '_>> {
        None
    }

    /// Access to its machines, if they run programs.
    fn program_info(&self) -> Option<ProgramInfo<S::Machine>> {
        None
    }

    /// The rules by which its requests wait and its faults pause, if it has any.
    #[inline(always)]
    fn pacing(&self) -> Option<&dyn Pacing<S::Machine, S::Ghost>> {
        None
    }

    /// The next act for which a step has asked.
    #[inline(always)]
    fn next_act(&self, _cluster: &Cluster<S::Machine>) -> Option<Act> {
        None
    }

    /// The name of the [known defect](crate::Violation::known) that explains the failure of a run, if there is one.
    fn known_defect(
        &self,
        _ghost: &S::Ghost,
        _cluster: &Cluster<S::Machine>,
        _failure: &Failure,
    ) -> Option<&str> {
        None
    }

    /// Notes a failure that a known defect explains. If the run can continue, returns the time for which the node stays
    /// down whose process has failed.
    fn meet_defect(
        &self,
        _ghost: &mut S::Ghost,
        _cluster: &Cluster<S::Machine>,
        _failure: &Failure,
    ) -> Option<Duration> {
        None
    }

    /// Removes the next request that a node has given up without an answer.
    fn take_abandoned(&self, _cluster: &Cluster<S::Machine>, _node: NodeId) -> Option<RequestId> {
        None
    }

    /// The rules for its last requests, if they must succeed.
    fn last_requests(&self) -> Option<&dyn LastRequests<S::Machine, S::Ghost>> {
        None
    }

    /// The time at which to ask again, if the last requests and the end of the run must wait for a program to end.
    ///
    /// # Errors
    ///
    /// The violated property and its violation, if the program has had all its time.
    fn await_programs(
        &self,
        _world: &World<'_, S>,
    ) -> Result<Option<Time>, (&'static str, Box<Violation>)> {
        Ok(None)
    }
}

impl AnyHooks for () {}

impl<S: Scenario> Hooks<S> for () {}
