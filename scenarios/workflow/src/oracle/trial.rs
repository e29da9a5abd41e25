//! Trials: runs of a transition or of `restore` on a copy of the state.

use std::any::Any;
use std::task::Poll;

use stormglass_workflow::{
    Action, ActionList, ActionsContainer, Input, Process, SnapshotOf, StateMachine, TrackedAction,
    Transaction, poll_once,
};

use crate::example::Example;

/// The input of a transition.
pub type InputOf<E> = Input<<E as StateMachine>::TrackedAction, <E as StateMachine>::Input>;
/// The actions that a transition asks for.
pub type ActionsOf<E> =
    Vec<Action<<E as StateMachine>::UntrackedAction, <E as StateMachine>::TrackedAction>>;
/// A tracked action of an example.
pub type TrackedOf<E> = TrackedAction<<E as StateMachine>::TrackedAction>;

type ReadsOf<E> = <<E as StateMachine>::State as Transaction>::Reads;

/// A trial run of a transition.
pub struct Trial<E: Example> {
    /// The result.
    pub result: Result<(), E::TransitionError>,
    /// The state afterwards, also after an error.
    pub state: SnapshotOf<E>,
    container: E::Actions,
    /// The reads that the store has answered.
    reads: ReadsOf<E>,
}

impl<E: Example> Trial<E> {
    /// Runs a transition in a process, with room for this number of actions.
    pub fn run(
        before: &SnapshotOf<E>,
        input: &InputOf<E>,
        process: &Process,
        room: usize,
    ) -> Trial<E> {
        Trial::run_on(copy::<E>(before, process), Default::default(), input, room)
    }

    /// Runs a transition on the same state as this one. It need not wait for the same reads again.
    pub fn again(
        &self,
        before: &SnapshotOf<E>,
        input: &InputOf<E>,
        process: &Process,
        room: usize,
    ) -> Trial<E> {
        Trial::run_on(copy::<E>(before, process), self.reads.clone(), input, room)
    }

    fn run_on(
        mut state: SnapshotOf<E>,
        mut reads: ReadsOf<E>,
        input: &InputOf<E>,
        room: usize,
    ) -> Trial<E> {
        let mut actions = container::<E>(room);
        loop {
            // A state in memory is its own transaction, and needs no second copy.
            let mut begun = None;
            let transaction = match (&mut state as &mut dyn Any).downcast_mut::<E::State>() {
                Some(in_memory) => in_memory,
                None => begun.insert(E::State::begin(&state, &reads)),
            };
            if let Poll::Ready(result) = poll_once(E::stf(transaction, input.clone(), &mut actions))
            {
                if let Some(transaction) = begun {
                    transaction.commit(&mut state);
                }
                return Trial { result, state, container: actions, reads };
            }
            let fetched = begun.is_some_and(|transaction| transaction.fetch(&state, &mut reads));
            assert!(fetched, "a transition awaits nothing but its store");
            actions.clear().expect("a container can be cleared");
        }
    }

    /// The actions that it asked for.
    pub fn actions(&self) -> &[Action<E::UntrackedAction, E::TrackedAction>] {
        self.container.list()
    }

    /// True if it has left the state as it was before, and starts no tracked action.
    pub fn is_idle(&self, before: &SnapshotOf<E>) -> bool {
        self.state == *before && (self.result.is_err() || self.tracked().next().is_none())
    }

    /// The tracked actions.
    pub fn tracked(&self) -> impl Iterator<Item = &TrackedOf<E>> {
        tracked::<E>(self.actions())
    }

    /// The untracked actions.
    pub fn untracked(&self) -> impl Iterator<Item = &E::UntrackedAction> {
        self.actions().iter().filter_map(|action| match action {
            Action::Untracked(untracked) => Some(untracked),
            Action::Tracked(_) => None,
        })
    }
}

/// Trials of inputs that should do nothing. They share one copy of the state.
pub struct IdleTrials<'s, E: Example> {
    before: &'s SnapshotOf<E>,
    unchanged: Option<SnapshotOf<E>>,
}

impl<'s, E: Example> IdleTrials<'s, E> {
    /// Creates trials on this state.
    pub fn new(before: &'s SnapshotOf<E>) -> Self {
        IdleTrials { before, unchanged: None }
    }

    /// Runs a transition. Returns its trial unless it is idle.
    pub fn run(&mut self, input: &InputOf<E>) -> Option<Trial<E>> {
        let state = self.unchanged.take().unwrap_or_else(|| copy::<E>(self.before, &process(1)));
        let trial = Trial::run_on(state, Default::default(), input, usize::MAX);
        if !trial.is_idle(self.before) {
            return Some(trial);
        }
        self.unchanged = Some(trial.state);
        None
    }
}

/// The tracked ones among these actions.
pub fn tracked<E: Example>(
    actions: &[Action<E::UntrackedAction, E::TrackedAction>],
) -> impl Iterator<Item = &TrackedOf<E>> {
    actions.iter().filter_map(|action| match action {
        Action::Tracked(tracked) => Some(tracked),
        Action::Untracked(_) => None,
    })
}

/// Runs `restore` on a copy of a state, in a process. Returns its actions.
pub fn restored<E: Example>(copy: &mut SnapshotOf<E>, process: &Process) -> ActionsOf<E> {
    E::State::enter(copy, process);
    let mut actions = container::<E>(usize::MAX);
    match poll_once(E::restore(E::view(copy), &mut actions)) {
        Poll::Ready(Ok(())) => actions.list().to_vec(),
        _ => panic!("there is room for the unfinished actions, and nothing to await"),
    }
}

fn copy<E: Example>(state: &SnapshotOf<E>, process: &Process) -> SnapshotOf<E> {
    let mut state = state.clone();
    E::State::enter(&mut state, process);
    state
}

fn container<E: Example>(room: usize) -> E::Actions {
    let mut actions = E::Actions::new().expect("there is room for an empty container");
    actions.set_room(room);
    actions
}

/// A new process. Those with different numbers differ in everything.
pub fn process(number: u64) -> Process {
    let wall = stormglass_machine::Time::from_nanos(number << 40);
    Process { hash_seed: number, wall, ..Process::default() }
}
