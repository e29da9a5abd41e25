//! The lines of progress before the first run, which takes minutes for a large application.

use std::cell::RefCell;
use std::time::Duration;

use stormglass_campaign::{Stopwatch, is_worker, say};

/// Time before the first line of an activity, and between two further ones.
const PAUSE: Duration = Duration::from_secs(5);

thread_local! {
    /// The time of the current activity, and that of its next line.
    static CURRENT: RefCell<Option<(Stopwatch, Duration)>> = const { RefCell::new(None) };
}

/// Lets this process say what it waits for.
pub(crate) fn show_preparations() {
    if !is_worker() {
        stormglass_manifest::internal::observe_activities(show);
    }
}

fn show(activity: Option<&str>) {
    let Some(activity) = activity else { return CURRENT.set(None) };
    CURRENT.with_borrow_mut(|current| {
        let (time, due) = current.get_or_insert_with(|| (Stopwatch::start(), PAUSE));
        if time.elapsed() >= *due {
            say(&format!("Stormglass {activity} ({}s)", time.elapsed().as_secs()));
            *due = time.elapsed() + PAUSE;
        }
    });
}
