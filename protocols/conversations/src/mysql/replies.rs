//! The packets of the server. Each function returns nothing if a packet breaks the protocol.

use std::sync::Arc;

use stormglass_simulator::internal::steps::Status;

use super::fields::Fields;
use super::login::Capabilities;
use super::state::{Expected, LONGEST_PACKET, Next, Phase, State};
use crate::framing::Frame;
use crate::sql::Statement;

/// The first bytes of packets.
const OK: u8 = 0x00;
const FILE_REQUEST: u8 = 0xfb;
const EOF: u8 = 0xfe;
const ERROR: u8 = 0xff;

/// The status flags.
const IN_TRANSACTION: u64 = 0x01;
const AUTOCOMMIT: u64 = 0x02;
const MORE_RESULTS: u64 = 0x08;
const CURSOR_EXISTS: u64 = 0x40;

/// The codes of errors. After a deadlock, the server has rolled the transaction back.
const DEADLOCK: u64 = 1213;
const PROGRESS_REPORT: u64 = 0xffff;

/// A password that the server has cached needs no further packet of the client.
const FAST_AUTHENTICATION: &[u8] = &[1, 3];

impl State {
    pub(super) fn read_reply(&mut self, packet: &Frame<'_>) -> Option<()> {
        let first = packet.content.first().copied();
        let mut fields = Fields(packet.content.get(1..).unwrap_or_default());
        if self.phase == Phase::Greeting {
            (self.phase, self.capabilities) =
                (Phase::Handshake, Capabilities::of_greeting(packet.content)?);
            self.exchanges.push(None);
            return Some(());
        }
        if first == Some(ERROR) {
            self.error(fields.integer(2)?);
            return Some(());
        }
        self.exchanges.answer(Status::Done);
        let is_end = first == Some(EOF) && packet.length < LONGEST_PACKET;
        match (self.next, self.exchanges.next()?) {
            (Next::FirstRow | Next::Rows, _)
            | (Next::First, Expected::Rows | Expected::Results)
                if is_end =>
            {
                self.exchanges.end_rows(matches!(self.next, Next::FirstRow));
                self.end_result(self.flags_of_end(fields)?);
            }
            (Next::FirstRow, _) => self.next = Next::Rows,
            (Next::Rows, _) | (Next::First, Expected::Rows) => {}
            (Next::First, Expected::Results) => self.begin_result(packet.content)?,
            (Next::First, Expected::Login) => self.login(packet.content)?,
            (Next::First, Expected::Text) | (Next::Definitions(1), _) => self.complete(),
            (Next::First, Expected::Prepared(statement)) => {
                self.prepared(statement.clone(), fields)?
            }
            (Next::Definitions(count), _) => self.next = Next::Definitions(count - 1),
            (Next::Columns(count), _) => self.next = self.columns(count - 1),
            (Next::ColumnsEnd, _) => match self.flags_of_end(fields)? {
                flags if flags & CURSOR_EXISTS != 0 => self.end_result(flags),
                _ => self.next = Next::FirstRow,
            },
        }
        Some(())
    }

    fn complete(&mut self) {
        self.next = Next::First;
        self.exchanges.complete();
    }

    fn error(&mut self, code: u64) {
        if code == PROGRESS_REPORT {
            self.exchanges.push(None);
        } else if self.exchanges.is_idle() {
            self.exchanges.push(Some(Status::Refused));
        } else {
            self.exchanges.answer(Status::Refused);
            self.complete();
        }
        if code == DEADLOCK {
            self.exchanges.end_transaction(false);
        }
        if code == DEADLOCK && self.exchanges.is_idle() {
            self.is_in_transaction = false;
            self.session.transactions.roll_back();
        } else if self.is_in_transaction && self.exchanges.is_idle() {
            // An error has no flags. It may have stopped a query before its `COMMIT`.
            self.session.transactions.confirm_open(false);
        }
    }

    fn login(&mut self, content: &[u8]) -> Option<()> {
        match content {
            [OK, rest @ ..] => {
                self.phase = Phase::Commands;
                self.end_result(flags_of_ok(Fields(rest))?);
            }
            FAST_AUTHENTICATION => {}
            _ => self.complete(),
        }
        Some(())
    }

    fn begin_result(&mut self, content: &[u8]) -> Option<()> {
        match content {
            [OK, rest @ ..] => {
                let rows = Fields(rest).count()?;
                self.exchanges.end_rows(rows == 0);
                if rows > 0 {
                    self.exchanges.add_write();
                }
                self.end_result(flags_of_ok(Fields(rest))?);
            }
            [FILE_REQUEST, ..] => {
                self.phase = Phase::File;
                self.complete();
            }
            _ => {
                let mut fields = Fields(content);
                let count = fields.count()?;
                let omits_columns = self.capabilities.may_omit_columns() && fields.0 == [0];
                self.next = self.columns(if omits_columns { 0 } else { count });
            }
        }
        Some(())
    }

    /// The state in which so many definitions of columns are missing.
    fn columns(&self, count: u64) -> Next {
        match count {
            0 if self.capabilities.has_eof() => Next::ColumnsEnd,
            0 => Next::FirstRow,
            _ => Next::Columns(count),
        }
    }

    fn prepared(&mut self, statement: Arc<Statement>, mut fields: Fields<'_>) -> Option<()> {
        self.session.prepared.insert(fields.integer(4)?, statement);
        let (columns, parameters) = (fields.integer(2)?, fields.integer(2)?);
        let packets = |count: u64| count + u64::from(count > 0 && self.capabilities.has_eof());
        match packets(columns) + packets(parameters) {
            0 => self.complete(),
            count => self.next = Next::Definitions(count),
        }
        Some(())
    }

    fn flags_of_end(&self, mut fields: Fields<'_>) -> Option<u64> {
        if !self.capabilities.has_eof() {
            return flags_of_ok(fields);
        }
        let _warnings = fields.integer(2)?;
        fields.integer(2)
    }

    fn end_result(&mut self, flags: u64) {
        let is_open = flags & IN_TRANSACTION != 0;
        let was_open = std::mem::replace(&mut self.is_in_transaction, is_open);
        self.next = Next::First;
        if flags & MORE_RESULTS == 0 {
            self.exchanges.complete();
        }
        if !is_open {
            // The flags do not tell a commit from a rollback.
            self.exchanges.end_transaction(!was_open || self.exchanges.answers_commit());
        }
        // Otherwise the flags are older than the statements that the client has sent since.
        if self.exchanges.is_idle() {
            self.session.autocommits = flags & AUTOCOMMIT != 0;
            if is_open {
                self.session.transactions.confirm_open(false);
            } else if was_open || self.session.autocommits {
                // Without autocommit, the server opens a transaction only at its first table.
                self.session.transactions.roll_back();
            }
        }
    }
}

fn flags_of_ok(mut fields: Fields<'_>) -> Option<u64> {
    let (_rows, _last_id) = (fields.count()?, fields.count()?);
    fields.integer(2)
}
