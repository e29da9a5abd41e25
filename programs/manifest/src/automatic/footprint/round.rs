//! One reading of all databases, and of the pages of a user who has left.

use std::collections::BTreeMap;

use stormglass_http::Response;
use stormglass_kernel::Kernel;
use stormglass_process::internal::Exchange;
use stormglass_stores::{Address, Counted, Read};

use super::snapshot::Snapshot;
use super::stores::{Session, Unread};
use super::values::FileNames;
use crate::flows::Ledger;

#[derive(Default)]
pub(super) struct Round {
    pub(super) ledger: Ledger,
    pub(super) snapshot: Snapshot,
    /// The names of all files and objects, if rows name any and all nodes are up.
    pub(super) files: Option<FileNames>,
    /// The answers by the number of their replay and the position of their step.
    pub(super) pages: BTreeMap<(u64, usize), Response>,
    /// The positions of the steps that have got no answer.
    pub(super) unanswered: Vec<usize>,
    /// The servers that it has yet to read, the current one last.
    pub(super) left: Vec<Address>,
    pub(super) session: Option<Session>,
    /// The same for pages.
    pub(super) unread: Vec<((u64, usize), Exchange)>,
}

impl Round {
    /// Continues it. Returns true once it has all data.
    pub(super) fn advance(
        &mut self,
        kernel: &mut Kernel,
        counted: &Counted,
        is_late: bool,
    ) -> Result<bool, String> {
        while let Some(address) = self.left.last() {
            let opened =
                self.session.take().map_or_else(|| Session::open(address, counted, kernel), Ok);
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
            self.snapshot.add_server(address, read.map_err(|error| format!("{address}: {error}"))?);
            self.left.pop();
        }
        while let Some((step, exchange)) = self.unread.last_mut() {
            let now = kernel.now();
            let Some(ended) = exchange.advance(kernel, now) else { return Ok(false) };
            match ended {
                Ok(page) => _ = self.pages.insert(*step, page),
                Err(_) => self.unanswered.push(step.1),
            }
            self.unread.pop();
        }
        Ok(true)
    }
}
