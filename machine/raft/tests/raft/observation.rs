//! All observations are reported.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use stormglass_machine::NodeId;
use stormglass_raft::{
    ConfigurationChange, Level, Observation, Observer, Options, Raft, Request, Role,
};

use super::cluster::Cluster;
use super::group::options;
use super::list::Observed;

/// Counts observations by name. All clones share the counts.
#[derive(Clone, Debug)]
struct Counter {
    level: Level,
    counts: Rc<RefCell<BTreeMap<String, (Level, u64)>>>,
}

impl Default for Counter {
    fn default() -> Self {
        Counter { level: Level::Trace, counts: Rc::default() }
    }
}

impl Observer<u64> for Counter {
    fn min_level(&self) -> Level {
        self.level
    }

    fn observe(&mut self, _node: NodeId, observation: &Observation<'_, u64>) {
        let text = format!("{observation:?}");
        let name = text.split([' ', '{']).next().unwrap_or_default().to_owned();
        let mut counts = self.counts.borrow_mut();
        counts.entry(name).or_insert((observation.level(), 0)).1 += 1;
    }
}

type Counts = BTreeMap<String, (Level, u64)>;

fn leader(cluster: &Cluster<Raft<Observed<Counter>>>) -> usize {
    let leaders = cluster.live().filter(|(_, raft)| raft.role() == Role::Leader);
    let latest = leaders.max_by_key(|(_, raft)| raft.current_term());
    latest.expect("one leads").0
}

/// Isolates a leader with uncommitted entries, elects another one that takes snapshots, and
/// reconnects all nodes.
fn eventful_life(level: Level) -> Counts {
    let counter = Counter { level, ..Counter::default() };
    let counts = counter.counts.clone();
    let mut cluster = Cluster::new(3, 1, move |node| {
        let options = Options { snapshot_threshold: 10, ..options(node as u32, 3) };
        Raft::new(options, Observed::default()).with_observer(counter.clone())
    });
    cluster.run(1_000);
    let old = leader(&cluster);
    cluster.cut_off(old);
    cluster.ask(old, Request::ClientCommand { command: 1, session: None });
    cluster.run(1_000);
    let new = leader(&cluster);
    for command in 0..3 {
        cluster.ask(new, Request::ClientCommand { command, session: None });
    }
    cluster.cut.clear();
    cluster.run(1_000);
    cluster.cut_off(old);
    let change = ConfigurationChange::AddLearner(NodeId(7));
    cluster.ask(new, Request::ConfigChange(change));
    for command in 0..30 {
        cluster.ask(new, Request::ClientCommand { command, session: None });
    }
    cluster.ask(new, Request::Read(()));
    cluster.run(1_000);
    cluster.cut.clear();
    cluster.run(1_000);
    drop(cluster);
    Rc::try_unwrap(counts).expect("all observers are gone").into_inner()
}

#[test]
fn the_finest_level_reports_all_observations() {
    let counts = eventful_life(Level::Trace);
    let mut all = Observation::<u64>::ALL.to_vec();
    all.sort_unstable();
    let counts: Vec<_> = counts.iter().map(|(name, (level, _))| (name.as_str(), *level)).collect();
    assert_eq!(counts, all);
}

#[test]
fn observations_above_the_level_are_not_reported() {
    for level in [Level::None, Level::Essential, Level::Info, Level::Debug] {
        let counts = eventful_life(level);
        assert!(counts.values().all(|(observed_at, _)| *observed_at <= level));
        assert_eq!(counts.is_empty(), level == Level::None);
    }
}
