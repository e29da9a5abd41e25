//! The bodies of written steps.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use crate::template::{Encoding, Place, Template};
use crate::{multipart, url};

pub(super) const FORM: &str = "application/x-www-form-urlencoded";
pub(super) const JSON: &str = "application/json";
const BOUNDARY: &str = "stormglass-5709a61a";
/// Marks a placeholder that stands in JSON without quotes. It is a noncharacter, which no text has.
const BARE: char = '\u{fdd0}';

/// The body of a written request.
#[derive(Clone, Debug, PartialEq)]
pub enum WrittenBody {
    /// A string that is only one placeholder takes the type of its value.
    Json(serde_json::Value),
    /// JSON as it is sent. A placeholder without quotes is a number.
    JsonText(String),
    /// Names and values, not yet encoded.
    Form(Vec<(String, String)>),
    /// The fields and files of a form.
    Multipart(Vec<Part>),
    /// Sent as it is.
    Text(String),
    /// Any bytes.
    Base64(String),
}

/// A field or a file of a form.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { name = \"title\", value = \"Plan\" }")]
pub struct Part {
    pub(crate) name: String,
    pub(crate) file: Option<String>,
    #[serde(rename = "type")]
    pub(crate) kind: Option<String>,
    pub(crate) value: Option<String>,
    pub(crate) base64: Option<String>,
    /// The bytes of a file that was read.
    #[serde(skip)]
    pub(crate) content: Vec<u8>,
}

impl Part {
    /// The path of its file, unless it spells out its content. A browser sends an empty name for no file.
    pub fn file_to_read(&self) -> Option<&str> {
        let has_content = self.value.is_some() || self.base64.is_some();
        self.file.as_deref().filter(|path| !path.is_empty() && !has_content)
    }

    /// Takes the content of [its file](Self::file_to_read). Like a browser, it then sends the name without the folders.
    pub fn attach(&mut self, content: Vec<u8>) {
        self.file = self.file.as_ref().and_then(|path| path.rsplit('/').next()).map(str::to_owned);
        self.content = content;
    }

    fn push_to(self, template: &mut Template, boundary: &str) -> Result<(), String> {
        let Part { name, file, kind, value, base64, mut content } = self;
        if value.is_some() && base64.is_some() {
            return Err(format!("the part `{name}` has `value` and `base64`. Keep one"));
        }
        content.extend(decoded(&base64.unwrap_or_default())?);
        let end = format!("\r\n--{boundary}");
        if content.windows(end.len()).any(|bytes| bytes == end.as_bytes()) {
            return Err(format!(
                "the part `{name}` contains the boundary. Choose another one in the header `Content-Type`"
            ));
        }
        let head = multipart::head(&name, file.as_deref(), kind.as_deref());
        let head = format!("--{boundary}\r\n{head}\r\n\r\n");
        template.push_slot(Place::Body, "", &head, Encoding::Plain);
        template.push_slot(Place::Body, &name, &value.unwrap_or_default(), Encoding::Plain);
        template.push(content);
        template.push("\r\n");
        Ok(())
    }
}

fn decoded(base64: &str) -> Result<Vec<u8>, String> {
    let bytes = BASE64_STANDARD.decode(String::from_iter(base64.split_whitespace()));
    bytes.map_err(|_| "`base64` is not valid. Write the output of the command `base64`".to_owned())
}

impl WrittenBody {
    /// Its key in a step.
    pub(super) fn key(&self) -> &'static str {
        match self {
            Self::Json(_) => "json",
            Self::JsonText(_) => "json_text",
            Self::Form(_) => "form",
            Self::Multipart(_) => "multipart",
            Self::Text(_) => "body",
            Self::Base64(_) => "base64",
        }
    }

    /// Its default type and its slots. `given` is the step's own `Content-Type`.
    pub(super) fn template(self, given: Option<&str>) -> Result<(String, Template), String> {
        let (plain, mut template) = (
            |text: &str| Template::single(Place::Body, "", text, Encoding::Plain),
            Template::default(),
        );
        let (kind, template) = match self {
            Self::Text(text) => ("text/plain; charset=utf-8", plain(&text)),
            Self::Json(serde_json::Value::String(text)) if is_document(&text) => {
                return Err("`json` is text in quotes, and would be sent as one string. Write a table such as \
                            `json = { a = 1 }`, or call the key `json_text`"
                    .to_owned());
            }
            Self::Json(value) => (
                JSON,
                Template::json(&value.to_string()).unwrap_or_else(|| plain(&value.to_string())),
            ),
            Self::JsonText(text) => (JSON, json_text(&text)?),
            Self::Form(fields) => {
                let pair =
                    |(k, v): &(String, String)| format!("{}={}", url::encode(k), url::encode(v));
                template
                    .push_pairs(Place::Body, &Vec::from_iter(fields.iter().map(pair)).join("&"));
                (FORM, template)
            }
            Self::Base64(text) => {
                template.push(decoded(&text)?);
                ("application/octet-stream", template)
            }
            Self::Multipart(parts) => {
                let boundary = given.and_then(multipart::boundary).unwrap_or(BOUNDARY);
                parts.into_iter().try_for_each(|part| part.push_to(&mut template, boundary))?;
                template.push(format!("--{boundary}--\r\n"));
                return Ok((format!("multipart/form-data; boundary={boundary}"), template));
            }
        };
        Ok((kind.to_owned(), template))
    }
}

/// True if a text spells out an object or a list of JSON, perhaps with a mistake.
fn is_document(text: &str) -> bool {
    let text = text.trim_start();
    text.starts_with(['{', '['])
        && (text.contains("\":") || serde_json::from_str::<IgnoredAny>(text).is_ok())
}

fn json_text(text: &str) -> Result<Template, String> {
    let (mut quoted, mut is_in_string, mut is_escaped, mut is_bare) =
        (String::new(), false, false, false);
    for (at, letter) in text.char_indices() {
        if !is_in_string && letter == '{' && text[at + 1..].starts_with(char::is_alphanumeric) {
            quoted.extend(['"', BARE]);
            is_bare = true;
        }
        quoted.push(letter);
        quoted.extend((letter == '}' && std::mem::take(&mut is_bare)).then_some('"'));
        is_in_string ^= letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
    }
    let mut template = Template::json(&quoted)
        .ok_or("`json_text` is no object or list of JSON. Correct it, or use `body`")?;
    for slot in template.slots_mut().filter(|it| it.value.starts_with(BARE)) {
        slot.value.remove(0);
        (slot.encoding, slot.recorded) = (Encoding::JsonNumber, slot.value.clone().into());
    }
    Ok(template)
}
