//! The names, the messages and the schedule of the batches in an exchange.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use stormglass_exchange::CampaignId;
use stormglass_exchange::tested::{Batch, Horizon, Record, Results, decode, encode, next_batches};

#[test]
fn a_name_is_neither_a_path_nor_a_wildcard() {
    let campaign = CampaignId::of(&[]);
    assert_eq!(campaign.to_string().try_into(), Ok(campaign));
    for name in ["", ".", "a", "a.", "../a", "a./b", "a.b.c", "a.>", "*.b", "a.b c"] {
        assert!(CampaignId::try_from(name.to_owned()).is_err(), "{name}");
    }
}

#[test]
fn a_damaged_message_is_never_taken_for_another() {
    let batch = Batch { job: 3, start: 100, end: 250 };
    let bytes = encode(&batch).expect("it is small");
    assert_eq!((decode(&bytes), Batch::named(&batch.name())), (Some(batch), Some(batch)));
    for bit in 0..bytes.len() * 8 {
        let mut damaged = bytes.clone();
        damaged[bit / 8] ^= 1 << (bit % 8);
        assert!(decode::<Batch>(&damaged).is_none_or(|read| read == batch), "bit {bit}");
        assert_eq!(decode::<Batch>(&bytes[..bit / 8]), None);
    }
}

const MINUTE: Horizon = Horizon { longest: Duration::from_secs(60), left: None };
const WANTED: [Range<u64>; 2] = [0..u64::MAX, 0..u64::MAX];

fn names(batches: Vec<Batch>) -> Vec<String> {
    batches.into_iter().map(Batch::name).collect()
}

#[test]
fn the_job_with_the_least_time_is_next_and_queued_seeds_are_skipped() {
    let queued = [Batch { job: 0, start: 100, end: 400 }].into();
    let batches = next_batches(&WANTED, &Results::default(), &queued, MINUTE);
    assert_eq!(names(batches), ["1-0-240", "1-240-480", "0-0-100"]);
}

#[test]
fn batches_are_short_before_the_time_limit() {
    let horizon = Horizon { left: Some(Duration::from_secs(8)), ..MINUTE };
    let batches = next_batches(&WANTED, &Results::default(), &BTreeSet::new(), horizon);
    assert_eq!(names(batches), ["0-0-4", "1-0-4", "0-4-8", "1-4-8"]);
}

#[test]
fn expired_batches_are_halved_and_a_seed_that_expires_twice_is_given_up() {
    let mut results = Results::default();
    let mut expire = |start, end, receipt: &str| {
        let (batch, receipt) = (Batch { job: 0, start, end }, receipt.to_owned());
        results.apply(Record::Expired { receipt, batch });
        names(next_batches(&WANTED[..1], &results, &BTreeSet::new(), MINUTE))
    };
    assert_eq!(expire(0, 4, "a")[..3], ["0-0-2", "0-2-4", "0-4-244"]);
    assert_eq!(expire(0, 2, "b")[..3], ["0-0-1", "0-1-2", "0-2-4"]);
    assert_eq!(expire(1, 2, "c")[1], "0-1-2");
    assert_eq!(expire(1, 2, "c")[1], "0-1-2", "a repeated record counts once");
    assert_eq!(expire(1, 2, "d")[..2], ["0-0-1", "0-2-4"]);
}
