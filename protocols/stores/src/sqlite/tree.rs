//! Reads the records of B-trees.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::pages::Pages;
use crate::bytes::Bytes;
use crate::{Error, MAX_BYTES};

const INVALID_PAGE: Error = Error::Broken("a page of a table is invalid");

/// A stored value.
#[derive(Clone, Copy)]
pub enum Value<'a> {
    Null,
    Integer(i64),
    Real(f64),
    /// A text or a blob.
    Bytes(&'a [u8]),
}

pub struct Trees<'a> {
    pages: Pages<'a>,
    /// A page has one use, so a second visit shows damage. This bounds the work by the size of the files.
    visited: BTreeSet<usize>,
}

impl<'a> Trees<'a> {
    pub fn new(pages: Pages<'a>) -> Self {
        Self { pages, visited: BTreeSet::new() }
    }

    /// Calls `each` with the rowid and the record of each row. Without rowids, the tree has the form of an index.
    pub fn walk(
        &mut self,
        root: usize,
        has_rowids: bool,
        mut each: impl FnMut(i64, &[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut waiting = vec![(root, self.visit(root)?)];
        while let Some((number, page)) = waiting.pop() {
            let mut header = Bytes(&page[if number == 1 { 100 } else { 0 }..]);
            let is_interior = match (header.byte()?, has_rowids) {
                (5, true) | (2, false) => true,
                (13, true) | (10, false) => false,
                _ => return Err(INVALID_PAGE),
            };
            let cells = Bytes(&header.take(7)?[2..]).big(2)?;
            if is_interior {
                let child = header.big(4)?;
                waiting.push((child, self.visit(child)?));
            }
            for _ in 0..cells {
                let mut cell = Bytes(page.get(header.big(2)?..).ok_or(INVALID_PAGE)?);
                if is_interior {
                    let child = cell.big(4)?;
                    waiting.push((child, self.visit(child)?));
                }
                if !(is_interior && has_rowids) {
                    let size = varint(&mut cell)?;
                    let rowid = if has_rowids { varint(&mut cell)? as i64 } else { 0 };
                    each(rowid, &self.payload(cell, size, has_rowids)?)?;
                }
            }
        }
        Ok(())
    }

    fn visit(&mut self, number: usize) -> Result<&'a [u8], Error> {
        match self.visited.insert(number) {
            true => self.pages.get(number),
            false => Err(Error::Broken("a page is used twice")),
        }
    }

    /// Joins the part of a record in its cell with its overflow pages.
    fn payload(
        &mut self,
        mut cell: Bytes<'a>,
        size: u64,
        has_rowids: bool,
    ) -> Result<Cow<'a, [u8]>, Error> {
        let (size, usable) = (usize::try_from(size).map_err(|_| INVALID_PAGE)?, self.pages.usable);
        let most = if has_rowids { usable - 35 } else { (usable - 12) * 64 / 255 - 23 };
        if size <= most {
            return cell.take(size).map(Cow::Borrowed);
        }
        let least = (usable - 12) * 32 / 255 - 23;
        let local = least + (size - least) % (usable - 4);
        let mut payload = cell.take(if local <= most { local } else { least })?.to_vec();
        let mut next = cell.big(4)?;
        while payload.len() < size {
            let mut page = Bytes(self.visit(next)?);
            next = page.big(4)?;
            payload.extend_from_slice(page.take((size - payload.len()).min(usable - 4))?);
            if payload.len() > MAX_BYTES {
                return Err(Error::TooMuch);
            }
        }
        Ok(Cow::Owned(payload))
    }
}

/// Parses a record of at most `columns` values.
pub fn values(record: &[u8], columns: usize) -> Result<Vec<Value<'_>>, Error> {
    const INVALID: Error = Error::Broken("a record is invalid");
    let (mut header, mut body) = (Bytes(record), Bytes(record));
    let length = body.take(varint(&mut header)? as usize)?.len();
    header.0 = record.get(record.len() - header.0.len()..length).ok_or(INVALID)?;
    let mut values = Vec::new();
    while !header.0.is_empty() && values.len() < columns {
        values.push(match varint(&mut header)? {
            0 => Value::Null,
            serial @ 1..=7 => {
                let bytes = body.take([1, 2, 3, 4, 6, 8, 8][serial as usize - 1])?;
                let sign = i64::from(bytes[0] as i8 >> 7);
                let bits = bytes.iter().fold(sign, |bits, byte| bits << 8 | i64::from(*byte));
                if serial == 7 {
                    Value::Real(f64::from_bits(bits as u64))
                } else {
                    Value::Integer(bits)
                }
            }
            8 => Value::Integer(0),
            9 => Value::Integer(1),
            10 | 11 => return Err(INVALID),
            serial => Value::Bytes(body.take((serial - 12) as usize / 2)?),
        });
    }
    if header.0.is_empty() && body.0.is_empty() { Ok(values) } else { Err(INVALID) }
}

fn varint(bytes: &mut Bytes) -> Result<u64, Error> {
    let mut number = 0;
    for _ in 0..8 {
        let byte = bytes.byte()?;
        number = number << 7 | u64::from(byte & 0x7f);
        if byte < 0x80 {
            return Ok(number);
        }
    }
    Ok(number << 8 | u64::from(bytes.byte()?))
}
