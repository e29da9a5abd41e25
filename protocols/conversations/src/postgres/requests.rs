//! The messages of a client.

use std::sync::Arc;

use stormglass_machine::internal::hash_of;

use super::{CopyIn, Expected, State};
use crate::framing::{Frame, Lost};
use crate::message::Message;
use crate::request::{Mode, Part};
use crate::sql::{Dialect, Statement, Verb};

/// Splits off a string that ends with a zero.
fn take_string<'b>(bytes: &mut &'b [u8]) -> &'b [u8] {
    let mut parts = bytes.splitn(2, |byte| *byte == 0);
    let string = parts.next().unwrap_or_default();
    *bytes = parts.next().unwrap_or_default();
    string
}

impl State {
    pub(super) fn read_request(&mut self, frame: &Frame<'_>) -> Result<(), Lost> {
        let (name, expected) = match frame.header[0] {
            b'Q' => ("Query", self.query(frame)),
            b'P' => ("Parse", self.parse(frame)),
            b'B' => ("Bind", self.bind(frame.content)),
            b'D' => ("Describe", Some(Expected::Describe)),
            b'E' => ("Execute", self.execute_portal(frame.content)),
            b'C' => ("Close", self.close(frame.content)),
            b'H' => ("Flush", None),
            b'S' => ("Sync", self.sync()),
            b'F' => ("FunctionCall", self.call_function()),
            b'c' => ("CopyDone", self.end_copy(true)),
            b'f' => ("CopyFail", self.end_copy(false)),
            b'p' => return self.exchanges.expect(Expected::Login),
            b'd' | b'X' => return Ok(()),
            _ => return Err(Lost),
        };
        self.exchanges.request.add_name(name);
        expected.filter(|_| !self.is_skipping).map_or(Ok(()), |reply| self.exchanges.expect(reply))
    }

    pub(super) fn end_request(
        &mut self,
        length: usize,
        is_within_frame: bool,
    ) -> Result<Message, Lost> {
        let request = &mut self.exchanges.request;
        let copy = self.copy.as_ref().filter(|_| request.is_empty());
        if let Some(copy) = copy {
            request.add(Part::Executed(copy.statement.clone(), Mode::Implicit));
        }
        request.transaction = request.transaction.or(self.session.transactions.number());
        let message = self.exchanges.end_request(length, is_within_frame)?;
        Ok(Message { is_continuation: message.is_continuation || copy.is_some(), ..message })
    }

    fn query(&mut self, frame: &Frame<'_>) -> Option<Expected> {
        let text = frame.content.strip_suffix(b"\0").unwrap_or(frame.content);
        for statement in Statement::split(text, Dialect::Postgres, frame.is_cut()) {
            self.execute(statement, true);
        }
        if self.copy.is_none() {
            self.commit_implicitly();
        }
        Some(Expected::Query)
    }

    fn parse(&mut self, frame: &Frame<'_>) -> Option<Expected> {
        let mut content = frame.content;
        let (name, text) = (take_string(&mut content), take_string(&mut content));
        let statement = Statement::new(text, Dialect::Postgres, frame.is_cut());
        self.exchanges.request.add(Part::Mentioned(statement.clone()));
        if !self.is_skipping {
            self.session.prepared.insert(hash_of(name), statement);
        }
        Some(Expected::Step)
    }

    fn bind(&mut self, mut content: &[u8]) -> Option<Expected> {
        let (portal, name) = (hash_of(take_string(&mut content)), take_string(&mut content));
        match self.session.prepared.get(hash_of(name)) {
            Some(statement) => {
                self.exchanges.request.add(Part::Bound(statement.clone()));
                self.portals.insert(portal, statement);
            }
            None => self.portals.remove(portal),
        }
        Some(Expected::Step)
    }

    fn execute_portal(&mut self, mut content: &[u8]) -> Option<Expected> {
        match self.portals.get(hash_of(take_string(&mut content))) {
            Some(statement) => self.execute(statement, false),
            None => self.session.execute_unknown(&mut self.exchanges.request),
        }
        Some(Expected::Execute)
    }

    fn execute(&mut self, statement: Arc<Statement>, is_simple: bool) {
        let request = &mut self.exchanges.request;
        if self.is_skipping {
            return self.session.transactions.control(statement, request);
        }
        if statement.verb == Verb::CopyIn {
            self.copy = Some(CopyIn { statement: statement.clone(), is_simple, has_begun: false });
        }
        self.session.execute(statement, request);
    }

    fn close(&mut self, content: &[u8]) -> Option<Expected> {
        if let ([kind, name @ .., 0], false) = (content, self.is_skipping) {
            let names = if *kind == b'S' { &mut self.session.prepared } else { &mut self.portals };
            names.remove(hash_of(name));
        }
        Some(Expected::Step)
    }

    fn sync(&mut self) -> Option<Expected> {
        if let Some(copy) = &self.copy {
            return (!copy.has_begun).then_some(Expected::SyncInCopy);
        }
        self.is_skipping = false;
        self.commit_implicitly();
        Some(Expected::Sync)
    }

    /// Drivers call functions in this way for large objects.
    fn call_function(&mut self) -> Option<Expected> {
        self.session.execute_unknown(&mut self.exchanges.request);
        self.commit_implicitly();
        Some(Expected::Query)
    }

    fn end_copy(&mut self, is_complete: bool) -> Option<Expected> {
        let copy = self.copy.take()?;
        if !is_complete {
            self.session.transactions.fail();
        }
        self.exchanges.request.add(Part::Bound(copy.statement.clone()));
        if !copy.is_simple {
            return Some(Expected::Execute);
        }
        self.commit_implicitly();
        Some(Expected::CopyEnd)
    }

    fn commit_implicitly(&mut self) {
        if !self.session.transactions.is_open() && !self.is_skipping {
            self.session.transactions.commit(&mut self.exchanges.request);
        }
    }
}
