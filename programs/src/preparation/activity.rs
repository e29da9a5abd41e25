//! Tells the command what a long preparation is doing. Not a stable API.

use std::sync::OnceLock;

static OBSERVER: OnceLock<fn(Option<&str>)> = OnceLock::new();

/// Calls `observer` at the beginning of each activity of a preparation, with words such as `starts the nodes`. It gets
/// `None` at the end.
pub fn observe_activities(observer: fn(Option<&str>)) {
    OBSERVER.get_or_init(|| observer);
}

pub(super) fn during<T>(activity: &str, work: impl FnOnce() -> T) -> T {
    show(activity);
    let result = work();
    OBSERVER.get().inspect(|observer| observer(None));
    result
}

pub(super) fn show(activity: &str) {
    OBSERVER.get().inspect(|observer| observer(Some(activity)));
}
