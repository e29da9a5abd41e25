//! One reading of all databases, which the checker's own requests follow.

use stormglass_kernel::Kernel;
use stormglass_oracle::rules::Observation;
use stormglass_process::internal::Exchange;
use stormglass_stores::{Address, Read};

use crate::flows::stores::{Session, Stores, Unread};

#[derive(Default)]
pub(super) struct Round {
    pub(super) observation: Observation,
    /// The positions of the steps that have got no answer.
    pub(super) unanswered: Vec<usize>,
    /// The servers that it has yet to read, the current one last.
    pub(super) left: Vec<Address>,
    pub(super) session: Option<Session>,
    /// The same for requests, each with the number of its replay and the position of its step.
    pub(super) requests: Vec<((u64, usize), Exchange)>,
}

impl Round {
    /// Continues it. Returns true once it has all data.
    pub(super) fn advance(
        &mut self,
        kernel: &mut Kernel,
        stores: &Stores,
        is_late: bool,
    ) -> Result<bool, String> {
        while let Some(address) = self.left.last() {
            let opened = self
                .session
                .take()
                .map_or_else(|| Session::open(address, &stores.counted, kernel), Ok);
            let mut session = opened.map_err(|error| format!("{address}: {error}"))?;
            let read = match session.advance(kernel) {
                Ok(None) if !is_late => {
                    self.session = Some(session);
                    return Ok(false);
                }
                Ok(Some(Read::Contents(contents))) => Ok(contents),
                Ok(_) => Err(Unread::Unreachable),
                Err(error) => Err(error),
            };
            session.close(kernel);
            let contents = read.map_err(|error| format!("{address}: {error}"))?;
            stores.add_server(&mut self.observation.snapshot, address, contents);
            self.left.pop();
        }
        while let Some(((replay, step), exchange)) = self.requests.last_mut() {
            let now = kernel.now();
            match exchange.advance(kernel, now) {
                None => return Ok(false),
                Some(Ok(answer)) => _ = self.observation.answers.insert((*replay, *step), answer),
                Some(Err(_)) => self.unanswered.push(*step),
            }
            self.requests.pop();
        }
        Ok(true)
    }
}
