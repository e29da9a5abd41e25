//! Requests and responses of Kafka.

use bytes::Bytes;
use kafka_protocol::messages::fetch_request::FetchTopic;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::offset_commit_request::OffsetCommitRequestTopic;
use kafka_protocol::messages::produce_request::TopicProduceData;
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::*;
use kafka_protocol::protocol::{Encodable, HeaderVersion, Request, StrBytes};
use stormglass_conversations::{Conversation, Undecoded};
use stormglass_decoders::protocols::readable;

use crate::support::{describe_call, read_damaged};

fn framed(header: (&impl Encodable, i16), body: (&impl Encodable, i16)) -> Vec<u8> {
    let mut content = Vec::new();
    header.0.encode(&mut content, header.1).unwrap();
    body.0.encode(&mut content, body.1).unwrap();
    [&(content.len() as u32).to_be_bytes()[..], &content].concat()
}

fn request<R: Request>(id: i32, version: i16, body: R) -> Vec<u8> {
    let header = RequestHeader::default()
        .with_request_api_key(R::KEY)
        .with_request_api_version(version)
        .with_correlation_id(id)
        .with_client_id(Some("shop".into()));
    framed((&header, R::header_version(version)), (&body, version))
}

fn response<R: Encodable + HeaderVersion>(id: i32, version: i16, body: R) -> Vec<u8> {
    let header = ResponseHeader::default().with_correlation_id(id);
    framed((&header, R::header_version(version)), (&body, version))
}

fn orders() -> TopicName {
    TopicName("orders".into())
}

fn produce(id: i32, version: i16) -> Vec<u8> {
    let topic = TopicProduceData::default().with_name(orders());
    request(id, version, ProduceRequest::default().with_topic_data(vec![topic]))
}

fn produced(id: i32, error: i16) -> Vec<u8> {
    let partition = PartitionProduceResponse::default().with_error_code(error);
    let topic = TopicProduceResponse::default().with_partition_responses(vec![partition]);
    response(id, 9, ProduceResponse::default().with_responses(vec![topic]))
}

fn fetch(id: i32) -> Vec<u8> {
    request(
        id,
        11,
        FetchRequest::default().with_topics(vec![FetchTopic::default().with_topic(orders())]),
    )
}

fn fetched(id: i32, records: &'static [u8]) -> Vec<u8> {
    let partition = PartitionData::default().with_records(Some(Bytes::from_static(records)));
    let topic = FetchableTopicResponse::default().with_partitions(vec![partition]);
    response(id, 11, FetchResponse::default().with_responses(vec![topic]))
}

fn commit(id: i32) -> Vec<u8> {
    let commit = OffsetCommitRequest::default().with_group_id(GroupId(StrBytes::from("billing-7")));
    request(
        id,
        8,
        commit.with_topics(vec![OffsetCommitRequestTopic::default().with_name(orders())]),
    )
}

/// Each segment with true for the broker's, and its description.
fn session() -> Vec<(Vec<u8>, bool, &'static str)> {
    vec![
        (request(1, 3, ApiVersionsRequest::default()), false, "ApiVersions [1] Nothing"),
        (produce(2, 9), false, "Produce to orders [2] Durable writes topic orders"),
        (produce(3, 9), false, "Produce to orders [3] Durable writes topic orders"),
        (
            produced(2, 6),
            true,
            "reply to Produce to orders [2] Durable writes topic orders Refused",
        ),
        (produced(3, 0), true, "reply to Produce to orders [3] Durable writes topic orders Done"),
        (produce(4, 13), false, "Produce [4] Durable writes topic #"),
        (fetch(5), false, "Fetch from orders [5] Nothing reads topic orders blocks"),
        (
            fetched(5, b"x"),
            true,
            "reply to Fetch from orders [5] Nothing reads topic orders blocks Done",
        ),
        (commit(6), false, "OffsetCommit for orders [6] Durable writes offsets of billing-#"),
        (request(7, 4, HeartbeatRequest::default()), false, "Heartbeat [7] Nothing"),
        (request(8, 5, CreateTopicsRequest::default()), false, "CreateTopics [8] Unknown"),
        (b"\0\0\0\x08\x7f\0\0\0\0\0\0\x09".into(), false, "a request of Kafka [9] Unknown"),
    ]
}

#[test]
fn records_and_offsets_are_writes_and_polls_are_none() {
    let mut conversation = Conversation::default();
    for (bytes, is_reply, expected) in session() {
        let message = conversation.read(&bytes, is_reply);
        assert_eq!(describe_call(&message), expected);
        assert_eq!(message.meaning().is_acknowledgement, expected.starts_with("OffsetCommit"));
    }
}

#[test]
fn a_fetch_may_bring_no_records() {
    for (records, is_empty) in [(&b""[..], true), (b"x", false)] {
        let mut conversation = Conversation::default();
        conversation.read(&fetch(1), false);
        assert_eq!(conversation.read(&fetched(1, records), true).meaning().has_no_rows, is_empty);
    }
}

#[test]
fn a_write_is_in_one_segment_wherever_the_stream_is_cut() {
    let all = [produce(1, 9), fetch(2)].concat();
    for length in 1..all.len() {
        let mut conversation = Conversation::default();
        let messages = all.chunks(length).map(|it| conversation.read(it, false));
        assert_eq!(messages.filter(|it| !it.meaning().writes.is_empty()).count(), 1, "{length}");
    }
}

#[test]
fn a_story_names_a_request_without_its_password() {
    let login = SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from_static(b"hunter22"));
    assert_eq!(readable(&request(1, 2, login), false).unwrap(), "SaslAuthenticate");
    assert_eq!(readable(&produce(1, 9), false).unwrap(), "Produce to orders");
}

#[test]
fn the_records_of_a_broker_stay_undecoded() {
    let mut conversation = Conversation::default();
    conversation.read(&produce(1, 9), false);
    conversation.read(&response(1, 9, ProduceResponse::default()), true);
    assert_eq!(conversation.undecoded(), Some(Undecoded::Records));
}

#[test]
fn another_protocol_with_lengths_is_not_taken_for_kafka() {
    // ZooKeeper reads a node: the number and the kind of the request, and the path.
    let other = b"\0\0\0\x0f\0\0\0\x05\0\0\0\x04\0\0\0\x02/a\0";
    let mut conversation = Conversation::default();
    conversation.read(other, false);
    conversation.read(other, true);
    assert_eq!(conversation.undecoded(), Some(Undecoded::Protocol));
    assert_eq!(readable(other, false), None);
}

#[test]
fn damaged_messages_cause_no_panic() {
    read_damaged(&Vec::from_iter(session().into_iter().map(|it| (it.0, it.1))));
}
