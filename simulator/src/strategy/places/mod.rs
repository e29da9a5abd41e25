//! The search of the seeds that [try places](super::SeedKind::Places).
//!
//! A place is a distinct action of a program, such as the rename of a kind of file. The crate of programs sees the
//! passes of places, and knows the faults that fit each. This module chooses the passes that get a fault.

mod aims;
mod choice;

pub use self::aims::{Aiming, Aims, Harm, Moment, Reached, Strike};
pub use self::choice::{MOST_TRIES, Pass, choose, reach, recovery};
