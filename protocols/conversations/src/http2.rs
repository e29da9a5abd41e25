//! Follows a connection of HTTP/2, such as one of gRPC.
//!
//! A call belongs to the segment that completes its headers. On a stream of many messages, each message of the client that
//! follows one of the server is a further call.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_decoders::protocols::http2::{self as wire, Content, Frame, Headers, PREFACE};
use stormglass_decoders::protocols::name_of_call;
use stormglass_decoders::secrets::masked;
use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::calls::{Segment, keep};
use crate::framing::Lost;
use crate::message::Message;
use crate::reader::Reader;
use crate::words::Words;
use crate::work::{Access, Work};

/// True if these are the first bytes of either side. A server need not wait for its client.
pub(crate) fn begins(bytes: &[u8], is_reply: bool) -> bool {
    if is_reply { wire::begins_server(bytes) } else { bytes.starts_with(PREFACE) }
}

pub(crate) struct Http2 {
    requests: wire::Http2,
    replies: wire::Http2,
    /// The part of the preface that the client still owes.
    preface: &'static [u8],
    streams: BTreeMap<u32, Stream>,
    /// The number of the latest stream.
    latest: u32,
}

struct Stream {
    call: Arc<Call>,
    /// The server has written last.
    is_answered: bool,
}

struct Call {
    name: String,
    is_safe: bool,
}

impl Http2 {
    pub(crate) fn new() -> Http2 {
        let (requests, replies) = (wire::Http2::of_client(), wire::Http2::of_server());
        Http2 { requests, replies, preface: PREFACE, streams: BTreeMap::new(), latest: 0 }
    }

    fn check_preface(&mut self, bytes: &[u8]) -> Result<(), Lost> {
        let (expected, rest) = self.preface.split_at(bytes.len().min(self.preface.len()));
        self.preface = rest;
        if bytes.starts_with(expected) { Ok(()) } else { Err(Lost) }
    }
}

/// The result in the headers or in the trailers of a response.
fn status_of(headers: &Headers) -> Status {
    let code = headers.get(":status").and_then(|it| str::from_utf8(it).ok()?.parse().ok());
    match headers.get("grpc-status") {
        Some(b"0") => Status::Done,
        Some(_) => Status::Refused,
        None => code.map_or(Status::Done, Status::Http),
    }
}

impl Reader for Http2 {
    fn read_request(&mut self, bytes: &[u8]) -> Result<Message, Lost> {
        self.check_preface(bytes)?;
        let [mut begun, mut continued] = [(); 2].map(|()| Segment::new(Protocol::Http2, false));
        let (Http2 { requests, streams, latest, .. }, mut is_lost) = (self, false);
        requests.read_frames(bytes, |frame| {
            if let Some(request) = frame.request() {
                let is_safe = matches!(&*request.method, b"GET" | b"HEAD" | b"OPTIONS");
                let call = Arc::new(Call { name: name_of_call(&request), is_safe });
                begun.add_number(frame.stream);
                begun.add(call.clone());
                keep(streams, frame.stream, Stream { call, is_answered: false });
                *latest = frame.stream.max(*latest);
                return;
            }
            is_lost |= frame.stream > *latest;
            match (frame.content, streams.get_mut(&frame.stream)) {
                (Content::Reset, _) => _ = streams.remove(&frame.stream),
                (Content::Data(1..), Some(stream)) if stream.is_answered => {
                    stream.is_answered = false;
                    begun.add_number(frame.stream);
                    begun.add(stream.call.clone());
                }
                (_, Some(stream)) => continued.add(stream.call.clone()),
                (_, None) => {}
            }
        });
        if is_lost {
            return Err(Lost);
        }
        // Settings, pings and acknowledgements ask for no work.
        Ok(if begun.is_empty() { continued.finish(true) } else { begun.finish(false) })
    }

    fn read_reply(&mut self, bytes: &[u8]) -> Result<Message, Lost> {
        // The trailers of a call overrule its headers.
        let mut answered = BTreeMap::<u32, (Arc<Call>, Option<Status>)>::new();
        let mut segment = Segment::new(Protocol::Http2, true);
        self.replies.read_frames(bytes, |Frame { stream: number, content, is_last }| {
            let Some(stream) = self.streams.get_mut(&number) else { return };
            let (_, status) = answered.entry(number).or_insert((stream.call.clone(), None));
            match content {
                Content::Headers(headers) => *status = Some(status_of(&headers)),
                Content::Reset => *status = Some(Status::Refused),
                Content::Data(_) => stream.is_answered = true,
            }
            if is_last {
                segment.add_number(number);
                self.streams.remove(&number);
            }
        });
        let is_continuation = !answered.is_empty() && answered.values().all(|it| it.1.is_none());
        for (call, status) in answered.into_values() {
            segment.add(call);
            status.into_iter().for_each(|it| segment.add_status(it));
        }
        Ok(segment.finish(is_continuation))
    }

    fn is_in_transaction(&self) -> bool {
        false
    }

    fn has_own_words(&self) -> bool {
        false
    }
}

impl Work for Call {
    fn access(&self) -> Cow<'_, Access> {
        Cow::Owned(if self.is_safe { Access::default() } else { Access::unknown() })
    }

    fn key(&self) -> u64 {
        hash_of(&self.name)
    }

    fn add_words(&self, _: &mut Words) {}

    fn name(&self) -> Option<String> {
        Some(masked(&self.name))
    }

    fn size(&self) -> usize {
        self.name.len()
    }
}
