//! A document with an array, a text and a map.

use stormglass_checkers::digest;
use stormglass_machine::Rng;
use yrs::updates::decoder::Decode;
use yrs::{Array, ArrayRef, Doc, GetString, Map, MapRef, Text, TextRef, Transact, Update};

/// True if the edit with this number is a deletion.
pub fn deletes(number: u64) -> bool {
    number.is_multiple_of(3)
}

pub struct Document {
    pub doc: Doc,
    client: u64,
    array: ArrayRef,
    text: TextRef,
    map: MapRef,
}

impl Document {
    pub fn new(client: u64) -> Self {
        let doc = Doc::with_client_id(client);
        let (array, text) = (doc.get_or_insert_array("array"), doc.get_or_insert_text("text"));
        let map = doc.get_or_insert_map("map");
        Document { doc, client, array, text, map }
    }

    pub fn apply(&mut self, update: &[u8]) {
        let update = Update::decode_v1(update).expect("it was encoded by a replica");
        self.doc.transact_mut().apply_update(update).expect("it fits the document");
    }

    /// Deletes some text, or inserts the number into all parts. Returns the update.
    pub fn edit(&mut self, number: u64) -> Vec<u8> {
        // Each edit has its own random numbers, so that it stays similar when shrinking removes others.
        let mut rng = Rng::new(self.client, "edit", number);
        let mut change = self.doc.transact_mut();
        let length = u64::from(self.text.len(&change));
        let start = rng.below(length + 1);
        if deletes(number) {
            let removed = rng.below(length - start + 1);
            self.text.remove_range(&mut change, start as u32, removed as u32);
        } else {
            // Text comes first and last, so that a deleted range of clocks can span two updates.
            self.text.insert(&mut change, start as u32, "<>");
            let place = rng.below(u64::from(self.array.len(&change)) + 1) as u32;
            self.array.insert(&mut change, place, number as i64);
            self.map.insert(&mut change, format!("key {}", number % 2), number as i64);
            self.text.insert(&mut change, start as u32 + 1, &number.to_string());
        }
        change.encode_update_v1()
    }

    /// The numbers in the array.
    pub fn numbers(&self) -> Vec<u64> {
        let view = self.doc.transact();
        let numbers = self.array.iter(&view).filter_map(|value| value.cast::<i64>().ok());
        numbers.map(|number| number as u64).collect()
    }

    /// The digest of all parts.
    pub fn value(&self) -> u64 {
        let view = self.doc.transact();
        let keys = ["key 0", "key 1"].map(|key| format!("{:?}", self.map.get(&view, key)));
        digest((self.numbers(), self.text.get_string(&view), keys))
    }
}
