//! The errors of real files that several crates explain to the user.

use std::io;

/// True if a disk or a user's quota has no room for a write.
pub fn is_disk_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}
