use std::time::Duration;

use stormglass_machine::{Machine, NodeId};
use stormglass_simulator::{
    Checker, Cluster, Event, Findings, Holds, LoggedRequest, Plain, Property, Reply, Scenario,
    Verdict, ensure,
};

use crate::numbers::Numbers;
use crate::operations::{CLIENTS, Operations, patient};
use crate::settled::{Settled, slot};

/// A node of a replicated log: a consensus algorithm, or a service that is built on one.
///
/// Clients propose the numbers from 1 on. They retry, so the log may contain a number twice.
pub trait ReplicatedLog: Machine<Request: LoggedRequest> {
    /// Time after the faults within which all operations complete and all logs are equal.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// The term in which this node leads. `None` if it does not lead, or if the algorithm has no
    /// leaders.
    fn leads(&self) -> Option<u64>;

    /// Number of entries that this node knows to be decided, including compacted ones.
    fn decided(&self) -> u64;

    /// The decided entry at a position from 0. Called for new entries only, and for all of them after
    /// a restart and after the faults.
    fn entry(&self, position: u64) -> Entry;

    /// The request to append a number.
    fn propose(number: u64) -> Self::Request;

    /// The number in such a request. `None` for other requests.
    fn proposed(request: &Self::Request) -> Option<u64>;

    /// The meaning of a response: [`Reply::Done`] if the number is decided.
    fn reply(response: &Self::Response) -> Reply;
}

/// A decided entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// A number that a client has proposed.
    Proposal(u64),
    /// An entry of the algorithm, such as the first of a term, with anything that identifies it.
    Internal(u64),
    /// The node has compacted the entry.
    Compacted,
}

/// The checker of a [`ReplicatedLog`].
///
/// To follow a node into a snapshot, replicate a state machine that keeps its commands as a list, and
/// read the entries from the list.
#[derive(Clone, Debug, Default)]
pub struct Log {
    settled: Settled,
    operations: Operations,
    /// Number of checked entries of each node.
    checked: Vec<u64>,
    decided: Vec<Entry>,
    /// The leader of each term.
    leaders: Vec<(u64, NodeId)>,
    numbers: Numbers,
    findings: Findings<&'static str>,
}

impl Log {
    /// No term has two leaders.
    pub const ONE_LEADER: &'static str = "one leader per term";
    /// No two nodes have decided different entries at the same position.
    pub const EQUAL: &'static str = "decided logs are equal";
    /// The decided log of a process never gets shorter.
    pub const KEPT: &'static str = "decisions are final";
    /// Each decided number was proposed.
    pub const PROPOSED: &'static str = "only proposals are decided";
    /// Each acknowledged number is decided in the end.
    pub const ACKNOWLEDGED: &'static str = "acknowledged proposals are decided";
    /// After the faults, all proposals are decided in time.
    pub const PROGRESS: &'static str = "proposals are decided after the faults";
    /// After the faults, all nodes learn all decisions in time.
    pub const CAUGHT_UP: &'static str = "all nodes learn all decisions";

    /// Creates a scenario: clients propose 20 numbers during the faults and 5 after them.
    pub fn scenario<M: ReplicatedLog>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Log> {
        Plain::checked(name, nodes, machine)
            .ask_numbered(20, |number, _| M::propose(number))
            .ask_later(5)
            .clients(CLIENTS, patient(|_, response| M::reply(response)))
            .describe(|node| match node.leads() {
                Some(term) => format!("decided {}, leads term {term}", node.decided()),
                None => format!("decided {}", node.decided()),
            })
    }

    /// Checks the state that a node has published.
    fn check<M: ReplicatedLog>(&mut self, node: NodeId, machine: &M) {
        if let Some(term) = machine.leads() {
            self.leads(node, term);
        }
        let (checked, decided) = (slot(&mut self.checked, node), machine.decided());
        let known = std::mem::replace(checked, decided);
        if decided != known {
            self.compare(node, machine, known);
        }
    }

    fn leads(&mut self, node: NodeId, term: u64) {
        match self.leaders.iter().rev().find(|(known, _)| *known == term) {
            Some((_, leader)) => self.findings.expect(Log::ONE_LEADER, *leader == node, || {
                format!("nodes {leader} and {node} lead term {term}")
            }),
            None => self.leaders.push((term, node)),
        }
    }

    /// Compares the entries of a node from a position on.
    fn compare<M: ReplicatedLog>(&mut self, node: NodeId, machine: &M, known: u64) {
        let decided = machine.decided();
        self.findings.expect(Log::KEPT, decided >= known, || {
            format!("node {node} had decided {known} entries, and now {decided}")
        });
        for position in known..decided {
            let entry = machine.entry(position);
            if self.decided.len() as u64 <= position {
                self.decided.resize(position as usize + 1, Entry::Compacted);
            }
            let known = &mut self.decided[position as usize];
            match (*known, entry) {
                (_, Entry::Compacted) => {}
                (Entry::Compacted, _) => {
                    *known = entry;
                    let Entry::Proposal(number) = entry else { continue };
                    let proposed = self.numbers.has(number);
                    self.findings.expect(Log::PROPOSED, proposed, || {
                        format!("node {node} has decided {number}, which nobody has proposed")
                    });
                }
                (known, _) => self.findings.expect(Log::EQUAL, known == entry, || {
                    format!("node {node} has decided {entry:?} at {position}, others {known:?}")
                }),
            }
        }
    }

    fn is_acknowledged_truly(&self) -> Verdict {
        let is_decided = |number: &u64| self.decided.contains(&Entry::Proposal(*number));
        // A compacted entry may be any number.
        let is_known = !self.decided.contains(&Entry::Compacted);
        match self.numbers.acknowledged.iter().find(|number| !is_decided(number)) {
            Some(number) if is_known => {
                Err(format!("{number} was acknowledged, and is not in the log").into())
            }
            _ => Ok(()),
        }
    }
}

impl<M: ReplicatedLog> Checker<M> for Log {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        if let Some((node, machine)) = self.settled.published(cluster, &event) {
            self.check(node, machine);
        }
        match event {
            Event::Started { node } => *slot(&mut self.checked, node) = 0,
            Event::Healed => {
                for (node, machine) in cluster.live() {
                    if !cluster.is_held(node) {
                        self.compare(node, machine, 0);
                    }
                }
            }
            _ => {}
        }
        self.numbers.observe(&event, M::proposed, |response| M::reply(response) == Reply::Done);
        self.operations.observe(cluster, &event);
    }

    fn has_findings(&self) -> bool {
        !self.findings.is_empty()
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        let mut all = always!(Log: ONE_LEADER, EQUAL, KEPT, PROPOSED);
        all.extend([
            Property::<S>::finally(Log::ACKNOWLEDGED, |world| {
                let log: &Log = world.ghost().checker();
                log.is_acknowledged_truly()
            }),
            progress!(Log),
            Property::<S>::eventually(Log::CAUGHT_UP, M::RECOVERY, |world| {
                let log: &Log = world.ghost().checker();
                let all = log.decided.len() as u64;
                world.core().try_for_each(|node| {
                    let decided = world.get(node).map_or(all, |machine: &M| machine.decided());
                    ensure(decided == all, || {
                        format!("node {node} has decided {decided} of {all} entries")
                    })
                })
            })
            .stays(),
        ]);
        all
    }
}
