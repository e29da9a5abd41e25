//! The packets of a client.

use super::fields::Fields;
use super::state::{Expected, Phase, State};
use crate::framing::{Frame, Lost};
use crate::request::Part;
use crate::sql::{Dialect, Statement};

const QUIT: u8 = 0x01;
const INIT_DB: u8 = 0x02;
pub(super) const QUERY: u8 = 0x03;
const FIELD_LIST: u8 = 0x04;
const STATISTICS: u8 = 0x09;
const PING: u8 = 0x0e;
const CHANGE_USER: u8 = 0x11;
const BINLOG_DUMP: u8 = 0x12;
pub(super) const PREPARE: u8 = 0x16;
const EXECUTE: u8 = 0x17;
const SEND_LONG_DATA: u8 = 0x18;
const CLOSE: u8 = 0x19;
const RESET: u8 = 0x1a;
const SET_OPTION: u8 = 0x1b;
const FETCH: u8 = 0x1c;
const BINLOG_DUMP_GTID: u8 = 0x1e;
const RESET_CONNECTION: u8 = 0x1f;
const BULK_EXECUTE: u8 = 0xfa;

/// With this id, a client of MariaDB executes its latest statement before it knows the real id.
const LATEST_STATEMENT: u64 = 0xffff_ffff;

impl State {
    pub(super) fn read_request(&mut self, packet: &Frame<'_>) -> Result<(), Lost> {
        match self.phase {
            Phase::Greeting => Err(Lost),
            Phase::Handshake => {
                self.capabilities = self.capabilities.agreed(packet.content).ok_or(Lost)?;
                self.phase = Phase::Authentication;
                self.exchanges.expect(Expected::Login)
            }
            // A client may send its first commands before the login has ended. Only they have the sequence number 0.
            Phase::Authentication if packet.header[3] != 0 => {
                self.exchanges.expect(Expected::Login)
            }
            Phase::Authentication | Phase::Commands => self.read_command(packet),
            Phase::File if packet.length > 0 => Ok(()),
            Phase::File => {
                self.phase = Phase::Commands;
                self.session.execute_unknown(&mut self.exchanges.request);
                self.exchanges.expect(Expected::Results)
            }
        }
    }

    fn read_command(&mut self, packet: &Frame<'_>) -> Result<(), Lost> {
        let ([.., 0], [command, content @ ..]) = (packet.header, packet.content) else {
            return Err(Lost);
        };
        let id = Fields(content).integer(4).ok_or(Lost);
        let (name, expected) = match *command {
            QUIT => return Ok(()),
            QUERY => ("COM_QUERY", Some(self.query(content, packet.is_cut())?)),
            PREPARE => ("COM_STMT_PREPARE", Some(self.prepare(content, packet.is_cut()))),
            EXECUTE | BULK_EXECUTE => ("COM_STMT_EXECUTE", Some(self.execute(id?))),
            SEND_LONG_DATA => ("COM_STMT_SEND_LONG_DATA", None),
            CLOSE => {
                self.session.prepared.remove(id?);
                ("COM_STMT_CLOSE", None)
            }
            RESET => ("COM_STMT_RESET", Some(Expected::Results)),
            FETCH => ("COM_STMT_FETCH", Some(Expected::Rows)),
            INIT_DB => ("COM_INIT_DB", Some(Expected::Results)),
            PING => ("COM_PING", Some(Expected::Results)),
            SET_OPTION => ("COM_SET_OPTION", Some(Expected::Results)),
            FIELD_LIST => ("COM_FIELD_LIST", Some(Expected::Rows)),
            STATISTICS => ("COM_STATISTICS", Some(Expected::Text)),
            RESET_CONNECTION => {
                self.session.reset();
                ("COM_RESET_CONNECTION", Some(Expected::Results))
            }
            CHANGE_USER => {
                self.session.reset();
                self.phase = Phase::Authentication;
                return self.exchanges.expect(Expected::Login);
            }
            BINLOG_DUMP | BINLOG_DUMP_GTID => return Err(Lost),
            _ => {
                self.exchanges.request.add_unknown();
                return self.exchanges.expect(Expected::Results);
            }
        };
        self.exchanges.request.add_name(name);
        expected.map_or(Ok(()), |reply| self.exchanges.expect(reply))
    }

    fn query(&mut self, content: &[u8], is_cut: bool) -> Result<Expected, Lost> {
        let mut fields = Fields(content);
        if self.capabilities.has_query_attributes() {
            fields.skip_attributes().ok_or(Lost)?;
        }
        for statement in Statement::split(fields.0, Dialect::MySql, is_cut) {
            self.session.execute(statement, &mut self.exchanges.request);
        }
        Ok(Expected::Results)
    }

    fn prepare(&mut self, text: &[u8], is_cut: bool) -> Expected {
        let statement = Statement::new(text, Dialect::MySql, is_cut);
        self.exchanges.request.add(Part::Mentioned(statement.clone()));
        self.session.prepared.insert(LATEST_STATEMENT, statement.clone());
        Expected::Prepared(statement)
    }

    fn execute(&mut self, id: u64) -> Expected {
        match self.session.prepared.get(id) {
            Some(statement) => self.session.execute(statement, &mut self.exchanges.request),
            None => self.session.execute_unknown(&mut self.exchanges.request),
        }
        Expected::Results
    }
}
