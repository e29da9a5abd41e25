//! Follows a session of Redis or Valkey.

mod command;
mod table;
mod values;

use std::sync::Arc;

use stormglass_simulator::internal::steps::{Protocol, Status};

use self::command::Command;
use self::table::{lower_case, may_write, usage_of};
use self::values::{Event, Strings, Values};
use crate::exchanges::Exchanges;
use crate::framing::{Lost, number};
use crate::message::Message;
use crate::reader::Reader;
use crate::request::{Mode, Part};
use crate::transactions::Transactions;

/// True if these are the first bytes of a client: an array of strings.
pub(crate) fn begins(bytes: &[u8]) -> bool {
    let [b'*', rest @ ..] = bytes else { return false };
    let digits = rest.iter().take_while(|byte| byte.is_ascii_digit()).count();
    digits > 0 && rest[digits..].starts_with(b"\r\n$")
}

/// True if the first request is an inline command, and the first reply begins as those of Redis do.
pub(crate) fn answers_inline(request: &[u8], reply: &[u8]) -> bool {
    let name = request.split(u8::is_ascii_whitespace).next().unwrap_or_default();
    let is_resp = match reply {
        [b'+' | b'-', rest @ ..] => rest.first().is_none_or(u8::is_ascii_uppercase),
        [b':' | b'$' | b'*' | b'%', rest @ ..] => matches!(rest, [] | [b'0'..=b'9' | b'-', ..]),
        _ => false,
    };
    is_resp && request.contains(&b'\n') && usage_of(lower_case(name, &mut [0; _])).is_some()
}

/// Whole commands from an unknown point of a session.
pub(crate) fn request_alone(bytes: &[u8]) -> Option<Message> {
    let mut redis = Redis { is_followed: false, ..begins(bytes).then(Redis::new)? };
    redis.read_request(bytes).ok().filter(|_| !redis.requests.is_within_message())
}

/// The status of whole replies from an unknown point of a session.
pub(crate) fn status_alone(mut bytes: &[u8]) -> Option<Status> {
    let (mut values, mut status) = (bytes.ends_with(b"\r\n").then(Values::default)?, None);
    while let Some(event) = values.next(&mut bytes, false).ok()? {
        match event {
            Event::Begin(b'-' | b'!') => status = Some(Status::Refused),
            _ => status = status.or(Some(Status::Done)),
        }
    }
    status.filter(|_| !values.is_within_message())
}

/// The reply to a command.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expected {
    Value,
    /// The value of a command that may write, outside of a transaction.
    Written,
    /// An error lets the transaction with this number fail.
    Queued(u32),
    /// A null says that a watched key has changed.
    Exec,
    /// The confirmations for so many channels, or one error.
    Subscription(usize),
    /// It ends all subscriptions.
    Reset,
}

pub(crate) struct Redis {
    requests: Values,
    replies: Values,
    exchanges: Exchanges<Expected>,
    transactions: Transactions,
    /// False if a transaction may have begun before the first byte that was read.
    is_followed: bool,
    /// In RESP2, an array may be a notification while this is true.
    is_subscribed: bool,
    /// The type of the reply that is being read, if it may be a notification.
    notification: Option<u8>,
    /// Replies no longer match commands, as in a replication.
    is_unmatched: bool,
}

impl Redis {
    pub(crate) fn new() -> Redis {
        Redis {
            requests: Values::default(),
            replies: Values::default(),
            exchanges: Exchanges::new(Protocol::Redis),
            transactions: Transactions::default(),
            is_followed: true,
            is_subscribed: false,
            notification: None,
            is_unmatched: false,
        }
    }

    fn read_command(&mut self, arguments: Strings) -> Result<(), Lost> {
        let mut buffer = [0; _];
        let command = Arc::new(Command(arguments));
        let (work, arguments) = (command.clone(), &command.0);
        let (request, transactions) = (&mut self.exchanges.request, &mut self.transactions);
        let name = lower_case(arguments.get(0), &mut buffer);
        self.is_unmatched |= matches!(name, "psync" | "sync" | "monitor")
            || name == "client" && arguments.is(1, "reply") && !arguments.is(2, "on");
        let expected = match (name, transactions.number()) {
            ("multi", _) => {
                transactions.begin();
                transactions.control(work, request);
                Expected::Value
            }
            ("exec", number) if number.is_some() || self.is_followed => {
                transactions.control(work, request);
                transactions.commit(request);
                Expected::Exec
            }
            ("discard" | "reset", _) => {
                transactions.control(work, request);
                transactions.roll_back();
                if name == "reset" { Expected::Reset } else { Expected::Value }
            }
            (_, number) => {
                transactions.execute(work, Mode::Alone, request);
                match number {
                    Some(number) if name != "watch" => Expected::Queued(number),
                    None if name.ends_with("subscribe") => {
                        Expected::Subscription(arguments.count() - 1)
                    }
                    None if may_write(name) => Expected::Written,
                    _ => Expected::Value,
                }
            }
        };
        if self.is_unmatched { Ok(()) } else { self.exchanges.expect(expected) }
    }

    fn begin_reply(&mut self, kind: u8) {
        let expected = self.exchanges.next().copied();
        let may_notify = self.is_subscribed || matches!(expected, Some(Expected::Subscription(_)));
        self.notification = (kind == b'>' || kind == b'*' && may_notify).then_some(kind);
        if self.notification.is_some() {
            self.replies.strings = Some(Strings::default());
            return;
        }
        let is_error = matches!((kind, expected), (b'-' | b'!', _) | (b'_', Some(Expected::Exec)));
        let status = if is_error { Status::Refused } else { Status::Done };
        self.exchanges.end_rows(b"*~%".contains(&kind) && !self.replies.has_elements());
        match expected {
            None => _ = self.exchanges.push(Some(status)),
            Some(_) => self.exchanges.answer(status),
        }
        match expected {
            Some(Expected::Queued(number))
                if is_error && self.transactions.number() == Some(number) =>
            {
                self.transactions.fail();
            }
            Some(Expected::Written | Expected::Exec) if !is_error => {
                self.exchanges.confirm_change()
            }
            Some(Expected::Reset) => self.is_subscribed = false,
            _ => {}
        }
    }

    /// Reads an array or a push that may be a notification.
    fn end_notification(&mut self, kind: u8, strings: &Strings) {
        let channel = match strings.get(0) {
            b"message" | b"smessage" => Some(strings.get(1)),
            b"pmessage" => Some(strings.get(2)),
            _ => None,
        };
        let is_confirmation = strings.get(0).ends_with(b"subscribe");
        if is_confirmation {
            self.is_subscribed = kind == b'*' && number(strings.get(2), 10).is_ok_and(|it| it > 0);
        }
        match (self.exchanges.next_mut(), is_confirmation, channel) {
            (Some(Expected::Subscription(missing @ 2..)), true, _) => {
                *missing -= 1;
                self.exchanges.answer(Status::Done);
            }
            (Some(Expected::Subscription(_)), true, _) => _ = self.exchanges.complete(),
            (Some(_), false, None) if kind == b'*' => _ = self.exchanges.complete(),
            (_, _, Some(name)) => self.exchanges.push(None).add(Part::Notified(name.into())),
            _ => _ = self.exchanges.push(None),
        }
    }
}

impl Reader for Redis {
    fn read_request(&mut self, segment: &[u8]) -> Result<Message, Lost> {
        let (mut bytes, is_within_message) = (segment, self.requests.is_within_message());
        while let Some(event) = self.requests.next(&mut bytes, true)? {
            match event {
                Event::Begin(_) => self.requests.strings = Some(Strings::default()),
                Event::End(arguments) if arguments.count() > 0 => self.read_command(arguments)?,
                Event::End(_) => {}
            }
        }
        let request = &mut self.exchanges.request;
        if let (Some(begun), false) = (&self.requests.strings, is_within_message) {
            request.add(Part::Mentioned(Arc::new(Command(begun.clone()))));
        }
        request.transaction = request.transaction.or(self.transactions.number());
        self.exchanges.end_request(segment.len(), is_within_message)
    }

    fn read_reply(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        while !(self.is_unmatched && self.exchanges.is_idle())
            && let Some(event) = self.replies.next(&mut bytes, false)?
        {
            match (event, self.notification) {
                (Event::Begin(kind), _) => self.begin_reply(kind),
                (Event::End(strings), Some(kind)) => self.end_notification(kind, &strings),
                (Event::End(_), None) => _ = self.exchanges.complete(),
            }
        }
        if !bytes.is_empty() {
            self.exchanges.push(None).add_unknown();
        }
        Ok(self.exchanges.end_reply())
    }

    fn is_in_transaction(&self) -> bool {
        self.transactions.is_open() && self.exchanges.is_idle()
    }
}
