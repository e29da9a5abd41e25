//! The name of an enum variant, found by serde.

use core::convert::Infallible;
use core::fmt;

use serde::ser::{Error, Impossible, Serialize, Serializer};

/// The name of an enum's variant or of a struct, as a [kind](crate::Kind) for a type of another crate
/// that has no [`Kind`](crate::Kind). Empty for other types.
///
/// ```
/// use stormglass_machine::{Foreign, Kind, variant};
///
/// /// From another crate.
/// #[derive(Clone, Debug, serde::Serialize)]
/// enum Packet { Heartbeat, Append(u64) }
///
/// let message = Packet::Append(7);
/// assert_eq!(Foreign::new(variant(&message), message).kind(), "Append");
/// assert_eq!(variant(&Packet::Heartbeat), "Heartbeat");
/// assert_eq!(variant(&7), "");
/// ```
pub fn variant<T: Serialize + ?Sized>(value: &T) -> &'static str {
    match value.serialize(Finder) {
        Err(Found(name)) => name,
        Ok(never) => match never {},
    }
}

/// Ends at the first name.
struct Finder;

#[derive(Debug)]
struct Found(&'static str);

impl fmt::Display for Found {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.0)
    }
}

impl core::error::Error for Found {}

impl Error for Found {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Found("")
    }
}

type Never = Impossible<Infallible, Found>;
type Name<T = Infallible> = Result<T, Found>;

/// Methods for values without a name.
macro_rules! unnamed {
    ($ok:ty: $($method:ident($($type:ty)?))*) => {
        $(fn $method(self $(, _: $type)?) -> Name<$ok> {
            Err(Found(""))
        })*
    };
}

/// Methods that get the name as the parameter `$name`.
macro_rules! named {
    ($name:ident: $($method:ident($($parameter:tt: $type:ty),*) -> $ok:ty;)*) => {
        $(fn $method(self, $($parameter: $type),*) -> Name<$ok> {
            Err(Found($name))
        })*
    };
}

impl Serializer for Finder {
    type Ok = Infallible;
    type Error = Found;
    type SerializeSeq = Never;
    type SerializeTuple = Never;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeMap = Never;
    type SerializeStruct = Never;
    type SerializeStructVariant = Never;

    unnamed! { Infallible:
        serialize_bool(bool) serialize_i8(i8) serialize_i16(i16) serialize_i32(i32)
        serialize_i64(i64) serialize_u8(u8) serialize_u16(u16) serialize_u32(u32)
        serialize_u64(u64) serialize_f32(f32) serialize_f64(f64) serialize_char(char)
        serialize_str(&str) serialize_bytes(&[u8]) serialize_none() serialize_unit()
    }

    unnamed! { Never:
        serialize_seq(Option<usize>) serialize_tuple(usize) serialize_map(Option<usize>)
    }

    named! { name:
        serialize_unit_struct(name: &'static str) -> Infallible;
        serialize_tuple_struct(name: &'static str, _: usize) -> Never;
        serialize_struct(name: &'static str, _: usize) -> Never;
        serialize_unit_variant(_: &'static str, _: u32, name: &'static str) -> Infallible;
        serialize_tuple_variant(_: &'static str, _: u32, name: &'static str, _: usize) -> Never;
        serialize_struct_variant(_: &'static str, _: u32, name: &'static str, _: usize) -> Never;
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Name {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: &'static str, _: &T) -> Name {
        Err(Found(name))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: &T,
    ) -> Name {
        Err(Found(variant))
    }

    fn collect_str<T: fmt::Display + ?Sized>(self, _: &T) -> Name {
        Err(Found(""))
    }
}
