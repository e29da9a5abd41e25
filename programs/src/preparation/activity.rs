//! Tells the command what a long preparation is doing. Not a stable API.

use std::cell::RefCell;
use std::sync::OnceLock;

static OBSERVER: OnceLock<fn(Option<&str>)> = OnceLock::new();

thread_local! {
    static CURRENT: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Calls `observer` several times a second while this process waits for a preparation, with words such as
/// `starts the nodes`. It gets `None` at the end of each activity.
pub fn observe_activities(observer: fn(Option<&str>)) {
    OBSERVER.get_or_init(|| observer);
}

pub(super) fn during<T>(activity: String, work: impl FnOnce() -> T) -> T {
    CURRENT.set(activity);
    let result = work();
    OBSERVER.get().inspect(|observer| observer(None));
    result
}

/// Shows the current activity.
pub(super) fn show() {
    OBSERVER.get().inspect(|observer| CURRENT.with_borrow(|activity| observer(Some(activity))));
}
