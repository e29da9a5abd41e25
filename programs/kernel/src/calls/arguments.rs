//! Converts registers to the arguments of functions, and their results back.

use super::{Call, Done};

/// An integer that is passed in a register.
pub(crate) trait Register {
    fn from_register(value: u64) -> Self;
    fn to_register(self) -> i64;
}

macro_rules! integers {
    ($($type:ty)*) => {$(
        impl Register for $type {
            fn from_register(value: u64) -> Self {
                value as $type
            }

            fn to_register(self) -> i64 {
                self as i64
            }
        }
    )*};
}

integers!(i32 u32 i64 u64 usize);

impl Register for () {
    fn from_register(_: u64) {}

    fn to_register(self) -> i64 {
        0
    }
}

/// A function that implements a call. `A` is the list of its arguments.
pub(super) trait Handler<A> {
    fn handle(self, call: &mut Call<'_>) -> Done<i64>;
}

macro_rules! handlers {
    ($(($($type:ident $index:literal),*))*) => {$(
        impl<H, R: Register, $($type: Register),*> Handler<($($type,)*)> for H
        where
            H: FnOnce(&mut Call<'_>, $($type),*) -> Done<R>,
        {
            // Keeps the table a bare jump, without the stack frame of its largest call.
            #[inline(never)]
            fn handle(self, call: &mut Call<'_>) -> Done<i64> {
                let _arguments = call.arguments;
                self(call, $($type::from_register(_arguments[$index])),*).map(R::to_register)
            }
        }
    )*};
}

handlers! {
    ()
    (A 0)
    (A 0, B 1)
    (A 0, B 1, C 2)
    (A 0, B 1, C 2, D 3)
    (A 0, B 1, C 2, D 3, E 4)
    (A 0, B 1, C 2, D 3, E 4, F 5)
}
