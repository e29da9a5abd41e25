//! The monitor of sets that only grow. It decides every history, also with repeated values.
//!
//! Each read includes all smaller ones, so the sizes of the reads give their order. A value is added
//! between the last read that lacks it and the first that has it, by the add that was invoked first.
//! Later adds of the value change nothing, and only have to follow that one.

use std::collections::BTreeSet;
use std::hash::Hash;

use crate::models::set::SetOperation::{self, Add, Read};
use crate::models::set::SetResult::{self, Added, Items};
use crate::sort::order_by;

use super::{Monitored, Schedule, Sources, Span};

pub(crate) fn monitor<V: Ord + Hash>(
    calls: &[Span<'_, SetOperation<V>, SetResult<V>>],
) -> Monitored {
    let mut sources = Sources::default();
    // Each completed add comes with the first add of its value.
    let (mut adds, mut reads) = (Vec::new(), Vec::new());
    for (index, call) in calls.iter().enumerate() {
        match (call.operation, call.result) {
            (Add(value), None | Some(Added)) => {
                let first = *sources.entry(value).or_insert(index);
                adds.extend(call.result.map(|_| (first, index)));
            }
            (Read, None) => {}
            (Read, Some(Items(items))) => reads.push((index, items)),
            _ => return Monitored::NotLinearizable,
        }
    }
    let Some(mut order) = order_reads(&reads, &sources) else { return Monitored::NotLinearizable };
    let mut is_placed = vec![false; calls.len()];
    order.iter().for_each(|&call| is_placed[call] = true);
    // Values that no read has seen are added last.
    let unseen: BTreeSet<usize> =
        adds.iter().map(|add| add.0).filter(|&it| !is_placed[it]).collect();
    order.extend(unseen);

    let mut schedule = Schedule::earliest(calls, order);
    let mut instants = vec![0; calls.len()];
    schedule.entries.iter().for_each(|&(instant, call)| instants[call] = instant);
    for (first, add) in adds.into_iter().filter(|(first, add)| first != add) {
        schedule.entries.push((instants[first].max(calls[add].invoked), add));
    }
    schedule.answer(calls)
}

/// The reads by size, each after the adds of its new values. `None` if a read has a value that is
/// never added, or lacks one of a read that is not larger.
fn order_reads<V: Ord + Hash>(
    reads: &[(usize, &BTreeSet<V>)],
    sources: &Sources<&V>,
) -> Option<Vec<usize>> {
    let mut order = Vec::new();
    let mut before = &BTreeSet::new();
    for position in order_by(reads.iter().map(|(_, items)| items.len() as u64)) {
        let (read, items) = reads[position];
        let new = items.difference(before).map(|value| sources.get(value).copied());
        let new: BTreeSet<usize> = new.collect::<Option<_>>()?;
        if before.len() + new.len() != items.len() {
            return None;
        }
        order.extend(new);
        order.push(read);
        before = items;
    }
    Some(order)
}
