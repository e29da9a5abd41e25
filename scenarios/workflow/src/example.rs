use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_machine::Rng;
use stormglass_workflow::{
    ActionOf, CommitOf, EntryOf, IdOf, LedgerOf, ResultOf, SnapshotOf, Workflow,
};

use super::scenario::Plant;

/// The verdict of an oracle: a description of the violation, if there is one.
pub type Judgement = Result<(), String>;

/// A workflow with the facts about it that the oracles need.
pub trait Example:
    Workflow<Input: Serialize + DeserializeOwned + Eq, State: Debug, Actions: Debug>
    + Sized
    + Sync
    + 'static
{
    /// The name of the scenario.
    const NAME: &'static str;
    /// The name of the scenario that varies every option.
    const WITH_OPTIONS: &'static str;
    /// A description of the scenario, in one sentence.
    const ABOUT: &'static str;
    /// The name of the property that the state fits the commits.
    const SOUND: &'static str;
    /// The name of the property that the state and the ledger of the external system agree in the
    /// end.
    const AGREES: &'static str;

    /// True if it has tracked actions.
    const IS_TRACKED: bool = true;
    /// True if its transitions await their store.
    const AWAITS_STORE: bool = false;

    /// The results with which the external system may contradict itself.
    const RESULTS: &'static [ResultOf<Self>] = &[];
    /// The answer that there is no result yet.
    const PENDING: Option<ResultOf<Self>> = None;
    /// An id that no action ever has.
    const UNKNOWN_ID: IdOf<Self>;

    /// The rest of an item, beside its id and its status.
    type Content: Eq + Debug;
    /// The mistakes that can be planted in its transitions or in the external system.
    type Bug: OwnBug;
    /// The bugs that are planted in its scenario, each with the property that must find it.
    const PLANTED: &'static [(Plant<Self::Bug>, &'static str)];
    /// Sums over all commits, to be compared with the state.
    type Tally: Clone + Default;

    /// The initial state.
    fn initial(bug: Option<Self::Bug>) -> SnapshotOf<Self>;

    /// Prints a state.
    fn describe(state: &SnapshotOf<Self>) -> String {
        format!("{state:?}")
    }

    /// The external system.
    fn external(bug: Option<Self::Bug>) -> Self::External;

    /// Draws an input of a client.
    fn input(rng: &mut Rng) -> Self::Input;

    /// Simpler inputs for the shrinker to try in place of one.
    fn simpler(_input: &Self::Input) -> Vec<Self::Input> {
        Vec::new()
    }

    /// The items of a state that have an id.
    fn items(_state: &SnapshotOf<Self>) -> Vec<Item<IdOf<Self>, Self::Content>> {
        Vec::new()
    }

    /// True if an item in this status waits for this result.
    fn awaits(_status: &'static str, _result: &ResultOf<Self>) -> bool {
        false
    }

    /// True if the answer is that there is no result yet.
    fn is_pending(result: &ResultOf<Self>) -> bool {
        Self::PENDING.as_ref() == Some(result)
    }

    /// True if applying this input twice is the same as applying it once.
    fn is_repeatable(_input: &Self::Input) -> bool {
        false
    }

    /// True if this action, in answer to a client's input, has a new id.
    fn begins(_action: &ActionOf<Self>) -> bool {
        false
    }

    /// True if this action must be sent at most once.
    fn is_single(_action: &ActionOf<Self>) -> bool {
        false
    }

    /// Number of times that an action took effect in the external system.
    fn effects(_entry: &EntryOf<Self>) -> u32 {
        0
    }

    /// Adds a commit to the sums, and compares it with the state before.
    ///
    /// # Errors
    ///
    /// If the commit is wrong.
    fn commit(
        _tally: &mut Self::Tally,
        _before: &SnapshotOf<Self>,
        _commit: &CommitOf<Self>,
        _untracked: &[Self::UntrackedAction],
    ) -> Judgement {
        Ok(())
    }

    /// Compares the state with the sums over all commits.
    ///
    /// # Errors
    ///
    /// If they contradict each other.
    fn sound(tally: &Self::Tally, state: &SnapshotOf<Self>) -> Judgement;

    /// The number of finished items in the state, and its bound.
    fn finished(_state: &SnapshotOf<Self>) -> (usize, usize) {
        (0, 0)
    }

    /// Compares the state with the ledger of the external system, after everything has finished.
    ///
    /// # Errors
    ///
    /// If they contradict each other.
    fn agrees(tally: &Self::Tally, state: &SnapshotOf<Self>, ledger: &LedgerOf<Self>) -> Judgement;

    /// The status in which an input finds the state, for coverage.
    fn status(state: &SnapshotOf<Self>, input: Meets<'_, Self>) -> &'static str;

    /// The pairs of a status and a kind of input that are possible.
    fn pairs() -> Vec<(&'static str, &'static str)>;
}

/// An input that meets a state.
pub enum Meets<'a, E: Example> {
    /// The input of a client.
    Asked(&'a E::Input),
    /// The result of the action with this id.
    Completed(&'a IdOf<E>),
}

/// An item of a state that has an id, such as a payment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Item<N, C> {
    /// The id.
    pub id: N,
    /// The status.
    pub status: &'static str,
    /// True if the status never changes again.
    pub is_final: bool,
    /// The rest of the item.
    pub content: C,
}

/// A planted mistake of an example.
pub trait OwnBug: Copy + Debug + Eq + Sync + 'static {
    /// Every mistake.
    const ALL: &'static [Self];
    /// The name, for command lines and logs.
    fn name(self) -> &'static str;
    /// The mistake, in one sentence.
    fn description(self) -> &'static str;
}

/// Declares the planted mistakes of an example: description, variant and name.
macro_rules! bugs {
    ($(#[doc = $about:literal] $bug:ident $name:literal)*) => {
        /// A bug that can be planted.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
        pub enum Bug {
            $(#[doc = $about] $bug,)*
        }

        impl crate::example::OwnBug for Bug {
            const ALL: &'static [Bug] = &[$(Bug::$bug),*];

            fn name(self) -> &'static str {
                match self { $(Bug::$bug => $name),* }
            }

            fn description(self) -> &'static str {
                match self { $(Bug::$bug => $about.trim_ascii()),* }
            }
        }
    };
}

/// Makes a workflow of a state machine that keeps its state in memory, and numbers its tracked
/// actions. The module provides `Ask`, `Answer`, `Refused`, and `State` with the methods
/// `transition` and `restore`; it gets `Tracked` and `Queue`.
macro_rules! in_memory {
    ($machine:ty, tracked: $command:ty, untracked: $notice:ty, external: $external:ty) => {
        /// The types of the tracked actions.
        pub struct Tracked;

        impl stormglass_workflow::TrackedActionTypes for Tracked {
            type Id = u64;
            type Action = $command;
            type Result = Answer;
        }

        pub(super) type Queue = stormglass_workflow::Actions<$notice, Tracked>;

        impl From<NoRoom> for Refused {
            fn from(error: NoRoom) -> Self {
                Refused::Actions(error)
            }
        }

        impl stormglass_workflow::StateMachine for $machine {
            type State = State;
            type RestoreState = State;
            type Input = Ask;
            type TrackedAction = Tracked;
            type UntrackedAction = $notice;
            type Actions = Queue;
            type TransitionError = Refused;
            type RestoreError = NoRoom;

            async fn stf(
                state: &mut State,
                input: Input<Tracked, Ask>,
                actions: &mut Queue,
            ) -> Result<(), Refused> {
                state.transition(input, actions)
            }

            async fn restore(state: &State, actions: &mut Queue) -> Result<(), NoRoom> {
                state.restore(actions)
            }
        }

        impl stormglass_workflow::Workflow for $machine {
            type External = $external;

            fn view(committed: &State) -> &State {
                committed
            }
        }
    };
}

pub(super) use {bugs, in_memory};
