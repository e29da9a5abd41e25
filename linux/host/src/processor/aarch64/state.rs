//! The state that an address space has on this processor.

/// ARM64 has no flag of `mmap` for low addresses.
pub(crate) const MAP_LOW: Option<i32> = None;

#[derive(Clone, Default)]
pub(crate) struct CodeState {}
