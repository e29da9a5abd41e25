//! Many groups on one node. They share its disk, heartbeats and messages.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Effect, Env, Input, Kind, Machine, NodeId, flawed_by};

use crate::replication::message_bytes;
use crate::{Image, Message, Options, Raft, Record, Request, Response, Role, StateMachine, Timer};

/// Id of a group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct GroupId(pub u64);

/// One node of many groups. Each group is an independent [`Raft`]. All messages of one step to the
/// same peer are sent as one, or as several if they contain more than a megabyte of commands and
/// snapshots. All records of one step share its flushes. One heartbeat timer serves all groups that
/// the node leads.
#[derive(Clone, Debug)]
pub struct MultiRaft<S: StateMachine> {
    /// Sorted by id.
    pub(crate) groups: Vec<(GroupId, Raft<S>)>,
    /// Number of groups that the node leads.
    led: usize,
    has_heartbeat_timer: bool,
    /// Upper bound for the records on disk that the next images will replace.
    records: usize,
    /// True if a group has compacted its log in this step.
    compacted: bool,
}

/// Number of records from which on the next compaction of any group replaces all of them by images.
const RECORDS_MAX: usize = 256;

/// Maximum bytes of commands and snapshots in a message, unless a single message of a group has
/// more.
const MESSAGE_BYTES_MAX: usize = 1024 * 1024;

/// The node has no group with this id.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct UnknownGroup;

/// Messages between the groups of two nodes, in order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct MultiMessage<C, R>(pub Vec<(GroupId, Message<C, R>)>);

/// A request to one group.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct MultiRequest<C, Q> {
    /// Id of the group.
    pub group: GroupId,
    /// The request.
    pub request: Request<C, Q>,
}

/// Name of a timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum MultiTimer {
    /// The next heartbeats of all groups that the node leads.
    Heartbeat,
    /// A timer of one group.
    Group(GroupId, Timer),
}

/// A record on disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum MultiRecord<C, R> {
    /// A record of one group.
    Group(GroupId, Record<C, R>),
    /// The images of all groups, which replace all earlier records.
    Images(Vec<(GroupId, Image<C, R>)>),
}

/// A message of one group.
pub(crate) type GroupMessage<S> = (GroupId, <Raft<S> as Machine>::Message);

impl<S: StateMachine> MultiRaft<S> {
    /// A new node with its member of each group, before [`Input::Start`].
    ///
    /// # Panics
    ///
    /// If there is no group, if two groups have the same id, if their options differ in the node or
    /// the heartbeat interval, or if any options are invalid.
    pub fn new(groups: impl IntoIterator<Item = (GroupId, Options, S)>) -> MultiRaft<S> {
        let part = |(id, options, machine)| (id, Raft::new(options, machine));
        let mut groups: Vec<(GroupId, Raft<S>)> = groups.into_iter().map(part).collect();
        groups.sort_by_key(|(id, _)| *id);
        let twins = groups.windows(2).find(|pair| pair[0].0 == pair[1].0);
        assert!(twins.is_none(), "two groups have the id {}", twins.map_or(0, |pair| pair[0].0.0));
        let common = |raft: &Raft<S>| (raft.id(), raft.options().heartbeat_interval);
        let (_, first) = groups.first().expect("a node of no group has nothing to do");
        assert!(
            groups.iter().all(|(_, raft)| common(raft) == common(first)),
            "the groups of one node share its id and its heartbeat interval"
        );
        let (has_heartbeat_timer, compacted) = (false, false);
        MultiRaft { groups, led: 0, has_heartbeat_timer, records: 0, compacted }
    }

    /// Makes it safe to start this node with an empty disk: see [`Raft::with_empty_disk_check`].
    #[must_use]
    pub fn with_empty_disk_check(self) -> MultiRaft<S> {
        let groups = self.groups.into_iter().map(|(id, raft)| (id, raft.with_empty_disk_check()));
        MultiRaft { groups: groups.collect(), ..self }
    }

    fn position(&self, id: GroupId) -> Option<usize> {
        self.groups.binary_search_by_key(&id, |(id, _)| *id).ok()
    }

    /// The node's member of a group.
    pub fn group(&self, id: GroupId) -> Option<&Raft<S>> {
        self.position(id).map(|position| &self.groups[position].1)
    }

    /// The node's members of all groups, sorted by id.
    pub fn groups(&self) -> impl Iterator<Item = (GroupId, &Raft<S>)> {
        self.groups.iter().map(|(id, raft)| (*id, raft))
    }
}

/// One step of a node of many groups.
pub(crate) struct MultiStep<'a, 'e, S: StateMachine> {
    pub(crate) node: &'a mut MultiRaft<S>,
    env: &'a mut Env<'e, MultiRaft<S>>,
    /// The effects of each group in order, which are not performed yet.
    effects: BTreeMap<GroupId, Vec<Effect<Raft<S>>>>,
    /// The messages to each peer before the next flush.
    outbox: BTreeMap<NodeId, Vec<GroupMessage<S>>>,
}

impl<S: StateMachine> MultiStep<'_, '_, S> {
    /// Steps one group, and collects its effects after those that it already has in this step.
    pub(crate) fn step_group(&mut self, id: GroupId, input: Input<Raft<S>>) {
        let Some(position) = self.node.position(id) else { return };
        let raft = &mut self.node.groups[position].1;
        let led = raft.role() == Role::Leader;
        let effects = self.effects.entry(id).or_default();
        raft.step(input, &mut self.env.part(effects));
        let leads = raft.role() == Role::Leader;
        self.node.led = self.node.led + usize::from(leads) - usize::from(led);
    }

    #[flawed_by(GroupsMixedUp)]
    fn receive(&mut self, from: NodeId, messages: Vec<GroupMessage<S>>) {
        for (id, message) in messages {
            self.step_group(id, Input::Message { from, message });
        }
    }

    fn heartbeat(&mut self) {
        self.node.has_heartbeat_timer = false;
        let leads = |(id, raft): &(GroupId, Raft<S>)| (raft.role() == Role::Leader).then_some(*id);
        let led: Vec<GroupId> = self.node.groups.iter().filter_map(leads).collect();
        for id in led {
            self.step_group(id, Input::Timer(Timer::Heartbeat));
        }
    }

    /// Performs the effects of all groups. Each group keeps its order. All groups proceed together
    /// from flush to flush, so that they share the flushes.
    fn perform(&mut self) {
        let effects = core::mem::take(&mut self.effects).into_iter();
        let mut left: Vec<_> = effects.map(|(id, effects)| (id, effects.into_iter())).collect();
        loop {
            let mut flush = false;
            for (id, effects) in &mut left {
                for effect in effects.by_ref() {
                    if matches!(effect, Effect::Flush) {
                        flush = true;
                        break;
                    }
                    self.forward(*id, effect);
                }
            }
            for (to, mut messages) in core::mem::take(&mut self.outbox) {
                while let Some(end) = end_of_message::<S>(&messages) {
                    let later = messages.split_off(end);
                    self.env.send(to, MultiMessage(core::mem::replace(&mut messages, later)));
                }
                self.env.send(to, MultiMessage(messages));
            }
            if !flush {
                return;
            }
            self.env.flush();
        }
    }

    fn forward(&mut self, id: GroupId, effect: Effect<Raft<S>>) {
        match effect {
            Effect::Send { to, message } => self.outbox.entry(to).or_default().push((id, message)),
            Effect::SetTimer { timer: Timer::Heartbeat, after } => {
                if !core::mem::replace(&mut self.node.has_heartbeat_timer, true) {
                    self.env.set_timer(MultiTimer::Heartbeat, after);
                }
            }
            // Another group may need the timer. If none does, it fires once without effect.
            Effect::CancelTimer { timer: Timer::Heartbeat } | Effect::Flush => {}
            Effect::SetTimer { timer, after } => {
                self.env.set_timer(MultiTimer::Group(id, timer), after);
            }
            Effect::CancelTimer { timer } => self.env.cancel_timer(MultiTimer::Group(id, timer)),
            Effect::Write(record) => self.write(id, record),
            // A checkpoint would also replace the records of the other groups. When the image is
            // restored, it replaces the earlier records of its group.
            Effect::Checkpoint(record) => {
                self.node.compacted = true;
                self.write(id, record);
            }
            Effect::Respond { id, response } => self.env.respond(id, Ok(response)),
        }
    }

    fn write(&mut self, id: GroupId, record: Record<S::Command, S::Response>) {
        self.node.records += 1;
        self.env.write(MultiRecord::Group(id, record));
    }

    /// Replaces all records by images of all groups, if there are many and a group has compacted
    /// its log.
    fn compact(&mut self) {
        if core::mem::take(&mut self.node.compacted) && self.node.records > RECORDS_MAX {
            let images = self.node.groups.iter().map(|(id, raft)| (*id, raft.image()));
            self.env.checkpoint(MultiRecord::Images(images.collect()));
            self.node.records = 0;
        }
    }
}

/// Number of messages that fit into one, `None` if all do.
fn end_of_message<S: StateMachine>(messages: &[GroupMessage<S>]) -> Option<usize> {
    let mut bytes = 0;
    let is_full = |(_, message): &GroupMessage<S>| {
        bytes += message_bytes::<S>(message);
        bytes > MESSAGE_BYTES_MAX
    };
    messages.iter().position(is_full).map(|end| end.max(1)).filter(|end| *end < messages.len())
}

impl<S: StateMachine> Machine for MultiRaft<S> {
    type Message = MultiMessage<S::Command, S::Response>;
    type Request = MultiRequest<S::Command, S::Query>;
    type Response = Result<Response<S::Response>, UnknownGroup>;
    type Timer = MultiTimer;
    type Record = MultiRecord<S::Command, S::Response>;

    fn restore(&mut self, record: Self::Record) {
        let mut restore_record = |id, record| {
            if let Some(position) = self.position(id) {
                self.groups[position].1.restore(record);
            }
        };
        match record {
            MultiRecord::Group(id, record) => {
                restore_record(id, record);
                self.records += 1;
            }
            MultiRecord::Images(images) => {
                images.into_iter().for_each(|(id, image)| restore_record(id, Record::Image(image)));
                self.records = 0;
            }
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let mut step =
            MultiStep { node: self, env, effects: BTreeMap::new(), outbox: BTreeMap::new() };
        match input {
            Input::Start => {
                let all: Vec<GroupId> = step.node.groups.iter().map(|(id, _)| *id).collect();
                all.into_iter().for_each(|id| step.step_group(id, Input::Start));
            }
            Input::Message { from, message } => step.receive(from, message.0),
            Input::Timer(MultiTimer::Heartbeat) => step.heartbeat(),
            Input::Timer(MultiTimer::Group(id, timer)) => step.step_group(id, Input::Timer(timer)),
            Input::Request { id, request } if step.node.position(request.group).is_some() => {
                let MultiRequest { group, request } = request;
                step.step_group(group, Input::Request { id, request });
            }
            Input::Request { id, .. } => step.env.respond(id, Err(UnknownGroup)),
        }
        step.perform();
        step.compact();
    }

    /// `"Leading"` if the node leads any of its groups, otherwise `"Following"`.
    fn state(&self) -> &'static str {
        if self.led > 0 { "Leading" } else { "Following" }
    }
}

impl<C, R> Kind for MultiMessage<C, R> {
    /// The kind of a single message, otherwise `"Batch"`.
    fn kind(&self) -> &'static str {
        match self.0.as_slice() {
            [(_, message)] => message.kind(),
            _ => "Batch",
        }
    }
}

impl<C, Q> Kind for MultiRequest<C, Q> {
    fn kind(&self) -> &'static str {
        self.request.kind()
    }
}

impl Kind for MultiTimer {
    fn kind(&self) -> &'static str {
        match self {
            MultiTimer::Heartbeat => "Heartbeat",
            MultiTimer::Group(_, timer) => timer.kind(),
        }
    }
}
