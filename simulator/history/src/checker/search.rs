//! The search for an order of the calls of one key.
//!
//! The algorithm is that of Wing and Gong (1993) with the cache of Lowe (2017), as in Porcupine
//! (Athalye 2017). It places one call after another. A call can be next if no other unplaced call
//! completed before its invocation, and if the model accepts its result. If none can be next, the
//! search backtracks. It enters no configuration twice. It differs from these sources in three
//! points:
//!
//! - **Configurations are small.** All calls that complete before the first completion of an
//!   unplaced call (the *frontier*) are placed. So the frontier and the few calls beyond it
//!   describe the placed calls, without a bit for each call of the history. These sets, the states
//!   and the counts below are interned.
//! - **Reads do not branch.** A call that changes no state is placed as soon as it fits: if it can
//!   come later in some order, it can also come now. So only calls that change the state make the
//!   search branch.
//! - **Calls of unknown outcome are counted and tried last.** Only the number of placed calls with
//!   equal operations matters. One configuration dominates another if both have placed the same
//!   completed calls and are in the same state, and it has used no more calls of each class: it can
//!   reach everything that the other can. The search skips dominated configurations, which works
//!   best if it enters those with fewer used calls first. So it tries completed calls depth first,
//!   but those of unknown outcome breadth first: each frame has a queue of *variants* with ever
//!   more used calls.
//!
//! Invariants: the current configuration is that of the current variant of the last frame, or one
//! move beyond it while a move is made. The moves from `frames.last().moves` on belong to this
//! variant, and the variants from `frames.last().variants` on to the last frame.
//!
//! The search uses no recursion and iterates no hash table, so it is deterministic.

use crate::model::{HistoryOf, Model};

use super::bounds::{Bound, Bounds, Effort};
use super::configuration::{Choice, Configuration, Placed};
use super::cost::{state_bytes, steps_for};
use super::interner::Interner;
use super::partition::Partition;
use super::visited::{CONFIGURATION_BYTES, Dominance, Group, Visited};

/// Approximate bytes of the table entry and the cost of a state.
const STATE_OVERHEAD: usize = 16;

enum Move {
    /// Places the call if the model accepts it.
    Try(Choice),
    /// Places a call of unknown outcome that can lead to several states, choosing this one.
    Branch { choice: Choice, state: u32 },
}

/// Appends the moves of a configuration. The last one is made first.
fn collect_moves(current: &Configuration<'_>, partition: &Partition, moves: &mut Vec<Move>) {
    let from = moves.len();
    // Reads that fit were placed already.
    let changes = |choice: &Choice| match choice {
        Choice::Completed(index) => !partition.completed[*index as usize].reads_only,
        Choice::Unknown(_) => current.guess(*choice).is_some(),
    };
    moves.extend(current.candidates().filter(changes).map(Move::Try));
    moves[from..].sort_by_key(|next| {
        let (Move::Try(choice) | Move::Branch { choice, .. }) = next;
        std::cmp::Reverse(current.guess(*choice))
    });
}

/// A configuration to which the search can backtrack.
#[derive(Clone, Copy)]
struct Position {
    /// Number of placed calls.
    placed: usize,
    state: u32,
    frontier: usize,
    /// Number of the interned set.
    ahead: u32,
    /// Number of the interned counts.
    used: u32,
}

/// A configuration, and its variants: those that it reaches by calls of unknown outcome alone (and
/// by reads, which are placed automatically).
struct Frame {
    base: Position,
    /// Index of the first variant, which is `base` itself.
    variants: usize,
    /// Index of the current variant.
    variant: usize,
    /// The position of the current variant.
    current: Position,
    /// Index of the first move of the current variant.
    moves: usize,
}

/// A queued configuration of a frame: the calls placed after the base, and the resulting state.
struct Variant {
    placed: Box<[Placed]>,
    state: u32,
}

/// The answer of a visitor.
pub(crate) enum Next {
    Continue,
    Stop,
}

/// The reason why a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ended {
    /// The visitor stopped it.
    Stopped,
    /// All reachable configurations were visited, or are dominated by a visited one.
    Exhausted,
    /// It reached a bound.
    OutOf(Bound),
}

pub(crate) struct Search<'a, M: Model> {
    model: &'a M,
    history: &'a HistoryOf<M>,
    partition: &'a Partition,
    bounds: Bounds,
    pub(crate) effort: Effort,

    states: Interner<M::State>,
    /// The steps that a call costs in each state.
    step_costs: Vec<u64>,
    /// The sets of [`Configuration::ahead`].
    sets: Interner<Box<[u64]>>,
    /// The counts of [`Configuration::used`].
    counts: Interner<Box<[u32]>>,
    visited: Visited,

    pub(crate) current: Configuration<'a>,
    frames: Vec<Frame>,
    variants: Vec<Variant>,
    moves: Vec<Move>,
    /// Bytes of `variants`.
    queued_bytes: u64,
    /// Bytes of interned values and visited configurations, which are never freed.
    permanent_bytes: u64,
}

impl<'a, M: Model> Search<'a, M> {
    pub(crate) fn new(
        model: &'a M,
        history: &'a HistoryOf<M>,
        partition: &'a Partition,
        bounds: Bounds,
    ) -> Self {
        Search {
            model,
            history,
            partition,
            bounds,
            effort: Effort::default(),
            states: Interner::new(),
            step_costs: Vec::new(),
            sets: Interner::new(),
            counts: Interner::new(),
            visited: Visited::new(),
            current: Configuration::new(partition),
            frames: Vec::new(),
            variants: Vec::new(),
            moves: Vec::new(),
            queued_bytes: 0,
            permanent_bytes: 0,
        }
    }

    /// Searches from this state on. Calls the visitor after entering a configuration.
    pub(crate) fn run(&mut self, initial: M::State, visit: &mut dyn FnMut(&Self) -> Next) -> Ended {
        match self.run_within_bounds(initial, visit) {
            Ok(ended) => ended,
            Err(bound) => Ended::OutOf(bound),
        }
    }

    fn run_within_bounds(
        &mut self,
        initial: M::State,
        visit: &mut dyn FnMut(&Self) -> Next,
    ) -> Result<Ended, Bound> {
        self.current.state = self.intern_state(initial)?;
        let mut moved = true;
        loop {
            if moved {
                self.place_reads()?;
                match self.enter()? {
                    None => self.backtrack(),
                    Some(position) => {
                        self.open(position)?;
                        if let Next::Stop = visit(self) {
                            return Ok(Ended::Stopped);
                        }
                    }
                }
            }
            moved = false;
            let Some(frame) = self.frames.last() else { return Ok(Ended::Exhausted) };
            if self.moves.len() > frame.moves {
                let next = self.moves.pop().expect("there are moves of this variant");
                moved = self.make(next)?;
            } else if let Next::Stop = self.queue_variants(visit)? {
                return Ok(Ended::Stopped);
            } else {
                self.next_variant();
            }
        }
    }

    /// The state with this number.
    pub(crate) fn state_of(&self, number: u32) -> &M::State {
        self.states.get(number)
    }

    fn intern_state(&mut self, state: M::State) -> Result<u32, Bound> {
        let (number, new) = self.states.intern(state);
        if new {
            let bytes = state_bytes(self.model, self.states.get(number));
            self.step_costs.push(1 + steps_for(bytes));
            self.add_permanent_bytes(STATE_OVERHEAD + bytes)?;
        }
        Ok(number)
    }

    fn add_permanent_bytes(&mut self, bytes: usize) -> Result<(), Bound> {
        self.permanent_bytes += bytes as u64;
        self.check_bytes()
    }

    fn check_bytes(&mut self) -> Result<(), Bound> {
        let stacks = size_of_val(self.frames.as_slice()) + size_of_val(self.moves.as_slice());
        let bytes = self.permanent_bytes + self.queued_bytes + stacks as u64;
        self.effort.bytes = self.effort.bytes.max(bytes);
        if bytes > self.bounds.bytes { Err(Bound::Bytes) } else { Ok(()) }
    }

    /// Returns the number of the state after a completed call, or `None` if the model refuses it.
    fn step(&mut self, index: u32) -> Result<Option<u32>, Bound> {
        self.effort.spend(self.step_costs[self.current.state as usize], self.bounds)?;
        let completed = &self.partition.completed[index as usize];
        let call = self.history.call(completed.call);
        let result = call.result().expect("it completed");
        let state = self.states.get(self.current.state);
        match self.model.step(state, &call.operation, result) {
            None => Ok(None),
            // The common case for reads: saves hashing the state.
            Some(after) if after == *state => Ok(Some(self.current.state)),
            Some(_) if completed.reads_only => panic!(
                "the model {} declares {} read-only, but it changes the state {}",
                self.model.name(),
                self.model.describe(&call.operation, Some(result)),
                self.model.describe_state(state)
            ),
            Some(after) => self.intern_state(after).map(Some),
        }
    }

    /// Makes a move. Returns false, without a change, if the model refuses it.
    fn make(&mut self, next: Move) -> Result<bool, Bound> {
        match next {
            Move::Try(Choice::Completed(index)) => {
                let Some(after) = self.step(index)? else { return Ok(false) };
                self.current.place(Choice::Completed(index), after);
                Ok(true)
            }
            Move::Try(Choice::Unknown(class)) => self.make_unknown(class),
            Move::Branch { choice, state } => {
                self.current.place(choice, state);
                Ok(true)
            }
        }
    }

    fn make_unknown(&mut self, class: u32) -> Result<bool, Bound> {
        let mut states = self.step_unknown(class)?;
        let Some(first) = states.pop() else { return Ok(false) };
        let choice = Choice::Unknown(class);
        self.moves.extend(states.into_iter().map(|state| Move::Branch { choice, state }));
        self.current.place(choice, first);
        Ok(true)
    }

    /// Returns the numbers of the states that the next call of a class can lead to, the first one
    /// last. Omits the current state, since a call of unknown outcome without an effect need not be
    /// placed.
    fn step_unknown(&mut self, class: u32) -> Result<Vec<u32>, Bound> {
        self.effort.spend(self.step_costs[self.current.state as usize], self.bounds)?;
        let call = self.history.call(self.current.call_of(Choice::Unknown(class)));
        let mut after = Vec::new();
        let state = self.states.get(self.current.state);
        self.model.step_unknown(state, &call.operation, &mut after);
        let mut states = Vec::new();
        for after in after.into_iter().rev() {
            let number = self.intern_state(after)?;
            if number != self.current.state {
                states.push(number);
            }
        }
        Ok(states)
    }

    /// Places every read that fits. Placing one may admit others, which come later in the list.
    /// Those before it still do not fit, since the state is the same.
    fn place_reads(&mut self) -> Result<(), Bound> {
        let mut at = self.current.first();
        while let Some(index) = at {
            let reads_only = self.partition.completed[index as usize].reads_only;
            if reads_only && self.step(index)?.is_some() {
                self.current.place(Choice::Completed(index), self.current.state);
            }
            at = self.current.after(index);
        }
        Ok(())
    }

    /// Marks the current configuration as visited. Returns `None` if a visited one dominates it.
    fn enter(&mut self) -> Result<Option<Position>, Bound> {
        let current = &self.current;
        // Each configuration costs a pass over the classes and over the open calls.
        let width = current.used.len() + self.partition.slots;
        self.effort.spend(steps_for(width * size_of::<u32>()), self.bounds)?;
        let (ahead, new_set) = self.sets.intern_slice(&current.ahead);
        let (used, new_counts) = self.counts.intern_slice(&current.used);
        let group = Group { frontier: current.frontier as u32, ahead, state: current.state };
        let (counts, effort, bounds) = (&self.counts, &mut self.effort, self.bounds);
        let added = self.visited.add(group, used, |other| {
            if other == used {
                return Ok(Dominance::Dominates);
            }
            effort.spend(1 + steps_for(current.used.len()), bounds)?;
            Ok(dominance(counts.get(other), counts.get(used)))
        })?;
        if !added {
            return Ok(None);
        }
        self.effort.configurations += 1;
        let set_bytes = if new_set { 24 + 8 * current.ahead.len() } else { 0 };
        let counts_bytes = if new_counts { 24 + 4 * current.used.len() } else { 0 };
        let position = self.position(ahead, used);
        self.add_permanent_bytes(CONFIGURATION_BYTES as usize + set_bytes + counts_bytes)?;
        Ok(Some(position))
    }

    /// The current position, with the numbers of its interned set and counts.
    fn position(&self, ahead: u32, used: u32) -> Position {
        let Configuration { placed, state, frontier, .. } = &self.current;
        Position { placed: placed.len(), state: *state, frontier: *frontier, ahead, used }
    }

    /// Pushes a frame for the current configuration.
    fn open(&mut self, position: Position) -> Result<(), Bound> {
        let (variants, moves) = (self.variants.len(), self.moves.len());
        let (base, current, variant) = (position, position, variants);
        self.frames.push(Frame { base, variants, variant, current, moves });
        self.queue(position)?;
        collect_moves(&self.current, self.partition, &mut self.moves);
        Ok(())
    }

    /// Queues the current configuration as a variant of the last frame.
    fn queue(&mut self, position: Position) -> Result<(), Bound> {
        let base = self.frames.last().expect("a frame is open").base;
        let placed = self.current.placed[base.placed..].into();
        let variant = Variant { placed, state: position.state };
        self.queued_bytes += variant.bytes();
        self.variants.push(variant);
        self.check_bytes()
    }

    /// Enters and queues all configurations that one more call of unknown outcome leads to.
    fn queue_variants(&mut self, visit: &mut dyn FnMut(&Self) -> Next) -> Result<Next, Bound> {
        let unknown: Vec<u32> = self
            .current
            .candidates()
            .filter(|&choice| self.current.guess(choice).is_none())
            .filter_map(|choice| match choice {
                Choice::Unknown(class) => Some(class),
                Choice::Completed(_) => None,
            })
            .collect();
        for class in unknown {
            let mut states = self.step_unknown(class)?;
            while let Some(state) = states.pop() {
                self.current.place(Choice::Unknown(class), state);
                self.place_reads()?;
                if let Some(position) = self.enter()? {
                    self.queue(position)?;
                    if let Next::Stop = visit(self) {
                        return Ok(Next::Stop);
                    }
                }
                self.backtrack();
            }
        }
        Ok(Next::Continue)
    }

    /// Continues with the next variant of the last frame, or with the previous frame if none is
    /// left.
    fn next_variant(&mut self) {
        let frame = self.frames.last_mut().expect("a frame is open");
        frame.variant += 1;
        let (next, base, first) = (frame.variant, frame.base, frame.variants);
        if next == self.variants.len() {
            for variant in self.variants.drain(first..) {
                self.queued_bytes -= variant.bytes();
            }
            self.frames.pop();
            self.backtrack();
            return;
        }
        self.return_to(base);
        let variant = &self.variants[next];
        let (placed, last) = (variant.placed.clone(), variant.state);
        let states = placed.iter().skip(1).map(|placed| placed.state_before).chain([last]);
        for (placed, after) in placed.iter().zip(states) {
            self.current.place(placed.choice, after);
        }
        let (ahead, _) = self.sets.intern_slice(&self.current.ahead);
        let (used, _) = self.counts.intern_slice(&self.current.used);
        let current = self.position(ahead, used);
        self.frames.last_mut().expect("a frame is open").current = current;
        collect_moves(&self.current, self.partition, &mut self.moves);
    }

    /// Returns to the current variant of the last frame, if any.
    fn backtrack(&mut self) {
        if let Some(frame) = self.frames.last() {
            self.return_to(frame.current);
        }
    }

    /// Returns to a position from which the current configuration was reached.
    fn return_to(&mut self, position: Position) {
        self.current.truncate(position.placed);
        self.current.state = position.state;
        self.current.frontier = position.frontier;
        self.current.ahead.copy_from_slice(self.sets.get(position.ahead));
        self.current.used.copy_from_slice(self.counts.get(position.used));
    }
}

impl Variant {
    fn bytes(&self) -> u64 {
        (size_of::<Variant>() + size_of_val(&*self.placed)) as u64
    }
}

/// Compares the used calls of another configuration with those of this one.
fn dominance(other: &[u32], this: &[u32]) -> Dominance {
    let pairs = || other.iter().zip(this);
    match (pairs().all(|(a, b)| a <= b), pairs().all(|(a, b)| a >= b)) {
        (true, _) => Dominance::Dominates,
        (false, true) => Dominance::Dominated,
        (false, false) => Dominance::Incomparable,
    }
}
