//! One request of a flow, with its slots and its expected answer.

use std::time::Duration;

use crate::expected::Expected;
use crate::sign::Signature;
use crate::template::{Piece, Slot, Template};

/// One request of a flow.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Step {
    pub(crate) label: String,
    pub(crate) method: String,
    pub(crate) target: Template,
    pub(crate) headers: Vec<(String, Template)>,
    /// The cookies that no answer has set.
    pub(crate) cookies: Vec<(String, Template)>,
    pub(crate) body: Template,
    pub(crate) expected: Expected,
    pub(crate) operation: Option<String>,
    /// Each user has cookies and CSRF tokens of their own.
    pub(crate) user: usize,
    pub(crate) signature: Option<Signature>,
    /// The pause before it.
    pub(crate) wait: Duration,
    /// Overrules the guess whether it must take effect once.
    pub(crate) is_event: Option<bool>,
}

impl Step {
    /// The method and the route, such as `POST /checks/{id}/pause/`.
    pub fn label(&self) -> &str {
        &self.label
    }

    /// Such as `POST`.
    pub fn method(&self) -> &str {
        &self.method
    }

    /// The name of its operation, if the requests of its protocol share their route.
    pub fn operation(&self) -> Option<&str> {
        self.operation.as_deref()
    }

    /// The pause before it.
    pub fn wait(&self) -> Duration {
        self.wait
    }

    /// Its user. They count from 0.
    pub fn user(&self) -> usize {
        self.user
    }

    /// Whether its method changes nothing by RFC 9110.
    pub fn is_safe(&self) -> bool {
        self.is_read() || self.method == "OPTIONS"
    }

    pub(crate) fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.slots().flat_map(|it| &it.pieces)
    }

    /// Whether the method is `GET` or `HEAD`.
    pub fn is_read(&self) -> bool {
        ["GET", "HEAD"].contains(&self.method.as_str())
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &Slot> {
        let named = self.headers.iter().chain(&self.cookies).map(|(_, template)| template);
        [&self.target, &self.body].into_iter().chain(named).flat_map(Template::slots)
    }

    pub(crate) fn slots_mut(&mut self) -> impl Iterator<Item = &mut Slot> {
        let named = self.headers.iter_mut().chain(&mut self.cookies).map(|(_, template)| template);
        [&mut self.target, &mut self.body].into_iter().chain(named).flat_map(Template::slots_mut)
    }
}
