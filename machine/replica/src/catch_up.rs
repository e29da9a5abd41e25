//! Catch-up: a leader's answer to a request, and its application by the replica.

use alloc::vec::Vec;

use stormglass_machine::Time;

use crate::constants::{BACKGROUND_RESPONSE_BYTES_MAX, RESPONSE_BYTES_MAX};
use crate::log::{AppendError, Log};
use crate::message::{
    BandwidthClass, ChannelId, Entry, NackCode, Stamp, SyncNack, SyncRequest, SyncResponse,
};

/// The variants of the protocol for a leader's answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct AnswerRules {
    /// Compares the entry before the range with the replica's.
    pub prefix_check: bool,
    /// Reports the tail as the beginning of an empty log, not zero.
    pub empty_floor: bool,
}

/// The size limits of a response, by the cost of its entries.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AnswerSize {
    /// The limit for several entries.
    pub several: u64,
    /// The limit for a single entry. A larger one is never sent.
    pub single: u64,
}

/// Builds the leader's answer to a request.
pub fn answer(
    log: &Log,
    request: &SyncRequest,
    rules: AnswerRules,
) -> Result<SyncResponse, SyncNack> {
    let size = AnswerSize { several: RESPONSE_BYTES_MAX, single: RESPONSE_BYTES_MAX };
    answer_of_size(log, request, rules, size)
}

/// The leader's answer within these limits.
pub(crate) fn answer_of_size(
    log: &Log,
    request: &SyncRequest,
    rules: AnswerRules,
    size: AnswerSize,
) -> Result<SyncResponse, SyncNack> {
    if rules.prefix_check
        && let Some(end) = conflict(log, request)
    {
        return Err(refusal(request, NackCode::PrefixMismatch, end, Stamp::default()));
    }
    let floor = floor(log, rules);
    if request.since_seq >= log.next_seq() {
        return Ok(response(log, request, request.since_seq, floor, Vec::new()));
    }
    let limit = bytes_limit(request, size.several);
    let mut entries: Vec<Entry> = Vec::new();
    let mut cost = 0;
    for entry in log.entries_from(request.since_seq) {
        cost += entry.cost();
        if cost > if entries.is_empty() { size.single } else { limit } {
            break;
        }
        entries.push(entry.clone());
    }
    match entries.first().map(|entry| entry.seq) {
        Some(first) => Ok(response(log, request, first, floor, entries)),
        None => {
            let base = log.stamp_before(floor).unwrap_or_default();
            Err(refusal(request, NackCode::BadRange, floor, base))
        }
    }
}

/// A refusal of this request.
pub fn refusal(request: &SyncRequest, code: NackCode, floor: u64, base: Stamp) -> SyncNack {
    SyncNack {
        channel: request.channel,
        since_seq: request.since_seq,
        code,
        floor,
        request_id: request.request_id,
        base,
    }
}

/// The reason why a response was not applied.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum ApplyError {
    /// It is of another channel.
    ChannelMismatch,
    /// It begins below the tail.
    StaleChunk,
    /// Its head and its first entry have different sequence numbers.
    FirstSeqMismatch,
    /// The entry at this index does not follow the one before.
    NonMonotonic {
        /// The index.
        index: usize,
    },
    /// It begins above the tail.
    GapBeforeChunk {
        /// The leader holds entries in between, but did not send them.
        divergence_suspected: bool,
    },
    /// The entry before it is not the last one held.
    PrefixMismatch,
    /// There is no room.
    AppendFailed(AppendError),
}

/// The checks of a response before it is applied.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ApplyRules {
    /// The channel of the log.
    pub channel: ChannelId,
    /// Compares the entry before the response with the last one held.
    pub prefix_check: bool,
    /// Gives the entries the next free sequence numbers, which is a mistake.
    #[doc(hidden)]
    pub renumber: bool,
}

impl ApplyRules {
    /// Checks the channel and the order of the entries, and optionally the entry before them.
    pub const fn new(channel: ChannelId, prefix_check: bool) -> ApplyRules {
        ApplyRules { channel, prefix_check, renumber: false }
    }
}

/// Applies a response to the log, all of it or nothing, and returns the new tail.
///
/// The entries are moved out of the response after the checks, even if there is no room for them.
pub fn apply(
    log: &mut Log,
    response: &mut SyncResponse,
    rules: ApplyRules,
    now: Time,
) -> Result<u64, ApplyError> {
    apply_up_to(log, response, rules, u64::MAX, now)
}

/// Applies the first entry of a response, and further ones up to this many payload bytes in all.
pub(crate) fn apply_up_to(
    log: &mut Log,
    response: &mut SyncResponse,
    rules: ApplyRules,
    bytes_max: u64,
    now: Time,
) -> Result<u64, ApplyError> {
    if rules.renumber {
        renumber(response, log.next_seq());
    }
    check(log, response, rules)?;
    let mut bytes = 0;
    let fitting = response.entries.iter().take_while(|entry| {
        bytes += entry.bytes.len() as u64;
        bytes <= bytes_max
    });
    let count = fitting.count().max(1);
    response.entries.truncate(count);
    log.append_batch(core::mem::take(&mut response.entries), now)
        .map_err(ApplyError::AppendFailed)?;
    Ok(log.next_seq())
}

fn check(log: &Log, response: &SyncResponse, rules: ApplyRules) -> Result<(), ApplyError> {
    let (first_seq, next_seq) = (response.first_seq, log.next_seq());
    if response.channel != rules.channel {
        return Err(ApplyError::ChannelMismatch);
    }
    let Some(first) = response.entries.first() else {
        return if first_seq < next_seq { Err(ApplyError::StaleChunk) } else { Ok(()) };
    };
    if first.seq != first_seq {
        return Err(ApplyError::FirstSeqMismatch);
    }
    let follows = |pair: &[Entry]| pair[0].seq.checked_add(1) == Some(pair[1].seq);
    if let Some(index) = response.entries.windows(2).position(|pair| !follows(pair)) {
        return Err(ApplyError::NonMonotonic { index: index + 1 });
    }
    if first_seq < next_seq {
        return Err(ApplyError::StaleChunk);
    }
    if first_seq > next_seq {
        let floor = response.leader_first_retained;
        let divergence_suspected = next_seq > floor && floor < first_seq;
        return Err(ApplyError::GapBeforeChunk { divergence_suspected });
    }
    if rules.prefix_check && response.previous != log.last_stamp() {
        return Err(ApplyError::PrefixMismatch);
    }
    Ok(())
}

fn renumber(response: &mut SyncResponse, next_seq: u64) {
    response.first_seq = next_seq;
    for (seq, entry) in (next_seq..).zip(&mut response.entries) {
        entry.seq = seq;
    }
}

fn floor(log: &Log, rules: AnswerRules) -> u64 {
    if log.is_empty() && !rules.empty_floor { 0 } else { log.first_seq() }
}

fn bytes_limit(request: &SyncRequest, most: u64) -> u64 {
    let asked = if request.chunk_max == 0 { most } else { request.chunk_max.min(most) };
    match request.class {
        BandwidthClass::Background => asked.min(BACKGROUND_RESPONSE_BYTES_MAX),
        BandwidthClass::Foreground | BandwidthClass::Realtime => asked,
    }
}

fn response(
    log: &Log,
    request: &SyncRequest,
    first_seq: u64,
    floor: u64,
    entries: Vec<Entry>,
) -> SyncResponse {
    SyncResponse {
        channel: request.channel,
        first_seq,
        leader_first_retained: floor,
        request_id: request.request_id,
        previous: log.stamp_before(first_seq).unwrap_or_default(),
        entries,
    }
}

/// The sequence number to which a replica must truncate its log before it can go on. None if both
/// logs have the same entry before the range, or this log does not know it any more.
///
/// The entries of one stamp are from one leadership, so two logs with a run of that stamp agree up
/// to the end of the shorter run. A run that the leader does not have at all is truncated as a
/// whole; the next request compares the entries before it.
fn conflict(log: &Log, request: &SyncRequest) -> Option<u64> {
    if request.since_seq == 0 {
        return None;
    }
    if request.since_seq <= log.next_seq() {
        let known = log.stamp_before(request.since_seq)?;
        if known == request.last {
            return None;
        }
    }
    let common = log.run_end(request.last).filter(|end| *end < request.since_seq);
    Some(common.map_or(request.run_start, |end| end.max(request.run_start)))
}
