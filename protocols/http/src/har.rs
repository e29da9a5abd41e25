//! Reads the HTTP Archives of browsers and test tools.

use std::borrow::Cow;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;

use crate::header;

/// The size of the largest recording that is read, with its attachments.
pub const LARGEST: usize = 128 << 20;

const SAVE_AGAIN: &str =
    "Save the requests as HAR in the browser's network panel, or use `stormglass record`";

/// Returns the content of the attachment with this name, or the problem.
pub type Attachments<'a> = dyn FnMut(&str) -> Result<Vec<u8>, String> + 'a;

/// Each entry, or its problem with the place and the remedy.
pub type Entries = Vec<Result<Entry, String>>;

/// A recorded request with its answer.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The position in the file, from 1.
    pub number: usize,
    /// The date on which the request began, such as `2026-12-01`.
    pub day: Option<String>,
    /// In capital letters.
    pub method: String,
    pub url: String,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
    /// The body was stored as bytes. As text, it may lack the content of uploaded files.
    pub is_exact: bool,
    /// The fields of a form, which some tools store in place of the body.
    pub fields: Vec<Pair>,
    /// What the browser has fetched, such as `script`.
    pub resource: Option<String>,
    /// 0 if no answer has come.
    pub status: u16,
    pub answer_headers: Vec<(String, String)>,
    /// In small letters.
    pub answer_type: String,
    pub answer: Vec<u8>,
}

/// A header, or a field of a form.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Pair {
    pub name: String,
    pub value: Option<String>,
    pub file_name: Option<String>,
    pub content_type: Option<String>,
}

#[derive(Deserialize)]
struct File {
    log: Log,
}

#[derive(Deserialize)]
struct Log {
    entries: Vec<serde_json::Value>,
}

#[derive(Deserialize)]
struct Stored {
    #[serde(rename = "startedDateTime")]
    started: Option<String>,
    #[serde(rename = "_resourceType")]
    resource: Option<String>,
    request: Request,
    response: Option<Response>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Request {
    method: String,
    url: String,
    headers: Option<Vec<Pair>>,
    post_data: Option<Content>,
}

#[derive(Default, Deserialize)]
struct Response {
    status: Option<i64>,
    headers: Option<Vec<Pair>>,
    content: Option<Content>,
    #[serde(rename = "redirectURL")]
    redirect: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Content {
    mime_type: Option<String>,
    text: Option<String>,
    #[serde(alias = "_encoding")]
    encoding: Option<String>,
    params: Option<Vec<Pair>>,
    /// The attachment in which Playwright has stored the content.
    #[serde(rename = "_file", alias = "_sha1")]
    file: Option<String>,
}

/// All entries of a recording without attachments.
pub fn read(text: &str) -> Result<Entries, String> {
    read_with(text, &mut |_| Err("only the text of the recording was given".to_owned()))
}

/// All entries, in the order in which their requests began.
pub fn read_with(text: &str, attachments: &mut Attachments<'_>) -> Result<Entries, String> {
    if text.len() > LARGEST {
        return Err(format!("the recording is over {} MiB. Record a shorter flow", LARGEST >> 20));
    }
    let file: File =
        serde_json::from_str(&without_lone_surrogates(text.trim_start_matches('\u{feff}')))
            .map_err(|error| format!("this is not a HAR file: {error}. {SAVE_AGAIN}"))?;
    let mut entries = Vec::new();
    for (value, number) in file.log.entries.into_iter().zip(1..) {
        let wrong = |problem| format!("entry {number}: {problem}. {SAVE_AGAIN}");
        let stored = Stored::deserialize(value).map_err(|error| error.to_string());
        let started = stored.as_ref().ok().and_then(|it| it.started.clone());
        entries.push((started, stored.and_then(|it| it.entry(number, attachments)).map_err(wrong)));
    }
    // Times of one format and zone sort as text.
    let length = |started: &Option<String>| started.as_ref().map(String::len);
    if entries.windows(2).all(|pair| length(&pair[0].0) == length(&pair[1].0)) {
        entries.sort_by(|a, b| a.0.cmp(&b.0));
    }
    Ok(entries.into_iter().map(|(_, entry)| entry).collect())
}

/// Replaces each half of an emoji, which JavaScript can store and Rust cannot.
fn without_lone_surrogates(json: &str) -> Cow<'_, str> {
    let unit = |at: usize| u16::from_str_radix(json.get(at..at + 6)?.strip_prefix("\\u")?, 16).ok();
    let (mut mended, mut done) = (Cow::Borrowed(json), 0);
    for (at, _) in json.match_indices('\\') {
        done = match unit(at) {
            _ if at < done => done,
            Some(0xd800..=0xdbff) if matches!(unit(at + 6), Some(0xdc00..=0xdfff)) => at + 12,
            Some(0xd800..=0xdfff) => {
                mended.to_mut().replace_range(at..at + 6, "\\ufffd");
                at + 6
            }
            _ => at + 2,
        };
    }
    mended
}

/// True if a text can be a method, or the name of a header.
pub fn is_token(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
}

/// The headers, with one that some tools store apart from the others.
fn headers(pairs: Option<Vec<Pair>>, name: &str, value: Option<String>) -> Vec<(String, String)> {
    let pairs = pairs.into_iter().flatten().map(|it| (it.name, it.value.unwrap_or_default()));
    let mut all = Vec::from_iter(pairs);
    let lacking = value.filter(|it| !it.is_empty() && header(&all, name).is_none());
    all.extend(lacking.map(|value| (name.to_owned(), value)));
    all
}

impl Stored {
    fn entry(self, number: usize, attachments: &mut Attachments<'_>) -> Result<Entry, String> {
        let Stored { started, request, response, resource } = self;
        if !is_token(&request.method) {
            return Err(format!("{:?} is not a method of HTTP", request.method));
        }
        let (mut sent, response) =
            (request.post_data.unwrap_or_default(), response.unwrap_or_default());
        let mut content = response.content.unwrap_or_default();
        let answer_headers = headers(response.headers, "Location", response.redirect);
        let answer_type = header(&answer_headers, "content-type").or(content.mime_type.as_deref());
        Ok(Entry {
            number,
            day: started.and_then(|it| Some(it.get(..10)?.to_owned())),
            method: request.method.to_ascii_uppercase(),
            url: request.url,
            body: sent.take_bytes(attachments)?,
            is_exact: sent.is_base64() || sent.file.is_some(),
            headers: headers(request.headers, "Content-Type", sent.mime_type),
            fields: sent.params.unwrap_or_default(),
            resource,
            status: response.status.and_then(|status| status.try_into().ok()).unwrap_or(0),
            answer_type: answer_type.unwrap_or_default().to_ascii_lowercase(),
            // Some tools mark text as base64 that is not, and users delete the attachments of static files.
            answer: (content.take_bytes(attachments))
                .unwrap_or_else(|_| content.text.unwrap_or_default().into()),
            answer_headers,
        })
    }
}

impl Content {
    fn is_base64(&self) -> bool {
        self.encoding.as_deref() == Some("base64")
    }

    fn take_bytes(&mut self, attachments: &mut Attachments<'_>) -> Result<Vec<u8>, String> {
        match (self.text.as_deref().unwrap_or_default(), &self.file) {
            ("", Some(name)) => attachments(name)
                .map_err(|problem| format!("the attachment {name:?} cannot be read: {problem}")),
            (text, _) if self.is_base64() => (BASE64_STANDARD
                .decode(text.replace(['\r', '\n'], "")))
            .map_err(|_| "the body of the request is not valid base64".to_owned()),
            _ => Ok(self.text.take().unwrap_or_default().into()),
        }
    }
}
