//! Private parts of the library.

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_process::tested::{describe, has_whole_parts, lines_of, parse};

#[test]
fn lines_stay_whole_and_lose_their_colours() {
    assert_eq!(describe("\x1b[32m INFO\x1b[0m a, b\n\nc\n"), "[log: INFO a, b] [log: c]");
    assert_eq!(describe(""), "");
}

#[test]
fn only_a_flood_is_abridged() {
    assert_eq!([30_000, 40_000].map(|count| lines_of(&"y\n".repeat(count)).len()), [30_000, 20]);
}

#[test]
fn paths_of_published_crates_are_the_same_on_all_computers() {
    let line = "panicked at /cargo/registry/src/index/redb-3.1.0/src/db.rs:7:9: no";
    assert_eq!(describe("a=\"/registry/src/index/b\""), "[log: a=\"b\"]");
    assert_eq!(describe(line), "[log: panicked at redb-3.1.0/src/db.rs:7:9: no]");
}

#[test]
fn only_whole_names_of_preemptions_are_read() {
    let write = Sysno::write.id() as u64;
    assert_eq!(
        parse("a thread gives way after write"),
        Some((PreemptionPoint::after(write), None))
    );
    let held = "a thread is held for {12} ms before write";
    assert_eq!(parse(held), Some((PreemptionPoint::before(write), Some(12))));
    assert_eq!(parse("a thread is held for {30000} ms before fsync").unwrap().1, Some(30_000));
    let in_code = |text| parse(&format!("a thread gives way at {text}")).unwrap().0;
    assert_ne!(in_code("instruction 3 of 17 in a::b"), in_code("instruction 3 of 18 in a::b"));
    for other in [
        "a thread is held for {0} ms before write",
        "a thread is held for {30001} ms before it reads a clock",
        "a thread gives way before lunch",
        "a thread gives way at instruction 3 of 99999 in a::b",
        "a sync takes {3} ms ",
    ] {
        assert_eq!(parse(other), None, "{other}");
    }
}

#[test]
fn a_place_is_named_by_whole_folders_files_and_lines() {
    let place = "/registry/rumqttd-0.20.0/src/broker.rs:544:40";
    for parts in ["broker.rs", "src/broker.rs:544", "rumqttd-0.20.0", "src/", place] {
        assert!(has_whole_parts(place, parts), "{parts}");
    }
    for parts in ["roker.rs", "src/broker.rs:54", "broker.rs:40", "tests/broker.rs", ""] {
        assert!(!has_whole_parts(place, parts), "{parts}");
    }
}
