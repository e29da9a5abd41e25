//! Compact JSON for signed payloads and snapshots. The bytes are those of `serde_json`, which is
//! several times slower for the lists of 32 numbers that they mostly consist of.

use alloc::vec::Vec;
use core::fmt::Error as Unsupported;

use serde::ser::{self, Impossible, Serialize, Serializer};

/// Enough for most payloads.
const CAPACITY: usize = 768;

/// Serialises a value. Rare forms, such as strings with escapes, are left to `serde_json`.
pub(crate) fn to_vec(value: &impl Serialize) -> Vec<u8> {
    let mut writer = Writer(Vec::with_capacity(CAPACITY));
    if value.serialize(&mut writer).is_err() {
        return serde_json::to_vec(value).expect("numbers, names and lists can be serialised");
    }
    writer.0.pop();
    writer.0
}

/// The digits of each byte with a comma, and the length of that text.
static BYTES: [([u8; 4], u8); 256] = {
    let mut all = [([0; 4], 0); 256];
    let mut byte = 0;
    while byte < 256 {
        let [hundreds, tens, ones] = [digit(byte / 100), digit(byte / 10), digit(byte)];
        all[byte as usize] = match byte {
            0..10 => ([ones, b',', 0, 0], 2),
            10..100 => ([tens, ones, b',', 0], 3),
            _ => ([hundreds, tens, ones, b','], 4),
        };
        byte += 1;
    }
    all
};

/// The last decimal digit.
const fn digit(number: u64) -> u8 {
    b'0' + (number % 10) as u8
}

type Written<T = ()> = Result<T, Unsupported>;

/// Writes a comma after each value. The end of a list or an object removes the last one.
struct Writer(Vec<u8>);

impl Writer {
    #[inline]
    fn open(&mut self, bracket: u8) -> Written<&mut Writer> {
        self.0.push(bracket);
        Ok(self)
    }

    fn close(&mut self, bracket: u8) -> Written {
        self.0.pop_if(|last| *last == b',');
        self.0.extend_from_slice(&[bracket, b',']);
        Ok(())
    }

    /// Writes a text that needs no escapes, and a separator.
    #[inline]
    fn quote(&mut self, text: &str, separator: u8) {
        self.0.push(b'"');
        self.0.extend_from_slice(text.as_bytes());
        self.0.extend_from_slice(&[b'"', separator]);
    }
}

macro_rules! unsupported {
    ($($method:ident$(<$generic:ident>)?($($argument:ty),*) -> $result:ident;)+) => {
        $(fn $method$(<$generic: Serialize + ?Sized>)?(
            self,
            $(_: $argument),*
        ) -> Written<Self::$result> {
            Err(Unsupported)
        })+
    };
}

impl Serializer for &mut Writer {
    type Ok = ();
    type Error = Unsupported;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeTupleStruct = Impossible<(), Unsupported>;
    type SerializeTupleVariant = Impossible<(), Unsupported>;
    type SerializeStructVariant = Impossible<(), Unsupported>;

    #[inline(always)]
    fn serialize_u8(self, byte: u8) -> Written {
        let (text, length) = &BYTES[usize::from(byte)];
        let end = self.0.len() + usize::from(*length);
        // A copy of constant length needs no call and no branch.
        self.0.extend_from_slice(text);
        self.0.truncate(end);
        Ok(())
    }

    fn serialize_u32(self, number: u32) -> Written {
        self.serialize_u64(number.into())
    }

    fn serialize_u64(self, mut number: u64) -> Written {
        let start = self.0.len();
        while number >= 10 {
            self.0.push(digit(number));
            number /= 10;
        }
        self.0.push(digit(number));
        self.0[start..].reverse();
        self.0.push(b',');
        Ok(())
    }

    fn serialize_str(self, text: &str) -> Written {
        if text.bytes().any(|byte| matches!(byte, ..b' ' | b'"' | b'\\')) {
            return Err(Unsupported);
        }
        self.quote(text, b',');
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_unit_variant(self, _: &str, _: u32, variant: &str) -> Written {
        self.quote(variant, b',');
        Ok(())
    }

    fn serialize_seq(self, _: Option<usize>) -> Written<Self> {
        self.open(b'[')
    }

    fn serialize_tuple(self, _: usize) -> Written<Self> {
        self.open(b'[')
    }

    fn serialize_map(self, _: Option<usize>) -> Written<Self> {
        self.open(b'{')
    }

    fn serialize_struct(self, _: &str, _: usize) -> Written<Self> {
        self.open(b'{')
    }

    unsupported! {
        serialize_bool(bool) -> Ok;
        serialize_i8(i8) -> Ok;
        serialize_i16(i16) -> Ok;
        serialize_i32(i32) -> Ok;
        serialize_i64(i64) -> Ok;
        serialize_u16(u16) -> Ok;
        serialize_f32(f32) -> Ok;
        serialize_f64(f64) -> Ok;
        serialize_char(char) -> Ok;
        serialize_bytes(&[u8]) -> Ok;
        serialize_none() -> Ok;
        serialize_unit() -> Ok;
        serialize_unit_struct(&str) -> Ok;
        serialize_newtype_variant<T>(&str, u32, &str, &T) -> Ok;
        serialize_tuple_struct(&str, usize) -> SerializeTupleStruct;
        serialize_tuple_variant(&str, u32, &str, usize) -> SerializeTupleVariant;
        serialize_struct_variant(&str, u32, &str, usize) -> SerializeStructVariant;
    }
}

impl ser::SerializeSeq for &mut Writer {
    type Ok = ();
    type Error = Unsupported;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(&mut **self)
    }

    fn end(self) -> Written {
        self.close(b']')
    }
}

impl ser::SerializeTuple for &mut Writer {
    type Ok = ();
    type Error = Unsupported;

    #[inline(always)]
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(&mut **self)
    }

    fn end(self) -> Written {
        self.close(b']')
    }
}

impl ser::SerializeMap for &mut Writer {
    type Ok = ();
    type Error = Unsupported;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Written {
        key.serialize(&mut **self)?;
        let [.., b'"', separator] = &mut self.0[..] else { return Err(Unsupported) };
        *separator = b':';
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(&mut **self)
    }

    fn end(self) -> Written {
        self.close(b'}')
    }
}

impl ser::SerializeStruct for &mut Writer {
    type Ok = ();
    type Error = Unsupported;

    #[inline(always)]
    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> Written {
        self.quote(name, b':');
        value.serialize(&mut **self)
    }

    fn end(self) -> Written {
        self.close(b'}')
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeMap;

    use super::*;
    use crate::roles::{MeshShape, NodeRole};

    fn agrees(value: impl Serialize) {
        assert_eq!(Some(to_vec(&value)), serde_json::to_vec(&value).ok());
    }

    #[test]
    fn agrees_with_serde_json() {
        agrees((0..=u8::MAX).collect::<Vec<_>>());
        agrees([0, 9, 10, 1_000, u64::MAX]);
        agrees((MeshShape::default(), Some(7_u32), BTreeMap::from([(NodeRole::Etcd, [""])])));
        agrees(BTreeMap::from([(1_u64, 2_u64)]));
        agrees((None::<u8>, true, -1));
        for character in '\0'..='ÿ' {
            agrees([&*character.encode_utf8(&mut [0; 4])]);
        }
    }
}
