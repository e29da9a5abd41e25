//! The answers in a recording of the format HAR.

use stormglass_http::har::Entry;
use stormglass_http::url::Absolute;

use crate::answers::{Answer, check_header};

/// A request of a recording, and its answer.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Recorded {
    pub(crate) method: String,
    pub(crate) host: String,
    pub(crate) port: Option<u16>,
    /// The path with its query.
    pub(crate) target: String,
    pub(crate) answer: Answer,
}

/// `None` for an entry without an answer of its own, such as a blocked request or one that a cache has served.
pub(crate) fn recorded(entry: Entry) -> Option<Recorded> {
    let Entry { method, url, status, answer_headers: mut headers, answer: body, .. } = entry;
    let url = Absolute::parse(&url).filter(|_| (200..600).contains(&status) && status != 304)?;
    headers.retain(|(name, value)| check_header(name, value).is_ok());
    Some(Recorded {
        method,
        port: url.port.filter(|_| url.host != "localhost"),
        target: url.rooted_target(),
        host: url.host,
        answer: Answer { status, headers, body },
    })
}
