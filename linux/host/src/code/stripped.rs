//! The functions of a file without a symbol table, from the tables that it needs when it runs.
//!
//! Go's table names all functions. In other languages, the tables for unwinding have their addresses, and only exported
//! and imported functions have names.

use std::collections::BTreeMap;

use super::elf::{Content, Elf, Relocation};
use super::functions::{Function, Functions, Label};
use super::go;
use super::names::{Origin, name_of, synchronizes};
use super::unwinding::unwound_functions;

/// The size of an entry of the procedure linkage table.
const STUB: u64 = 16;

pub(super) fn functions(elf: &Elf) -> Option<Functions> {
    of_go(elf).or_else(|| unwound(elf))
}

fn of_go(elf: &Elf) -> Option<Functions> {
    let mut functions = Functions::default();
    for (addresses, offset) in go::functions(elf)? {
        let (name, origin) = name_of(&elf.content.symbol_name(offset)?, false);
        functions.synchronizing.extend(synchronizes(&name).then_some(addresses.start));
        functions.all.push(Function::new(addresses, Label::Symbol(offset), &name, origin));
    }
    Some(functions)
}

fn unwound(elf: &Elf) -> Option<Functions> {
    let exported = elf.dynamic_symbols().into_iter().flat_map(|symbols| {
        let all = symbols.functions().into_iter();
        all.map(move |(it, symbol)| (it.start, Label::Symbol(symbols.offset_of(symbol))))
    });
    let (exported, text) = (BTreeMap::from_iter(exported), elf.section(b".text")?);
    let mut all = Vec::new();
    for addresses in unwound_functions(elf)? {
        let start = addresses.start;
        let label = exported.get(&start).copied().unwrap_or(Label::Address(start));
        let (name, origin) = label.name(&elf.content)?;
        if origin != Origin::Excluded && start.wrapping_sub(text.address) < text.size {
            all.push(Function::new(addresses, label, &name, Origin::Unknown));
        }
    }
    Some(Functions { all, synchronizing: imported_locks(elf).unwrap_or_default() })
}

/// The stubs and the slots through which the code calls the locks of the C library, in ascending order.
pub(super) fn imported_locks(elf: &Elf) -> Option<Vec<u64>> {
    let (symbols, names) = (elf.section(b".dynsym")?, elf.section(b".dynstr")?);
    let symbols = Content::Bytes(elf.read(&symbols)?);
    let is_lock = |symbol: u32| {
        let name = symbols.get::<u32>(24 * u64::from(symbol)).filter(|it| *it != 0);
        let name =
            name.and_then(|it| elf.content.symbol_name(names.offset.checked_add(it.into())?));
        name.is_some_and(|it| is_lock_of_c(&it))
    };
    let slot = |it: Relocation| (it.slot, is_lock(it.symbol));
    let mut all = BTreeMap::from_iter(elf.relocations().map(slot));
    // The stubs have the order of their slots. A header, whose size depends on the processor, may precede them.
    if let Some(stubs) = elf.section_named(b".plt.sec").or_else(|| elf.section_named(b".plt")) {
        let end = stubs.address.wrapping_add(stubs.size);
        let from_last = (1..).map(|nth| end.wrapping_sub(nth * STUB));
        let slots = BTreeMap::from_iter(elf.relocations_in(elf.section(b".rela.plt")).map(slot));
        all.extend(from_last.zip(slots.into_values().rev()));
    }
    Some(all.into_iter().filter_map(|(address, is_lock)| is_lock.then_some(address)).collect())
}

/// True for a function of the C library that takes or releases a lock.
fn is_lock_of_c(name: &str) -> bool {
    let is_of_threads = name.starts_with("pthread_") || name.starts_with("mtx_");
    is_of_threads && name.ends_with("lock") && !name.ends_with("clock")
        || matches!(name, "sem_wait" | "sem_post")
}
