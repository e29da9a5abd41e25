//! Matches replies with their requests, in protocols that answer in order.

use std::collections::VecDeque;
use std::mem::{replace, take};
use std::sync::Arc;

use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::framing::Lost;
use crate::message::{Content, Message};
use crate::request::{Part, Request};

/// The limits for requests without a reply. Beyond them, the connection is no longer followed.
const MOST_EXPECTED: usize = 1 << 17;
const MOST_BYTES: usize = 64 << 20;
/// A request counts with at most so many bytes, since large values are not kept.
const LARGEST_REQUEST: usize = 2 << 20;

/// The requests that wait for replies. `E` describes the reply to one message, of which a request may have several.
pub(crate) struct Exchanges<E> {
    /// The request that is being read.
    pub(crate) request: Request,
    /// Number of replies that this request expects.
    count: usize,
    /// Number of bytes since the last request that expects a reply.
    size: usize,
    expected: VecDeque<E>,
    waiting: VecDeque<Waiting>,
    waiting_size: usize,
    latest: Option<Arc<Request>>,
    reply: Reply,
    /// The server has changed rows since the end of its last transaction.
    has_written: bool,
}

struct Waiting {
    request: Arc<Request>,
    /// Number of its missing replies.
    count: usize,
    size: usize,
    is_answered: bool,
}

/// The findings in the segment of the server that is being read.
#[derive(Default)]
struct Reply {
    /// The requests whose replies begin in it.
    begun: Vec<Arc<Request>>,
    /// The request whose reply has begun in an earlier segment.
    continued: Option<Arc<Request>>,
    status: Option<Status>,
    /// One of these requests has changed data, so the refusal of another part does not count.
    has_change: bool,
    has_no_rows: bool,
    /// Data that answers no request.
    pushed: Option<(Request, Option<Status>)>,
}

impl<E> Exchanges<E> {
    pub(crate) fn new(protocol: Protocol) -> Self {
        Exchanges {
            request: Request::new(protocol),
            count: 0,
            size: 0,
            expected: VecDeque::new(),
            waiting: VecDeque::new(),
            waiting_size: 0,
            latest: None,
            reply: Reply::default(),
            has_written: false,
        }
    }

    /// Notes that the server will answer the message that has just been read.
    pub(crate) fn expect(&mut self, reply: E) -> Result<(), Lost> {
        self.expected.push_back(reply);
        self.count += 1;
        if self.expected.len() > MOST_EXPECTED { Err(Lost) } else { Ok(()) }
    }

    /// Ends a segment of the client. `is_within_message` says that it has begun in the middle of a message.
    pub(crate) fn end_request(
        &mut self,
        length: usize,
        is_within_message: bool,
    ) -> Result<Message, Lost> {
        let next = Request::new(self.request.protocol);
        let request = Arc::new(replace(&mut self.request, next));
        self.size = LARGEST_REQUEST.min(self.size + length);
        let is_continuation = is_within_message && request.is_empty() && self.count == 0;
        if self.count > 0 {
            let (request, count, size) =
                (request.clone(), take(&mut self.count), take(&mut self.size));
            self.waiting.push_back(Waiting { request, count, size, is_answered: false });
            self.waiting_size += size;
        }
        if !request.is_empty() {
            self.latest = Some(request.clone());
        }
        let message = Message { is_continuation, ..Message::new(Content::Known(request), false) };
        if self.waiting_size > MOST_BYTES { Err(Lost) } else { Ok(message) }
    }

    /// The latest request that is not empty.
    pub(crate) fn latest(&self) -> Option<&Arc<Request>> {
        self.latest.as_ref()
    }

    /// The next reply that the server owes.
    pub(crate) fn next(&self) -> Option<&E> {
        self.expected.front()
    }

    pub(crate) fn next_mut(&mut self) -> Option<&mut E> {
        self.expected.front_mut()
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.expected.is_empty()
    }

    /// Notes a part of the next reply. Only the first segment of a reply gets a status, and a refusal prevails
    /// unless a change [is confirmed](Self::confirm_change).
    pub(crate) fn answer(&mut self, status: Status) {
        let Some(waiting) = self.waiting.front_mut() else { return };
        if !replace(&mut waiting.is_answered, true) {
            self.reply.begun.push(waiting.request.clone());
        }
        if self.reply.begun.is_empty() {
            self.reply.continued.get_or_insert_with(|| waiting.request.clone());
        } else if self.reply.status.is_none() || status == Status::Refused && !self.reply.has_change
        {
            self.reply.status = Some(status);
        }
    }

    /// Notes that the latest answer confirms a change which no refusal of another command undoes.
    pub(crate) fn confirm_change(&mut self) {
        if !self.reply.begun.is_empty() {
            (self.reply.status, self.reply.has_change) = (Some(Status::Done), true);
        }
    }

    /// Notes that the statement which has just ended has changed rows.
    pub(crate) fn add_write(&mut self) {
        self.has_written = true;
    }

    /// True if the segment that is being read answers a request with a commit.
    pub(crate) fn answers_commit(&self) -> bool {
        self.reply.begun.last().is_some_and(|it| it.has_commit())
    }

    /// Notes that the server has ended its transaction, be it an implicit one.
    pub(crate) fn end_transaction(&mut self, is_committed: bool) {
        if take(&mut self.has_written) && is_committed {
            self.confirm_change();
        }
    }

    /// Notes whether the statement that has just ended has matched any row.
    pub(crate) fn end_rows(&mut self, are_none: bool) {
        self.reply.has_no_rows = are_none;
    }

    /// Notes the end of the next reply.
    pub(crate) fn complete(&mut self) -> Option<E> {
        self.answer(Status::Done);
        let waiting = self.waiting.front_mut()?;
        waiting.count -= 1;
        if waiting.count == 0 {
            self.waiting_size -= waiting.size;
            self.waiting.pop_front();
        }
        self.expected.pop_front()
    }

    /// Notes data that answers no request, and returns its description.
    pub(crate) fn push(&mut self, status: Option<Status>) -> &mut Request {
        let unrequested = self.unrequested();
        let pushed = self.reply.pushed.get_or_insert((unrequested, None));
        pushed.1 = pushed.1.or(status);
        &mut pushed.0
    }

    fn unrequested(&self) -> Request {
        let mut request = Request::new(self.request.protocol);
        self.latest.iter().for_each(|latest| request.add(Part::After(latest.clone())));
        request
    }

    /// Ends a segment of the server.
    pub(crate) fn end_reply(&mut self) -> Message {
        let (status, continued) = (self.reply.status.take(), self.reply.continued.take());
        let (request, status, is_continuation) =
            match (&self.reply.begun[..], self.reply.pushed.take()) {
                ([request], _) => (request.clone(), status, false),
                ([first, later @ ..], _) => {
                    let mut all = Request::clone(first);
                    later.iter().for_each(|request| all.append(request));
                    (Arc::new(all), status, false)
                }
                ([], Some((pushed, status))) => (Arc::new(pushed), status, false),
                ([], None) => {
                    let request = continued.or_else(|| Some(self.waiting.front()?.request.clone()));
                    (request.unwrap_or_else(|| Arc::new(self.unrequested())), None, true)
                }
            };
        self.reply.begun.clear();
        self.reply.has_change = false;
        // MySQL counts no rows for a commit.
        let has_no_rows = take(&mut self.reply.has_no_rows) && !request.ends_with_control();
        Message {
            content: Content::Known(request),
            is_reply: true,
            is_continuation,
            status,
            has_no_rows,
        }
    }
}
