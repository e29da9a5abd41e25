//! Holds the state of a search, whose type only the simulator knows. A machine reaches it in the middle of a step.

use alloc::boxed::Box;
use core::any::Any;
use core::fmt::Debug;
use core::panic::{RefUnwindSafe, UnwindSafe};

use super::Sites;

/// The state of a search in one run.
pub trait SearchState: Any + Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Copies the state, for a snapshot of the run.
    fn copy(&self) -> Box<dyn SearchState>;
}

impl Clone for Box<dyn SearchState> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

#[doc(hidden)]
impl Sites {
    /// Keeps a state until the next run begins.
    pub fn set_search_state(&mut self, state: impl SearchState) {
        self.search = Some(Box::new(state));
    }

    /// Lets the next aimed point fire, also in a run that follows a list.
    pub fn force(&mut self) {
        self.is_forced = true;
    }

    /// The state of this run, if it has one of this type.
    #[inline]
    pub fn search_state<T: SearchState>(&self) -> Option<&T> {
        (self.search.as_deref()? as &dyn Any).downcast_ref()
    }

    /// Like [`search_state`](Sites::search_state), for changes.
    #[inline]
    pub fn search_state_mut<T: SearchState>(&mut self) -> Option<&mut T> {
        (self.search.as_deref_mut()? as &mut dyn Any).downcast_mut()
    }
}
