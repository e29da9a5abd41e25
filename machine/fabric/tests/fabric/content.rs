//! The content plane: blobs are fetched where they are needed, and collected when they are not.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use stormglass_fabric::content::{
    Content, ContentAdvertisement, ContentError, ContentHash, ContentKind, ContentMessage,
    ContentOptions, ContentRecord, ContentRequest, ContentResponse, Wants,
};
use stormglass_fabric::{Bug, Planted};
use stormglass_machine::{NodeId, Time};

use super::keys::{address, member};
use super::nodes::{Nodes, start};

const SYNC: Duration = Duration::from_millis(200);
const RETENTION: Duration = Duration::from_secs(10);

fn cluster(count: usize, planted: Planted) -> Nodes<Content> {
    start(count, move |_| {
        Content::new(ContentOptions {
            peers: (0..count).map(address).collect(),
            sync_cadence: SYNC,
            retention: RETENTION,
            blob_bytes_max: 1_000,
            planted,
        })
    })
}

fn blob(text: &str) -> Arc<[u8]> {
    Arc::from(text.as_bytes())
}

fn name(text: &str) -> ContentHash {
    ContentHash::of(text.as_bytes())
}

fn put(nodes: &mut Nodes<Content>, node: usize, text: &str) {
    nodes.ask(node, ContentRequest::Put(blob(text)));
}

fn refer(nodes: &mut Nodes<Content>, node: usize, texts: &[&str]) {
    nodes.ask(node, ContentRequest::Refer(texts.iter().map(|text| name(text)).collect()));
}

fn has(nodes: &Nodes<Content>, node: usize, text: &str) -> bool {
    nodes.node(node).blobs().get(name(text)).is_some()
}

/// The errors of a node since the last call.
fn errors(nodes: &mut Nodes<Content>, node: usize) -> Vec<ContentError> {
    match nodes.call(node, ContentRequest::Errors) {
        ContentResponse::Errors(errors) => errors,
        other => panic!("no errors: {other:?}"),
    }
}

fn wants_sent(nodes: &Nodes<Content>) -> Vec<(usize, usize)> {
    let wants = nodes.messages.iter().filter(|(.., one)| matches!(one, ContentMessage::Want(_)));
    wants.map(|(from, to, _)| (*from, *to)).collect()
}

#[test]
fn a_blob_is_fetched_only_where_it_is_needed() {
    let mut nodes = cluster(3, Planted::default());
    let stored = nodes.call(0, ContentRequest::Put(blob("image")));
    assert_eq!(stored, ContentResponse::Stored(name("image")));
    refer(&mut nodes, 1, &["image"]);
    nodes.run_for(3 * SYNC);
    assert!(has(&nodes, 0, "image") && has(&nodes, 1, "image") && !has(&nodes, 2, "image"));
    assert_eq!(nodes.node(1).wants().all().count(), 0);
    assert_eq!(wants_sent(&nodes).len(), 1, "one is asked at a time");
    let got = [1, 2].map(|node| nodes.call(node, ContentRequest::Get(name("image"))));
    let expected = [ContentResponse::Found(blob("image")), ContentResponse::NotHere(name("image"))];
    assert_eq!(got, expected);
}

#[test]
fn a_stored_blob_that_is_too_large_is_refused() {
    let mut nodes = cluster(1, Planted::default());
    let answer = nodes.call(0, ContentRequest::Put(Arc::from(vec![0; 1_001])));
    let error = ContentError::TooLarge { bytes: 1_001, limit: 1_000 };
    assert_eq!(answer, ContentResponse::Refused(error));
}

#[test]
fn a_received_blob_that_is_too_large_is_reported() {
    let mut nodes = cluster(2, Planted::default());
    let bytes: Arc<[u8]> = Arc::from(vec![0; 1_001]);
    let hash = ContentHash::of(&bytes);
    nodes.ask(1, ContentRequest::Refer(BTreeSet::from([hash])));
    nodes.send(0, 1, ContentMessage::Blob { hash, bytes });
    nodes.run(10);
    assert!(nodes.node(1).blobs().held().is_empty());
    let error = ContentError::TooLarge { bytes: 1_001, limit: 1_000 };
    assert_eq!(errors(&mut nodes, 1), [error]);
}

/// Garbles every blob on its way.
fn spoil(message: ContentMessage) -> ContentMessage {
    match message {
        ContentMessage::Blob { hash, .. } => ContentMessage::Blob { hash, bytes: blob("spoilt") },
        other => other,
    }
}

#[test]
fn a_blob_with_a_wrong_hash_is_rejected_unless_the_bug_is_planted() {
    let fetched = |planted| {
        let mut nodes = cluster(2, planted);
        nodes.tamper = Some(Box::new(|_, _, message| Some(spoil(message))));
        put(&mut nodes, 0, "image");
        refer(&mut nodes, 1, &["image"]);
        nodes.run_for(5 * SYNC);
        nodes
    };
    let mut sound = fetched(Planted::default());
    assert!(!has(&sound, 1, "image"));
    let mismatch = ContentError::HashMismatch { peer: NodeId(0), hash: name("image") };
    assert!(errors(&mut sound, 1).contains(&mismatch));
    // The node tries again, and gets the blob from the repaired network.
    sound.tamper = None;
    sound.run_for(5 * SYNC);
    assert!(has(&sound, 1, "image"));

    let bug = fetched(Planted::new(Bug::HashUnverified));
    let stored = bug.node(1).blobs().held();
    assert!(stored.iter().any(|(hash, blob)| ContentHash::of(&blob.bytes) != *hash));
}

#[test]
fn an_unrequested_blob_is_ignored() {
    let mut nodes = cluster(2, Planted::default());
    let bytes = blob("junk");
    nodes.send(0, 1, ContentMessage::Blob { hash: name("junk"), bytes });
    nodes.run_for(SYNC);
    assert!(nodes.node(1).blobs().held().is_empty());
}

#[test]
fn after_a_timeout_another_holder_is_asked() {
    let fetched = |planted| {
        let mut nodes = cluster(3, planted);
        put(&mut nodes, 0, "image");
        put(&mut nodes, 2, "image");
        nodes.run_for(2 * SYNC);
        // The first holder is cut off just when it is needed.
        nodes.cut_off(0);
        refer(&mut nodes, 1, &["image"]);
        nodes.run_for(8 * SYNC);
        (has(&nodes, 1, "image"), wants_sent(&nodes))
    };
    let (is_there, asked) = fetched(Planted::default());
    assert!(is_there);
    assert_eq!(asked, [(1, 0), (1, 2)]);
    let (is_there, asked) = fetched(Planted::new(Bug::StaleHave));
    assert!(!is_there);
    assert!(asked.iter().all(|link| *link == (1, 0)), "{asked:?}");
}

#[test]
fn a_holder_that_has_lost_a_blob_is_not_asked_again() {
    let mut nodes = cluster(2, Planted::default());
    let have =
        ContentMessage::Have { life: 1, sequence: 9, hashes: BTreeSet::from([name("image")]) };
    nodes.send(0, 1, have);
    refer(&mut nodes, 1, &["image"]);
    nodes.run_for(10 * SYNC);
    assert_eq!(wants_sent(&nodes).len(), 1, "it has said that it has it not");
    // No holder is found in any round, and the error is reported once.
    assert_eq!(errors(&mut nodes, 1), [ContentError::NoHolder { hash: name("image") }]);
    assert_eq!(errors(&mut nodes, 1), []);
}

#[test]
fn the_latest_errors_are_remembered() {
    let mut nodes = cluster(1, Planted::default());
    let all: Vec<_> = (0..100).map(|number| number.to_string()).collect();
    for text in &all {
        refer(&mut nodes, 0, &[text]);
        nodes.run_for(SYNC);
    }
    let expected: Vec<_> =
        all[36..].iter().map(|one| ContentError::NoHolder { hash: name(one) }).collect();
    assert_eq!(errors(&mut nodes, 0), expected);
}

#[test]
fn a_late_advertisement_is_ignored_unless_the_bug_is_planted() {
    let known = |planted| {
        let mut nodes = cluster(2, planted);
        let have = |sequence, texts: &[&str]| ContentMessage::Have {
            life: 7,
            sequence,
            hashes: texts.iter().map(|text| name(text)).collect(),
        };
        nodes.send(0, 1, have(3, &["new"]));
        nodes.send(0, 1, have(2, &["old"]));
        nodes.run(10);
        nodes.node(1).wants().advertised(NodeId(0)).cloned()
    };
    assert_eq!(known(Planted::default()), Some(BTreeSet::from([name("new")])));
    assert_eq!(known(Planted::new(Bug::StaleHave)), Some(BTreeSet::from([name("old")])));
}

#[test]
fn an_unreferenced_blob_is_collected_after_its_retention() {
    let mut nodes = cluster(1, Planted::default());
    put(&mut nodes, 0, "image");
    nodes.run_for(2 * RETENTION);
    assert!(has(&nodes, 0, "image"), "as long as nobody knows what is referred to, all is kept");
    refer(&mut nodes, 0, &["image"]);
    nodes.run_for(2 * RETENTION);
    assert!(has(&nodes, 0, "image"));
    refer(&mut nodes, 0, &[]);
    nodes.run_for(RETENTION - SYNC);
    assert!(has(&nodes, 0, "image"), "not before it was kept long enough");
    nodes.run_for(3 * SYNC);
    assert!(!has(&nodes, 0, "image"));
    nodes.restart(0);
    assert!(!has(&nodes, 0, "image"), "and it stays away");
}

/// Storing a blob again restarts its retention.
#[test]
fn storing_a_blob_again_restarts_its_retention_without_a_write() {
    let mut nodes = cluster(1, Planted::default());
    let written = |nodes: &Nodes<Content>| {
        let all = nodes.processes[0].disk.iter();
        all.filter(|record| matches!(record, ContentRecord::Stored(_))).count()
    };
    refer(&mut nodes, 0, &[]);
    put(&mut nodes, 0, "image");
    nodes.run_for(RETENTION - 2 * SYNC);
    put(&mut nodes, 0, "image");
    assert_eq!(written(&nodes), 1);
    nodes.run_for(RETENTION - SYNC);
    assert!(has(&nodes, 0, "image"));
    nodes.run_for(3 * SYNC);
    assert!(!has(&nodes, 0, "image"));
    put(&mut nodes, 0, "image");
    nodes.restart(0);
    assert!(has(&nodes, 0, "image"), "what was thrown away is written anew");
}

#[test]
fn a_blob_that_is_referenced_again_stays_unless_the_bug_is_planted() {
    let stays = |planted| {
        let mut nodes = cluster(1, planted);
        put(&mut nodes, 0, "image");
        refer(&mut nodes, 0, &[]);
        nodes.run_for(RETENTION - 2 * SYNC);
        refer(&mut nodes, 0, &["image"]);
        nodes.run_for(RETENTION);
        has(&nodes, 0, "image")
    };
    assert!(stays(Planted::default()));
    assert!(!stays(Planted::new(Bug::CollectsWhileFetched)));
}

#[test]
fn a_restart_restarts_the_retention() {
    let mut nodes = cluster(1, Planted::default());
    put(&mut nodes, 0, "image");
    refer(&mut nodes, 0, &[]);
    nodes.run_for(RETENTION - 2 * SYNC);
    nodes.restart(0);
    // Any blob may be referenced as long as the references are unknown.
    nodes.run_for(2 * SYNC);
    refer(&mut nodes, 0, &[]);
    nodes.run_for(RETENTION - SYNC);
    assert!(has(&nodes, 0, "image"));
    nodes.run_for(3 * SYNC);
    assert!(!has(&nodes, 0, "image"));
}

#[test]
fn advertisements_list_the_blobs_of_a_node() {
    let mut nodes = cluster(3, Planted::default());
    put(&mut nodes, 0, "a");
    put(&mut nodes, 1, "b");
    refer(&mut nodes, 2, &["a", "b"]);
    nodes.run_for(6 * SYNC);
    for holder in 0..3 {
        let held: BTreeSet<_> = nodes.node(holder).blobs().held().keys().copied().collect();
        for other in (0..3).filter(|other| *other != holder) {
            assert_eq!(nodes.node(other).wants().advertised(address(holder)), Some(&held));
        }
    }
}

#[test]
fn advertisements_have_a_stable_json_format() {
    let hash = ContentHash([0; 32]);
    let one = ContentAdvertisement { hash, holder: member(1), hint: ContentKind::OciLayer };
    let text = serde_json::to_string(&one).expect("it can be written");
    assert!(text.ends_with(r#","hint":"oci_layer"}"#), "{text}");
    let without = text.replace(r#","hint":"oci_layer""#, "");
    let read: ContentAdvertisement = serde_json::from_str(&without).expect("it can be read");
    assert_eq!(read.hint, ContentKind::Other);
}

#[test]
fn a_lower_life_counts_from_its_fourth_advertisement_in_a_row() {
    let mut wants = Wants::new(Planted::default());
    let mut counts = |life, sequence| {
        let has = BTreeSet::from([name(&format!("{life} {sequence}"))]);
        wants.advertise(NodeId(1), (life, sequence), has.clone());
        wants.advertised(NodeId(1)) == Some(&has)
    };
    assert!(counts(9, 5));
    assert_eq!([1, 2, 3, 4].map(|sequence| counts(9, sequence)), [false; 4]);
    assert_eq!([1, 2, 3].map(|sequence| counts(2, sequence)), [false; 3]);
    assert!(counts(9, 6));
    let in_a_row = [4, 5, 6, 7, 8].map(|sequence| counts(2, sequence));
    assert_eq!(in_a_row, [false, false, false, true, true]);
}

#[test]
fn holders_take_turns_however_often_one_has_failed() {
    let (mut wants, blob) = (Wants::new(Planted::default()), name("blob"));
    let next = |wants: &mut Wants| wants.due(Time::ZERO, Duration::ZERO)[0].0.0;
    wants.want([blob].into_iter());
    wants.advertise(NodeId(2), (1, 1), BTreeSet::from([blob]));
    assert_eq!([(); 10].map(|()| next(&mut wants)), [2; 10]);
    wants.advertise(NodeId(1), (1, 1), BTreeSet::from([blob]));
    assert_eq!([(); 4].map(|()| next(&mut wants)), [1, 2, 1, 2]);
}
