//! The names under which reports and parts store the kinds of counters.

use stormglass_simulator::internal::{AssertionResult, CounterKind, ScopePart};
use stormglass_simulator::{Counters, GapKind};

#[test]
fn stored_names_keep_their_kinds() {
    let (module, place) = ("a of b (70)", "db/log.rs:7");
    for (name, kind) in [
        (
            "assertion \"a\": b\": only false",
            CounterKind::Assertion { message: "a\": b", result: AssertionResult::OnlyFalse },
        ),
        ("instrumented edges of a of b (70)", CounterKind::Edges { module }),
        ("edge set 1 of a of b (70)", CounterKind::EdgeSet { module, nth: 1 }),
        ("reached edges of a of b (70)", CounterKind::ReachedEdges { module }),
        (
            "panics and exits allowed [db/log.rs:7]",
            CounterKind::Tolerated { place, reason: "allowed" },
        ),
        ("last words [db/log.rs:7]: [#]: no", CounterKind::LastWords { place, message: "[#]: no" }),
        ("warning: db is idle", CounterKind::Warning("db is idle")),
        ("scope: doubt: db is idle []", GapKind::Other.of("db is idle", "")),
        ("scope: excused: a [b] [c]", GapKind::Excused.of("a [b]", "c")),
        ("scope: excuse: a [b]", ScopePart::Excused.of("a", "b")),
        ("not judged: no answer", CounterKind::Unjudged("no answer")),
        ("assertion \"a\": maybe", CounterKind::Plain("assertion \"a\": maybe")),
    ] {
        assert_eq!((CounterKind::of(name), &*kind.to_string()), (kind, name));
    }
}

#[test]
fn only_sets_of_edges_are_united() {
    let (set, own) = ("edge set 0 of db (9)", "edge set size of the graph");
    let mut counters = Counters::default();
    for value in [1, 4] {
        counters.highest(set, value);
        counters.highest(own, value);
    }
    assert_eq!([set, own].map(|name| counters.get(name).most), [5, 4]);
}
