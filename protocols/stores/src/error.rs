use crate::limits::{MAX_BYTES, MAX_ROWS};

/// The reason why a database was not read. Most variants hold the message of the server.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The user, the password or the database is wrong. Another address may work.
    #[error("the server refused the login: {0}")]
    Refused(String),
    /// The server starts, loads its data, stops, or has no free connection. A later attempt may work.
    #[error("the server is not ready: {0}")]
    NotReady(String),
    /// Another session holds an exclusive lock on a table. A later attempt may work.
    #[error("a table is locked: {0}")]
    Locked(String),
    /// The data exceeds [`MAX_ROWS`] or [`MAX_BYTES`].
    #[error("the database has more than {MAX_ROWS} rows or {} MiB", MAX_BYTES >> 20)]
    TooMuch,
    /// The same, and this table has the largest share. A reader that only counts its rows may succeed.
    #[error("the table {0} is too large")]
    LargeTable(String),
    /// The server accepted the login, and then answered a query with an error.
    #[error("a query failed: {0}")]
    Failed(String),
    /// The database needs a feature that this crate lacks.
    #[error("Stormglass does not support {0}")]
    Unsupported(String),
    /// The bytes violate the protocol or the file format.
    #[error("the data is malformed: {0}")]
    Broken(&'static str),
}
