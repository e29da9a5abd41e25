//! The parts of calls that no provider simulates. A success in their place could make a correct program fail.

use std::fmt;

use stormglass_http::url;

use crate::aws;
use crate::call::{Request, plain};

/// Most characters of a name in a message.
const LONGEST_NAME: usize = 80;

/// A part of a call, such as ``the header `if-match` ``.
pub(crate) struct Unsimulated(String);

impl Unsimulated {
    pub(crate) fn of(kind: &str, name: &str) -> Unsimulated {
        Unsimulated(format!("{kind} `{}`", String::from_iter(name.chars().take(LONGEST_NAME))))
    }

    /// Refuses a call with a condition on state, for a provider that keeps none.
    pub(crate) fn check_stateless(request: &Request) -> Result<(), Unsimulated> {
        // Such a provider has given out no tag and no date, so a cache rightly gets the whole answer.
        let is_of_cache = |name: &str| {
            ["GET", "HEAD"].contains(&&*request.method)
                && ["if-none-match", "if-modified-since", "if-range"].contains(&name)
        };
        // By RFC 9110, section 13.1, and as the storage of Google and Azure extends it.
        let is_condition = |name: &&String| {
            ["if-", "x-goog-if-", "x-ms-if-"].iter().any(|start| name.starts_with(start))
                && !is_of_cache(name)
        };
        if let Some(name) = request.headers.iter().map(|(name, _)| name).find(is_condition) {
            return Err(Unsimulated::of("the header", name));
        }
        let is_of_storage =
            |name: &str| ["ifgeneration", "ifmetageneration"].iter().any(|it| name.starts_with(it));
        let mut parameters = url::fields(url::split_query(&request.target).1);
        if let Some((name, _)) = parameters.find(|(name, _)| is_of_storage(&plain(name))) {
            return Err(Unsimulated::of("the parameter", &name));
        }
        // A transaction of DynamoDB has the field at a deeper level.
        let is_in_body =
            |name: &&str| String::from_utf8_lossy(&request.body).contains(&format!("\"{name}\":"));
        let of_service = match aws::service(request) {
            Some("dynamodb") => &["ConditionExpression", "Expected"][..],
            _ => &[],
        };
        let field = of_service.iter().copied().find(is_in_body);
        field.map_or(Ok(()), |name| Err(Unsimulated::of("the field", name)))
    }
}

impl fmt::Display for Unsimulated {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}
