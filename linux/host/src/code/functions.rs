//! The functions of a file in which sites are sought.

use std::ops::Range;

use stormglass_machine::internal::hash_of_name;

use super::elf::Content;
use super::names::{Origin, module_of, name_of};

/// The source of the name of a function.
#[derive(Clone, Copy)]
pub(super) enum Label {
    /// Its name has this position in the file.
    Symbol(u64),
    /// It has no name, and starts at this address.
    Address(u64),
}

impl Label {
    const IS_ADDRESS: u64 = 1 << 63;

    pub(super) fn encode(self) -> [u8; 8] {
        match self {
            Label::Symbol(offset) => offset.to_le_bytes(),
            Label::Address(start) => (start | Label::IS_ADDRESS).to_le_bytes(),
        }
    }

    pub(super) fn decode(bytes: [u8; 8]) -> Label {
        let word = u64::from_le_bytes(bytes);
        word.checked_sub(Label::IS_ADDRESS).map_or(Label::Symbol(word), Label::Address)
    }

    /// The name that replay logs have for the function, and its origin.
    pub(super) fn name(self, file: &Content) -> Option<(String, Origin)> {
        Some(match self {
            Label::Symbol(offset) => name_of(&file.symbol_name(offset)?, false),
            Label::Address(start) => (format!("the function at {start:#x}"), Origin::Unknown),
        })
    }
}

/// A function that may have sites.
pub(super) struct Function {
    pub(super) addresses: Range<u64>,
    pub(super) label: Label,
    /// The hash of its name.
    pub(super) hash: u64,
    pub(super) origin: Origin,
    /// A hash of its crate and its outermost module.
    pub(super) module: u8,
}

impl Function {
    pub(super) fn new(addresses: Range<u64>, label: Label, name: &str, origin: Origin) -> Function {
        let module = hash_of_name(module_of(name)) as u8;
        Function { addresses, label, hash: hash_of_name(name), origin, module }
    }
}

/// The functions of a file.
#[derive(Default)]
pub(super) struct Functions {
    pub(super) all: Vec<Function>,
    /// The targets of the calls that synchronize threads, in ascending order.
    pub(super) synchronizing: Vec<u64>,
}
