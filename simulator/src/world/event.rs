use std::time::Duration;

use stormglass_machine::{AfterFlush, AfterGap, Effect, FlushError, Gap, Input, Machine, NodeId};

use crate::faults::Fate;
use crate::world::clients::ClientEvent;

/// An event of a run, for the ghost state of a scenario and for a [`Watch`](crate::Watch).
pub enum Event<'a, M: Machine> {
    /// A process starts. Its records have been restored, and its first input follows.
    Started {
        /// Which node.
        node: NodeId,
    },
    /// A machine is about to get an input.
    Input {
        /// Which node.
        node: NodeId,
        /// The input.
        input: &'a Input<M>,
    },
    /// A machine has handled its input. None of the effects has been carried out yet.
    Stepped {
        /// Which node.
        node: NodeId,
        /// Its effects, in order.
        effects: &'a [Effect<M>],
    },
    /// An effect is carried out. A flush begins. If the process of the node is down, its operating
    /// system sends a message.
    Effect {
        /// Which node.
        node: NodeId,
        /// The effect.
        effect: &'a Effect<M>,
    },
    /// A message that is being sent does not simply arrive after the base latency.
    Fated {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The message.
        message: &'a M::Message,
        /// Its outcome.
        fate: Fate,
    },
    /// A message that is being sent is lost, since the link is cut.
    CutOff {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The message.
        message: &'a M::Message,
    },
    /// A message that is being sent will arrive later, since the link is slow, clogged or
    /// throttled; or cut, if the message is retransmitted.
    HeldUp {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The message.
        message: &'a M::Message,
        /// Additional latency.
        by: Duration,
    },
    /// A timer that is being set will fire late.
    Late {
        /// Which node.
        node: NodeId,
        /// The timer.
        timer: M::Timer,
        /// Its delay.
        by: Duration,
    },
    /// A flush that begins will be slow.
    Slow {
        /// Which node.
        node: NodeId,
        /// Additional duration.
        by: Duration,
    },
    /// A buggify point has fired in the step that has just ended, or a fault of a
    /// [`FaultFamily`](stormglass_machine::FaultFamily) has occurred in it.
    Misbehaved {
        /// Which node.
        node: NodeId,
        /// The name of the point, or the description of the family.
        site: &'static str,
    },
    /// A disk misbehaves.
    Disk {
        /// Which node.
        node: NodeId,
        /// How.
        fault: DiskFault,
    },
    /// A process is starting, and some records of its disk cannot be read.
    Gap {
        /// Which node.
        node: NodeId,
        /// The unreadable records.
        gap: Gap,
        /// The reaction of the machine. If it refuses, the node stays down until its disk is
        /// replaced.
        after: AfterGap,
    },
    /// The disk of a node, which is down, has been replaced by an empty one.
    Replaced {
        /// Which node.
        node: NodeId,
        /// Number of durable records that are gone.
        lost: usize,
    },
    /// An episode of the plan takes effect: a crash, a cut, a pause, a bad disk; and at the
    /// beginning of the run a knob or a wrong clock. The number is its position in the list of
    /// deviations.
    Struck(usize),
    /// An episode ends: a cut, a clog, a throttle, a pause or a bad disk.
    Ended(usize),
    /// A node has crashed.
    Crashed {
        /// Which node.
        node: NodeId,
        /// Number of records that it lost, all of them not durable.
        lost: usize,
    },
    /// An event of a client that waits for answers.
    Client {
        /// Which client.
        client: u32,
        /// Number of its operation.
        nth: u32,
        /// The event.
        what: ClientEvent<'a, M>,
    },
    /// The fault phase is over: every fault has ended.
    Healed,
}

impl<M: Machine> Clone for Event<'_, M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M: Machine> Copy for Event<'_, M> {}

/// A fault of a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskFault {
    /// A flush has failed.
    FlushFailed {
        /// The error.
        error: FlushError,
        /// The reaction of the machine.
        after: AfterFlush,
    },
    /// Records that a failed flush has not written are given up: the next flush succeeds without
    /// them.
    Forgotten {
        /// Number of records.
        records: u32,
    },
    /// A flush is acknowledged, and nothing is durable.
    FlushLost,
    /// A record that is being written will not be readable.
    Rotten {
        /// Number of the record among those that the node has written, from 0.
        nth: u32,
    },
    /// A record that is being written will be in the place of another.
    Misdirected {
        /// Number of the record among those that the node has written, from 0.
        nth: u32,
        /// Distance from its own place to that of the earlier record.
        back: u32,
    },
    /// A record that was not durable is torn by a crash.
    Torn {
        /// Number of the record among those that the node has written, from 0.
        nth: u32,
    },
}
