//! Idempotency keys. A repeated call gets its first answer, and a known key with other parameters is refused.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::answers::Answer;
use crate::aws;
use crate::call::{Call, Request, plain};
use crate::tls::hash;

/// The names under which unknown providers may take a key, in the form of [`plain`]. They may have a prefix.
const NAMES: [&str; 4] =
    ["idempotencykey", "idempotencytoken", "paypalrequestid", "clientrequesttoken"];
/// The names of AWS. Other providers use `clienttoken` for a login.
const OF_AWS: [&str; 4] =
    ["clienttoken", "clientrequesttoken", "idempotencytoken", "messagededuplicationid"];
/// SQS, SNS and PagerDuty drop a message with a known id, and do not compare its content.
const OF_MESSAGES: [&str; 2] = ["messagededuplicationid", "dedupkey"];

/// A provider whose manual names its idempotency key. It ignores all other names.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Documented {
    Stripe,
    PayPal,
    PagerDuty,
    S3,
    Aws,
}

impl Documented {
    pub(crate) fn of(request: &Request) -> Option<Documented> {
        match aws::service(request) {
            Some("s3") => Some(Self::S3),
            // The user's own code answers behind API Gateway and the URL of a Lambda function.
            Some("execute-api" | "lambda") => None,
            Some(_) => Some(Self::Aws),
            None => match &*request.host {
                "api.stripe.com" | "files.stripe.com" => Some(Self::Stripe),
                "events.pagerduty.com" => Some(Self::PagerDuty),
                host if host.ends_with(".paypal.com") => Some(Self::PayPal),
                _ => None,
            },
        }
    }

    /// True if it takes its key from the header or the field with this name.
    fn takes(self, name: &str, is_header: bool) -> bool {
        match self {
            Self::Stripe => is_header && name == "idempotency-key",
            Self::PayPal => is_header && name == "paypal-request-id",
            Self::PagerDuty => !is_header && name == "dedup_key",
            Self::S3 => false,
            Self::Aws if is_header => {
                ["client-token", "x-client-token", "x-amz-client-token", "x-amzn-client-token"]
                    .contains(&name)
            }
            // In a form, the field of a batch's entry has a name such as `Entries.1.MessageDeduplicationId`.
            Self::Aws => OF_AWS.contains(&&*plain(name.rsplit('.').next().unwrap_or(name))),
        }
    }
}

/// The key of a call.
pub(crate) struct Key {
    /// The key with the endpoints for which it counts.
    name: String,
    /// The hash of the parameters that a repetition must keep.
    parameters: Option<[u8; 32]>,
}

/// The first call of each key.
#[derive(Default)]
pub(crate) struct Keys(BTreeMap<String, (Option<[u8; 32]>, Answer)>);

/// The outcome of a call with a known key.
pub(crate) enum Known {
    Repetition(Answer),
    Mismatch,
}

impl Key {
    pub(crate) fn of(call: &Call) -> Option<Key> {
        let Call::Http(request @ Request { method, host, headers, .. }) = call else { return None };
        let (fields, provider) = (request.fields(), Documented::of(request));
        let takes = |name: &str, is_header| match provider {
            Some(provider) => provider.takes(name, is_header),
            None => NAMES.iter().chain(&OF_MESSAGES).any(|end| plain(name).ends_with(end)),
        };
        let in_headers = headers.iter().filter(|(name, _)| takes(name, true));
        let in_fields = fields.iter().filter(|(name, _)| takes(name, false));
        let (name, key) = in_headers.chain(in_fields).find(|(_, key)| !key.is_empty())?;
        let endpoint = match provider {
            // The keys of Stripe count for a whole account.
            Some(Documented::Stripe) => request.header("stripe-account").unwrap_or_default().into(),
            _ => {
                format!("{method} {} {}", request.path(), aws::action(request).unwrap_or_default())
            }
        };
        let is_of_message = OF_MESSAGES.iter().any(|end| plain(name).ends_with(end));
        let parameters = (!is_of_message).then(|| parameters(call, request));
        Some(Key { name: format!("{host} {endpoint} {key}"), parameters })
    }
}

/// Neither the order of the fields nor the spaces of JSON count.
fn parameters(call: &Call, request: &Request) -> [u8; 32] {
    let sorted = match (serde_json::from_slice::<Value>(&request.body), &mut request.fields()[..]) {
        (Ok(mut json), _) => {
            json.sort_all_objects();
            json.to_string()
        }
        (Err(_), []) => return call.content(),
        (Err(_), fields) => {
            fields.sort();
            format!("{fields:?}")
        }
    };
    hash(format!("{} {sorted}", request.target).as_bytes())
}

impl Keys {
    pub(crate) fn look_up(&self, key: &Key) -> Option<Known> {
        let (first, answer) = self.0.get(&key.name)?;
        Some(if *first == key.parameters {
            Known::Repetition(answer.clone())
        } else {
            Known::Mismatch
        })
    }

    pub(crate) fn add(&mut self, key: Key, answer: Answer) {
        self.0.insert(key.name, (key.parameters, answer));
    }
}
