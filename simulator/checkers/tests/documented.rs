//! The page on checkers shows the code of these tests.

use std::fmt::Write;
use std::path::Path;

use stormglass_checkers::{
    Bank, Counter, Crdt, Identifiers, Lock, Log, Membership, Queue, Set, Store, Stream,
    Transactions,
};
use stormglass_generated::check_section;

#[test]
fn the_page_shows_all_properties_and_the_example_of_a_log() {
    show_properties();
    // The first implementation after that of the machine, which may be in another file.
    let test = include_str!("log.rs");
    let rest = test.split_once("Machine for ").map_or(test, |(_, rest)| rest);
    let (_, rest) = rest.split_once("\nimpl").expect("it implements the trait");
    let (code, _) = rest.split_once("\n}\n").expect("the implementation ends");
    let code = format!("```rust\nimpl{code}\n}}\n```\n");
    check_section(Path::new("../../docs/guide/checkers.md"), "log", &code);
}

fn show_properties() {
    let rows: [(&str, &[&str]); _] = [
        (
            "Log",
            &[
                Log::ONE_LEADER,
                Log::EQUAL,
                Log::KEPT,
                Log::PROPOSED,
                Log::ACKNOWLEDGED,
                Log::PROGRESS,
                Log::CAUGHT_UP,
            ],
        ),
        ("Lock", &[Lock::EXCLUSIVE, Lock::FENCED, Lock::PROGRESS]),
        ("Queue", &[Queue::SENT, Queue::ONCE, Queue::ORDERED, Queue::DELIVERED, Queue::PROGRESS]),
        ("Membership", &[Membership::AGREED, Membership::INCLUDED, Membership::REMOVED]),
        ("Crdt", &[Crdt::EQUAL, Crdt::CONVERGED, Crdt::COMPLETE]),
        ("Store", &[Store::CONSISTENT, Store::PROGRESS]),
        ("Transactions", &[Transactions::ISOLATED, Transactions::PROGRESS]),
        ("Bank", &[Bank::TOTAL, Bank::COVERED, Bank::PROGRESS]),
        ("Counter", &[Counter::CONSISTENT, Counter::PROGRESS]),
        ("Set", &[Set::KEPT, Set::ADDED, Set::PROGRESS]),
        ("Identifiers", &[Identifiers::UNIQUE, Identifiers::PROGRESS]),
        (
            "Stream",
            &[Stream::RESUMED, Stream::ORDERED, Stream::COMPLETE, Stream::AGREED, Stream::PROGRESS],
        ),
    ];
    let mut table = "| checker | properties |\n|---|---|\n".to_owned();
    for (checker, properties) in rows {
        writeln!(table, "| `{checker}` | {} |", properties.join("; ")).expect("it is a text");
    }
    check_section(Path::new("../../docs/guide/checkers.md"), "properties", &table);
}
