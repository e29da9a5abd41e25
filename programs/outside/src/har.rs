//! The answers in a recording of the format HAR.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use crate::answers::{Answer, Config, Target, check_header};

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
        const REMEDY: &str = "name a HAR file, as a browser or a proxy saves it";
        let har: Value = serde_json::from_str(har).map_err(|error| format!("{error}; {REMEDY}"))?;
        let entries = har["log"]["entries"].as_array();
        let entries = entries.ok_or_else(|| format!("it has no `log.entries`; {REMEDY}"))?;
        self.recorded.extend(entries.iter().filter_map(recorded));
        Ok(())
    }
}

/// `None` for an entry without an answer of its own, such as a blocked request or one that a cache has served.
fn recorded(entry: &Value) -> Option<Recorded> {
    let (request, response) = (&entry["request"], &entry["response"]);
    let Target { host, port, path, .. } = Target::of_url(request["url"].as_str()?)?;
    let status = response["status"].as_u64().filter(|it| (200..600).contains(it) && *it != 304)?;
    let header = |header: &Value| {
        let (name, value) = (header["name"].as_str()?, header["value"].as_str()?);
        check_header(name, value).is_ok().then(|| (name.to_owned(), value.to_owned()))
    };
    let headers = response["headers"].as_array().into_iter().flatten().filter_map(header).collect();
    let text = response["content"]["text"].as_str().unwrap_or_default();
    let body = match response["content"]["encoding"] == "base64" {
        true => BASE64_STANDARD.decode(text).ok()?,
        false => text.into(),
    };
    Some(Recorded {
        method: request["method"].as_str()?.to_owned(),
        port: port.filter(|_| host != "localhost"),
        host,
        target: path.unwrap_or_else(|| "/".to_owned()),
        answer: Answer { status: status as u16, headers, body },
    })
}
