//! The acts of a script. Each is one deviation.

use std::time::Duration;

use stormglass_machine::{FaultFamily, NodeId, RequestId, Time};

use super::Script;
use super::driver::Hold;
use crate::Scenario;
use crate::decisions::deviation::Deviation;
use crate::faults::{
    Clog, Crash, Cut, Fate, LateTimer, MessageFault, Pause, RequestOf, Shape, SiteFires, Upgrade,
};
use crate::world::cluster::request_id;

/// Time between the last event and an act.
const BETWEEN: Duration = Duration::from_nanos(1);

impl<S: Scenario> Script<'_, S> {
    /// Applies any deviation that is named by a time. The function gets that time.
    ///
    /// # Panics
    ///
    /// If [`Deviation::check`] fails, or if the deviation has another time.
    #[track_caller]
    pub fn act(&mut self, deviation: impl FnOnce(Duration) -> Deviation<RequestOf<S>>) {
        let at = self.next_act();
        let deviation = deviation(at.since(Time::ZERO));
        assert!(
            deviation.at() == Some(at.since(Time::ZERO)),
            "an act has the time at which it is done: {deviation:?}"
        );
        self.put(deviation);
        self.again(&mut ());
        self.run_to(at);
    }

    /// Sends a request to a node. See [`answer`](Script::answer).
    ///
    /// # Panics
    ///
    /// If the node is down.
    #[track_caller]
    pub fn ask(&mut self, node: NodeId, request: RequestOf<S>) -> RequestId {
        self.settle();
        self.assert_up(node);
        let (client, nth) = (0, self.asked);
        self.asked += 1;
        self.act(|at| Deviation::Request { client, nth, at, node, request });
        request_id(client, nth)
    }

    /// Crashes a node until it is [restarted](Script::restart) or the fault phase ends. Its
    /// unflushed records turn out to be durable.
    ///
    /// # Panics
    ///
    /// If it is down.
    #[track_caller]
    pub fn crash(&mut self, node: NodeId) {
        self.crash_losing(node, 0);
    }

    /// Crashes a node, which loses this number of its latest unflushed records.
    ///
    /// # Panics
    ///
    /// If it is down.
    #[track_caller]
    pub fn crash_losing(&mut self, node: NodeId, lose: u32) {
        self.crash_when(node, None, lose);
    }

    /// Crashes a node in its next step that has more effects than this, after this many of them.
    ///
    /// # Panics
    ///
    /// If it is down.
    #[track_caller]
    pub fn crash_after_effects(&mut self, node: NodeId, effects: u32) {
        self.crash_when(node, Some(effects), 0);
    }

    #[track_caller]
    fn crash_when(&mut self, node: NodeId, after_effects: Option<u32>, lose: u32) {
        self.settle();
        self.assert_fault_phase();
        self.assert_up(node);
        let storm = self.world.settings.storm;
        self.act(|at| {
            let down = storm.saturating_sub(at);
            Deviation::Crash(Crash { nodes: vec![node], at, after_effects, down, lose })
        });
    }

    /// Restarts a node.
    ///
    /// # Panics
    ///
    /// If it is up, or if it is down for another reason than a crash of this node alone by the
    /// script.
    #[track_caller]
    pub fn restart(&mut self, node: NodeId) {
        self.settle();
        self.assert_there(node);
        let Some((since, cause)) = self.notes.down.get(&node).copied() else {
            panic!("node {node} is up and cannot be started");
        };
        let Some(position) = cause else {
            panic!("node {node} has stopped by itself; its machine and its disk say what follows");
        };
        self.end_episode(position, since);
    }

    /// Restarts a node with another version of its program. One that is down runs it from its next
    /// start on.
    ///
    /// # Panics
    ///
    /// If the scenario has no such [version](Scenario::versions).
    #[track_caller]
    pub fn upgrade(&mut self, node: NodeId, version: &str) {
        self.settle();
        self.assert_fault_phase();
        self.assert_there(node);
        let versions = self.world.scenario.versions();
        assert!(versions.contains(&version), "the versions are {versions:?}, without {version:?}");
        let (version, down) = (version.to_owned(), Duration::ZERO);
        self.act(|at| Deviation::Upgrade(Upgrade { node, at, version, down }));
    }

    /// Cuts links, until they are [healed](Script::heal).
    ///
    /// # Panics
    ///
    /// If [`Deviation::check`] fails for the shape.
    #[track_caller]
    pub fn cut(&mut self, shape: Shape) {
        self.settle();
        self.assert_fault_phase();
        let storm = self.world.settings.storm;
        self.act(|at| Deviation::Cut(Cut { shape, at, lasts: storm.saturating_sub(at) }));
    }

    /// Cuts all links between a node and the others, until they are [healed](Script::heal).
    #[track_caller]
    pub fn isolate(&mut self, node: NodeId) {
        self.cut(Shape::Split(vec![node]));
    }

    /// Clogs links: messages wait until they are [healed](Script::heal).
    ///
    /// # Panics
    ///
    /// If [`Deviation::check`] fails for the shape.
    #[track_caller]
    pub fn clog(&mut self, shape: Shape) {
        self.settle();
        self.assert_fault_phase();
        let storm = self.world.settings.storm;
        self.act(|at| Deviation::Clog(Clog { shape, at, lasts: storm.saturating_sub(at) }));
    }

    /// Ends all impairments of links.
    ///
    /// # Panics
    ///
    /// If there are none.
    #[track_caller]
    pub fn heal(&mut self) {
        self.settle();
        self.assert_fault_phase();
        assert!(!self.network.is_whole(), "all links are whole");
        while let Some(position) = self.network.oldest() {
            let since = self.start_of(position);
            self.end_episode(position, since);
        }
    }

    /// Pauses a node until it is [resumed](Script::resume).
    ///
    /// # Panics
    ///
    /// If it is down or paused already.
    #[track_caller]
    pub fn pause(&mut self, node: NodeId) {
        self.settle();
        self.assert_fault_phase();
        self.assert_up(node);
        assert!(self.nodes[node.index()].paused.is_none(), "node {node} stands still already");
        let storm = self.world.settings.storm;
        self.act(|at| Deviation::Pause(Pause { node, at, lasts: storm.saturating_sub(at) }));
    }

    /// Ends the pause of a node.
    ///
    /// # Panics
    ///
    /// If it is not paused.
    #[track_caller]
    pub fn resume(&mut self, node: NodeId) {
        self.settle();
        self.assert_there(node);
        let Some((_, position)) = self.nodes[node.index()].paused else {
            panic!("node {node} does not stand still");
        };
        let since = self.start_of(position);
        self.end_episode(position, since);
    }

    /// Drops the next message of this kind on a link. If called several times, each call affects
    /// one more message.
    #[track_caller]
    pub fn drop_next(&mut self, kind: &str, from: NodeId, to: NodeId) {
        self.change_next(kind, from, to, Fate::Dropped);
    }

    /// Drops the nth message of this kind on a link, counted from 0 since the start of the run.
    ///
    /// # Panics
    ///
    /// If it was sent already.
    #[track_caller]
    pub fn drop_nth(&mut self, kind: &str, from: NodeId, to: NodeId, nth: u32) {
        let sent = self.driver.list.sent(from, to, kind);
        assert!(nth >= sent, "{sent} {kind} were sent from node {from} to node {to} already");
        self.change(kind, from, to, nth, Fate::Dropped);
    }

    /// Delays the next message of this kind on a link.
    #[track_caller]
    pub fn delay_next(&mut self, kind: &str, from: NodeId, to: NodeId, by: Duration) {
        self.change_next(kind, from, to, Fate::Delayed { by });
    }

    /// Duplicates the next message of this kind on a link. The copy arrives later by this duration.
    #[track_caller]
    pub fn duplicate_next(&mut self, kind: &str, from: NodeId, to: NodeId, by: Duration) {
        self.change_next(kind, from, to, Fate::Duplicated { by });
    }

    /// Corrupts the next message of this kind on a link, see
    /// [`MachineInfo::corrupt`](crate::MachineInfo::corrupt).
    #[track_caller]
    pub fn corrupt_next(&mut self, kind: &str, from: NodeId, to: NodeId, value: u64) {
        self.change_next(kind, from, to, Fate::Corrupted { value });
    }

    #[track_caller]
    fn change_next(&mut self, kind: &str, from: NodeId, to: NodeId, fate: Fate) {
        let nth = self.driver.list.next_message(from, to, kind);
        self.change(kind, from, to, nth, fate);
    }

    #[track_caller]
    fn change(&mut self, kind: &str, from: NodeId, to: NodeId, nth: u32, fate: Fate) {
        let kind = kind.to_owned();
        self.rule(Deviation::Message(MessageFault { from, to, kind, nth, fate }));
    }

    /// Holds all messages of this kind on a link until they are [released](Script::release) or the
    /// fault phase ends.
    ///
    /// # Panics
    ///
    /// If they are held already.
    #[track_caller]
    pub fn hold(&mut self, kind: &str, from: NodeId, to: NodeId) {
        self.assert_fault_phase();
        self.assert_there(from.max(to));
        self.driver.hold(Hold { kind: kind.to_owned(), from, to });
    }

    /// Ends a hold. The messages arrive now, in the order in which they were sent.
    ///
    /// # Panics
    ///
    /// If there are none: then the script does not describe the run.
    #[track_caller]
    pub fn release(&mut self, kind: &str, from: NodeId, to: NodeId) {
        let hold = Hold { kind: kind.to_owned(), from, to };
        let at = self.next_act();
        let Some(released) = self.driver.release(&hold, at) else {
            self.stop(&format!("there were no {}", hold.words()));
        };
        self.list.extend(released.into_iter().map(Deviation::Message));
        self.again(&mut ());
        self.run_to(at);
    }

    /// Delays the next timer of this kind that a node sets.
    #[track_caller]
    pub fn delay_next_timer(&mut self, kind: &str, node: NodeId, late: Duration) {
        let nth = self.driver.list.next_timer(node, kind);
        self.rule(Deviation::Timer(LateTimer { node, kind: kind.to_owned(), nth, late }));
    }

    /// Lets a buggify point fire at its next call by a node.
    #[track_caller]
    pub fn misbehave_next(&mut self, node: NodeId, site: &str) {
        let nth = self.driver.list.next_call(node, site, &|logged| logged == site);
        self.rule(Deviation::Site(SiteFires { node, site: site.to_owned(), nth }));
    }

    /// Lets a fault with these parameters occur when a node next asks for one of this family.
    ///
    /// # Panics
    ///
    /// If a parameter is out of its range.
    #[track_caller]
    pub fn fault_next<const N: usize>(
        &mut self,
        node: NodeId,
        family: &FaultFamily<N>,
        parameters: [u64; N],
    ) {
        let point = family.point();
        let site = point.logged(&parameters).into_owned();
        let is_named = |logged: &str| point.values_in(logged).is_some();
        assert!(is_named(&site), "a parameter is out of the range of its family: {site}");
        let nth = self.driver.list.next_call(node, point.description, &is_named);
        self.rule(Deviation::Site(SiteFires { node, site, nth }));
    }

    /// Applies a deviation that changes a future event.
    #[track_caller]
    pub(super) fn rule(&mut self, deviation: Deviation<RequestOf<S>>) {
        self.assert_fault_phase();
        self.put(deviation);
        self.again(&mut ());
    }

    #[track_caller]
    pub(super) fn put(&mut self, deviation: Deviation<RequestOf<S>>) {
        let checked = deviation.check(self.count(), *self.scenario().nodes().end());
        checked.unwrap_or_else(|nonsense| panic!("{nonsense}: {deviation:?}"));
        self.list.push(deviation);
    }

    /// Ends an episode now.
    #[track_caller]
    fn end_episode(&mut self, position: usize, since: Time) {
        let at = self.next_act();
        let span = at.since(since);
        let episode = &mut self.list[position];
        let several = matches!(episode, Deviation::Crash(crash) if crash.nodes.len() > 1);
        match episode.lasts_mut().filter(|_| !several) {
            Some(lasts) => *lasts = span,
            None => panic!("{:?} has no end of its own", self.list[position]),
        }
        self.again(&mut ());
        self.run_to(at);
    }

    /// Beginning of an episode.
    fn start_of(&self, position: usize) -> Time {
        Time::ZERO + self.list[position].at().expect("an episode has a time")
    }

    /// Time of the next act.
    #[track_caller]
    fn next_act(&mut self) -> Time {
        self.settle();
        self.now() + BETWEEN
    }

    /// Handles all other events of this moment.
    #[track_caller]
    pub(super) fn settle(&mut self) {
        assert!(!self.ended, "the run is over");
        self.run_to(self.now());
    }

    #[track_caller]
    pub(super) fn assert_fault_phase(&self) {
        assert!(
            self.in_fault_phase(),
            "the fault phase is over, and no fault begins any more; `Settings` has its duration"
        );
    }

    #[track_caller]
    pub(super) fn assert_there(&self, node: NodeId) {
        assert!(node.0 < self.count(), "there is no node {node} among {}", self.count());
    }

    #[track_caller]
    pub(super) fn assert_up(&self, node: NodeId) {
        self.assert_there(node);
        assert!(self.is_up(node), "node {node} is down");
    }
}
