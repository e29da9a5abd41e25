//! Follows a connection of Kafka.
//!
//! A write within a transaction counts as durable at once, since the transaction ends on another connection.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use stormglass_decoders::protocols::kafka::begins;
use stormglass_decoders::protocols::kafka::{
    LONGEST, Outcome, PREFIX, Purpose, Request, answered_id, content_length,
};
use stormglass_decoders::secrets::masked;
use stormglass_machine::internal::{Numbers, hash_of, without_numbers};
use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::calls::{Segment, keep};
use crate::framing::{Format, Frames, Lost};
use crate::message::Message;
use crate::reader::Reader;
use crate::words::Words;
use crate::work::{Access, Level, Work, pattern};

const MESSAGES: Format = Format { header: PREFIX, length: content_length, kept: |_| LONGEST };

#[derive(Default)]
pub(crate) struct Kafka {
    requests: Frames,
    replies: Frames,
    open: BTreeMap<u32, Arc<Request>>,
}

impl Reader for Kafka {
    fn carries_records(&self) -> bool {
        true
    }

    fn read_request(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        let is_within_message = self.requests.is_within_frame();
        let mut segment = Segment::new(Protocol::Kafka, false);
        while let Some(frame) = self.requests.next(&mut bytes, &MESSAGES)? {
            let request = Arc::new(Request::parse(frame.content).ok_or(Lost)?);
            segment.add_number(request.id);
            segment.add(request.clone());
            keep(&mut self.open, request.id, request);
        }
        let is_continuation = is_within_message && segment.is_empty();
        Ok(segment.finish(is_continuation))
    }

    /// A response belongs to the segment that completes it, since its result may be at its end.
    fn read_reply(&mut self, mut bytes: &[u8]) -> Result<Message, Lost> {
        let (mut segment, mut has_no_rows) = (Segment::new(Protocol::Kafka, true), false);
        while let Some(frame) = self.replies.next(&mut bytes, &MESSAGES)? {
            let id = answered_id(frame.content).ok_or(Lost)?;
            let Some(request) = self.open.remove(&id) else { continue };
            let outcome = request.outcome(frame.content);
            has_no_rows = outcome == Outcome::NoRecords && (has_no_rows || segment.is_empty());
            let is_refused = outcome == Outcome::Refused;
            segment.add_status(if is_refused { Status::Refused } else { Status::Done });
            segment.add_number(id);
            segment.add(request);
        }
        let is_continuation = segment.is_empty();
        Ok(Message { has_no_rows, ..segment.finish(is_continuation) })
    }

    fn is_in_transaction(&self) -> bool {
        false
    }

    fn has_own_words(&self) -> bool {
        false
    }
}

impl Work for Request {
    fn access(&self) -> Cow<'_, Access> {
        let topics = self.topics.iter().map(|it| format!("topic {}", pattern(it.as_bytes())));
        let mut access = Access::default();
        match &self.purpose {
            Purpose::Produce if self.topics.is_empty() => {
                access.add(Level::Write, "topic #".to_owned());
            }
            Purpose::Produce => topics.for_each(|it| access.add(Level::Write, it)),
            Purpose::Fetch => (access.reads, access.is_blocking) = (topics.collect(), true),
            Purpose::CommitOffsets { group } => {
                access.add(Level::Write, format!("offsets of {}", pattern(group.as_bytes())));
                access.is_acknowledgement = true;
            }
            Purpose::Coordinate => {}
            Purpose::Unknown => access = Access::unknown(),
        }
        Cow::Owned(access)
    }

    fn key(&self) -> u64 {
        let topics = self.topics.iter().map(|it| without_numbers(it.as_bytes(), Numbers::Words));
        topics.fold(hash_of(self.api_key()), |key, topic| hash_of((key, topic)))
    }

    fn add_words(&self, _: &mut Words) {}

    fn name(&self) -> Option<String> {
        Some(masked(&Request::name(self)))
    }

    fn size(&self) -> usize {
        self.topics.iter().map(String::len).sum()
    }
}
