//! The monitor of registers with unique values, after the zones of Gibbons and Korach (1997).
//!
//! A write, the reads of its value, a compare-and-set that replaces this value, the reads of the
//! next value and so on form a *chain*. No other change can come between its calls. The *zone* of a
//! chain lies between its first completion and its last invocation. If the chains can be ordered at
//! all, they can be ordered by the start of their zones.
//!
//! A change of unknown outcome has taken effect if its value is observed. Otherwise it is left out.

use std::hash::Hash;

use crate::sort::order_by;

use super::{Monitored, Schedule, Span, unique_sources};

/// The meaning of a call for a register with states `T`.
#[derive(Clone, Copy)]
pub(crate) enum Access<T> {
    Read(T),
    Write(T),
    /// Replaces the first state by the second.
    Swap(T, T),
    /// Changes nothing and names no state: a read without a result, or a compare-and-set that found
    /// another value. The latter needs a search, unless the other calls are a violation already.
    Other,
}

impl<T: PartialEq> Access<T> {
    /// A compare-and-set that has succeeded, or is of unknown outcome.
    pub(crate) fn swap(from: T, to: T) -> Self {
        if from == to { Access::Read(from) } else { Access::Swap(from, to) }
    }
}

/// The calls that observe the state after a change.
#[derive(Clone, Default)]
struct Observers {
    /// In the order of their invocations.
    reads: Vec<usize>,
    swap: Option<usize>,
}

pub(crate) fn monitor<'a, O, R, T: Copy + Eq + Hash>(
    initial: T,
    calls: &[Span<'a, O, R>],
    access: impl Fn(&'a O, Option<&'a R>) -> Access<T>,
) -> Monitored {
    let accesses: Vec<_> = calls.iter().map(|call| access(call.operation, call.result)).collect();
    // This index stands for the write of the initial state.
    let start = calls.len();
    let written = accesses.iter().enumerate().filter_map(|(call, access)| match *access {
        Access::Write(state) | Access::Swap(_, state) => Some((state, call)),
        Access::Read(_) | Access::Other => None,
    });
    let Some(sources) = unique_sources(written.chain([(initial, start)])) else {
        return Monitored::Undecided;
    };
    let mut observers = vec![Observers::default(); start + 1];
    let mut took_effect = vec![false; start];
    let (mut writes, mut observing, mut needs_search) = (Vec::new(), 0, false);
    for mut call in (0..start).filter(|&call| calls[call].result.is_some()) {
        // Follows the chain back to a call that is known to have taken effect.
        while call != start && !std::mem::replace(&mut took_effect[call], true) {
            let (Access::Read(state) | Access::Swap(state, _)) = accesses[call] else {
                match accesses[call] {
                    Access::Write(_) => writes.push(call),
                    _ => needs_search = true,
                }
                break;
            };
            let Some(&source) = sources.get(&state) else { return Monitored::NotLinearizable };
            match accesses[call] {
                Access::Read(_) => observers[source].reads.push(call),
                _ => observers[source].swap = Some(call),
            }
            observing += 1;
            call = source;
        }
    }
    let order = order_chains(calls, &observers, &writes);
    // No chain reaches the first of two swaps of one state, or swaps that form a cycle.
    if order.len() < writes.len() + observing {
        return Monitored::NotLinearizable;
    }
    match Schedule::earliest(calls, order).answer(calls) {
        Monitored::Linearizable(_) if needs_search => Monitored::Undecided,
        answer => answer,
    }
}

/// The calls of the chain of the initial state, and then those of the chains of these writes.
fn order_chains<O, R>(
    calls: &[Span<'_, O, R>],
    observers: &[Observers],
    writes: &[usize],
) -> Vec<usize> {
    let followers = |write: usize| {
        let changes = std::iter::successors(Some(write), |&change| observers[change].swap);
        changes.flat_map(|change| observers[change].reads.iter().chain(&observers[change].swap))
    };
    let chain = |write: usize| std::iter::once(write).chain(followers(write).copied());
    let zone_start = |&write: &usize| {
        let first_completion = chain(write).map(|call| calls[call].completed).min();
        let last_invocation = chain(write).map(|call| calls[call].invoked).max();
        first_completion.min(last_invocation).map_or(0, u64::from)
    };
    let chains = order_by(writes.iter().map(zone_start)).into_iter().map(|it| chain(writes[it]));
    followers(calls.len()).copied().chain(chains.flatten()).collect()
}
