//! The counters of `-C instrument-coverage`.
#![allow(unsafe_code, reason = "the test puts counters where the compiler puts them")]

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use stormglass_symbols::Process;

use crate::{forked, kernel};

/// They fill whole blocks of statics, and share the first or the last one.
#[unsafe(link_section = "__llvm_prf_cnts")]
static COUNTERS: [AtomicU64; 41] = [const { AtomicU64::new(0) }; 41];
static ORDINARY: AtomicU64 = AtomicU64::new(0);

#[test]
fn all_nodes_add_to_the_same_counters() {
    let count = || COUNTERS.iter().chain([&ORDINARY]).for_each(|it| _ = it.fetch_add(1, Relaxed));
    let (_, text) = forked(|out| {
        (0..3).for_each(|node| Process::new(kernel(node, 3), count).run().unwrap());
        let has_all = COUNTERS.iter().all(|counter| counter.load(Relaxed) == 3);
        write!(out, "{has_all} {}", ORDINARY.load(Relaxed)).unwrap();
    });
    assert_eq!(text, "true 0");
}
