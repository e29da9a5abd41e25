//! Compact JSON for signed payloads and snapshots.

use alloc::vec::Vec;

use serde::Serialize;

pub(crate) fn to_vec(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("numbers, names and lists can be serialised")
}
