//! Faces: their format in JSON, and their common store.

use stormglass_fabric::face::{
    Event, FabricFace, FaceError, FaceKind, FaceRuntime, Resource, ResourceKey,
};

pub const FACES: [&str; 5] = [
    r#"{"name":"x","kind":{"protocol":"kubernetes","version":"1.34","certified_cncf":true}}"#,
    r#"{"name":"x","kind":{"protocol":"nomad","version":"1.7"}}"#,
    r#"{"name":"x","kind":{"protocol":"systemd","user_units":false}}"#,
    r#"{"name":"x","kind":{"protocol":"pure-raft"}}"#,
    r#"{"name":"x","kind":{"protocol":"bare-metal-supervisor"}}"#,
];

fn key(kind: &str, namespace: Option<&str>, name: &str) -> ResourceKey {
    ResourceKey { kind: kind.into(), namespace: namespace.map(Into::into), name: name.into() }
}

fn pod(namespace: &str, name: &str, body: u8) -> Resource {
    Resource { key: key("Pod", Some(namespace), name), body: vec![body] }
}

#[test]
fn every_protocol_has_a_stable_json_format_and_a_store() {
    let kinds = [
        FaceKind::Kubernetes { version: "1.34".into(), certified_cncf: true },
        FaceKind::Nomad { version: "1.7".into() },
        FaceKind::Systemd { user_units: false },
        FaceKind::PureRaft,
        FaceKind::BareMetalSupervisor,
    ];
    for (kind, text) in kinds.iter().cloned().zip(FACES) {
        let face = FabricFace { name: "x".into(), kind };
        assert_eq!(serde_json::to_string(&face).expect("it can be written"), text);
        assert_eq!(serde_json::from_str::<FabricFace>(text).expect("it can be read"), face);
        let mut runtime = face.instantiate();
        assert!(!runtime.is_running());
        assert_eq!(runtime.start(), Ok(()));
        assert_eq!(runtime.start(), Err(FaceError::AlreadyStarted));
        assert_eq!(runtime.stop(), Ok(()));
        assert_eq!(runtime.stop(), Err(FaceError::NotStarted));
    }
    let prescribed = FabricFace::kubernetes();
    assert_eq!(prescribed.name, "k8s-v1.34");
    assert_eq!(prescribed.kind, kinds[0]);
}

#[test]
fn resources_can_be_read_listed_and_deleted_in_every_state() {
    let mut face = FaceRuntime::default();
    face.apply(pod("b", "y", 1));
    face.apply(pod("a", "z", 2));
    face.apply(pod("a", "x", 3));
    face.apply(pod("a", "x", 4));
    assert_eq!(face.get(&key("Pod", Some("a"), "x")), Ok(pod("a", "x", 4)));
    assert_eq!(face.list("Pod", None), [pod("a", "x", 4), pod("a", "z", 2), pod("b", "y", 1)]);
    assert_eq!(face.list("Pod", Some("b")), [pod("b", "y", 1)]);
    assert_eq!(face.list("Node", None), []);
    assert_eq!(face.delete(&key("Pod", Some("a"), "z")), Ok(()));
    assert_eq!(face.delete(&key("Pod", Some("a"), "z")), Err(FaceError::NotFound));
    assert_eq!(face.get(&key("Pod", Some("a"), "z")), Err(FaceError::NotFound));
}

#[test]
fn a_watcher_gets_the_present_resources_and_then_all_changes() {
    let mut face = FaceRuntime::default();
    face.apply(pod("a", "x", 1));
    let watch = face.watch("Pod", None);
    let other = face.watch("Pod", Some("b"));
    face.apply(pod("a", "x", 2));
    face.apply(pod("b", "y", 3));
    face.delete(&key("Pod", Some("a"), "x")).expect("it is there");
    face.apply(Resource { key: key("Node", None, "n"), body: vec![] });
    let expected = [
        Event::Added(pod("a", "x", 1)),
        Event::Modified(pod("a", "x", 2)),
        Event::Added(pod("b", "y", 3)),
        Event::Deleted(key("Pod", Some("a"), "x")),
    ];
    assert_eq!(face.events(watch).as_deref(), Ok(&expected[..]));
    assert_eq!(face.events(watch), Ok(vec![]));
    assert_eq!(face.events(other), Ok(vec![Event::Added(pod("b", "y", 3))]));
    assert_eq!(face.unwatch(other), Ok(()));
    assert_eq!(face.unwatch(other), Err(FaceError::NoSuchWatcher));
    assert_eq!(face.events(other), Err(FaceError::NoSuchWatcher));
}

#[test]
fn equal_stores_have_equal_snapshots_and_a_restore_notifies_watchers() {
    let (mut one, mut two) = (FaceRuntime::default(), FaceRuntime::default());
    one.apply(pod("a", "x", 1));
    one.apply(pod("b", "y", 2));
    two.apply(pod("b", "y", 2));
    two.apply(pod("a", "x", 1));
    assert_eq!(one.snapshot(), two.snapshot());

    let mut three = FaceRuntime::default();
    three.apply(pod("c", "z", 3));
    let watch = three.watch("Pod", None);
    assert_eq!(three.restore(b"nonsense"), Err(FaceError::CorruptSnapshot));
    assert_eq!(three.list("Pod", None), [pod("c", "z", 3)]);
    three.restore(&one.snapshot()).expect("it is a snapshot");
    assert_eq!(three.snapshot(), one.snapshot());
    let expected = [
        Event::Added(pod("c", "z", 3)),
        Event::Reset,
        Event::Added(pod("a", "x", 1)),
        Event::Added(pod("b", "y", 2)),
    ];
    assert_eq!(three.events(watch).as_deref(), Ok(&expected[..]));
}

#[test]
fn a_snapshot_with_a_duplicate_key_is_refused() {
    let mut face = FaceRuntime::default();
    face.apply(pod("a", "x", 1));
    let text = String::from_utf8(face.snapshot()).expect("it is JSON");
    let entry = text.trim_start_matches('[').trim_end_matches(']');
    let twice = format!("[[{entry}]],[{entry}]]]");
    assert_eq!(format!("[[{entry}]]]"), text);
    assert_eq!(face.restore(twice.as_bytes()), Err(FaceError::CorruptSnapshot));
    assert_eq!(face.restore(text.as_bytes()), Ok(()));
}

#[test]
fn the_events_of_a_slow_watcher_are_bounded_across_restores() {
    let mut face = FaceRuntime::default();
    (0..50_u8).for_each(|one| face.apply(pod("a", &format!("{one:02}"), one)));
    let (watch, snapshot) = (face.watch("Pod", None), face.snapshot());
    (0..100).for_each(|_| face.restore(&snapshot).expect("it is a snapshot"));
    let events = face.events(watch).expect("it watches");
    assert!(events.len() <= 1_024, "{}", events.len());
    let (reset, added) = events[events.len() - 51..].split_first().expect("51 events");
    assert_eq!(reset, &Event::Reset);
    assert_eq!(added, Vec::from_iter(face.list("Pod", None).into_iter().map(Event::Added)));
}

#[test]
fn a_slow_watcher_gets_a_reset_instead_of_all_changes() {
    let mut face = FaceRuntime::default();
    let watch = face.watch("Pod", None);
    for round in 0..5_000_u32 {
        face.apply(pod("a", "x", round as u8));
    }
    let events = face.events(watch).expect("it watches");
    assert!(events.len() <= 1_024);
    assert_eq!(events[0], Event::Reset);
    assert_eq!(events.last(), Some(&Event::Modified(pod("a", "x", 4_999_u32 as u8))));
}
