//! The messages between nodes.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, NodeId};

use crate::constants::{ENTRY_OVERHEAD_BYTES, RESPONSE_HEADER_ESTIMATE_BYTES};
use crate::role::Role;

/// The id of a channel. A node drops messages of other channels.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct ChannelId(pub u64);

/// The leadership that appended an entry. Two leaderships never have the same stamp, provided that
/// epochs are durable. Without epochs every stamp is the default one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Stamp {
    /// The epoch of the leadership.
    pub epoch: u64,
    /// The leader.
    pub leader: NodeId,
}

impl Default for Stamp {
    fn default() -> Self {
        Stamp { epoch: 0, leader: NodeId(0) }
    }
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// The sequence number: the position in the log.
    pub seq: u64,
    /// The leadership that appended it.
    pub stamp: Stamp,
    /// The payload.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

impl Entry {
    /// The cost on the wire, in bytes.
    pub fn cost(&self) -> u64 {
        ENTRY_OVERHEAD_BYTES + self.bytes.len() as u64
    }
}

/// The priority of a request in the leader's budget.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub enum BandwidthClass {
    /// May use the whole budget.
    #[default]
    Foreground,
    /// Leaves a reserve to the other classes.
    Background,
    /// Is admitted even if the budget is spent, and then runs up a debt.
    Realtime,
}

/// The periodic sign of life of a node, with its role and the end of its log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Heartbeat {
    /// The channel.
    pub channel: ChannelId,
    /// The sender's next sequence number.
    pub tail: u64,
    /// The sender's role.
    pub role: Role,
    /// The sender's wall clock, in nanoseconds.
    pub wall_clock: u64,
    /// The highest epoch known to the sender, or a leader's own epoch. Zero without epochs.
    pub epoch: u64,
    /// A leader's tail at its election. Zero without epochs.
    pub elected_at: u64,
    /// The stamp of the sender's last entry.
    pub last: Stamp,
}

/// A replica's request for entries.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct SyncRequest {
    /// The channel.
    pub channel: ChannelId,
    /// The first sequence number wanted.
    pub since_seq: u64,
    /// The most bytes of the response. Zero stands for no limit.
    pub chunk_max: u64,
    /// The priority in the leader's budget.
    pub class: BandwidthClass,
    /// The id of the request, which the answer repeats.
    pub request_id: u64,
    /// The stamp of the entry before `since_seq`.
    pub last: Stamp,
    /// The beginning of the sender's run of entries with that stamp.
    pub run_start: u64,
}

/// A leader's response with entries. Empty if there are no new ones.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct SyncResponse {
    /// The channel.
    pub channel: ChannelId,
    /// The sequence number of the first entry, or the requested one if there are no entries.
    pub first_seq: u64,
    /// The lowest sequence number that the leader still holds.
    pub leader_first_retained: u64,
    /// The id of the request.
    pub request_id: u64,
    /// The stamp of the entry before `first_seq`.
    pub previous: Stamp,
    /// Consecutive entries.
    pub entries: Vec<Entry>,
}

impl SyncResponse {
    /// The estimated cost, in bytes.
    pub fn cost_estimate(&self) -> u64 {
        RESPONSE_HEADER_ESTIMATE_BYTES + self.entries.iter().map(Entry::cost).sum::<u64>()
    }
}

/// The reason why a request was refused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum NackCode {
    /// The receiver does not lead.
    NotLeader,
    /// The leader has no entries in the range.
    BadRange,
    /// The leader's budget is spent.
    Backpressure,
    /// The channel is closed here.
    ChannelClosed,
    /// The leader has a different entry before the range. The replica must truncate its log to
    /// `floor`.
    PrefixMismatch,
}

/// A refusal of a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct SyncNack {
    /// The channel.
    pub channel: ChannelId,
    /// The first sequence number requested.
    pub since_seq: u64,
    /// The reason.
    pub code: NackCode,
    /// The lowest sequence number that the leader holds, or at which to truncate. Zero for other
    /// reasons.
    pub floor: u64,
    /// The id of the request.
    pub request_id: u64,
    /// The stamp of the entry before `floor`.
    pub base: Stamp,
}

/// A message between nodes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
pub enum Message {
    /// A sign of life.
    Heartbeat(Heartbeat),
    /// A request for entries.
    SyncRequest(SyncRequest),
    /// Entries.
    SyncResponse(SyncResponse),
    /// A refusal.
    SyncNack(SyncNack),
}

impl Message {
    /// The channel of the message.
    #[inline]
    pub fn channel(&self) -> ChannelId {
        match self {
            Message::Heartbeat(heartbeat) => heartbeat.channel,
            Message::SyncRequest(request) => request.channel,
            Message::SyncResponse(response) => response.channel,
            Message::SyncNack(nack) => nack.channel,
        }
    }
}
