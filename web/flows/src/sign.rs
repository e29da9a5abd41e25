//! Signs a request as the providers of webhooks do. All use HMAC with SHA-256.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::Deserialize;
use sha2::Sha256;

use crate::header;

/// The key `sign` of a written step.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a table such as { as = \"stripe\", secret = \"whsec_test\" }"
)]
pub struct Signature {
    #[serde(rename = "as")]
    scheme: Scheme,
    /// The key of the HMAC.
    pub secret: String,
    /// Replaces the scheme's name for the header with the signature.
    header: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Scheme {
    Stripe,
    GitHub,
    Shopify,
    Slack,
    Paddle,
    /// Standard Webhooks.
    Standard,
    Svix,
    /// The bare HMAC of the body.
    Hex,
}

impl Signature {
    pub(crate) fn check(&self) -> Result<(), String> {
        if self.header.as_ref().is_some_and(|it| !stormglass_http::har::is_token(it)) {
            return Err(
                "`sign.header` cannot name a header. Use letters, digits and hyphens".into()
            );
        }
        self.key()
            .map(drop)
            .ok_or("`sign.secret` of this provider is `whsec_` and base64. Copy it whole".into())
    }

    fn key(&self) -> Option<Vec<u8>> {
        match self.scheme {
            Scheme::Standard | Scheme::Svix => {
                BASE64_STANDARD.decode(self.secret.trim_start_matches("whsec_")).ok()
            }
            _ => Some(self.secret.clone().into()),
        }
    }

    /// Sets the headers of a request that is sent at a time, in seconds since 1970.
    pub(crate) fn apply(&self, headers: &mut Vec<(String, String)>, body: &[u8], time: u64) {
        let mac = |prefix: &str| {
            let mac = Hmac::<Sha256>::new_from_slice(&self.key().unwrap_or_default())
                .expect("HMAC takes any key");
            mac.chain_update(prefix).chain_update(body).finalize().into_bytes()
        };
        let hex =
            |prefix: &str| String::from_iter(mac(prefix).iter().map(|it| format!("{it:02x}")));
        let standard = |[signature, id, timestamp]: [&'static str; 3]| {
            let own = header(headers, id)
                .map_or_else(|| format!("msg_{}", &hex("")[..24]), str::to_owned);
            let value = BASE64_STANDARD.encode(mac(&format!("{own}.{time}.")));
            vec![(signature, format!("v1,{value}")), (id, own), (timestamp, time.to_string())]
        };
        let mut all = match self.scheme {
            Scheme::Stripe => {
                vec![("Stripe-Signature", format!("t={time},v1={}", hex(&format!("{time}."))))]
            }
            Scheme::Paddle => {
                vec![("Paddle-Signature", format!("ts={time};h1={}", hex(&format!("{time}:"))))]
            }
            Scheme::GitHub => vec![("X-Hub-Signature-256", format!("sha256={}", hex("")))],
            Scheme::Shopify => vec![("X-Shopify-Hmac-Sha256", BASE64_STANDARD.encode(mac("")))],
            Scheme::Slack => vec![
                ("X-Slack-Signature", format!("v0={}", hex(&format!("v0:{time}:")))),
                ("X-Slack-Request-Timestamp", time.to_string()),
            ],
            Scheme::Standard => standard(["webhook-signature", "webhook-id", "webhook-timestamp"]),
            Scheme::Svix => standard(["svix-signature", "svix-id", "svix-timestamp"]),
            Scheme::Hex => vec![("X-Signature", hex(""))],
        };
        all[0].0 = self.header.as_deref().unwrap_or(all[0].0);
        headers.retain(|(old, _)| all.iter().all(|(name, _)| !old.eq_ignore_ascii_case(name)));
        headers.extend(all.into_iter().map(|(name, value)| (name.to_owned(), value)));
    }
}
