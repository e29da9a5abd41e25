//! Reads BSON, the format of MongoDB, without copies. A document may be cut, as at the end of a packet.
//!
//! The crate `bson` needs whole documents, and depends on a dozen others, among them a generator of random numbers.

use std::fmt::{self, Formatter};
use std::time::{Duration, UNIX_EPOCH};

/// Deeper documents count as malformed. MongoDB has the same limit.
const DEEPEST: u8 = 200;
/// The start of the year 10000, in milliseconds.
const END_OF_DATES: i64 = 253_402_300_800_000;

/// The fields of a document or an array. Iteration ends at the first malformed field.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Document<'b> {
    rest: &'b [u8],
    depth: u8,
}

/// The value of a field. `Display` writes it much as JavaScript does.
#[derive(Clone, Debug, PartialEq)]
pub enum Value<'b> {
    /// Also `undefined`, and the smallest and the largest key.
    Null,
    Boolean(bool),
    Integer(i64),
    Double(f64),
    /// The bits of a decimal number of IEEE 754.
    Decimal(u128),
    /// Milliseconds since 1970.
    Date(i64),
    /// A string, a symbol, code, or the pattern of a regular expression.
    Text(&'b [u8]),
    /// An object id, binary data, or a value of an internal type.
    Bytes(&'b [u8]),
    Document(Document<'b>),
    Array(Document<'b>),
}

fn fixed<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}

/// Takes a string and its final zero.
pub(crate) fn terminated<'b>(bytes: &mut &'b [u8]) -> Option<&'b [u8]> {
    let text = bytes.split_off(..bytes.iter().position(|byte| *byte == 0)?)?;
    bytes.split_off_first().map(|_| text)
}

/// Takes a length, and then so many bytes plus `more`, as far as they are there.
pub(crate) fn sized<'b>(bytes: &mut &'b [u8], more: isize) -> Option<&'b [u8]> {
    let length = (u32::from_le_bytes(fixed(bytes)?) as usize).checked_add_signed(more)?;
    bytes.split_off(..length.min(bytes.len()))
}

impl<'b> Document<'b> {
    /// Takes the document at the start of some bytes.
    pub(crate) fn read(bytes: &mut &'b [u8]) -> Option<Self> {
        Some(Document { rest: sized(bytes, -4)?, depth: 0 })
    }

    /// The value of the field with this name.
    pub fn get(&self, name: &str) -> Option<Value<'b>> {
        self.clone().find(|field| field.0 == name.as_bytes()).map(|field| field.1)
    }

    /// The value of a field that is a string.
    pub fn text(&self, name: &str) -> Option<&'b str> {
        self.get(name)?.text()
    }

    /// The value of a field that is a number, without its fraction.
    pub fn integer(&self, name: &str) -> Option<i64> {
        match self.get(name)? {
            Value::Integer(number) => Some(number),
            Value::Double(number) => Some(number as i64),
            _ => None,
        }
    }

    /// The value of a field that is a document or an array.
    pub fn inner(&self, name: &str) -> Option<Document<'b>> {
        self.get(name)?.inner()
    }

    /// The documents of an array.
    pub fn documents(self) -> impl Iterator<Item = Document<'b>> {
        self.filter_map(|field| field.1.inner())
    }

    /// True if no part of it is cut or malformed.
    pub fn is_whole(&self) -> bool {
        let mut fields = self.clone();
        fields.all(|field| field.1.inner().is_none_or(|it| it.is_whole())) && fields.rest == [0]
    }
}

impl<'b> Iterator for Document<'b> {
    type Item = (&'b [u8], Value<'b>);

    fn next(&mut self) -> Option<Self::Item> {
        let (kind, mut rest) = self.rest.split_first()?;
        let bytes = &mut rest;
        let name = terminated(bytes)?;
        let value = match kind {
            1 => Value::Double(f64::from_le_bytes(fixed(bytes)?)),
            2 | 13 | 14 => Value::Text(sized(bytes, 0)?.split_last()?.1),
            3 | 4 if self.depth < DEEPEST => {
                let inner = Document { depth: self.depth + 1, ..Document::read(bytes)? };
                if *kind == 3 { Value::Document(inner) } else { Value::Array(inner) }
            }
            5 => Value::Bytes(sized(bytes, 1)?.get(1..)?),
            6 | 10 | 127 | 255 => Value::Null,
            7 => Value::Bytes(bytes.split_off(..12)?),
            8 => Value::Boolean(fixed(bytes)? != [0]),
            9 => Value::Date(i64::from_le_bytes(fixed(bytes)?)),
            11 => Value::Text(terminated(bytes).zip(terminated(bytes))?.0),
            12 => Value::Bytes(sized(bytes, 12)?),
            15 => Value::Bytes(sized(bytes, -4)?),
            16 => Value::Integer(i32::from_le_bytes(fixed(bytes)?).into()),
            17 => Value::Bytes(bytes.split_off(..8)?),
            18 => Value::Integer(i64::from_le_bytes(fixed(bytes)?)),
            19 => Value::Decimal(u128::from_le_bytes(fixed(bytes)?)),
            _ => return None,
        };
        self.rest = rest;
        Some((name, value))
    }
}

impl<'b> Value<'b> {
    /// The content of a string.
    pub fn text(&self) -> Option<&'b str> {
        let Value::Text(text) = self else { return None };
        str::from_utf8(text).ok()
    }

    /// The fields of a document or an array.
    pub fn inner(&self) -> Option<Document<'b>> {
        let (Value::Document(inner) | Value::Array(inner)) = self else { return None };
        Some(inner.clone())
    }
}

impl fmt::Display for Value<'_> {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Value::Null => out.write_str("null"),
            Value::Boolean(value) => write!(out, "{value}"),
            Value::Integer(number) => write!(out, "{number}"),
            Value::Double(number) => write!(out, "{number}"),
            Value::Decimal(bits) => write_decimal(*bits, out),
            Value::Date(time @ 0..END_OF_DATES) => {
                let time = UNIX_EPOCH + Duration::from_millis(time.unsigned_abs());
                write!(out, "{}", humantime::format_rfc3339_millis(time))
            }
            Value::Date(time) => write!(out, "Date({time})"),
            Value::Text(text) => write!(out, "'{}'", String::from_utf8_lossy(text)),
            Value::Bytes(bytes) => bytes.iter().try_for_each(|byte| write!(out, "{byte:02x}")),
            Value::Document(fields) | Value::Array(fields) => {
                let is_array = matches!(self, Value::Array(_));
                out.write_str(if is_array { "[" } else { "{" })?;
                for (nth, (name, value)) in fields.clone().enumerate() {
                    out.write_str(if nth == 0 { "" } else { ", " })?;
                    if !is_array {
                        write!(out, "{}: ", String::from_utf8_lossy(name))?;
                    }
                    value.fmt(out)?;
                }
                out.write_str(if is_array { "]" } else { "}" })
            }
        }
    }
}

/// Writes the digits and the exponent, as in `1990e-2`.
fn write_decimal(bits: u128, out: &mut Formatter<'_>) -> fmt::Result {
    let sign = if bits >> 127 == 1 { "-" } else { "" };
    let (digits, exponent) = (bits % (1 << 113), ((bits >> 113) % (1 << 14)) as i32 - 6176);
    match (bits >> 122) % 32 {
        31 => out.write_str("NaN"),
        30 => write!(out, "{sign}Infinity"),
        // The standard takes digits beyond its range for zero.
        24.. => out.write_str("0"),
        _ => write!(out, "{sign}{digits}e{exponent}"),
    }
}
