//! The requests of Kafka, and the results in their responses.

use kafka_protocol::messages::{
    ApiKey, FetchRequest, FetchResponse, OffsetCommitRequest, OffsetCommitResponse, ProduceRequest,
    ProduceResponse, RequestHeader, ResponseHeader, TopicName, TxnOffsetCommitRequest,
};
use kafka_protocol::protocol::Decodable;

use super::values::without_middle;
use crate::shown::text_of;

/// Number of the bytes before each message, which have its length.
pub const PREFIX: usize = 4;
/// The position of the client's id in a request.
const CLIENT: usize = 8;
/// Most bytes of a message that are decoded. The decoder reserves a whole element of an array for each of them.
pub const LONGEST: usize = 256 << 10;
/// Most characters of a name.
const LONGEST_NAME: usize = 120;

/// A request without its records.
#[derive(Debug)]
pub struct Request {
    /// The number that its response repeats.
    pub id: u32,
    pub purpose: Purpose,
    /// Its topics. Newer versions have only the ids of their topics, and then this is empty.
    pub topics: Vec<String>,
    /// `None` if it is newer than the decoder.
    api: Option<ApiKey>,
    version: i16,
}

/// The use that a request makes of the stored data.
#[derive(Debug, PartialEq, Eq)]
pub enum Purpose {
    /// It appends records to its topics.
    Produce,
    /// It waits for records.
    Fetch,
    /// It stores the offsets up to which this group has consumed its topics.
    CommitOffsets { group: String },
    /// It changes no record and no offset: a login, a query, or a request that keeps a group or a transaction going.
    Coordinate,
    /// Any other request, or a write that cannot be decoded.
    Unknown,
}

/// The result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Done,
    /// The broker has refused each partition of a write.
    Refused,
    NoRecords,
}

/// The length of the message after a prefix.
pub fn content_length(prefix: &[u8]) -> Option<usize> {
    usize::try_from(i32::from_be_bytes(*prefix.first_chunk()?)).ok()
}

/// The number of the request that the content of a response answers.
pub fn answered_id(content: &[u8]) -> Option<u32> {
    content.first_chunk().copied().map(u32::from_be_bytes)
}

/// True if these bytes begin with the prefix and the header of a request.
///
/// The protocol has no magic number, so the client must have a readable id, or else ask for the versions of the broker.
pub fn begins(bytes: &[u8]) -> bool {
    let is_plausible = || {
        let (length, content) = (content_length(bytes)?, bytes.get(PREFIX..)?);
        let content = content.get(..length).unwrap_or(content);
        let (api, version, _) = start_of(content)?;
        let api = api.filter(|it| version >= it.valid_versions().min)?;
        let client = client_of(content)?;
        let is_known = version <= api.valid_versions().max;
        let is_named = !client.is_empty() && !client.contains(char::is_control);
        Some(match api {
            ApiKey::ApiVersions => is_known || is_named,
            _ => is_known && is_named,
        })
    };
    is_plausible() == Some(true)
}

/// The kind, the version and the number of a request.
fn start_of(content: &[u8]) -> Option<(Option<ApiKey>, i16, u32)> {
    let (api, rest) = content.split_first_chunk()?;
    let (version, rest) = rest.split_first_chunk()?;
    let api = ApiKey::try_from(i16::from_be_bytes(*api)).ok();
    Some((api, i16::from_be_bytes(*version), u32::from_be_bytes(*rest.first_chunk()?)))
}

/// The id of the client in a header. The decoder would allocate for it, and for each packet of another protocol.
fn client_of(content: &[u8]) -> Option<&str> {
    let (length, rest) = content.get(CLIENT..)?.split_first_chunk()?;
    match i16::from_be_bytes(*length) {
        -1 => Some(""),
        length => str::from_utf8(rest.get(..usize::try_from(length).ok()?)?).ok(),
    }
}

fn names<'n>(topics: impl Iterator<Item = &'n TopicName>) -> Vec<String> {
    topics.filter(|it| !it.is_empty()).map(|it| it.to_string()).collect()
}

fn purpose_of(api: ApiKey, version: i16, content: &[u8]) -> Option<(Purpose, Vec<String>)> {
    use ApiKey::*;
    let body = &mut content.get(..LONGEST).unwrap_or(content);
    RequestHeader::decode(body, api.request_header_version(version)).ok()?;
    Some(match api {
        Produce => {
            let request = ProduceRequest::decode(body, version).ok()?;
            (Purpose::Produce, names(request.topic_data.iter().map(|it| &it.name)))
        }
        Fetch => {
            let topics = FetchRequest::decode(body, version).unwrap_or_default().topics;
            (Purpose::Fetch, names(topics.iter().map(|it| &it.topic)))
        }
        OffsetCommit => {
            let request = OffsetCommitRequest::decode(body, version).ok()?;
            let group = request.group_id.to_string();
            (Purpose::CommitOffsets { group }, names(request.topics.iter().map(|it| &it.name)))
        }
        TxnOffsetCommit => {
            let request = TxnOffsetCommitRequest::decode(body, version).ok()?;
            let group = request.group_id.to_string();
            (Purpose::CommitOffsets { group }, names(request.topics.iter().map(|it| &it.name)))
        }
        ApiVersions | SaslHandshake | SaslAuthenticate => (Purpose::Coordinate, Vec::new()),
        Metadata
        | DescribeCluster
        | DescribeConfigs
        | DescribeGroups
        | DescribeTopicPartitions
        | ListGroups
        | ListOffsets
        | OffsetFetch
        | OffsetForLeaderEpoch
        | FindCoordinator
        | JoinGroup
        | SyncGroup
        | Heartbeat
        | ConsumerGroupHeartbeat
        | LeaveGroup
        | InitProducerId
        | AddPartitionsToTxn
        | AddOffsetsToTxn
        | GetTelemetrySubscriptions
        | PushTelemetry => (Purpose::Coordinate, Vec::new()),
        _ => return None,
    })
}

impl Request {
    /// Reads the content of a message, or its beginning.
    pub fn parse(content: &[u8]) -> Option<Request> {
        let (api, version, id) = start_of(content)?;
        let decoded = api.and_then(|api| purpose_of(api, version, content));
        let (purpose, topics) = decoded.unwrap_or((Purpose::Unknown, Vec::new()));
        Some(Request { id, purpose, topics, api, version })
    }

    /// Reads bytes that may have any protocol, if they are exactly one request.
    pub(super) fn alone(bytes: &[u8]) -> Option<Request> {
        let content = bytes.get(PREFIX..)?;
        let is_request = content_length(bytes) == Some(content.len()) && begins(bytes);
        is_request.then(|| Request::parse(content))?
    }

    /// The number of its kind in the protocol.
    pub fn api_key(&self) -> Option<i16> {
        self.api.map(|it| it as i16)
    }

    /// `Produce to orders`, `OffsetCommit for orders` or `Heartbeat`.
    pub fn name(&self) -> String {
        let Some(api) = self.api else { return "a request of Kafka".to_owned() };
        let link = match self.purpose {
            _ if self.topics.is_empty() => return format!("{api:?}"),
            Purpose::Produce => "to",
            Purpose::Fetch => "from",
            _ => "for",
        };
        let topics = text_of(self.topics.join(", ").as_bytes());
        without_middle(format!("{api:?} {link} {topics}"), LONGEST_NAME)
    }

    /// The result in the content of its response. A response that cannot be decoded counts as a success.
    pub fn outcome(&self, content: &[u8]) -> Outcome {
        self.decode_outcome(content).unwrap_or(Outcome::Done)
    }

    fn decode_outcome(&self, content: &[u8]) -> Option<Outcome> {
        let (api, version) = (self.api?, self.version);
        let body = &mut content.get(..LONGEST).unwrap_or(content);
        ResponseHeader::decode(body, api.response_header_version(version)).ok()?;
        match api {
            ApiKey::Produce => {
                let topics = ProduceResponse::decode(body, version).ok()?.responses;
                let mut partitions = topics.iter().flat_map(|it| &it.partition_responses);
                partitions.all(|it| it.error_code != 0).then_some(Outcome::Refused)
            }
            ApiKey::OffsetCommit => {
                let topics = OffsetCommitResponse::decode(body, version).ok()?.topics;
                let mut partitions = topics.iter().flat_map(|it| &it.partitions);
                partitions.all(|it| it.error_code != 0).then_some(Outcome::Refused)
            }
            ApiKey::Fetch => {
                let topics = FetchResponse::decode(body, version).ok()?.responses;
                let partitions = topics.iter().flat_map(|it| &it.partitions);
                let mut records = partitions.filter_map(|it| it.records.as_ref());
                records.all(|it| it.is_empty()).then_some(Outcome::NoRecords)
            }
            _ => None,
        }
    }
}
