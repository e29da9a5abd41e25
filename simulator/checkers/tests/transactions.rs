//! A store on one node, which interleaves the steps of transactions and validates them at the commit.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_campaign::shrink;
use stormglass_checkers::Level::{self, *};
use stormglass_checkers::{Data, Step, TransactionalStore, Transactions};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, RequestId};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, Plain, Reply, World};

use crate::assert_only_finds;

#[derive(Clone, Copy, PartialEq)]
pub enum Bug {
    None,
    /// Each write takes effect at once, without a lock.
    DirtyWrites,
    /// The store commits before it validates.
    LateValidation,
    /// A transaction does not see its own writes.
    HiddenOwnWrites,
    /// A transaction also sees its later writes.
    EarlyOwnWrites,
    /// The store responds before the commit is on disk.
    Hasty,
    /// A restart applies each commit twice.
    ReplaysTwice,
    /// A restart damages the values.
    Damages,
    /// A transaction without writes misses the last commit but one.
    Forks,
    /// After a restart, the store does not answer.
    Silent,
}

pub struct Database {
    level: Level,
    bug: Bug,
    /// The writes of each commit.
    commits: Vec<Vec<Step>>,
    open: Vec<Open>,
    restarted: bool,
}

struct Open {
    id: RequestId,
    steps: Vec<Step>,
    /// For each finished step, the number of commits that it has seen.
    seen: Vec<usize>,
    snapshot: usize,
    reads: Vec<Vec<u64>>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
pub struct Transaction(pub Vec<Step>);

#[derive(Clone, Hash, Debug)]
pub enum Response {
    Committed(Vec<Vec<u64>>),
    Aborted,
}

const STEP: Duration = Duration::from_millis(10);

fn writes(steps: &[Step]) -> impl Iterator<Item = &Step> {
    steps.iter().filter(|step| step.value().is_some())
}

impl Database {
    pub fn new(level: Level, bug: Bug) -> Self {
        Database { level, bug, commits: Vec::new(), open: Vec::new(), restarted: false }
    }

    fn begin(&mut self, id: RequestId, steps: Vec<Step>) {
        let is_stale = self.level == Serializable && writes(&steps).count() == 0;
        let snapshot = self.commits.len().saturating_sub(usize::from(is_stale));
        self.open.push(Open { id, steps, seen: Vec::new(), snapshot, reads: Vec::new() });
    }

    fn advance(&mut self, open: &mut Open, env: &mut Env<'_, Self>) {
        let is_weak = matches!(self.level, ReadUncommitted | ReadCommitted);
        let seen = if is_weak { self.commits.len() } else { open.snapshot };
        match open.steps[open.seen.len()] {
            Step::Read(key) => open.reads.push(self.read(open, seen, key)),
            write if self.bug == Bug::DirtyWrites => self.commit(vec![write], env),
            _ => {}
        }
        open.seen.push(seen);
    }

    fn read(&self, open: &Open, seen: usize, key: u64) -> Vec<u64> {
        let mut visible: Vec<&[Step]> = self.commits[..seen].iter().map(Vec::as_slice).collect();
        if self.bug == Bug::Forks && writes(&open.steps).count() == 0 && seen > 1 {
            let last: Vec<_> = visible[seen - 1].iter().map(Step::key).collect();
            if visible[seen - 2].iter().all(|step| !last.contains(&step.key())) {
                visible.remove(seen - 2);
            }
        }
        if self.level == ReadUncommitted && self.bug != Bug::DirtyWrites {
            visible.extend(self.open.iter().map(|other| &other.steps[..other.seen.len()]));
        }
        match self.bug {
            Bug::HiddenOwnWrites | Bug::DirtyWrites => {}
            Bug::EarlyOwnWrites => visible.push(&open.steps),
            _ => visible.push(&open.steps[..open.seen.len()]),
        }
        let mut values = Vec::new();
        for step in visible.into_iter().flatten().filter(|step| *step.key() == key) {
            if let Step::Write(..) = step {
                values.clear();
            }
            values.extend(step.value());
        }
        values
    }

    fn finish(&mut self, open: Open, env: &mut Env<'_, Self>) {
        let written: Vec<Step> = writes(&open.steps).copied().collect();
        let checks_reads = matches!(self.level, Serializable | StrictSerializable);
        let conflicts = |(step, &seen): (&Step, &usize)| {
            (checks_reads || step.value().is_some())
                && self.commits[seen..].iter().flatten().any(|write| write.key() == step.key())
        };
        let may_abort = !written.is_empty() && self.bug != Bug::DirtyWrites;
        let aborts = may_abort && open.steps.iter().zip(&open.seen).any(conflicts);
        if may_abort && (!aborts || self.bug == Bug::LateValidation) {
            self.commit(written, env);
        }
        let response = if aborts { Response::Aborted } else { Response::Committed(open.reads) };
        env.respond(open.id, response);
    }

    fn commit(&mut self, writes: Vec<Step>, env: &mut Env<'_, Self>) {
        self.commits.push(writes.clone());
        if self.bug == Bug::Hasty { env.write(writes) } else { env.persist(writes) }
    }
}

impl Machine for Database {
    type Message = ();
    type Request = Transaction;
    type Response = Response;
    type Timer = ();
    type Record = Vec<Step>;

    fn restore(&mut self, mut writes: Vec<Step>) {
        self.restarted = true;
        match self.bug {
            Bug::ReplaysTwice => self.commits.push(writes.clone()),
            Bug::Damages => writes = vec![Step::Append(0, writes[0].value().map_or(0, |it| !it))],
            _ => {}
        }
        self.commits.push(writes);
    }

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { .. } if self.bug == Bug::Silent && self.restarted => return,
            Input::Request { id, request: Transaction(steps) } => {
                self.begin(id, steps);
                if self.open.len() > 1 {
                    return;
                }
            }
            Input::Timer(()) => {
                for _ in 0..self.open.len() {
                    let mut open = self.open.remove(0);
                    if open.seen.len() == open.steps.len() {
                        self.finish(open, env);
                    } else {
                        self.advance(&mut open, env);
                        self.open.push(open);
                    }
                }
            }
            Input::Start | Input::Message { .. } => {}
        }
        if !self.open.is_empty() {
            env.set_timer((), STEP);
        }
    }
}

impl TransactionalStore for Database {
    fn request(steps: Vec<Step>) -> Transaction {
        Transaction(steps)
    }

    fn steps(Transaction(steps): &Transaction) -> Option<Vec<Step>> {
        Some(steps.clone())
    }

    fn reply(response: &Response) -> Reply {
        match response {
            Response::Committed(_) => Reply::Done,
            Response::Aborted => Reply::Failed,
        }
    }

    fn reads(response: &Response) -> Vec<Vec<u64>> {
        if let Response::Committed(reads) = response { reads.clone() } else { Vec::new() }
    }
}

type Create = fn(NodeId) -> Database;

const CORRECT: [(Level, Create); 5] = [
    (ReadUncommitted, |_| Database::new(ReadUncommitted, Bug::None)),
    (ReadCommitted, |_| Database::new(ReadCommitted, Bug::None)),
    (SnapshotIsolation, |_| Database::new(SnapshotIsolation, Bug::None)),
    (Serializable, |_| Database::new(Serializable, Bug::None)),
    (StrictSerializable, |_| Database::new(StrictSerializable, Bug::None)),
];

fn lists(create: Create, level: Level) -> Plain<Database, Transactions> {
    Transactions::scenario("database", 1, create, level)
}

fn registers(create: Create, level: Level) -> Plain<Database, Transactions> {
    lists(create, level).ask_numbered(40, |number, rng| {
        Transaction(Transactions::draw(Data::Registers, number, 40, rng))
    })
}

/// The causes of the failures of 300 seeds, in alphabetical order.
fn causes(scenario: &Plain<Database, Transactions>) -> Vec<String> {
    let mut world = World::new(scenario);
    let failures = (0..300).filter_map(|seed| world.search(seed).failure);
    let causes = failures.map(|failure| {
        assert_eq!(failure.property, Transactions::ISOLATED, "{failure:?}");
        failure.violation.cause
    });
    causes.collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
#[ignore = "slow"]
fn correct_stores_pass_at_their_level() {
    for (level, create) in CORRECT {
        assert_eq!(causes(&lists(create, level)), [""; 0], "lists at {level}");
        assert_eq!(causes(&registers(create, level)), [""; 0], "registers at {level}");
    }
}

#[test]
#[ignore = "slow"]
fn stores_show_the_anomalies_of_their_level_at_the_next() {
    let expected: [&[&str]; 4] = [
        &["G1a", "G1b", "G1c", "incompatible-order"],
        &["G-single", "lost-update", "non-repeatable-read"],
        &["G2-item"],
        &["G-single-realtime"],
    ];
    for (pair, expected) in CORRECT.windows(2).zip(expected) {
        let ((_, create), (level, _)) = (pair[0], pair[1]);
        assert_eq!(causes(&lists(create, level)), expected, "lists at {level}");
        assert!(!causes(&registers(create, level)).is_empty(), "registers at {level}");
    }
}

#[test]
#[ignore = "slow"]
fn only_the_property_of_progress_finds_a_silent_store() {
    let silent = lists(|_| Database::new(Serializable, Bug::Silent), Serializable);
    assert_only_finds(Transactions::PROGRESS, &silent);
}

#[test]
fn a_workload_that_repeats_values_does_not_pass() {
    let repeating =
        lists(CORRECT[3].1, Serializable).ask(2, |_| Transaction(vec![Step::Append(0, 1)]));
    assert_eq!(causes(&repeating), ["wrong workload"]);
}

#[test]
fn write_skew_shrinks_to_two_transactions_of_two_steps() {
    let scenario = lists(|_| Database::new(SnapshotIsolation, Bug::None), Serializable);
    let mut world = World::new(&scenario);
    let seed = (0..300).find(|&seed| world.search(seed).failure.is_some()).expect("a seed fails");
    let deviations = world.record(seed).deviations;
    let shrunk = shrink(&scenario, seed, deviations, Budget::new(2_000)).expect("it fails");
    let steps = shrunk.log.deviations.iter().map(|deviation| match deviation {
        Deviation::Request { request: Transaction(steps), .. } => steps.len(),
        other => panic!("write skew needs no {other:?}"),
    });
    assert_eq!(steps.collect::<Vec<_>>(), [2, 2]);
}
