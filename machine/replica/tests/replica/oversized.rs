//! Liveness in edge cases: entries and costs beyond the limits, simultaneous shutdowns, and
//! restarts with an old clock.

use std::time::Duration;

use stormglass_machine::{Effect, Input, RequestId, Time};
use stormglass_replica::constants::{BATCH_BYTES_MAX, ENTRY_BYTES_MAX, ENTRY_OVERHEAD_BYTES};
use stormglass_replica::{
    AppendError, BandwidthClass, Config, Entry, Message, Record, Request, Response, Retention,
    Stamp, SyncRequest, SyncResponse,
};

use super::node::{Node, config, entries, hardened, persistent, request, response};

/// The longest message that the driver sends.
const DRIVER_BYTES_MAX: usize = 16 << 20;

const CLASSES: [BandwidthClass; 3] =
    [BandwidthClass::Foreground, BandwidthClass::Background, BandwidthClass::Realtime];

/// The sequence numbers of a leader's response. Empty if it refuses.
fn given(leader: &mut Node, request: SyncRequest) -> Vec<u64> {
    let happened = leader.hear(0, Message::SyncRequest(request));
    let entries = happened.responses().into_iter().flat_map(|response| &response.entries);
    entries.map(|entry| entry.seq).collect()
}

/// The first response to a replica of this class that asks once in each interval.
fn first_answer(leader: &mut Node, since_seq: u64, class: BandwidthClass, tries: u32) -> Vec<u64> {
    let last = leader.replica.log().stamp_before(since_seq).expect("the leader has it");
    for _ in 0..tries {
        let request = SyncRequest { class, chunk_max: 1, last, ..request(since_seq) };
        let entries = given(leader, request);
        if !entries.is_empty() {
            return entries;
        }
        leader.next_tick();
    }
    Vec::new()
}

#[test]
fn a_leader_appends_only_entries_that_every_class_can_receive() {
    let mut leader = Node::leader(hardened());
    let most = ENTRY_BYTES_MAX as usize;
    let refused = Response::AppendFailed(AppendError::SegmentFull);
    assert_eq!(leader.ask(Request::Append(vec![0; most + 1])), refused);
    assert_eq!(leader.ask(Request::Append(vec![0; most])), Response::Appended { seq: 0 });
    leader.append(1);
    for class in CLASSES {
        assert_eq!(first_answer(&mut leader, 0, class, 20), [0], "{class:?}");
        assert_eq!(first_answer(&mut leader, 1, class, 20), [1], "{class:?}");
    }
}

/// The budget is 200 bytes per second, and an entry costs more than that.
#[test]
fn a_cost_beyond_the_budget_waits_for_a_full_budget_in_every_class() {
    for class in CLASSES {
        let mut leader = Node::leader(Config { network_bytes_per_second: 400, ..hardened() });
        leader.ask(Request::Append(vec![0; 500]));
        leader.append(1);
        assert_eq!(first_answer(&mut leader, 0, class, 1), [0], "{class:?}");
        assert!(first_answer(&mut leader, 0, class, 9).is_empty(), "{class:?}");
        assert_eq!(first_answer(&mut leader, 0, class, 2), [0], "{class:?}");
    }
}

/// Other classes use the whole budget, and still class Background gets a large entry once in a
/// while.
#[test]
fn a_busy_leader_does_not_starve_a_large_entry_of_class_background() {
    let mut leader = Node::leader(Config { network_bytes_per_second: 400, ..hardened() });
    leader.ask(Request::Append(vec![0; 30]));
    let admitted = (0..1_300).filter(|_| {
        leader.next_tick();
        given(&mut leader, SyncRequest { class: BandwidthClass::Realtime, ..request(0) });
        let patient = SyncRequest { class: BandwidthClass::Background, ..request(0) };
        !given(&mut leader, patient).is_empty()
    });
    assert_eq!(admitted.count(), 2, "in 130 seconds");
}

#[test]
fn an_entry_from_the_time_of_a_larger_limit_is_sent_alone() {
    let large = Entry { seq: 0, stamp: Stamp::default(), bytes: vec![0; 100] };
    let records = [vec![large], entries(1..3)].concat().into_iter().map(Record::Append);
    let config = Config { response_bytes_max: 50, ..hardened() };
    let mut leader = Node::restart(config, records.collect());
    leader.ask(Request::select());
    leader.pass(300);
    leader.tick();
    assert_eq!(given(&mut leader, request(0)), [0]);
    assert_eq!(given(&mut leader, request(1)), [1, 2]);
}

#[test]
fn several_entries_in_a_response_cost_at_most_three_mebibytes() {
    let mut leader = Node::leader(hardened());
    for _ in 0..3 {
        leader.ask(Request::Append(vec![0; 1 << 20]));
    }
    assert_eq!(given(&mut leader, request(0)), [0, 1]);
}

#[test]
fn the_largest_responses_fit_into_a_message_of_the_driver() {
    let entry = |seq, bytes| Entry { seq, stamp: Stamp::default(), bytes };
    let one = vec![entry(u64::MAX, vec![0; ENTRY_BYTES_MAX as usize])];
    let count = BATCH_BYTES_MAX / ENTRY_OVERHEAD_BYTES;
    let many = (u64::MAX - count..u64::MAX).map(|seq| entry(seq, Vec::new())).collect();
    for entries in [one, many] {
        let response = SyncResponse { entries, ..response(u64::MAX, 0..0) };
        let message = rmp_serde::to_vec_named(&Message::SyncResponse(response));
        let length = message.expect("a message has an encoding").len();
        assert!(length <= DRIVER_BYTES_MAX, "{length} bytes");
    }
}

/// The answers to this many simultaneous shutdowns.
pub fn answers_to_shutdowns(node: &mut Node, count: u64) -> Vec<(u64, Response)> {
    let mut effects = Vec::new();
    for id in (0..count).map(RequestId) {
        effects.extend(node.step(Input::Request { id, request: Request::Shutdown }).effects);
    }
    effects.extend(node.run(Input::Timer(stormglass_replica::Timer::Work)).effects);
    let answer = |effect| match effect {
        Effect::Respond { id, response } => Some((id.0, response)),
        _ => None,
    };
    let mut answers: Vec<_> = effects.into_iter().filter_map(answer).collect();
    answers.sort_by_key(|(id, _)| *id);
    answers
}

#[test]
fn every_shutdown_is_answered() {
    let expected = |count| {
        let later = (1..count).map(|id| (id, Response::Closed));
        std::iter::once((0, Response::Done)).chain(later).collect::<Vec<_>>()
    };
    for count in [1, 2, 5] {
        let mut node = Node::replica(config());
        assert_eq!(answers_to_shutdowns(&mut node, count), expected(count));
    }
    // The second finds its lane full, and closes the node at once.
    let mut node = Node::replica(Config { high_lane_capacity: 1, ..hardened() });
    assert_eq!(answers_to_shutdowns(&mut node, 2), [0, 1].map(|id| (id, Response::Closed)));
}

/// The number of entries that a sweep evicts 59 seconds after a restart, with a limit of 60 seconds
/// and a clock that showed an hour at the restart.
pub fn swept_after_restart(config: Config) -> u64 {
    let retention = Retention { age: Some(Duration::from_secs(60)), ..Retention::default() };
    let records = entries(0..3).into_iter().map(Record::Append).collect();
    let reading = Time::ZERO + Duration::from_secs(3_600);
    let mut node = Node::restart_at(reading, Config { retention, ..config }, records);
    node.pass(59_000);
    match node.ask(Request::SweepRetention) {
        Response::Swept { entries } => entries,
        other => panic!("a sweep tells how many: {other:?}"),
    }
}

#[test]
fn the_age_of_a_recovered_entry_counts_from_the_restart() {
    assert_eq!(swept_after_restart(persistent()), 0);
}
