//! The waits of the study, which let the nodes run.

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_process::internal::Laboratory;

pub(super) trait Waiting {
    /// The clock of the study's node.
    fn now(&mut self) -> Time;

    /// Waits for a packet or a time.
    fn wait(&mut self, latest: Time) -> Result<(), String>;

    /// Waits for so long, even if packets arrive.
    fn sleep(&mut self, duration: Duration) -> Result<(), String> {
        let end = self.now() + duration;
        while self.now() < end {
            self.wait(end)?;
        }
        Ok(())
    }
}

impl Waiting for Laboratory<'_> {
    fn now(&mut self) -> Time {
        self.kernel().now()
    }

    fn wait(&mut self, latest: Time) -> Result<(), String> {
        Laboratory::wait(self, latest)
    }
}
