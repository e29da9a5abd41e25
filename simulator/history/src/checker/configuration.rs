//! A configuration of the search: the calls placed so far, their order, and the next candidates.

use crate::call::CallId;

use super::partition::{Partition, Unknown};
use super::unplaced::Unplaced;

/// A call that can be placed next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    /// The completed call with this index.
    Completed(u32),
    /// The next call of the class with this index, of unknown outcome.
    Unknown(u32),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Placed {
    pub(crate) call: CallId,
    pub(crate) choice: Choice,
    /// Number of the state before the call.
    pub(crate) state_before: u32,
}

/// The placed calls in their order, and the resulting state.
///
/// Invariants: `frontier` is the first completion whose call is not placed. All calls that complete
/// before it are placed; of those that complete later, exactly the ones whose slots are in `ahead`.
/// `unplaced` holds the completed calls that are not placed. `used` counts the placed calls of each
/// class of unknown outcome.
pub(crate) struct Configuration<'a> {
    partition: &'a Partition,
    /// Number of the state.
    pub(crate) state: u32,
    pub(crate) frontier: usize,
    /// A bit set of slots.
    pub(crate) ahead: Vec<u64>,
    pub(crate) used: Vec<u32>,
    unplaced: Unplaced,
    /// In the order in which they take effect.
    pub(crate) placed: Vec<Placed>,
}

impl<'a> Configuration<'a> {
    /// The initial configuration, without placed calls.
    pub(crate) fn new(partition: &'a Partition) -> Self {
        Configuration {
            partition,
            state: 0,
            frontier: 0,
            ahead: vec![0; partition.slots.div_ceil(64)],
            used: vec![0; partition.classes.len()],
            unplaced: Unplaced::new(partition.completed.len()),
            placed: Vec::new(),
        }
    }

    /// The placed calls in the order in which they take effect.
    pub(crate) fn order(&self) -> impl Iterator<Item = CallId> {
        self.placed.iter().map(|placed| placed.call)
    }

    /// The calls that can be next if the model accepts them.
    pub(crate) fn candidates(&self) -> impl Iterator<Item = Choice> {
        let completed = std::iter::successors(self.first(), |&it| self.after(it));
        completed.map(Choice::Completed).chain(self.unknown_candidates())
    }

    fn unknown_candidates(&self) -> impl Iterator<Item = Choice> {
        let horizon = self.partition.horizon(self.frontier);
        let classes = self.partition.classes.iter().enumerate();
        classes
            .take_while(move |(_, class)| class.calls[0].invoked < horizon)
            .filter(move |(index, class)| {
                let next = class.calls.get(self.used[*index] as usize);
                next.is_some_and(|next| next.invoked < horizon)
            })
            .map(|(index, _)| Choice::Unknown(index as u32))
    }

    /// The first completed call that can be next.
    pub(crate) fn first(&self) -> Option<u32> {
        self.unplaced.first().filter(|&index| self.may_begin(index))
    }

    /// The next completed call after `index` that can be next. The call at `index` may just have
    /// been placed.
    pub(crate) fn after(&self, index: u32) -> Option<u32> {
        self.unplaced.after(index).filter(|&index| self.may_begin(index))
    }

    fn may_begin(&self, index: u32) -> bool {
        let horizon = self.partition.horizon(self.frontier);
        self.partition.completed[index as usize].invoked < horizon
    }

    /// The call of a candidate.
    pub(crate) fn call_of(&self, candidate: Choice) -> CallId {
        match candidate {
            Choice::Completed(index) => self.partition.completed[index as usize].call,
            Choice::Unknown(class) => self.next_unknown(class).call,
        }
    }

    /// The guess when the call takes effect, see `Model::guess_instants`.
    pub(crate) fn guess(&self, choice: Choice) -> Option<u64> {
        match choice {
            Choice::Completed(index) => Some(self.partition.completed[index as usize].guess),
            Choice::Unknown(class) => self.next_unknown(class).guess,
        }
    }

    /// The first call of a class that is not placed.
    fn next_unknown(&self, class: u32) -> &Unknown {
        let next = self.used[class as usize] as usize;
        &self.partition.classes[class as usize].calls[next]
    }

    /// Places a candidate that leads to the state with this number.
    pub(crate) fn place(&mut self, choice: Choice, after: u32) {
        self.placed.push(Placed { call: self.call_of(choice), choice, state_before: self.state });
        match choice {
            Choice::Completed(index) => {
                self.unplaced.remove(index);
                let slot = self.partition.completed[index as usize].slot;
                self.ahead[slot as usize / 64] |= 1 << (slot % 64);
                self.advance();
            }
            Choice::Unknown(class) => self.used[class as usize] += 1,
        }
        self.state = after;
    }

    /// Moves the frontier to the first completion whose call is not placed.
    ///
    /// The call at the frontier is placed if and only if its slot is in `ahead`: the calls in
    /// `ahead` are open when it completes, so none of them shares its slot.
    fn advance(&mut self) {
        while let Some(completion) = self.partition.completions.get(self.frontier) {
            let slot = self.partition.completed[completion.index as usize].slot;
            let (word, bit) = (slot as usize / 64, 1 << (slot % 64));
            if self.ahead[word] & bit == 0 {
                return;
            }
            self.ahead[word] &= !bit;
            self.frontier += 1;
        }
    }

    /// Removes the last calls until this many are left. The caller restores the state, the frontier
    /// and the counts.
    pub(crate) fn truncate(&mut self, calls: usize) {
        while self.placed.len() > calls {
            let placed = self.placed.pop().expect("more calls are placed");
            if let Choice::Completed(index) = placed.choice {
                self.unplaced.restore(index);
            }
        }
    }
}
