//! Signs of life of a long run that has a process of its own. For the other crates of Stormglass.
//!
//! Without them, its worker would count as stuck, and the run would be repeated step by step.

use std::cell::Cell;

thread_local! {
    static LISTENER: Cell<Option<fn()>> = const { Cell::new(None) };
}

/// Does some work. Each such run in it calls `listener` after some hundred events, in the process of that run.
pub fn during<T>(listener: fn(), work: impl FnOnce() -> T) -> T {
    let outer = LISTENER.replace(Some(listener));
    let result = work();
    LISTENER.set(outer);
    result
}

pub(crate) fn beat() {
    if let Some(listener) = LISTENER.get() {
        listener();
    }
}
