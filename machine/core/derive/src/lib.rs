//! `#[derive(Kind)]` for messages, requests and timers, `#[flawed_by(…)]` for planted bugs, and `#[stormglass::test]`.
//!
//! ```
//! use stormglass_machine::Kind;
//!
//! #[derive(Kind)]
//! enum Message {
//!     Vote,
//!     Append { entries: u32 },
//! }
//!
//! assert_eq!(Message::Vote.kind(), "Vote");
//! assert_eq!(Message::Append { entries: 3 }.kind(), "Append");
//! ```

#![forbid(unsafe_code)]

mod flawed;
mod kind;
mod test;

use syn::{DeriveInput, Error, parse_macro_input};

/// Implements `Kind`. The kind of an enum is the name of its variant, that of a struct its own
/// name.
///
/// `use stormglass::Kind` imports both the trait and the macro. Implement the trait by hand for
/// messages that travel on several network planes.
///
/// ```
/// # use stormglass_machine::Kind;
/// #[derive(Kind)]
/// enum Timer {
///     Election,
///     Retry(u64),
/// }
///
/// assert_eq!(Timer::Retry(7).kind(), "Retry");
/// ```
#[proc_macro_derive(Kind)]
pub fn kind(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    kind::implement(&input).unwrap_or_else(Error::into_compile_error).into()
}

/// Lets planted bugs replace a method.
///
/// Above `fn count(&mut self, vote: Vote)`, the attribute `#[flawed_by(CountsTwice, CountsOld)]`
/// makes the method call `self.flawed_count(vote)` instead if `self.has(Bug::CountsTwice)` or
/// `self.has(Bug::CountsOld)`. So the method itself reads as if there were no bugs.
///
/// `bugs!` declares `Bug`. The attribute has no effect unless the calling crate has its feature
/// `planted-bugs` turned on.
#[proc_macro_attribute]
pub fn flawed_by(
    bugs: proc_macro::TokenStream,
    method: proc_macro::TokenStream,
) -> proc_macro::TokenStream {
    flawed::expand(bugs.into(), method.into()).unwrap_or_else(Error::into_compile_error).into()
}

/// The crate `stormglass` exports this attribute under the name `test`.
#[proc_macro_attribute]
pub fn simulated_test(
    arguments: proc_macro::TokenStream,
    function: proc_macro::TokenStream,
) -> proc_macro::TokenStream {
    let test = test::expand(arguments.into(), function.into());
    test.unwrap_or_else(Error::into_compile_error).into()
}
