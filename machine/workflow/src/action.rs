//! Actions: descriptions of the side effects that a transition asks for.

use core::fmt;
use core::hash::{Hash, Hasher};

/// The types of tracked actions.
pub trait TrackedActionTypes {
    /// Identifies one action for ever, and is its idempotency key in the external system. Comes
    /// from a counter in the state.
    type Id: Clone + Ord + Hash + fmt::Debug;
    /// The description of an action.
    type Action: Clone + Eq + Hash + fmt::Debug;
    /// The result of an action.
    type Result: Clone + Eq + Hash + fmt::Debug;
}

/// An action whose result comes back as an input. Until then, a restart sends it again.
pub struct TrackedAction<T: TrackedActionTypes> {
    id: T::Id,
    action: T::Action,
}

impl<T: TrackedActionTypes> TrackedAction<T> {
    /// Creates an action.
    pub fn new(id: T::Id, action: T::Action) -> Self {
        TrackedAction { id, action }
    }

    /// The id.
    pub fn id(&self) -> &T::Id {
        &self.id
    }

    /// The description.
    pub fn action(&self) -> &T::Action {
        &self.action
    }

    /// The id and the description.
    pub fn into_parts(self) -> (T::Id, T::Action) {
        (self.id, self.action)
    }
}

/// A side effect that a transition asks for.
pub enum Action<U, T: TrackedActionTypes> {
    /// Executed at least once; its result comes back as an input.
    Tracked(TrackedAction<T>),
    /// Executed at most once, without a result.
    Untracked(U),
}

impl<U, T: TrackedActionTypes> Action<U, T> {
    /// Creates a tracked action.
    pub fn new_tracked(id: T::Id, action: T::Action) -> Self {
        Action::Tracked(TrackedAction::new(id, action))
    }

    /// Creates an untracked action.
    pub fn new_untracked(action: U) -> Self {
        Action::Untracked(action)
    }
}

// Derived impls would put their bounds on `T` itself instead of its associated types.

impl<T: TrackedActionTypes> Clone for TrackedAction<T> {
    fn clone(&self) -> Self {
        TrackedAction { id: self.id.clone(), action: self.action.clone() }
    }
}

impl<T: TrackedActionTypes> PartialEq for TrackedAction<T> {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id && self.action == other.action
    }
}

impl<T: TrackedActionTypes> Eq for TrackedAction<T> {}

impl<T: TrackedActionTypes> Hash for TrackedAction<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.id.hash(hasher);
        self.action.hash(hasher);
    }
}

impl<T: TrackedActionTypes> fmt::Debug for TrackedAction<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?} as {:?}", self.action, self.id)
    }
}

impl<U: Clone, T: TrackedActionTypes> Clone for Action<U, T> {
    fn clone(&self) -> Self {
        match self {
            Action::Tracked(tracked) => Action::Tracked(tracked.clone()),
            Action::Untracked(untracked) => Action::Untracked(untracked.clone()),
        }
    }
}

impl<U: PartialEq, T: TrackedActionTypes> PartialEq for Action<U, T> {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Action::Tracked(one), Action::Tracked(other)) => one == other,
            (Action::Untracked(one), Action::Untracked(other)) => one == other,
            _ => false,
        }
    }
}

impl<U: Eq, T: TrackedActionTypes> Eq for Action<U, T> {}

impl<U: Hash, T: TrackedActionTypes> Hash for Action<U, T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self {
            Action::Tracked(tracked) => (0_u8, tracked).hash(hasher),
            Action::Untracked(untracked) => (1_u8, untracked).hash(hasher),
        }
    }
}

impl<U: fmt::Debug, T: TrackedActionTypes> fmt::Debug for Action<U, T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Tracked(tracked) => tracked.fmt(formatter),
            Action::Untracked(untracked) => untracked.fmt(formatter),
        }
    }
}
