//! Reads the HTTP Archives of browsers and test tools.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;

use crate::template::{Encoding, Place, Template};
use crate::{Error, header, multipart, url};

/// The size of the largest recording that is read.
pub const MAX_HAR_BYTES: usize = 128 << 20;

const SAVE_AGAIN: &str =
    "Save the requests as HAR in the browser's network panel, or use `stormglass record`";

/// A recorded request with its answer.
#[derive(Debug)]
pub(crate) struct Exchange {
    /// The position in the file, from 1.
    pub entry: usize,
    pub method: String,
    /// Empty if the URL is not one of HTTP.
    pub origin: String,
    pub target: String,
    pub headers: Vec<(String, String)>,
    /// `None` if the request had a body that the recording lacks.
    pub body: Option<Template>,
    /// What the browser has fetched, such as `script`.
    pub resource: String,
    /// 0 if no answer has come.
    pub status: u16,
    pub answer_headers: Vec<(String, String)>,
    pub answer_type: String,
    pub answer: String,
}

impl Exchange {
    pub(crate) fn is_read(&self) -> bool {
        ["GET", "HEAD"].contains(&self.method.as_str())
    }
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
struct Entry {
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
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Pair {
    name: String,
    value: Option<String>,
    file_name: Option<String>,
    content_type: Option<String>,
}

/// All entries, in the order in which their requests began.
pub(crate) fn read(text: &str) -> Result<Vec<Exchange>, Error> {
    if text.len() > MAX_HAR_BYTES {
        let most = MAX_HAR_BYTES >> 20;
        return Err(Error(format!("the recording is over {most} MiB. Record a shorter flow")));
    }
    let file: File = serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .map_err(|error| Error(format!("this is not a HAR file: {error}. {SAVE_AGAIN}")))?;
    let mut exchanges = Vec::new();
    for (value, number) in file.log.entries.into_iter().zip(1..) {
        let wrong = |problem| Error(format!("entry {number}: {problem}. {SAVE_AGAIN}"));
        let mut entry = Entry::deserialize(value).map_err(|error| wrong(error.to_string()))?;
        exchanges.push((entry.started.take(), exchange(entry, number).map_err(wrong)?));
    }
    // Times of one format and zone sort as text.
    let length = |started: &Option<String>| started.as_ref().map(String::len);
    if exchanges.windows(2).all(|pair| length(&pair[0].0) == length(&pair[1].0)) {
        exchanges.sort_by(|a, b| a.0.cmp(&b.0));
    }
    Ok(exchanges.into_iter().map(|(_, exchange)| exchange).collect())
}

fn pairs(headers: Option<Vec<Pair>>) -> Vec<(String, String)> {
    headers.into_iter().flatten().map(|pair| (pair.name, pair.value.unwrap_or_default())).collect()
}

pub(crate) fn is_token(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b))
}

fn exchange(entry: Entry, number: usize) -> Result<Exchange, String> {
    let Entry { request, response, resource, .. } = entry;
    if !is_token(&request.method) {
        return Err(format!("{:?} is not a method of HTTP", request.method));
    }
    let (origin, target) = url::split_origin(&request.url);
    let mut headers = pairs(request.headers);
    let sent = request.post_data.unwrap_or_default();
    if let (None, Some(kind)) = (header(&headers, "content-type"), &sent.mime_type)
        && !kind.is_empty()
    {
        headers.push(("Content-Type".into(), kind.clone()));
    }
    let response = response.unwrap_or_default();
    let mut answer_headers = pairs(response.headers);
    if let (None, Some(place)) = (header(&answer_headers, "location"), response.redirect)
        && !place.is_empty()
    {
        answer_headers.push(("Location".into(), place));
    }
    let content = response.content.unwrap_or_default();
    let answer_type = header(&answer_headers, "content-type").or(content.mime_type.as_deref());
    Ok(Exchange {
        entry: number,
        method: request.method.to_ascii_uppercase(),
        origin: origin.to_owned(),
        target: format!("/{}", target.strip_prefix('/').unwrap_or(target)),
        body: body(&sent, &headers)?,
        resource: resource
            .or(header(&headers, "sec-fetch-dest").map(Into::into))
            .unwrap_or_default(),
        headers,
        status: response.status.and_then(|status| status.try_into().ok()).unwrap_or(0),
        answer_type: answer_type.unwrap_or_default().to_ascii_lowercase(),
        // Some tools mark text as base64 that is not. A binary answer offers no values.
        answer: content
            .bytes()
            .map_or(content.text.clone(), |bytes| String::from_utf8(bytes).ok())
            .unwrap_or_default(),
        answer_headers,
    })
}

impl Content {
    fn is_base64(&self) -> bool {
        self.encoding.as_deref() == Some("base64")
    }

    fn bytes(&self) -> Option<Vec<u8>> {
        let text = self.text.as_deref().unwrap_or_default();
        match self.is_base64() {
            true => BASE64_STANDARD.decode(text.replace(['\r', '\n'], "")).ok(),
            false => Some(text.into()),
        }
    }

    /// The body of a request for which the recording has only the fields.
    fn joined_fields(&self, boundary: Option<&str>) -> String {
        let fields = self.params.as_deref().unwrap_or_default();
        let value = |field: &Pair| field.value.clone().unwrap_or_default();
        let Some(boundary) = boundary.filter(|_| !fields.is_empty()) else {
            // Chrome stores fields encoded, and Firefox decoded.
            let encoded = |text: &str| url::encode(&url::decode(text));
            let pair =
                |field: &Pair| format!("{}={}", encoded(&field.name), encoded(&value(field)));
            return fields.iter().map(pair).collect::<Vec<_>>().join("&");
        };
        let part = |field: &Pair| {
            let mut head = format!("Content-Disposition: form-data; name=\"{}\"", field.name);
            head.extend(field.file_name.iter().map(|file| format!("; filename=\"{file}\"")));
            head.extend(field.content_type.iter().map(|kind| format!("\r\nContent-Type: {kind}")));
            format!("--{boundary}\r\n{head}\r\n\r\n{}\r\n", value(field))
        };
        format!("{}--{boundary}--\r\n", fields.iter().map(part).collect::<String>())
    }
}

fn body(sent: &Content, headers: &crate::Headers) -> Result<Option<Template>, String> {
    let kind = header(headers, "content-type").unwrap_or_default();
    let boundary = multipart::boundary(kind);
    let mut bytes = sent.bytes().ok_or("the body of the request is not valid base64")?;
    if bytes.is_empty() {
        bytes = sent.joined_fields(boundary).into_bytes();
    }
    if let Some(boundary) = boundary {
        return Ok(multipart::template(&bytes, boundary, sent.is_base64()));
    }
    let mut template = Template::default();
    match str::from_utf8(&bytes) {
        Ok("") if header(headers, "content-length").is_some_and(|size| size != "0") => {
            return Ok(None);
        }
        Ok("") => {}
        Ok(text) => match Template::json(text) {
            Some(json) => template = json,
            None if kind.contains("x-www-form-urlencoded") => {
                template.push_pairs(Place::Body, text)
            }
            None => template.push_slot(Place::Body, "", text, Encoding::Plain),
        },
        Err(_) => template.push(&bytes),
    }
    Ok(Some(template))
}
