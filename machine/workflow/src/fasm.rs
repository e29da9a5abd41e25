//! An adapter for state machines that are written for the crate `fasm` 0.3 (feature `fasm`).
//!
//! The transition functions stay unchanged. The runtime copies, compares, hashes and prints their
//! values, so these need a few derives, which [`Adaptable`] lists.
//!
//! `docs/machines/workflow.md` has a complete example.

use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;
use core::marker::PhantomData;

use ::fasm::actions as fasm_actions;
use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;

use crate::{
    Action, Actions, ActionsContainer, External, InMemory, Input, NoRoom, StateMachine,
    TrackedActionTypes, Workflow,
};

/// A `fasm` state machine whose values the runtime can copy and compare.
///
/// | type | needs |
/// |---|---|
/// | state | `Clone`, `PartialEq`, `Hash`, `Debug`, [`InMemory`] |
/// | input, tracked action, its result | `Clone`, `Eq`, `Hash`, `Debug`, [`Kind`] |
/// | id | `Clone`, `Ord`, `Hash`, `Debug` |
/// | untracked action, transition error | `Clone`, `Eq`, `Hash`, `Debug` |
///
/// A `Vec` collects the actions. For the logs of a simulation, inputs also need serde's `Serialize`
/// and `Deserialize`.
pub trait Adaptable:
    fasm::StateMachine<
        State: InMemory,
        Input: Clone + Hash + Debug + Kind,
        TrackedAction: fasm_actions::TrackedActionTypes<
            Id: Clone + Ord + Hash,
            Action: Clone + Hash + Kind,
            Result: Clone + Eq + Hash + Kind,
        >,
        UntrackedAction: Clone + Eq + Hash + Debug,
        Actions = Vec<
            fasm_actions::Action<
                <Self as fasm::StateMachine>::UntrackedAction,
                <Self as fasm::StateMachine>::TrackedAction,
            >,
        >,
        TransitionError: Clone + Eq + Hash + Debug,
        RestoreError: Debug,
    >
{
    /// The external system that executes the tracked actions.
    type External: External<Tracked<Self>, Self::UntrackedAction>;
}

/// A `fasm` state machine as a [`Workflow`].
pub struct Adapter<F>(PhantomData<F>);

/// The types of the tracked actions of a `fasm` state machine.
pub struct Tracked<F: ?Sized>(PhantomData<F>);

type TrackedOf<F> = <F as fasm::StateMachine>::TrackedAction;

impl<F: Adaptable + ?Sized> TrackedActionTypes for Tracked<F> {
    type Id = <TrackedOf<F> as fasm_actions::TrackedActionTypes>::Id;
    type Action = <TrackedOf<F> as fasm_actions::TrackedActionTypes>::Action;
    type Result = <TrackedOf<F> as fasm_actions::TrackedActionTypes>::Result;
}

/// The error of a transition or of `restore`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Refused<E> {
    /// An error of the state machine.
    Machine(E),
    /// There is no room for all actions. The state machine cannot notice, since a `Vec` has no
    /// bound.
    Actions(NoRoom),
}

type Queue<F> = Actions<<F as fasm::StateMachine>::UntrackedAction, Tracked<F>>;

impl<F: Adaptable> StateMachine for Adapter<F> {
    type State = F::State;
    type RestoreState = F::State;
    type Input = F::Input;
    type TrackedAction = Tracked<F>;
    type UntrackedAction = F::UntrackedAction;
    type Actions = Queue<F>;
    type TransitionError = Refused<F::TransitionError>;
    type RestoreError = Refused<F::RestoreError>;

    async fn stf(
        state: &mut F::State,
        input: Input<Tracked<F>, F::Input>,
        actions: &mut Queue<F>,
    ) -> Result<(), Self::TransitionError> {
        let input = match input {
            Input::Normal(input) => fasm::Input::Normal(input),
            Input::TrackedActionCompleted { id, result } => {
                fasm::Input::TrackedActionCompleted { id, result }
            }
        };
        let mut added = Vec::new();
        F::stf(state, input, &mut added).await.map_err(Refused::Machine)?;
        add_all::<F>(added, actions).map_err(Refused::Actions)
    }

    async fn restore(state: &F::State, actions: &mut Queue<F>) -> Result<(), Self::RestoreError> {
        let mut added = Vec::new();
        F::restore(state, &mut added).await.map_err(Refused::Machine)?;
        add_all::<F>(added, actions).map_err(Refused::Actions)
    }
}

fn add_all<F: Adaptable>(added: F::Actions, actions: &mut Queue<F>) -> Result<(), NoRoom> {
    added.into_iter().try_for_each(|action| {
        actions.add(match action {
            fasm_actions::Action::Tracked(tracked) => {
                let (id, action) = tracked.into_parts();
                Action::new_tracked(id, action)
            }
            fasm_actions::Action::Untracked(untracked) => Action::new_untracked(untracked),
        })
    })
}

impl<F: Adaptable> Workflow for Adapter<F> {
    type External = F::External;

    fn view(committed: &F::State) -> &F::State {
        committed
    }
}
