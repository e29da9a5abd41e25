//! The messages of the server.

use stormglass_simulator::internal::steps::Status;

use super::{Expected, State};
use crate::framing::{Frame, Lost};
use crate::request::Part;

/// The codes of `Authentication` that need no answer of the client.
const ACCEPTED: [u8; 4] = [0, 0, 0, 0];
const SASL_FINAL: [u8; 4] = [0, 0, 0, 12];

impl Expected {
    /// True if `ReadyForQuery` ends its reply.
    fn ends_with_ready(self) -> bool {
        !matches!(self, Expected::Step | Expected::Describe | Expected::Execute)
    }
}

impl State {
    pub(super) fn read_reply(&mut self, frame: &Frame<'_>) -> Result<(), Lost> {
        match (frame.header[0], self.exchanges.next()) {
            (b'Z', _) => self.ready(frame.content),
            (b'E', _) => self.error(),
            (b'G', _) => self.begin_copy(),
            (b'A', _) => {
                let name =
                    frame.content.get(4..).unwrap_or_default().split(|byte| *byte == 0).next();
                self.exchanges.push(None).add(Part::Notified(name.unwrap_or_default().into()));
            }
            // The server sends a notice at once, while the statement still runs.
            (b'N', _) | (b'S', None) => _ = self.exchanges.push(None),
            (b'R', _) if frame.content != ACCEPTED && frame.content != SASL_FINAL => {
                self.exchanges.complete();
            }
            (b'1' | b'2' | b'3', Some(Expected::Step))
            | (b'T' | b'n', Some(Expected::Describe))
            | (b'C' | b'I' | b's', Some(Expected::Execute)) => _ = self.exchanges.complete(),
            (kind, _) if b"123CDHIKRSTVcdnstv".contains(&kind) => {
                self.exchanges.answer(Status::Done)
            }
            // This includes `CopyBothResponse`, which begins a replication.
            _ => return Err(Lost),
        }
        match (frame.header[0], frame.content) {
            (b'C', tag) => self.end_statement(tag),
            (b'Z', b"I") => self.exchanges.end_transaction(true),
            (b'E', _) => self.exchanges.end_transaction(false),
            _ => {}
        }
        Ok(())
    }

    /// Reads the tag of a statement, which has its verb and ends with the number of its rows.
    fn end_statement(&mut self, tag: &[u8]) {
        let has_no_rows = tag.ends_with(b" 0\0");
        self.exchanges.end_rows(has_no_rows);
        match tag.split(|it| b" \0".contains(it)).next().unwrap_or_default() {
            b"INSERT" | b"UPDATE" | b"DELETE" | b"MERGE" if !has_no_rows => {
                self.exchanges.add_write()
            }
            b"COMMIT" => self.exchanges.end_transaction(true),
            b"ROLLBACK" => self.exchanges.end_transaction(false),
            _ => {}
        }
    }

    fn ready(&mut self, status: &[u8]) {
        while self.exchanges.complete().is_some_and(|expected| !expected.ends_with_ready()) {}
        if self.exchanges.next() == Some(&Expected::CopyEnd) {
            // The client has sent the data of a `COPY` that has never begun.
            self.exchanges.complete();
        }
        // Otherwise the status is older than the statements that the client has sent since.
        if self.exchanges.is_idle() {
            self.copy = None;
            match status {
                b"I" => self.session.transactions.roll_back(),
                _ => self.session.transactions.confirm_open(status == b"E"),
            }
        }
    }

    fn error(&mut self) {
        let mut is_extended = false;
        if self.exchanges.is_idle() {
            self.exchanges.push(Some(Status::Refused));
            is_extended = self.copy.take().is_some_and(|copy| !copy.is_simple);
        }
        self.exchanges.answer(Status::Refused);
        if self.exchanges.next().is_some_and(|expected| !expected.ends_with_ready()) {
            is_extended = true;
            while !matches!(
                self.exchanges.next(),
                None | Some(Expected::Sync | Expected::SyncInCopy)
            ) {
                self.exchanges.answer(Status::Refused);
                self.exchanges.complete();
            }
        }
        if is_extended && self.exchanges.is_idle() {
            (self.is_skipping, self.copy) = (true, None);
            self.session.transactions.fail();
        }
    }

    fn begin_copy(&mut self) {
        // The tag of a `COPY` does not tell its direction.
        self.exchanges.add_write();
        self.exchanges.complete();
        while self.exchanges.next() == Some(&Expected::SyncInCopy) {
            self.exchanges.complete();
        }
        self.copy.iter_mut().for_each(|copy| copy.has_begun = true);
    }
}
