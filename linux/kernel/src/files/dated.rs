//! The files whose meaning depends on the date: time zones and certificates. A search notes none.

/// Longer files are neither a zone nor the chain of one server, but at most a bundle of public authorities.
pub(super) const LONGEST: u64 = 32 * 1024;

/// The first line of a certificate in the format PEM.
pub const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----";

/// A file that a program has opened.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DatedFile {
    /// Its path, without symbolic links.
    pub path: String,
    /// Its content.
    pub content: Dated,
}

/// The content of a [`DatedFile`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dated {
    /// A time zone in the format TZif.
    Zone(Vec<u8>),
    /// A text with certificates in the format PEM.
    Certificates(String),
}
