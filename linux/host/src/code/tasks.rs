//! Finds the async function of a task in the machine code of tokio's function that polls it.
//!
//! Symbols lack the types of generic functions. So this follows the calls through the runtime, up to the first future of
//! another crate.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::names::Origin;
use super::source::{Frame, Source};
use crate::processor::code::addresses_in;

/// The beginnings of the names of the functions between a queue and a future.
const BETWEEN: [&str; 9] = [
    "tokio::runtime::task::harness::",
    "tokio::runtime::task::core::",
    "tokio::runtime::task::raw::poll",
    "tokio::loom::std::unsafe_cell::",
    "std::panic",
    "core::panic::unwind_safe::",
    "core::ops::function::",
    "core::pin::",
    "__rust_try",
];

impl Source {
    /// The function of a future, from the address of a function that polls it. `None` if an optimised build without debug
    /// information has left no name.
    pub fn future_polled_by(&self, entry: u64) -> Option<Frame> {
        let imports = self.relocations();
        let (mut seen, mut waiting) = (BTreeSet::from([entry]), VecDeque::from([entry]));
        while let Some(function) = waiting.pop_front() {
            let Some(outermost) = self.frames(function).pop() else { continue };
            let name = outermost.function.trim_start_matches('<');
            if !BETWEEN.iter().any(|start| name.starts_with(start)) {
                if is_future(&outermost) {
                    return Some(outermost);
                }
                continue;
            }
            for (place, target) in self.references(function, &imports) {
                // The future may be inlined.
                if let Some(frame) = self.frames(place).into_iter().rfind(is_future) {
                    return Some(frame);
                }
                waiting.extend(seen.insert(target).then_some(target));
            }
        }
        None
    }

    /// The value that the loader gives each pointer, by its address.
    fn relocations(&self) -> BTreeMap<u64, u64> {
        self.elf.relocations().map(|it| (it.slot, it.target)).collect()
    }

    /// The instructions of a function that refer to another function or to its pointer, each with that function.
    fn references(&self, function: u64, pointers: &BTreeMap<u64, u64>) -> Vec<(u64, u64)> {
        let length = self.length_of_function(function).zip(self.elf.offset_of(function));
        let code = length.and_then(|(length, offset)| self.elf.content.read(offset, length));
        let function_at = |(place, address): (u64, u64)| {
            let target = pointers.get(&address).copied().unwrap_or(address);
            self.length_of_function(target).map(|_| (place, target))
        };
        addresses_in(&code.unwrap_or_default(), function)
            .into_iter()
            .filter_map(function_at)
            .collect()
    }
}

/// True for an async block or function, and for the method of another future, outside of the runtime.
fn is_future(frame: &Frame) -> bool {
    let name = &frame.function;
    frame.origin == Origin::Program && (name.ends_with(']') || name.ends_with("Future>::poll"))
}
