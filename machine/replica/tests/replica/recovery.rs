//! Restarts, and the state that they preserve.

use std::time::Duration;

use stormglass_machine::{Effect, Input, RequestId};
use stormglass_replica::{
    Config, Entry, Record, Replica, Request, Retention, Role, Stamp, Storage, Timer,
};

use super::node::{Node, bytes_of, config, entries, hardened, persistent};

fn appended(range: std::ops::Range<u64>) -> Vec<Record> {
    entries(range).into_iter().map(Record::Append).collect()
}

#[test]
fn a_restarted_node_is_idle_and_has_no_believed_leader() {
    let node = Node::restart(persistent(), appended(0..3));
    assert_eq!((node.replica.role(), node.replica.belief()), (Role::Idle, None));
    assert_eq!((node.replica.tail(), node.replica.durable_tail()), (3, 3));
    assert_eq!(node.replica.tag().announced(), None);
}

#[test]
fn a_log_that_was_swept_empty_starts_again_at_zero_unless_hardened() {
    let records = [appended(0..3), vec![Record::Evict { before: 3 }]].concat();
    let restarted = |config| Node::restart(config, records.clone()).replica.tail();
    assert_eq!(restarted(persistent()), 0);
    assert_eq!(restarted(hardened()), 3);
}

#[test]
fn a_log_that_has_started_again_at_zero_follows_no_entry() {
    let stamp = Stamp { epoch: 1, ..Stamp::default() };
    let first = Record::Append(Entry { seq: 0, stamp, bytes: bytes_of(0) });
    let records = vec![first.clone(), Record::Evict { before: 1 }, first];
    assert_eq!(Node::restart(persistent(), records).replica.log().base(), Stamp::default());
}

#[test]
fn the_entries_left_by_a_sweep_survive() {
    let records = [appended(0..3), vec![Record::Evict { before: 2 }]].concat();
    let node = Node::restart(persistent(), records);
    assert_eq!((node.replica.log().first_seq(), node.replica.tail()), (2, 3));
}

#[test]
fn recovery_goes_on_behind_a_hole_unless_hardened() {
    let mut records = appended(0..5);
    records.remove(2);
    let tail = |config| Node::restart(config, records.clone()).replica.tail();
    assert_eq!((tail(persistent()), tail(hardened())), (5, 2));
}

#[test]
fn skips_and_truncations_are_recovered_in_order() {
    let base = Stamp::default();
    let records = [
        appended(0..5),
        vec![Record::Truncate { to: 3 }],
        appended(3..4),
        vec![Record::Skip { to: 9, base }],
        appended(9..11),
    ];
    let node = Node::restart(hardened(), records.concat());
    assert_eq!((node.replica.log().first_seq(), node.replica.tail()), (9, 11));
}

#[test]
fn a_node_bootstraps_only_at_its_first_start() {
    let config = Config { bootstrap: true, ..config() };
    assert_eq!(Node::start(config.clone()).replica.role(), Role::Leader);
    let again = Node::restart(config, vec![Record::Bootstrapped]);
    assert_eq!(again.replica.role(), Role::Idle);
}

#[test]
fn a_bootstrap_is_durable_before_the_leader_announces_itself() {
    let mut node = Node::start(config());
    node.replica = Replica::new(Config { bootstrap: true, ..hardened() });
    let effects = node.step(Input::Start).effects;
    let position = |wanted: fn(&Effect<_>) -> bool| effects.iter().position(wanted);
    let flush = position(|effect| matches!(effect, Effect::Flush));
    let said = position(|effect| matches!(effect, Effect::Send { .. }));
    assert!(flush.is_some() && flush < said);
}

#[test]
fn placement_selects_a_starting_node_at_once_if_it_selects_at_all() {
    let selected = |select_after| {
        let mut node = Node::start(config());
        let config = Config { select_after, ..config() };
        node.replica = Replica::new(config);
        let is_select = |effect: &Effect<_>| {
            matches!(
                effect, Effect::SetTimer { timer: Timer::Select, after } if after.is_zero()
            )
        };
        node.step(Input::Start).effects.iter().any(is_select)
    };
    assert!(selected(Some(Duration::from_secs(1))));
    assert!(!selected(None));
}

/// A leader appends and sweeps a thousand times. `look` gets the disk after each time.
fn append_and_sweep(kept: usize, mut look: impl FnMut(&[Record], &Replica)) {
    let retention = Retention { entries: Some(kept), ..Retention::default() };
    let storage = Storage::Persistent;
    let config = Config { storage, retention, checkpoint_threshold: 20, ..hardened() };
    let mut leader = Node::leader(config);
    let mut disk = Vec::new();
    for seq in 0..1_000 {
        for request in [Request::Append(bytes_of(seq)), Request::SweepRetention] {
            for effect in leader.run(Input::Request { id: RequestId(seq), request }).effects {
                match effect {
                    Effect::Write(record) => disk.push(record),
                    Effect::Checkpoint(record) => disk = vec![record],
                    _ => {}
                }
            }
        }
        look(&disk, &leader.replica);
    }
}

#[test]
fn records_since_the_last_checkpoint_stay_few() {
    for (kept, most) in [(0, 20), (5, 25), (50, 150)] {
        append_and_sweep(kept, |disk, _| assert!(disk.len() <= most + 1, "{}", disk.len()));
    }
}

#[test]
fn a_restart_from_a_checkpoint_gives_the_same_log() {
    for kept in [0, 5] {
        let mut restarts = 0;
        append_and_sweep(kept, |disk, leader| {
            let [Record::Image(_), ..] = disk else { return };
            let restarted = Node::restart(leader.config().clone(), disk.to_vec()).replica;
            let of = |replica: &Replica| {
                let log = replica.log();
                let entries: Vec<_> = log.entries().cloned().collect();
                (entries, log.next_seq(), log.base(), replica.epoch())
            };
            assert_eq!(of(&restarted), of(leader));
            restarts += 1;
        });
        assert!(restarts > 900);
    }
}

#[test]
fn a_checkpoint_preserves_the_bootstrap() {
    let config = Config { bootstrap: true, checkpoint_threshold: 0, ..hardened() };
    let mut node = Node::start(config.clone());
    node.replica = Replica::new(config.clone());
    let image = node.step(Input::Start).checkpoint();
    let again = Node::restart(config, vec![image.expect("two records are more than none")]);
    assert_eq!((again.replica.role(), again.replica.epoch()), (Role::Idle, 1));
}
