//! The capabilities on which a client and its server agree.

use super::fields::Fields;

/// A server or client without this flag has MariaDB's further capabilities, which are the upper 32 bits here.
const MYSQL: u64 = 1;
const COMPRESS: u64 = 1 << 5;
const PROTOCOL_41: u64 = 1 << 9;
const SSL: u64 = 1 << 11;
const DEPRECATE_EOF: u64 = 1 << 24;
const OPTIONAL_METADATA: u64 = 1 << 25;
const ZSTD_COMPRESSION: u64 = 1 << 26;
const QUERY_ATTRIBUTES: u64 = 1 << 27;
const CACHE_METADATA: u64 = 1 << 36;

#[derive(Clone, Copy, Default)]
pub(super) struct Capabilities(u64);

impl Capabilities {
    pub(super) fn with_query_attributes(has_them: bool) -> Capabilities {
        Capabilities(if has_them { QUERY_ATTRIBUTES } else { 0 })
    }

    /// Those of the server.
    pub(super) fn of_greeting(content: &[u8]) -> Option<Capabilities> {
        let mut fields = Fields(content);
        fields.bytes(content.iter().position(|byte| *byte == 0)? + 1)?;
        // The id of the connection, the first part of the nonce, and a filler.
        fields.bytes(13)?;
        let (low, _collation_and_status) = (fields.integer(2)?, fields.bytes(3)?);
        let (high, _reserved) = (fields.integer(2)?, fields.bytes(7)?);
        Some(Capabilities::new(low | high << 16, fields.integer(4)?))
    }

    /// Those that the client's first packet has, too. Nothing if the further bytes will be unreadable.
    pub(super) fn agreed(self, content: &[u8]) -> Option<Capabilities> {
        let mut fields = Fields(content);
        let (flags, _others) = (fields.integer(4)?, fields.bytes(24)?);
        let agreed = Capabilities(self.0 & Capabilities::new(flags, fields.integer(4)?).0);
        (agreed.has(PROTOCOL_41) && !agreed.has(SSL | COMPRESS | ZSTD_COMPRESSION))
            .then_some(agreed)
    }

    fn new(flags: u64, further: u64) -> Capabilities {
        Capabilities(if flags & MYSQL == 0 { flags | further << 32 } else { flags })
    }

    fn has(self, flags: u64) -> bool {
        self.0 & flags != 0
    }

    /// True if an `EOF` follows the definitions of columns. Otherwise an `OK` ends the rows.
    pub(super) fn has_eof(self) -> bool {
        !self.has(DEPRECATE_EOF)
    }

    pub(super) fn has_query_attributes(self) -> bool {
        self.has(QUERY_ATTRIBUTES)
    }

    /// True if a result says whether it has the definitions of its columns.
    pub(super) fn may_omit_columns(self) -> bool {
        self.has(OPTIONAL_METADATA | CACHE_METADATA)
    }
}
