//! Files of users: bounded reads, atomic writes, and their errors.

pub(crate) mod error;
pub(crate) mod limits;
pub(crate) mod numbered;
pub(crate) mod read;
pub(crate) mod write;
