use std::io::{IsTerminal as _, stderr};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::phase::count_bars;

/// A progress bar on standard error. Dropping it clears it.
#[derive(Debug)]
pub(crate) struct Bar(ProgressBar);

impl Bar {
    /// Returns nothing if standard error is not a terminal. Without a length it is a spinner.
    pub(crate) fn new(prefix: &str, length: Option<u64>, style: &str) -> Option<Bar> {
        stderr().is_terminal().then(|| {
            let bar = length.map_or_else(ProgressBar::new_spinner, ProgressBar::new);
            bar.set_draw_target(ProgressDrawTarget::stderr());
            bar.set_style(ProgressStyle::with_template(style).expect("the template is right"));
            bar.set_prefix(prefix.to_owned());
            count_bars(1);
            Bar(bar)
        })
    }

    pub(crate) fn set_position(&self, position: u64) {
        self.0.set_position(position);
    }

    pub(crate) fn set_message(&self, message: String) {
        self.0.set_message(message);
        self.0.tick();
    }

    /// Hides the bar while lines are printed above it.
    pub(crate) fn suspend(&self, print: impl FnOnce()) {
        self.0.suspend(print);
    }

    pub(crate) fn clear(&self) {
        self.0.finish_and_clear();
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        count_bars(-1);
        if !self.0.is_finished() {
            self.clear();
        }
    }
}
