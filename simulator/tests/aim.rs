//! Aimed faults.

use std::ops::Range;

use allocation_counter::measure;
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::{
    AIMED_FAULTS, Clients, Deviation, Faults, Plain, Reply, Settings, World, ensure,
};

use crate::same_run::assert_same_run;
use crate::toy::{MS, SECOND, under};

const SEEDS: Range<u64> = 100..160;
const NODES: u32 = 5;

#[derive(Clone, Copy, Debug, Hash)]
struct Note {
    is_retransmitted: bool,
}

impl Kind for Note {
    fn kind(&self) -> &'static str {
        "Note"
    }

    fn is_retransmitted(&self) -> bool {
        self.is_retransmitted
    }
}

/// Writes two records for each request. Each second it changes its state, and sends a note to all nodes.
#[derive(Default)]
struct Pairs {
    is_retransmitted: bool,
    is_odd: bool,
    /// The last record is the first of its pair.
    is_open: bool,
    /// Number of pairs on the disk that lack their second record.
    halves: u32,
}

impl Machine for Pairs {
    type Message = Note;
    type Request = ();
    type Response = ();
    type Timer = ();
    /// True for the first of a pair.
    type Record = bool;

    fn restore(&mut self, is_first: bool) {
        self.halves += u32::from(self.is_open && is_first);
        self.is_open = is_first;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let note = Note { is_retransmitted: self.is_retransmitted };
        match input {
            Input::Start | Input::Timer(()) => {
                self.is_odd = !self.is_odd;
                (0..NODES).for_each(|node| env.send(NodeId(node), note));
                env.set_timer((), SECOND);
            }
            Input::Request { id, .. } => {
                [true, false].into_iter().for_each(|is_first| env.persist(is_first));
                env.respond(id, ());
            }
            Input::Message { .. } => {}
        }
    }

    fn state(&self) -> &'static str {
        if self.is_odd { "Odd" } else { "Even" }
    }
}

fn pairs(settings: Settings) -> Plain<Pairs> {
    Plain::new("pairs", NODES, |_| Pairs::default()).ask(20, |_| ()).settings(settings)
}

fn plans(scenario: &Plain<Pairs>, seeds: Range<u64>) -> Vec<Vec<Deviation<()>>> {
    let mut world = World::new(scenario);
    seeds.map(|seed| assert_same_run(&mut world, seed).deviations).collect()
}

#[test]
#[ignore = "slow"]
fn a_replay_repeats_the_run_of_an_aimed_seed() {
    let short = Settings { calm: SECOND, ..Settings::default() };
    let connected =
        Plain::new("pairs", NODES, |_| Pairs { is_retransmitted: true, ..Pairs::default() });
    let clients = Clients::new(|(), ()| Reply::Done);
    for scenario in [
        pairs(short.clone()),
        pairs(Settings { flush: 3 * MS, ..short.clone() }).clients(3, clients),
        connected.ask(20, |_| ()).settings(short),
    ] {
        let aimed = plans(&scenario, SEEDS);
        let unaimed = plans(&scenario.switch(AIMED_FAULTS.off()), SEEDS);
        let differ = aimed.iter().zip(&unaimed).filter(|(one, other)| one != other).count();
        assert!((20..50).contains(&differ), "{differ} of 60 seeds aim");
    }
}

#[test]
fn the_first_seeds_keep_their_runs() {
    let scenario = || pairs(Settings { calm: SECOND, ..Settings::default() });
    assert_eq!(plans(&scenario(), 80..100), plans(&scenario().switch(AIMED_FAULTS.off()), 80..100));
}

#[test]
fn only_aimed_crashes_split_three_pairs_of_records_on_one_node() {
    let failing = |switch| {
        let scenario = pairs(under(Faults { crash: true, ..Faults::NONE })).switch(switch);
        let scenario = scenario.always("few halves", |world, node| {
            ensure(world.machine(node).halves < 3, || "three pairs are split".to_owned())
        });
        let mut world = World::new(&scenario);
        (100..300).filter(|seed| world.search(*seed).failure.is_some()).count()
    };
    assert!(failing(AIMED_FAULTS.on()) >= 3);
    assert_eq!(failing(AIMED_FAULTS.off()), 0);
}

#[test]
fn aimed_faults_are_of_the_allowed_families() {
    let scenario = pairs(under(Faults { clog: true, ..Faults::NONE })).switch(AIMED_FAULTS.on());
    for deviation in plans(&scenario, SEEDS).concat() {
        assert!(
            matches!(deviation, Deviation::Clog(_) | Deviation::Request { .. }),
            "{deviation:?}"
        );
    }
}

#[test]
fn requests_move_only_to_earlier_times_and_keep_their_order() {
    let requests = |scenario: Plain<Pairs>| {
        let request = |deviation: &Deviation<()>| match *deviation {
            Deviation::Request { at, node, .. } => Some((at, node)),
            _ => None,
        };
        Vec::from_iter(
            plans(&scenario, SEEDS)
                .iter()
                .map(|plan| plan.iter().filter_map(request).collect::<Vec<_>>()),
        )
    };
    let scenario = |switch| pairs(under(Faults::NONE)).switch(switch);
    let (on, off) = (AIMED_FAULTS.on(), AIMED_FAULTS.off());
    let (moved, drawn) = (requests(scenario(on)), requests(scenario(off)));
    assert_ne!(moved, drawn);
    for (moved, drawn) in moved.iter().zip(&drawn) {
        assert!(moved.len() == drawn.len() && moved.is_sorted_by_key(|(at, _)| *at), "{moved:?}");
        assert!(moved.iter().zip(drawn).all(|(moved, drawn)| moved.0 <= drawn.0));
    }
    assert_eq!(requests(scenario(on).sticky()), requests(scenario(off).sticky()));
}

#[test]
fn aiming_allocates_nothing() {
    let scenario = pairs(Settings::default());
    let mut world = World::new(&scenario);
    let mut run = || SEEDS.for_each(|seed| drop(world.search(seed)));
    run();
    run();
    assert_eq!(measure(run).count_total, 0);
}
