//! The calls of one key, prepared for the search.

use std::collections::BTreeMap;

use foldhash::fast::FixedState;
use hashbrown::HashMap;

use crate::call::CallId;
use crate::model::{CallOf, HistoryOf, Model};

/// A call with a known result.
#[derive(Debug)]
pub(crate) struct Completed {
    pub(crate) call: CallId,
    /// Event number of the invocation.
    pub(crate) invoked: u32,
    /// Place in the order of completions.
    pub(crate) rank: u32,
    /// Calls that are open at the same time have different slots.
    pub(crate) slot: u32,
    /// The call changes no state.
    pub(crate) reads_only: bool,
    /// See [`Model::guess_instants`].
    pub(crate) guess: u64,
}

/// A call of unknown outcome.
#[derive(Debug)]
pub(crate) struct Unknown {
    pub(crate) call: CallId,
    /// Event number of the invocation.
    pub(crate) invoked: u32,
    /// See [`Model::guess_instants`].
    pub(crate) guess: Option<u64>,
}

/// Calls of unknown outcome with equal operations.
///
/// They never complete, so they differ only in their invocation. If one of them is placed, it can
/// be the one that was invoked first. So only the number of placed calls matters.
#[derive(Debug)]
pub(crate) struct Class {
    /// In the order of their invocations.
    pub(crate) calls: Vec<Unknown>,
}

/// The completion of a call.
#[derive(Debug)]
pub(crate) struct Completion {
    /// Index of the call in [`Partition::completed`].
    pub(crate) index: u32,
    /// Event number of the completion.
    pub(crate) event: u32,
}

/// The calls of one key.
///
/// Omits calls that failed, and calls of unknown outcome that change no state: placing these makes
/// no difference.
#[derive(Debug, Default)]
pub(crate) struct Partition {
    /// In the order of their invocations.
    pub(crate) completed: Vec<Completed>,
    /// In the order of their completions.
    pub(crate) completions: Vec<Completion>,
    /// In the order of their first invocations.
    pub(crate) classes: Vec<Class>,
    /// Maximum number of `completed` calls that are open at the same time.
    pub(crate) slots: usize,
}

impl Partition {
    /// Prepares the calls of one key, which are in the order of their invocations. Includes only
    /// events before number `end`: calls that complete later are of unknown outcome.
    ///
    /// The call `apart` gets a class of its own, even if others have the same operation.
    pub(crate) fn new<M: Model>(
        model: &M,
        history: &HistoryOf<M>,
        calls: &[CallId],
        end: u32,
        apart: Option<CallId>,
    ) -> Self {
        let mut partition = Partition::default();
        let mut class_of = HashMap::with_hasher(FixedState::default());
        let guesses = guesses(model, history, calls);
        for (&id, guess) in calls.iter().zip(guesses) {
            let call = history.call(id);
            let invoked = call.invoked.event;
            if invoked >= end {
                break;
            }
            let unknown = Unknown { call: id, invoked, guess };
            match call.completion().filter(|(at, _)| at.event < end) {
                Some((at, result)) => {
                    let reads_only = model.reads_only(&call.operation, Some(result));
                    let guess = guess.unwrap_or(at.event.into());
                    let (rank, slot) = (0, 0);
                    let completed = Completed { call: id, invoked, rank, slot, reads_only, guess };
                    partition.add_completed(completed, at.event);
                }
                None if !call.may_have_happened() => {}
                None if Some(id) == apart => {
                    partition.classes.push(Class { calls: vec![unknown] });
                }
                None if model.reads_only(&call.operation, None) => {}
                None => {
                    let class = *class_of.entry(&call.operation).or_insert_with(|| {
                        partition.classes.push(Class { calls: Vec::new() });
                        partition.classes.len() - 1
                    });
                    partition.classes[class].calls.push(unknown);
                }
            }
        }
        partition.order_completions();
        partition.assign_slots();
        partition
    }

    fn add_completed(&mut self, completed: Completed, event: u32) {
        self.completions.push(Completion { index: self.completed.len() as u32, event });
        self.completed.push(completed);
    }

    fn order_completions(&mut self) {
        self.completions.sort_unstable_by_key(|completion| completion.event);
        for (rank, completion) in self.completions.iter().enumerate() {
            self.completed[completion.index as usize].rank = rank as u32;
        }
    }

    fn assign_slots(&mut self) {
        let mut free: Vec<u32> = Vec::new();
        let mut over = self.completions.iter().peekable();
        for index in 0..self.completed.len() {
            let invoked = self.completed[index].invoked;
            while let Some(completion) = over.next_if(|completion| completion.event < invoked) {
                free.push(self.completed[completion.index as usize].slot);
            }
            self.completed[index].slot = free.pop().unwrap_or_else(|| {
                self.slots += 1;
                self.slots as u32 - 1
            });
        }
    }

    /// Event of the first completion whose call is not placed. Only calls that were invoked before
    /// it can be placed next; all others must come after that call.
    pub(crate) fn horizon(&self, frontier: usize) -> u32 {
        self.completions.get(frontier).map_or(u32::MAX, |completion| completion.event)
    }
}

/// Guesses when each call takes effect: half way between its invocation and its completion, unless
/// the model knows better. `None` for calls of unknown outcome.
fn guesses<M: Model>(model: &M, history: &HistoryOf<M>, calls: &[CallId]) -> Vec<Option<u64>> {
    let calls: Vec<_> = calls.iter().map(|&id| history.call(id)).collect();
    let half_way = |call: &&CallOf<M>| {
        let completed = call.completion()?.0.event;
        Some(u64::from(call.invoked.event) + u64::from(completed))
    };
    let mut guesses: Vec<_> = calls.iter().map(half_way).collect();
    model.guess_instants(&calls, &mut guesses);
    guesses
}

/// The calls of each key, in the order of their invocations.
pub(crate) fn by_key<M: Model>(model: &M, history: &HistoryOf<M>) -> BTreeMap<M::Key, Vec<CallId>> {
    let mut keys: BTreeMap<M::Key, Vec<CallId>> = BTreeMap::new();
    for (id, call) in history.numbered() {
        keys.entry(model.key(&call.operation)).or_default().push(id);
    }
    keys
}
