//! Reads the fields of a packet.

/// The unread part of a packet.
pub(super) struct Fields<'f>(pub(super) &'f [u8]);

impl<'f> Fields<'f> {
    pub(super) fn bytes(&mut self, count: usize) -> Option<&'f [u8]> {
        self.0.split_off(..count)
    }

    /// An integer of so many bytes.
    pub(super) fn integer(&mut self, count: usize) -> Option<u64> {
        Some(self.bytes(count)?.iter().rfold(0, |sum, byte| sum << 8 | u64::from(*byte)))
    }

    /// An integer whose first byte gives its length.
    pub(super) fn count(&mut self) -> Option<u64> {
        match self.integer(1)? {
            0xfc => self.integer(2),
            0xfd => self.integer(3),
            0xfe => self.integer(8),
            small => Some(small),
        }
    }

    fn string(&mut self) -> Option<&'f [u8]> {
        let length = self.count()?;
        self.bytes(length.try_into().ok()?)
    }

    /// Skips the attributes before the text of a query.
    pub(super) fn skip_attributes(&mut self) -> Option<()> {
        let (count, _sets) = (usize::try_from(self.count()?).ok()?, self.count()?);
        if count == 0 {
            return Some(());
        }
        let (nulls, _are_bound) = (self.bytes(count.div_ceil(8))?, self.integer(1)?);
        let mut types = Fields(self.0);
        for _ in 0..count {
            let (_type, _name) = (self.integer(2)?, self.string()?);
        }
        for nth in 0..count {
            let (kind, _name) = (types.bytes(2)?[0], types.string()?);
            if nulls[nth / 8] >> (nth % 8) & 1 == 0 {
                self.skip_value(kind)?;
            }
        }
        Some(())
    }

    /// Skips a value of the binary protocol. Strings, decimals and times begin with their length.
    fn skip_value(&mut self, kind: u8) -> Option<&'f [u8]> {
        const NULL: u8 = 6;
        const TINY: u8 = 1;
        const SHORT: u8 = 2;
        const YEAR: u8 = 13;
        const LONG: u8 = 3;
        const FLOAT: u8 = 4;
        const INT24: u8 = 9;
        const DOUBLE: u8 = 5;
        const LONGLONG: u8 = 8;
        match kind {
            NULL => self.bytes(0),
            TINY => self.bytes(1),
            SHORT | YEAR => self.bytes(2),
            LONG | FLOAT | INT24 => self.bytes(4),
            DOUBLE | LONGLONG => self.bytes(8),
            _ => self.string(),
        }
    }
}
