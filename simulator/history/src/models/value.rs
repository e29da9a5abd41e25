//! Conversion of values to EDN and back.

use std::fmt::{self, Debug};
use std::hash::Hash;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use crate::form::edn::{Edn, canonical_decimal};
use crate::form::jepsen::Misread;

/// A value that can be converted to EDN and back.
///
/// Only [`Notation`](crate::form::jepsen::Notation) requires it. The checker does not.
pub trait Value: Clone + Ord + Hash + Debug {
    /// Converts the value to EDN. Must not return `nil`, which stands for a missing value.
    fn to_edn(&self) -> Edn;

    /// Converts the value from EDN. `None` if it has another type.
    fn from_edn(edn: &Edn) -> Option<Self>;
}

macro_rules! integers {
    ($($integer:ty),*) => {$(
        impl Value for $integer {
            fn to_edn(&self) -> Edn {
                Edn::Integer((*self).into())
            }

            fn from_edn(edn: &Edn) -> Option<Self> {
                match edn {
                    Edn::Integer(value) => (*value).try_into().ok(),
                    Edn::Decimal(text) => match canonical_decimal(text)? {
                        Edn::Integer(value) => value.try_into().ok(),
                        _ => None,
                    },
                    _ => None,
                }
            }
        }
    )*};
}

integers!(u8, u16, u32, u64, i32, i64);

impl Value for String {
    fn to_edn(&self) -> Edn {
        Edn::Text(self.clone())
    }

    fn from_edn(edn: &Edn) -> Option<Self> {
        match edn {
            Edn::Text(text) => Some(text.clone()),
            _ => None,
        }
    }
}

/// A value of any type, for histories whose types are unknown.
///
/// As in Clojure, the order in a set or map does not matter, and a list equals a vector. As in JSON,
/// `1.0` equals `1`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AnyValue(Edn);

impl Debug for AnyValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl Value for AnyValue {
    fn to_edn(&self) -> Edn {
        self.0.clone()
    }

    fn from_edn(edn: &Edn) -> Option<Self> {
        (*edn != Edn::Nil).then(|| AnyValue(canonical(edn)))
    }
}

/// The one form of all equal values: sorted sets and maps, and vectors in place of lists.
fn canonical(edn: &Edn) -> Edn {
    fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
        let mut items: Vec<T> = items.collect();
        items.sort_unstable();
        items
    }
    match edn {
        Edn::Vector(items) | Edn::List(items) => Edn::Vector(items.iter().map(canonical).collect()),
        Edn::Set(items) => Edn::Set(sorted(items.iter().map(canonical))),
        Edn::Map(entries) => {
            Edn::Map(sorted(entries.iter().map(|(key, value)| (canonical(key), canonical(value)))))
        }
        Edn::Decimal(text) => canonical_decimal(text).unwrap_or_else(|| edn.clone()),
        atom => atom.clone(),
    }
}

/// Converts from JSON. Objects become maps with text keys.
impl<'de> Deserialize<'de> for AnyValue {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let value = Edn::from_json(serde_json::Value::deserialize(from)?);
        AnyValue::from_edn(&value).ok_or_else(|| D::Error::custom("null is not a value"))
    }
}

/// Converts `None` to `nil`.
pub(super) fn optional_to_edn<V: Value>(value: &Option<V>) -> Edn {
    value.as_ref().map_or(Edn::Nil, V::to_edn)
}

/// Converts a value, or `nil` to `None`.
pub(super) fn optional_from_edn<V: Value>(edn: &Edn) -> Result<Option<V>, Misread> {
    match edn {
        Edn::Nil => Ok(None),
        edn => V::from_edn(edn).map(Some).ok_or(Misread::Value("a value or nil")),
    }
}

/// Converts a vector of two values, and makes an operation of them.
pub(super) fn pair_from_edn<A: Value, B: Value, O>(edn: &Edn, make: fn(A, B) -> O) -> Option<O> {
    let (first, second) = edn.pair()?;
    Some(make(A::from_edn(first)?, B::from_edn(second)?))
}

/// Describes a value, with `nil` for `None`.
pub(super) fn describe<V: Debug>(value: &Option<V>) -> String {
    value.as_ref().map_or_else(|| "nil".to_owned(), |value| format!("{value:?}"))
}

/// Maximum number of values in the description of a collection.
pub(super) const MAX_DESCRIBED: usize = 32;

/// Describes values, separated by commas. Of a long sequence it shows both ends.
pub(super) fn describe_many<V: Debug>(values: impl Iterator<Item = V>) -> String {
    const AT_EACH_END: usize = 5;
    let join = |values: &[V]| {
        let texts: Vec<_> = values.iter().map(|value| format!("{value:?}")).collect();
        texts.join(", ")
    };
    let values: Vec<V> = values.collect();
    if values.len() <= MAX_DESCRIBED {
        return join(&values);
    }
    let (first, last) = (&values[..AT_EACH_END], &values[values.len() - AT_EACH_END..]);
    format!("{}, ... {} more ..., {}", join(first), values.len() - 2 * AT_EACH_END, join(last))
}
