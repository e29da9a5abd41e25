//! The loops of an executable that may wait for another thread.
//!
//! Such a loop has an exit that depends only on memory which the loop does not visibly change, or it calls a function
//! that reads an atomic variable or takes a lock. That is a guess, so it only decides which loops have [time
//! slices](crate::slices).

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use super::elf::{Content, Elf};
use super::functions::Label;
use super::names::{Origin, name_of, synchronizes};
use super::stripped;
use crate::processor::loops::{Getter, branches_in, getter};

/// Longer functions take too long to examine.
const LONGEST: u64 = 64 << 10;
/// Most bytes of a function that only fetches a value for a loop, and most levels of such functions.
const LONGEST_GETTER: u64 = 512;
const GETTERS: u32 = 3;

/// The encoded branches at which the loops of a file count their passes.
pub fn find_loops(path: &Path) -> Vec<u8> {
    let Some(elf) = Content::open(path).and_then(Elf::parse) else { return Vec::new() };
    let (file, mut encoded, mut end) = (File::of(&elf), Vec::new(), 0);
    for (addresses, label) in file.functions.values() {
        let overlaps = addresses.start < end;
        end = end.max(addresses.end);
        let Some(code) = file.code(addresses, LONGEST).filter(|_| !overlaps) else { continue };
        let branches = branches_in(&code, addresses.start, &|target| file.polls(target, GETTERS));
        if !branches.is_empty() && !file.is_of_runtime(*label) {
            encoded.extend(branches);
        }
    }
    encoded
}

struct File<'e> {
    elf: &'e Elf,
    /// By their starts.
    functions: BTreeMap<u64, (Range<u64>, Label)>,
    /// The functions that the slots of its global offset table point to.
    slots: BTreeMap<u64, u64>,
    statics: u64,
    /// The results of [`polls`](File::polls).
    polling: RefCell<BTreeMap<(u64, u32), bool>>,
}

impl File<'_> {
    fn of(elf: &Elf) -> File<'_> {
        let all = match elf.symbols() {
            Some(symbols) => {
                let label = |symbol| Label::Symbol(symbols.offset_of(symbol));
                let named = symbols.functions().into_iter();
                Vec::from_iter(named.map(|(addresses, symbol)| (addresses, label(symbol))))
            }
            None => {
                let unnamed = stripped::functions(elf).unwrap_or_default().all.into_iter();
                Vec::from_iter(unnamed.map(|function| (function.addresses, function.label)))
            }
        };
        let functions = BTreeMap::from_iter(all.into_iter().map(|it| (it.0.start, it)));
        let slots = elf.relocations().map(|it| (it.slot, it.target));
        let slots = slots.filter(|(_, target)| functions.contains_key(target)).collect();
        let writable = elf.of_kind(libc::PT_LOAD).filter(|it| it.flags & libc::PF_W != 0);
        let constants =
            elf.of_kind(libc::PT_GNU_RELRO).map(|it| it.address.saturating_add(it.memory_size));
        let statics = constants.max().or(writable.map(|it| it.address).min()).unwrap_or(u64::MAX);
        File { elf, functions, slots, statics, polling: RefCell::default() }
    }

    fn code(&self, addresses: &Range<u64>, longest: u64) -> Option<Vec<u8>> {
        let length = addresses.end.checked_sub(addresses.start).filter(|it| *it <= longest)?;
        self.elf.content.read(self.elf.offset_of(addresses.start)?, length)
    }

    fn symbol(&self, label: Label) -> Option<String> {
        let Label::Symbol(offset) = label else { return None };
        self.elf.content.symbol_name(offset)
    }

    /// True for the code of a runtime, which blocks when it waits. Rust inlines the loops of a program into any function.
    fn is_of_runtime(&self, label: Label) -> bool {
        self.symbol(label).is_some_and(|symbol| {
            rustc_demangle::try_demangle(&symbol).is_err()
                && matches!(name_of(&symbol, false).1, Origin::Runtime | Origin::Excluded)
        })
    }

    /// True if an address is that of a function which looks at shared memory, or of its slot. It may do so through
    /// some `levels` of getters.
    fn polls(&self, address: u64, levels: u32) -> bool {
        let start = self.slots.get(&address).unwrap_or(&address);
        let Some((addresses, label)) = self.functions.get(start) else { return false };
        if let Some(known) = self.polling.borrow().get(&(*start, levels)) {
            return *known;
        }
        let is_named = self.symbol(*label).is_some_and(|symbol| {
            let (name, _) = name_of(&symbol, false);
            // The last ones are Go's `select` with a default.
            synchronizes(&name) || name.contains("atomic") || name.starts_with("runtime.selectnb")
        });
        let fetches = || {
            let code = self.code(addresses, LONGEST_GETTER).filter(|_| levels > 0);
            let found = code.and_then(|code| getter(&code, *start, self.statics));
            found.is_some_and(|Getter { reads_static, callees }| {
                reads_static || callees.iter().any(|callee| self.polls(*callee, levels - 1))
            })
        };
        let polls = is_named || fetches();
        self.polling.borrow_mut().insert((*start, levels), polls);
        polls
    }
}
