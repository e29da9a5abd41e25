//! The answers in a recording of the format HAR.

use stormglass_http::har::{self, Entries, Entry};
use stormglass_http::url::Absolute;

use crate::answers::{Answer, Config, check_header};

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

impl Config {
    /// Adds the answers of a HAR file. Those of the application itself are never asked for.
    ///
    /// # Errors
    ///
    /// The problem and its remedy, if it is no such file.
    pub fn add_recording(&mut self, har: &str) -> Result<(), String> {
        har::read(har).map(|entries| self.add_entries(entries))
    }

    /// Adds the answers of a recording that was read.
    #[doc(hidden)]
    pub fn add_entries(&mut self, entries: Entries) {
        self.recorded.extend(entries.into_iter().flatten().filter_map(recorded));
    }
}

/// `None` for an entry without an answer of its own, such as a blocked request or one that a cache has served.
fn recorded(entry: Entry) -> Option<Recorded> {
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
