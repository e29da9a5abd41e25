//! The bug of benchmarks/published/README.md, with the crate alone. The test fails once it is mended.

use yrs::updates::decoder::Decode;
use yrs::{Doc, Map, Transact, Update};

/// Sets keys of the map in one transaction. Returns the update.
fn set(doc: &Doc, keys: &[&str], value: &str) -> Vec<u8> {
    let (map, mut change) = (doc.get_or_insert_map("map"), doc.transact_mut());
    for key in keys {
        map.insert(&mut change, *key, value);
    }
    change.encode_update_v1()
}

fn apply(doc: &Doc, update: &[u8]) {
    let update = Update::decode_v1(update).expect("a document has encoded it");
    doc.transact_mut().apply_update(update).expect("it fits");
}

/// The value of `x` in a new document after these updates.
fn x_after(updates: [&[u8]; 3]) -> Option<String> {
    let doc = Doc::with_client_id(3);
    updates.into_iter().for_each(|update| apply(&doc, update));
    doc.get_or_insert_map("map").get(&doc.transact(), "x")?.cast().ok()
}

#[test]
fn updates_stay_pending_after_all_have_arrived() {
    let [one, two] = [1, 2].map(Doc::with_client_id);
    let first = set(&one, &["x"], "first");
    apply(&two, &first);
    let second = set(&two, &["x"], "second");
    apply(&one, &second);
    let third = set(&one, &["y", "x"], "third");
    assert_eq!(x_after([&first, &second, &third]).as_deref(), Some("third"));
    assert_eq!(x_after([&second, &third, &first]), None);
}
