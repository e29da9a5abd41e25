//! Translates the inputs and effects of a machine into those of single groups, so that the same
//! judges work for one group and for many.

use std::time::Duration;

use stormglass_machine::{Effect, Input, Machine, NodeId, RequestId};
use stormglass_raft::{
    GroupId, Message, MultiRaft, MultiRecord, MultiTimer, Raft, Request, Response, Timer,
};

use super::disk::Written;
use super::store::{Answer, Command, Query, Store};

/// A member of a group.
pub type Node = Raft<Store>;
/// A message of a group.
pub type RaftMessage = Message<Command, Answer>;
/// A request to a group.
pub type RaftRequest = Request<Command, Query>;
/// A response of a group.
pub type RaftResponse = Response<Answer>;

/// An input of a group.
#[doc(hidden)]
pub enum GroupInput<'a> {
    /// The process has started.
    Start,
    /// A message has arrived.
    Message { from: NodeId, message: &'a RaftMessage },
    /// A timer has fired.
    Timer(Timer),
    /// A client has sent a request.
    Request { id: RequestId, request: &'a RaftRequest },
}

/// An effect of a group.
#[derive(Clone, Copy)]
#[doc(hidden)]
pub enum GroupEffect<'a> {
    /// Sends a message.
    Send { to: NodeId, message: &'a RaftMessage },
    /// Writes a record.
    Write(&'a Written),
    /// Sets a timer.
    SetTimer(Timer, Duration),
    /// Cancels a timer.
    CancelTimer(Timer),
    /// Sends a response.
    Respond { id: RequestId, response: &'a RaftResponse },
}

/// A machine that contains members of one or more groups.
pub trait Host: Machine {
    /// True if there may be more than one group.
    const HAS_MANY: bool = false;

    /// Number of nodes with such members, which are the first of the cluster.
    fn hosts(count: u32) -> u32 {
        count
    }

    /// Number of groups.
    fn groups(&self) -> usize;

    /// The member of a group.
    fn raft(&self, group: usize) -> &Node;

    /// Calls `each` with the input of each affected group.
    fn given<'a>(input: &'a Input<Self>, groups: usize, each: impl FnMut(usize, GroupInput<'a>));

    /// Calls `each` with the effect of each affected group, except for flushes.
    fn acts<'a>(effect: &'a Effect<Self>, groups: usize, each: impl FnMut(usize, GroupEffect<'a>));

    /// Calls `each` with the record of each affected group.
    fn written(record: &Self::Record, each: impl FnMut(usize, &Written));
}

impl Host for Node {
    fn groups(&self) -> usize {
        1
    }

    fn raft(&self, _group: usize) -> &Node {
        self
    }

    #[inline(always)]
    fn given<'a>(input: &'a Input<Self>, _: usize, mut each: impl FnMut(usize, GroupInput<'a>)) {
        each(
            0,
            match input {
                Input::Start => GroupInput::Start,
                Input::Message { from, message } => GroupInput::Message { from: *from, message },
                Input::Timer(timer) => GroupInput::Timer(*timer),
                Input::Request { id, request } => GroupInput::Request { id: *id, request },
            },
        );
    }

    #[inline(always)]
    fn acts<'a>(effect: &'a Effect<Self>, _: usize, mut each: impl FnMut(usize, GroupEffect<'a>)) {
        each(
            0,
            match effect {
                Effect::Send { to, message } => GroupEffect::Send { to: *to, message },
                Effect::Write(record) | Effect::Checkpoint(record) => GroupEffect::Write(record),
                Effect::SetTimer { timer, after } => GroupEffect::SetTimer(*timer, *after),
                Effect::CancelTimer { timer } => GroupEffect::CancelTimer(*timer),
                Effect::Respond { id, response } => GroupEffect::Respond { id: *id, response },
                Effect::Flush => return,
            },
        );
    }

    fn written(record: &Written, mut each: impl FnMut(usize, &Written)) {
        each(0, record);
    }
}

/// Position of a group. Groups are numbered from zero.
fn place(group: GroupId) -> usize {
    group.0 as usize
}

impl Host for MultiRaft<Store> {
    const HAS_MANY: bool = true;

    fn groups(&self) -> usize {
        self.groups().count()
    }

    fn raft(&self, group: usize) -> &Node {
        self.group(GroupId(group as u64)).expect("every node has a part in every group")
    }

    fn given<'a>(
        input: &'a Input<Self>,
        groups: usize,
        mut each: impl FnMut(usize, GroupInput<'a>),
    ) {
        match input {
            Input::Start => (0..groups).for_each(|group| each(group, GroupInput::Start)),
            Input::Message { from, message } => {
                for (group, message) in &message.0 {
                    each(place(*group), GroupInput::Message { from: *from, message });
                }
            }
            Input::Timer(MultiTimer::Heartbeat) => {
                (0..groups).for_each(|group| each(group, GroupInput::Timer(Timer::Heartbeat)));
            }
            Input::Timer(MultiTimer::Group(group, timer)) => {
                each(place(*group), GroupInput::Timer(*timer));
            }
            Input::Request { id, request } if place(request.group) < groups => {
                let given = GroupInput::Request { id: *id, request: &request.request };
                each(place(request.group), given);
            }
            Input::Request { .. } => {}
        }
    }

    fn acts<'a>(
        effect: &'a Effect<Self>,
        groups: usize,
        mut each: impl FnMut(usize, GroupEffect<'a>),
    ) {
        match effect {
            Effect::Send { to, message } => {
                for (group, message) in &message.0 {
                    each(place(*group), GroupEffect::Send { to: *to, message });
                }
            }
            Effect::Write(MultiRecord::Group(group, record)) => {
                each(place(*group), GroupEffect::Write(record));
            }
            // The images contain only state that is already on disk.
            Effect::Write(MultiRecord::Images(_)) | Effect::Checkpoint(_) | Effect::Flush => {}
            Effect::SetTimer { timer: MultiTimer::Heartbeat, after } => {
                (0..groups)
                    .for_each(|group| each(group, GroupEffect::SetTimer(Timer::Heartbeat, *after)));
            }
            Effect::SetTimer { timer: MultiTimer::Group(group, timer), after } => {
                each(place(*group), GroupEffect::SetTimer(*timer, *after));
            }
            Effect::CancelTimer { timer: MultiTimer::Heartbeat } => {
                (0..groups)
                    .for_each(|group| each(group, GroupEffect::CancelTimer(Timer::Heartbeat)));
            }
            Effect::CancelTimer { timer: MultiTimer::Group(group, timer) } => {
                each(place(*group), GroupEffect::CancelTimer(*timer));
            }
            // Only the group that got the request recognizes its id.
            Effect::Respond { id, response: Ok(response) } => {
                (0..groups)
                    .for_each(|group| each(group, GroupEffect::Respond { id: *id, response }));
            }
            Effect::Respond { .. } => {}
        }
    }

    fn written(record: &Self::Record, mut each: impl FnMut(usize, &Written)) {
        match record {
            MultiRecord::Group(group, record) => each(place(*group), record),
            MultiRecord::Images(images) => {
                for (group, image) in images {
                    each(place(*group), &stormglass_raft::Record::Image(image.clone()));
                }
            }
        }
    }
}
