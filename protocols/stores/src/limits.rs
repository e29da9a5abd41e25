//! The limits on the size of a database.

/// Maximum number of rows in all tables together.
pub const MAX_ROWS: usize = 250_000;
/// Maximum size of the data. Each cell counts as its value and four more bytes.
pub const MAX_BYTES: usize = 64 << 20;
