//! The rows of the tables of [operations](super::operations).
#![doc(hidden)]

use crate::Errno;

/// The kind of answer that an operation gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// The handler of the call has code for it.
    Simulated,
    /// It fails, as on a Linux without the feature or the privilege.
    Missing(Errno),
    /// An option that is kept and read back. It is on or off, and has this default.
    Switch(bool),
    /// The same for a number, with its default, its lowest and its highest value.
    Number(i32, i32, i32),
    /// An option that reads as 0. Any other value fails.
    Off(Errno),
    /// An option that reads as no bytes. Any other value fails.
    Empty(Errno),
}

/// A row of a table.
#[derive(Clone, Copy, Debug)]
pub struct Operation {
    pub name: &'static str,
    pub number: u32,
    pub support: Support,
}

/// Declares a table: each kind of support, with the names and numbers of its operations.
macro_rules! operations {
    ($($support:expr => $($name:ident $number:literal),+;)*) => {
        &[$($(Operation { name: stringify!($name), number: $number, support: $support },)+)*]
    };
}

pub(super) use operations;
