use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::rc::Rc;
use alloc::string::String;
#[cfg(target_has_atomic = "ptr")]
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::convert::Infallible;
use core::time::Duration;

use crate::NodeId;

/// The kind of a message, request or timer: `"VoteRequest"`, `"Heartbeat"`, `"Election"`.
///
/// Logs refer to messages by kind, as in "the third `VoteRequest` from node 1 to node 2". So a kind
/// should be as stable as the protocol. Kinds are compared as text.
///
/// With the feature `derive`, `#[derive(Kind)]` uses the names of enum variants.
///
/// Numbers, strings, tuples and collections have the name of their type, and a `&'static str` is its own kind.
/// `Option` and `Result` have the names of their variants. An `Rc` or an `Arc` has the kind of its value. For a `Box` of
/// your own type, implement the trait or derive it for a wrapper.
///
/// ```
/// use stormglass_machine::Kind;
///
/// #[derive(Kind)]
/// enum Message {
///     Heartbeat,
///     Vote { term: u64 },
/// }
///
/// assert_eq!(Message::Vote { term: 3 }.kind(), "Vote");
/// assert_eq!((vec![1_u8].kind(), Some(7).kind()), ("Vec", "Some"));
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not implement `Kind`, which names it in logs and stories",
    label = "needs a `Kind`",
    note = "write `#[derive(Kind)]` above the type, or implement `Kind` by hand"
)]
pub trait Kind {
    /// Name of the kind. Must be constant for each variant.
    fn kind(&self) -> &'static str;

    /// The network plane of a message, if there are several that can fail separately: `"gossip"`,
    /// `"consensus"`.
    fn plane(&self) -> &'static str {
        ""
    }

    /// True if the operating system of the sender repeats the message until it arrives, as TCP
    /// does. A simulator then delays it where it would lose it.
    #[inline]
    fn is_retransmitted(&self) -> bool {
        false
    }

    /// The latency of a message between two machines on one computer. It meets no faults of the network.
    #[doc(hidden)]
    #[inline(always)]
    fn local_latency(&self) -> Option<Duration> {
        None
    }
}

macro_rules! use_type_names {
    ($($type:ty),*) => {
        $(impl Kind for $type {
            fn kind(&self) -> &'static str {
                stringify!($type)
            }
        })*
    };
}

use_type_names!((), bool, char, String, Duration, NodeId);
use_type_names!(u8, u16, u32, u64, u128, usize, i8, i16, i32, i64, i128, isize);

/// Gives types a name that does not depend on their parameters, which stand in brackets.
macro_rules! use_names {
    ($([$($parameter:tt)*] $type:ty => $name:literal,)*) => {
        $(impl<$($parameter)*> Kind for $type {
            fn kind(&self) -> &'static str {
                $name
            }
        })*
    };
}

// Other crates may implement the trait for a `Box` of their own type, and for a reference to it. So `Box<T>` and `&T` must stay free.
// With an implementation for `str`, `"Vote".kind()` would no longer be `"Vote"`.
use_names! {
    [T] Vec<T> => "Vec",
    [T] VecDeque<T> => "VecDeque",
    [T] BTreeSet<T> => "BTreeSet",
    [K, V] BTreeMap<K, V> => "BTreeMap",
    [T, const N: usize] [T; N] => "array",
    [T] &[T] => "slice",
    [T] Box<[T]> => "slice",
    [T] Rc<[T]> => "slice",
    [] Box<str> => "str",
    [] Rc<str> => "str",
    [A] (A,) => "tuple",
    [A, B] (A, B) => "tuple",
    [A, B, C] (A, B, C) => "tuple",
    [A, B, C, D] (A, B, C, D) => "tuple",
    [A, B, C, D, E] (A, B, C, D, E) => "tuple",
    [A, B, C, D, E, F] (A, B, C, D, E, F) => "tuple",
}

#[cfg(target_has_atomic = "ptr")]
use_names! {
    [T] Arc<[T]> => "slice",
    [] Arc<str> => "str",
}

macro_rules! use_kind_of_value {
    ($pointer:ident) => {
        impl<T: Kind> Kind for $pointer<T> {
            fn kind(&self) -> &'static str {
                T::kind(self)
            }

            fn plane(&self) -> &'static str {
                T::plane(self)
            }

            fn is_retransmitted(&self) -> bool {
                T::is_retransmitted(self)
            }

            fn local_latency(&self) -> Option<Duration> {
                T::local_latency(self)
            }
        }
    };
}

use_kind_of_value!(Rc);
#[cfg(target_has_atomic = "ptr")]
use_kind_of_value!(Arc);

impl<T> Kind for Option<T> {
    fn kind(&self) -> &'static str {
        if self.is_some() { "Some" } else { "None" }
    }
}

impl<T, E> Kind for Result<T, E> {
    fn kind(&self) -> &'static str {
        if self.is_ok() { "Ok" } else { "Err" }
    }
}

impl Kind for &'static str {
    fn kind(&self) -> &'static str {
        self
    }
}

impl Kind for Infallible {
    fn kind(&self) -> &'static str {
        match *self {}
    }
}

#[cfg(test)]
mod tests {
    use crate::Kind;

    #[derive(Kind)]
    #[expect(dead_code, reason = "only the names matter")]
    enum Message<T: Copy> {
        Heartbeat,
        Vote(T, u8),
        Append { entries: T },
        r#Move,
    }

    #[derive(Kind)]
    struct Probe;

    #[derive(Kind)]
    enum Never {}

    #[test]
    fn derived_kinds_are_the_names_of_variants_and_structs() {
        let all = [Message::Heartbeat, Message::Vote(1, 2), Message::Append { entries: 3 }];
        assert_eq!(all.map(|message| message.kind()), ["Heartbeat", "Vote", "Append"]);
        assert_eq!((Message::<u8>::Move.kind(), Probe.kind()), ("Move", "Probe"));
        let none: Option<Never> = None;
        assert!(none.map(|never| never.kind()).is_none());
    }
}
