//! Recognizes the operations that concern accounts.

use super::document::{Document, Operation, plain};

pub(super) fn says(text: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| plain(text).contains(part))
}

/// The fields of a request's body, also those within one wrapper.
pub(super) fn field_names<'d>(document: &'d Document, operation: Operation<'d>) -> Vec<&'d str> {
    let outer = document.body(operation).map(|it| document.fields(it.1).all).unwrap_or_default();
    let inner = outer.iter().filter(|_| outer.len() == 1).flat_map(|it| document.fields(it.1).all);
    inner.chain(outer.iter().copied()).map(|it| it.0).collect()
}

pub(super) fn has_password(document: &Document, operation: Operation) -> bool {
    field_names(document, operation).iter().any(|it| plain(it) == "password")
}

pub(super) fn concerns_accounts(document: &Document, operation: Operation) -> bool {
    has_password(document, operation) || says(operation.path, &["session", "token", "apikey"])
}
