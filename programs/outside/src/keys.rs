//! Idempotency keys. A repeated call gets its first answer, and a known key with other parameters is refused.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::answers::Answer;
use crate::aws;
use crate::call::{Call, Request, plain};
use crate::tls::hash;

/// The names under which providers take a key, in the form of [`plain`]. Headers may have a prefix.
const NAMES: [&str; 4] =
    ["idempotencykey", "idempotencytoken", "paypalrequestid", "clientrequesttoken"];
/// Other providers than AWS use this name for a login.
const OF_AWS: &str = "clienttoken";
/// SQS, SNS and PagerDuty drop a message with a known id, and do not compare its content.
const OF_MESSAGES: [&str; 2] = ["messagededuplicationid", "dedupkey"];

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
        let (fields, of_aws) = (request.fields(), aws::service(request).map(|_| OF_AWS));
        let named = headers.iter().chain(&fields).map(|(name, value)| (plain(name), value));
        let (name, key) = named.filter(|it| !it.1.is_empty()).find(|(name, _)| {
            NAMES.iter().chain(&OF_MESSAGES).chain(&of_aws).any(|end| name.ends_with(end))
        })?;
        let endpoint = match &**host {
            // The keys of Stripe count for a whole account.
            "api.stripe.com" => request.header("stripe-account").unwrap_or_default().to_owned(),
            _ => {
                format!("{method} {} {}", request.path(), aws::action(request).unwrap_or_default())
            }
        };
        let is_of_message = OF_MESSAGES.iter().any(|end| name.ends_with(end));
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
