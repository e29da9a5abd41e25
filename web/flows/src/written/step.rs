//! A step as a manifest or a file spells it out.

use std::time::Duration;

use super::bodies::WrittenBody;
use super::definition::Definition;
use crate::sign::Signature;

/// One request. Its path, headers and body may hold placeholders such as `{fresh}` and `{1.id}`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WrittenStep {
    /// Such as `POST`.
    pub method: String,
    /// The path with its query.
    pub path: String,
    /// Names and values.
    pub headers: Vec<(String, String)>,
    /// The cookies that no answer sets.
    pub cookies: Vec<(String, String)>,
    /// The body, which also gives the default of `Content-Type`.
    pub body: Option<WrittenBody>,
    /// Without it, any status below 400 is a success.
    pub status: Option<u16>,
    /// The route to which the answer must redirect.
    pub redirect: Option<String>,
    /// The paths in JSON with the values for which it waits.
    pub until: Vec<(String, String)>,
    /// Whether it is repeated until its answer fits. By default, it is if it has `until`.
    pub poll: Option<bool>,
    /// The pause before it.
    pub wait: Duration,
    /// Its operation may report an error.
    pub may_fail: bool,
    /// Its label, and after a further space its operation.
    pub name: Option<String>,
    /// Any name for its user.
    pub user: String,
    /// It is not sent, but placeholders and reports count it.
    pub skip: bool,
    /// Whether it must take effect once, unless its request shows that.
    pub event: Option<bool>,
    /// Its signature.
    pub sign: Option<Signature>,
    /// The placeholders that it defines.
    pub values: Vec<(String, Definition)>,
}
