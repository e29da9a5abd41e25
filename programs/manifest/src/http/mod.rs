//! Requests over HTTP, as a manifest describes them.

pub(crate) mod client;
pub(crate) mod placeholders;

use std::collections::BTreeMap;
use std::sync::Arc;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use stormglass_kernel::Kernel;
use stormglass_process::internal::{HttpRequest, Url};

use self::placeholders::{fill, fill_json};
use crate::json::plain;

/// The characters of a value that a URL or a form encodes.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// The usual statuses with which a system says that its data do not allow a request.
const CONFLICTS: [u16; 3] = [409, 410, 412];

/// The endpoint of each type of request.
pub(crate) type Endpoints = Arc<BTreeMap<String, Endpoint>>;

/// A request with placeholders, and the meaning of its response.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Endpoint {
    pub(crate) method: String,
    pub(crate) url: Url,
    /// The hosts for which that of the URL stands. Each client keeps to one, so that the shrinker can remove a request
    /// without a change of the others.
    pub(crate) hosts: Vec<String>,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: Option<Body>,
    /// The path of the result in the JSON of the response.
    pub(crate) value: String,
    /// The statuses whose meaning the manifest states.
    pub(crate) statuses: BTreeMap<u16, Meaning>,
    /// The manifest lists the statuses that decline the request, in place of the usual ones.
    pub(crate) lists_declined: bool,
    /// Most further attempts after an unknown outcome or a refused connection.
    pub(crate) retries: u32,
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Body {
    Json(Value),
    Form(Vec<(String, String)>),
    Text(String),
}

/// The outcome for which a status stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Meaning {
    Ok,
    /// The request has had no effect, and never will.
    Failed,
    /// It has had no effect, since the data of a working system do not allow it.
    Declined,
    /// It may have taken effect, or may yet.
    Unknown,
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

impl Endpoint {
    /// The request of a client, with these fields in its placeholders.
    pub(crate) fn request(&self, client: usize, fields: &Value) -> Result<HttpRequest, String> {
        let (kind, body) = match &self.body {
            None => (None, String::new()),
            Some(Body::Json(json)) => {
                (Some("application/json"), fill_json(json, fields)?.to_string())
            }
            Some(Body::Text(text)) => {
                (Some("text/plain; charset=utf-8"), fill(text, fields, plain)?)
            }
            Some(Body::Form(pairs)) => {
                let pairs = pairs.iter().map(|(name, value)| {
                    Ok(format!("{}={}", encoded(name), encoded(&fill(value, fields, plain)?)))
                });
                let pairs: Result<Vec<_>, String> = pairs.collect();
                (Some("application/x-www-form-urlencoded"), pairs?.join("&"))
            }
        };
        let host = self.hosts[client % self.hosts.len()].clone();
        let mut headers = Vec::new();
        // The header names the host of the URL, also if that is a group.
        headers.extend((host != self.url.host).then(|| ("Host".to_owned(), self.url.authority())));
        headers.push(("Accept".to_owned(), "application/json, */*".to_owned()));
        headers.extend(kind.map(|kind| ("Content-Type".to_owned(), kind.to_owned())));
        for (name, value) in &self.headers {
            headers.push((name.clone(), fill(value, fields, plain)?.replace(['\r', '\n'], " ")));
        }
        let url = Url {
            host,
            port: self.url.port,
            target: fill(&self.url.target, fields, |value| encoded(&plain(value)))?,
        };
        Ok(HttpRequest { method: self.method.clone(), url, headers, body: body.into() })
    }

    /// Sends a request to the next host of the group, while a deploy or a failover has withdrawn its own.
    pub(crate) fn balance(&self, request: &mut HttpRequest, kernel: &Kernel) {
        let own = self.hosts.iter().position(|it| *it == request.url.host).unwrap_or(0);
        let mut hosts = self.hosts[own..].iter().chain(&self.hosts[..own]);
        if let Some(host) = hosts.find(|it| !kernel.is_withdrawn(it)) {
            request.url.host.clone_from(host);
        }
    }

    pub(crate) fn meaning(&self, status: u16) -> Meaning {
        let meaning = self.statuses.get(&status).copied().unwrap_or(match status {
            200..=299 => Meaning::Ok,
            // Middleware sends these after a timeout, while the handler runs on.
            408 | 499 => Meaning::Unknown,
            400..=498 => Meaning::Failed,
            _ => Meaning::Unknown,
        });
        let is_conflict = CONFLICTS.contains(&status) && !self.lists_declined;
        if meaning == Meaning::Failed && is_conflict { Meaning::Declined } else { meaning }
    }
}
