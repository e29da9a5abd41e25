//! Calls of a builder's methods, kept until the builder exists.

use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

/// A value that a manifest can keep.
pub(crate) trait Argument: Clone + Send + Sync + RefUnwindSafe + 'static {}

impl<V: Clone + Send + Sync + RefUnwindSafe + 'static> Argument for V {}

/// The effect of some keys on a builder. Collecting several makes one that applies them in order.
pub(crate) struct Change<T>(Arc<dyn Fn(T) -> T + Send + Sync + RefUnwindSafe>);

impl<T: 'static> Change<T> {
    pub(crate) fn new<V: Argument>(argument: V, method: fn(T, V) -> T) -> Self {
        Change(Arc::new(move |builder| method(builder, argument.clone())))
    }

    pub(crate) fn apply(&self, builder: T) -> T {
        self.0(builder)
    }
}

impl<T: 'static> FromIterator<Change<T>> for Change<T> {
    fn from_iter<I: IntoIterator<Item = Change<T>>>(changes: I) -> Self {
        let changes = Vec::from_iter(changes);
        Change(Arc::new(move |builder| changes.iter().fold(builder, |it, change| change.apply(it))))
    }
}

impl<T> Clone for Change<T> {
    fn clone(&self) -> Self {
        Change(self.0.clone())
    }
}

impl<T> fmt::Debug for Change<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Change").finish_non_exhaustive()
    }
}
