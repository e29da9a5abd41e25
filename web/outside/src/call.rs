//! A call of a provider: its names and its content.

use serde_json::Value;
use stormglass_http::url;

use crate::tls::hash;

/// The pattern of all mail.
pub const MAIL: &str = "mail";

/// Most characters of a body in a story.
const SHOWN: usize = 200;

/// A part of a path with so many characters is an id, even without a digit.
const LONGEST_WORD: usize = 32;

/// A request of HTTP, or a mail.
#[derive(Debug)]
pub(crate) enum Call {
    Http(Request),
    Mail { recipients: Vec<String>, subject: String, source: String },
}

#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) method: String,
    /// In lower case, without a port.
    pub(crate) host: String,
    /// The path with its query.
    pub(crate) target: String,
    /// The path without its ids and tokens.
    pub(crate) route: String,
    /// It has reached a provider that serves only S3.
    pub(crate) is_for_s3: bool,
    /// The names are in lower case.
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: Vec<u8>,
}

impl Call {
    /// Its name without ids, which is the same in each run.
    pub(crate) fn pattern(&self) -> String {
        match self {
            Call::Http(it) => format!("{} {}{}", it.method, it.host, it.route),
            Call::Mail { .. } => MAIL.to_owned(),
        }
    }

    /// One line for a story.
    pub(crate) fn text(&self) -> String {
        let text = match self {
            Call::Http(Request { method, host, target, body, .. }) => {
                let body = match str::from_utf8(body) {
                    Ok(text) if text.chars().nth(SHOWN).is_none() => text.to_owned(),
                    Ok(text) => text.chars().take(SHOWN).chain(['…']).collect(),
                    Err(_) => format!("<{} bytes>", body.len()),
                };
                format!("{method} {host}{target} {body}")
            }
            Call::Mail { recipients, subject, .. } => {
                format!("mail to {}: {subject}", recipients.join(", "))
            }
        };
        let words = text.split(|it: char| it.is_whitespace() || it.is_control());
        Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ")
    }

    /// The hash of the parts that a retry keeps. Headers and the body of a mail have dates and signatures.
    pub(crate) fn content(&self) -> [u8; 32] {
        let Call::Http(request) = self else { return hash(self.text().as_bytes()) };
        let Request { method, host, target, body, .. } = request;
        let mut content = format!("{method} {host}{target}\n").into_bytes();
        // Each attempt draws a new boundary.
        let boundary = request.header("content-type").and_then(|it| it.split_once("boundary="));
        let boundary = boundary.map(|(_, it)| format!("--{}", it.trim_matches('"')));
        let is_boundary =
            |line: &&[u8]| boundary.as_ref().is_some_and(|it| line.starts_with(it.as_bytes()));
        let lines = body.split_inclusive(|byte| *byte == b'\n');
        lines.filter(|line| !is_boundary(line)).for_each(|line| content.extend_from_slice(line));
        hash(&content)
    }
}

impl Request {
    pub(crate) fn path(&self) -> &str {
        path_of(&self.target)
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(own, _)| own == name).map(|(_, value)| &**value)
    }

    /// The texts and numbers at the top of a body of JSON, or the fields of a form.
    pub(crate) fn fields(&self) -> Vec<(String, String)> {
        if let Ok(Value::Object(fields)) = serde_json::from_slice(&self.body) {
            let scalar = |(name, value)| match value {
                Value::String(text) => Some((name, text)),
                Value::Number(number) => Some((name, number.to_string())),
                _ => None,
            };
            return fields.into_iter().filter_map(scalar).collect();
        }
        let is_form = self.header("content-type").is_some_and(|it| it.contains("form-urlencoded"));
        let form = str::from_utf8(&self.body).ok().filter(|_| is_form).unwrap_or_default();
        url::fields(form).collect()
    }
}

/// A name in small letters, without separators: `Event-Id`, `event_id` and `eventId` are equal.
pub(crate) fn plain(name: &str) -> String {
    name.replace(['-', '_'], "").to_ascii_lowercase()
}

/// A target without its query.
pub(crate) fn path_of(target: &str) -> &str {
    target.split_once('?').map_or(target, |(path, _)| path)
}

/// A path with `*` for each part that is an id or an address.
pub(crate) fn without_ids(path: &str) -> String {
    let is_id = |part: &str| {
        let digits = part.matches(|it: char| it.is_ascii_digit()).count();
        // A single digit after a letter belongs to a word, as in `v1` and `oauth2`.
        let is_word = digits == 1 && part.len() <= 8 && part.starts_with(char::is_alphabetic);
        let is_name = is_word && !part.contains(['_', '-']);
        digits > 0 && !is_name || part.contains('@') || part.len() >= LONGEST_WORD
    };
    Vec::from_iter(path.split('/').map(|part| if is_id(part) { "*" } else { part })).join("/")
}

/// The result of reading a connection's input.
pub(crate) enum Next {
    /// More bytes are needed.
    Wait,
    Call(Call),
    StartTls,
    /// The client has ended the conversation.
    End,
    /// The provider ends it, for this reason.
    Refusal(&'static str),
}
