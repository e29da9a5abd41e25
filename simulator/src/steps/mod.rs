//! The steps of programs.

mod meaning;

pub use self::meaning::{Change, Meaning, Operation, Protocol, Status};
