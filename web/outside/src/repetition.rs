//! The harm of a call that takes effect twice.

use crate::aws;
use crate::call::{Call, plain};
use crate::keys::Documented;

/// The headers in which the standards of webhooks and CloudEvents carry the id by which a receiver drops a repeated
/// event. These are the ends of their [`plain`] names.
const EVENT_IDS: [&str; 6] =
    ["eventid", "messageid", "webhookid", "deliveryid", "delivery", "svixid"];

/// The grants of RFC 6749. Further ones are URIs.
const GRANTS: [&str; 4] = ["authorization_code", "client_credentials", "password", "refresh_token"];

/// The harm of a repeated call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Repetition {
    /// There is none: the call is idempotent, or the manifest accepts its repetition.
    Harmless,
    /// The sender cannot avoid it, or the receiver can notice it. It deserves a warning.
    Tolerated,
    /// It is a bug.
    Harmful,
}

impl Call {
    /// `None` if it changes nothing.
    pub(crate) fn repetition(&self) -> Option<Repetition> {
        let Call::Http(request) = self else { return Some(Repetition::Tolerated) };
        let is_grant = |(name, value): &(String, String)| {
            name == "grant_type" && (GRANTS.contains(&&**value) || value.contains(':'))
        };
        let mut names = request.headers.iter().map(|(name, _)| plain(name));
        let is_event_id =
            |name: String| name == "ceid" || EVENT_IDS.iter().any(|end| name.ends_with(end));
        Some(match &*request.method {
            // By RFC 9110, section 9.2, and RFC 6749, whose requests only fetch a token.
            "GET" | "HEAD" | "OPTIONS" | "TRACE" | "QUERY" => return None,
            _ if request.fields().iter().any(is_grant) => return None,
            "PUT" | "DELETE" => Repetition::Harmless,
            // Its POSTs begin and complete an upload, or delete objects.
            _ if aws::service(request) == Some("s3") => Repetition::Harmless,
            // Most of these set fields, and few add to them.
            "PATCH" => Repetition::Tolerated,
            // A documented provider is no receiver of webhooks.
            _ if names.any(is_event_id) && Documented::of(request).is_none() => {
                Repetition::Tolerated
            }
            _ => Repetition::Harmful,
        })
    }
}
