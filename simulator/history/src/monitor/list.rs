//! The monitor of lists with unique values.
//!
//! Each read begins with all shorter ones, so the reads give the order of the appends that they have
//! seen, and their own places among these. The other completed appends come last.

use std::hash::Hash;

use crate::models::list::ListOperation::{self, Append, Read};
use crate::models::list::ListResult::{self, Appended, Items};
use crate::sort::order_by;

use super::{Monitored, Schedule, Span, unique_sources};

pub(crate) fn monitor<V: Eq + Hash>(
    calls: &[Span<'_, ListOperation<V>, ListResult<V>>],
) -> Monitored {
    let appended = calls.iter().enumerate().filter_map(|(index, call)| match call.operation {
        Append(value) => Some((value, index)),
        Read => None,
    });
    let Some(mut unplaced) = unique_sources(appended) else { return Monitored::Undecided };
    let (mut appends, mut reads) = (Vec::new(), Vec::new());
    for (index, call) in calls.iter().enumerate() {
        match (call.operation, call.result) {
            (_, None) => {}
            (Append(value), Some(Appended)) => appends.push(value),
            (Read, Some(Items(items))) => reads.push((index, items.as_slice())),
            _ => return Monitored::NotLinearizable,
        }
    }
    let mut order = Vec::new();
    let mut before: &[V] = &[];
    for position in order_by(reads.iter().map(|(_, items)| items.len() as u64)) {
        let (read, items) = reads[position];
        let Some(new) = items.strip_prefix(before) else { return Monitored::NotLinearizable };
        for value in new {
            let Some(append) = unplaced.remove(value) else { return Monitored::NotLinearizable };
            order.push(append);
        }
        order.push(read);
        before = items;
    }
    order.extend(appends.into_iter().filter_map(|value| unplaced.get(value)));
    Schedule::earliest(calls, order).answer(calls)
}
