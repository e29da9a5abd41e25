//! Sends one request many times at once. That shows handlers which hold one connection of a pool, and wait for another.

use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_machine::Time;
use stormglass_process::internal::{Exchange, Failure, HttpRequest};

/// Number of the requests. The default pools of the usual drivers have up to 15 connections.
pub(crate) const SIZE: u32 = 16;
/// The time within which the first of them must get an answer.
pub(crate) const SILENCE: Duration = Duration::from_secs(5);

pub(super) struct Burst {
    open: Vec<Exchange>,
    pub(super) deadline: Time,
    is_jammed: bool,
}

impl Burst {
    pub(super) fn new(request: &HttpRequest, now: Time) -> Burst {
        let deadline = now + SILENCE;
        let open = (0..SIZE).map(|_| Exchange::new(request.clone(), deadline)).collect();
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
