//! Fifty groups on the same nodes, which share disks, heartbeat timers and messages.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_history::Bounds;
use stormglass_machine::{NodeId, Rng};
use stormglass_raft::{
    Bug, GroupId, MultiRaft, MultiRequest, Options, Request, Response, UnknownGroup,
};
use stormglass_simulator::{
    Asked, Clients, Cluster, Event, Facts, Faults, MachineInfo, Property, Reply, Scenario,
    Settings, Verdict, World,
};

use super::ghost::Ghost;
use super::host::Host as _;
use super::judge::sharing;
use super::properties::{self, name};
use super::store::{Answer, Command, HUGE_KEY, LARGE_KEY, Query, Store};
use super::workload::{self, Workload};
use super::{counters, description, model, plan, recovery};

/// Number of groups.
const GROUPS: u64 = 50;
/// Longer than usual, since each heartbeat is sent for all groups.
const HEARTBEAT: Duration = Duration::from_millis(100);

type Machine = MultiRaft<Store>;
type Ask = MultiRequest<Command, Query>;
type Told = Result<Response<Answer>, UnknownGroup>;

/// Fifty groups on three to five nodes.
#[derive(Default)]
pub struct Many {
    bug: Option<Bug>,
}

impl Many {
    /// Name of the scenario.
    pub const NAME: &'static str = "raft-many-groups";
    /// One sentence about the scenario.
    pub const ABOUT: &'static str =
        "Fifty Raft groups share their nodes without affecting each other.";
    /// The bugs that are detected in this scenario.
    pub const BUGS: &'static [Bug] = &[Bug::GroupsMixedUp];

    /// Plants a bug, or none.
    #[must_use]
    pub fn with_bug(self, bug: Option<Bug>) -> Self {
        Many { bug }
    }
}

fn linearizable(world: &World<'_, Many>) -> Verdict {
    let operation = |request: &Ask| model::operation(request.group.0, &request.request);
    let result = |_: &Ask, response: &Told| match response {
        Ok(response) => model::result(response),
        Err(UnknownGroup) => unreachable!("what is done was done by a group"),
    };
    world.linearizable(&model::Shelf, Bounds::default(), operation, result)
}

fn describe(machine: &Machine) -> String {
    description::describe_groups(machine.groups().map(|(group, raft)| (group.0, raft)))
}

fn simpler(request: &Ask) -> Vec<Ask> {
    let of_one = workload::simpler(&request.request).into_iter();
    of_one.map(|simpler| MultiRequest { group: request.group, request: simpler }).collect()
}

impl Scenario for Many {
    type Machine = Machine;
    type Ghost = Ghost;

    fn name(&self) -> &str {
        Many::NAME
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        3..=5
    }

    fn machine(&self, node: NodeId, count: u32) -> Machine {
        let options = Options {
            heartbeat_interval: HEARTBEAT,
            // Images of all groups are written only after a snapshot.
            snapshot_threshold: 2 + 2 * u64::from(node.0),
            ..Options::new(node, (0..count).map(NodeId).collect())
        };
        let options = match self.bug {
            Some(bug) => options.with_bug(bug),
            None => options,
        };
        // The order of the groups must not matter.
        let groups =
            (0..GROUPS).rev().map(|group| (GroupId(group), options.clone(), Store::default()));
        MultiRaft::new(groups)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut all = properties::of_neighbours();
        all.extend(properties::all());
        all.extend(properties::of_clocks());
        all.push(Property::finally(name::LINEARIZABLE, linearizable));
        all.push(Property::sometimes(
            "a node leads some groups and follows in others",
            |world, node| {
                let machine: &Machine = world.machine(node);
                let leads =
                    machine.groups().filter(|(_, raft)| raft.current_leader() == Some(node));
                (1..GROUPS as usize).contains(&leads.count())
            },
        ));
        all.push(Property::sometimes("groups share a message", |world, _| {
            world.ghost().tally().shared_appends > 0
        }));
        all
    }

    fn settings(&self) -> Settings {
        let storm = plan::FAULT_PHASE / 2;
        Settings { storm, faults: Faults::ALL, ..plan::settings() }
    }

    fn requests(&self, count: u32, dice: &mut Rng, asked: &mut Vec<Asked<Ask>>) {
        let mut of_one = Vec::new();
        Workload::new(count, dice, &mut of_one, plan::REQUESTS_END / 2).operations(6);
        // All clients are known in each group, since each client first opens its sessions.
        let has_large_commands = dice.below(2) == 0;
        asked.extend(of_one.into_iter().map(|Asked { client, at, node, mut request }| {
            let is_unknown = dice.below(32) == 0;
            let group = GroupId(if is_unknown { GROUPS } else { dice.below(4) * (GROUPS - 1) / 3 });
            if let Request::ClientCommand { command: Command::Append { key, .. }, .. } =
                &mut request
                && has_large_commands
            {
                *key = [LARGE_KEY, HUGE_KEY][dice.below(2) as usize];
            }
            Asked { client, at, node, request: MultiRequest { group, request } }
        }));
    }

    fn clients(&self) -> Option<Clients<Machine>> {
        let reply = |_: &Ask, response: &Told| match response {
            Ok(response) => workload::reply(response),
            Err(UnknownGroup) => Reply::Failed,
        };
        let repeat = |request: &Ask| workload::repeat(&request.request);
        let stamp = |attempt, request: &Ask| MultiRequest {
            group: request.group,
            request: workload::stamp(attempt, &request.request),
        };
        Some(workload::clients(reply, repeat, stamp).timeout(plan::PATIENCE))
    }

    fn machine_info(&self) -> MachineInfo<Self> {
        MachineInfo { describe, simpler, ..MachineInfo::cloned() }
    }

    #[inline(always)]
    fn observe(&self, ghost: &mut Ghost, cluster: &Cluster<Machine>, event: Event<'_, Machine>) {
        ghost.observe(cluster, event);
        sharing::observe(ghost, cluster, event);
    }

    fn has_findings(&self, ghost: &Ghost) -> bool {
        !ghost.findings().is_empty()
    }

    fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
        counters::count(world, facts);
        let led = world.live().map(|(node, machine)| {
            let leads = |group: &usize| machine.raft(*group).current_leader() == Some(node);
            (0..GROUPS as usize).filter(leads).count() as u64
        });
        facts.highest("most groups led by one node", led.max().unwrap_or(0));
    }

    fn core(&self, count: u32) -> Option<u32> {
        Some(count / 2 + 1)
    }

    fn recoverable(&self, world: &World<'_, Self>) -> bool {
        recovery::is_possible(world)
    }

    fn settled(&self, world: &World<'_, Self>) -> bool {
        !world.ghost().owes_answers()
    }

    fn planted(&self) -> Option<&str> {
        self.bug.map(Bug::name)
    }
}
