//! Matches replies with their requests, in protocols that number their calls.

use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::message::{Content, Message};
use crate::request::{Mode, Part, Request};
use crate::work::Work;

/// The oldest calls are forgotten, since some never get a reply.
const MOST_OPEN: usize = 1024;

/// Keeps a call until its reply.
pub(crate) fn keep<C>(open: &mut BTreeMap<u32, C>, number: u32, call: C) {
    if open.len() == MOST_OPEN {
        open.pop_first();
    }
    open.insert(number, call);
}

/// The calls in the segment that is being read.
pub(crate) struct Segment {
    request: Request,
    is_reply: bool,
    status: Option<Status>,
}

impl Segment {
    pub(crate) fn new(protocol: Protocol, is_reply: bool) -> Segment {
        Segment { request: Request::new(protocol), is_reply, status: None }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.request.is_empty()
    }

    pub(crate) fn add(&mut self, work: Arc<dyn Work>) {
        self.request.add(Part::Executed(work, Mode::Alone));
    }

    /// Notes that it begins this call, or ends its answer.
    pub(crate) fn add_number(&mut self, number: u32) {
        self.request.calls.push(number);
    }

    /// Notes the result of one call. The refusal of another call hides no success.
    pub(crate) fn add_status(&mut self, status: Status) {
        if self.status.is_none_or(|it| it == Status::Refused) {
            self.status = Some(status);
        }
    }

    pub(crate) fn finish(self, is_continuation: bool) -> Message {
        let message = Message::new(Content::Known(Arc::new(self.request)), self.is_reply);
        Message { is_continuation, status: self.status, ..message }
    }
}
