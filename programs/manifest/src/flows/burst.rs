//! Sends one request many times at once. That shows handlers which hold one connection of a pool, and wait for another.

use stormglass_kernel::Kernel;
use stormglass_machine::Time;
use stormglass_oracle::thresholds::{BURST, QUIET};
use stormglass_process::internal::{Exchange, Failure, HttpRequest};

pub(super) struct Burst {
    open: Vec<Exchange>,
    pub(super) deadline: Time,
    /// No request has got an answer so far.
    pub(super) is_jammed: bool,
}

impl Burst {
    pub(super) fn new(request: &HttpRequest, now: Time) -> Burst {
        let deadline = now + QUIET;
        let open = (0..BURST).map(|_| Exchange::new(request.clone(), deadline)).collect();
        Burst { open, deadline, is_jammed: true }
    }

    /// Continues it. At its end, returns true if all requests have timed out.
    pub(super) fn advance(&mut self, kernel: &mut Kernel) -> Option<bool> {
        let now = kernel.now();
        self.open.retain_mut(|it| {
            let ended = it.advance(kernel, now);
            self.is_jammed &= matches!(ended, None | Some(Err(Failure::TimedOut)));
            ended.is_none()
        });
        self.open.is_empty().then_some(self.is_jammed)
    }
}
