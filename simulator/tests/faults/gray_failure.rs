//! A node that stays partly broken: a leader that one node follows, and that the others never hear.

use std::time::Duration;

use stormglass_machine::{Kind, NodeId, Time};
use stormglass_simulator::{
    Degraded, Deviation, Faults, GrayFailure, Property, Script, Settings, World, ensure,
};

use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, SECOND, Toys, from_fn, toys, under};

const NODES: usize = 4;
/// A node that was not heard for so long is gone.
const SILENCE: Duration = Duration::from_millis(300);
/// A node is fit to lead if so many others hear it, and it hears them.
const MAJORITY: usize = NODES / 2;

/// What a node says of itself to all others.
#[derive(Clone, Copy, Debug, Hash, Kind)]
struct Beat {
    /// The nodes that it hears, as bits.
    hears: u8,
    fit: bool,
    follows: NodeId,
}

/// Follows the lowest node that it hears and that is fit to lead; with the bug, the lowest one that
/// it hears. A node leads if it follows itself, and two others follow it.
struct Follower {
    planted: bool,
    heard: [Option<(Time, Beat)>; NODES],
    follows: NodeId,
    followers: usize,
}

impl Follower {
    fn leads(&self, node: NodeId) -> bool {
        self.follows == node && self.followers >= MAJORITY
    }

    fn beat(&mut self, env: &mut Env<Beat>) {
        let (own, now) = (env.node(), env.now());
        for heard in &mut self.heard {
            heard.take_if(|(at, _)| now >= *at + SILENCE);
        }
        let beats = || (0..).map(NodeId).zip(&self.heard);
        let beats = || beats().filter_map(|(node, heard)| Some((node, heard.as_ref()?.1)));
        let hears = beats().fold(0, |hears, (node, _)| hears | 1 << node.0);
        let both_ways = beats().filter(|(_, beat)| beat.hears & 1 << own.0 != 0).count();
        let fit = self.planted || both_ways >= MAJORITY;
        let able = beats().filter(|(_, beat)| beat.fit).map(|(node, _)| node);
        let follows = able.chain(fit.then_some(own)).min().unwrap_or(own);
        self.followers = beats().filter(|(_, beat)| beat.follows == own).count();
        self.follows = follows;
        let others = (0..NODES as u32).map(NodeId).filter(|node| *node != own);
        others.for_each(|node| env.send(node, Beat { hears, fit, follows }));
        env.set_timer("tick", 50 * MS);
    }
}

impl Behaviour<Beat> for Follower {
    fn step(&mut self, input: Input<Beat>, env: &mut Env<Beat>) {
        match input {
            Input::Message { from, message } => {
                self.heard[from.index()] = Some((env.now(), message));
            }
            Input::Start | Input::Timer(_) => self.beat(env),
            Input::Request { .. } => {}
        }
    }
}

fn followers(planted: bool, settings: Settings) -> Toys<Beat> {
    let follower =
        move || Follower { planted, heard: [None; NODES], follows: NodeId(0), followers: 0 };
    let a_node_leads = Property::<Toys<Beat>>::eventually("a node leads", 5 * SECOND, |world| {
        let live = || world.live().map(|(node, toy)| (node, toy.inner::<Follower>()));
        ensure(live().any(|(node, follower)| follower.leads(node)), || {
            let follows = live().map(|(_, follower)| follower.follows.0);
            format!("they follow {:?}", follows.collect::<Vec<_>>())
        })
    });
    toys(NODES as u32, settings, follower).core(NODES as u32 - 1).property(a_node_leads.stays())
}

#[test]
#[ignore = "slow"]
fn only_a_gray_failure_finds_a_leader_that_one_node_hears() {
    only_finds("gray failure", 0..200, |faults, planted| {
        followers(planted, Settings { storm: 500 * MS, ..under(faults) })
    });
}

/// Node 0 reaches node 1 only.
fn one_link() -> Degraded {
    let cut = [(0, 2), (0, 3), (2, 0), (3, 0)];
    Degraded::CutLinks(cut.map(|(from, to)| (NodeId(from), NodeId(to))).to_vec())
}

#[test]
fn a_node_that_reaches_one_other_only_stops_an_election() {
    let settings = under(Faults::NONE);
    let scenario = followers(true, settings.clone());
    let mut cluster = Script::new(&scenario, 4).gray_failure(NodeId(0), one_link());
    let failure = cluster.run_to_violation();
    assert_eq!(failure.violation.detail, "they follow [0, 0, 1, 1]");
    let scenario = followers(false, settings);
    Script::new(&scenario, 4).gray_failure(NodeId(0), one_link()).finish();
}

#[test]
fn a_list_breaks_no_more_nodes_than_the_core_can_do_without() {
    let scenario = followers(false, under(Faults::NONE));
    let gray =
        |node, degraded| Deviation::GrayFailure(GrayFailure { node: NodeId(node), degraded });
    let slow = Degraded::SlowDisk { by: MS };
    let list = [gray(0, one_link()), gray(3, Degraded::FullDisk), gray(0, slow)];
    let mut world = World::new(&scenario);
    let replayed = world.replay(0, &list, u64::MAX);
    assert_eq!(replayed.matched, [true, false, true]);
    assert!(world.core().eq([1, 2, 3].map(NodeId)));
}

#[test]
fn a_slow_link_is_told_from_a_cut_one_and_from_a_whole_one() {
    let scenario = followers(false, under(Faults::NONE));
    let links = vec![(NodeId(0), NodeId(1))];
    let slow = Degraded::SlowLinks { links, by: 20 * MS };
    let cut = Degraded::CutLinks(vec![(NodeId(0), NodeId(2))]);
    let list = [slow, cut]
        .map(|degraded| Deviation::GrayFailure(GrayFailure { node: NodeId(0), degraded }));
    let mut world = World::new(&scenario);
    world.replay(0, &list, u64::MAX);
    let link = |from, to| {
        let (from, to) = (NodeId(from), NodeId(to));
        (world.is_linked(from, to), world.is_link_slow(from, to))
    };
    assert_eq!([link(0, 1), link(0, 2), link(1, 0)], [(true, true), (false, false), (true, false)]);
}

#[test]
fn a_log_cannot_cut_links_between_nodes_of_the_core() {
    let links = vec![(NodeId(1), NodeId(2))];
    let gray = GrayFailure { node: NodeId(0), degraded: Degraded::CutLinks(links) };
    let nonsense = Deviation::<()>::GrayFailure(gray).check(4, 4).expect_err("not its link");
    assert!(nonsense.0.starts_with("1→2 is no link of node 0"), "{nonsense}");
}

/// How many records two nodes have in the end, and how often the second has stopped, if its disk is
/// degraded for the last ten of eleven seconds.
fn written(degraded: Degraded) -> ([usize; 2], u32) {
    let write = |_: &mut u64, _, env: &mut Env| {
        env.persist(0);
        env.set_timer("tick", 100 * MS);
    };
    let settings = Settings { storm: SECOND, ..under(Faults::NONE) };
    let scenario = toys(2, settings, move || from_fn(write)).core(1);
    let mut world = World::new(&scenario);
    let gray = GrayFailure { node: NodeId(1), degraded };
    let replayed = world.replay(0, &[Deviation::GrayFailure(gray)], u64::MAX);
    assert_eq!(replayed.outcome.failure, None);
    ([0, 1].map(|node| world.records(NodeId(node)).len()), world.crashes(NodeId(1)))
}

#[test]
fn a_disk_stays_slow_or_full_after_the_faults() {
    let slow = Degraded::SlowDisk { by: 100 * MS };
    assert_eq!(written(slow), ([110, 60], 0));
    // A process that stops starts again a second later.
    assert_eq!(written(Degraded::FullDisk), ([110, 10], 10));
}
