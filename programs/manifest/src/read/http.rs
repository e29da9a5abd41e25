//! The keys of requests over HTTP.

use std::collections::BTreeMap;

use serde_json::json;
use stormglass_process::internal::Url;

use super::values::{Table, Value};
use crate::Error;
use crate::error::remedy;
use crate::http::{Body, Endpoint, Endpoints, Meaning};

/// The keys of a request.
pub(super) const KEYS: &[&str] =
    &["request", "headers", "json", "form", "body", "value", "ok", "failed", "unknown"];

/// The field by which each of the user's own requests knows its number.
const NUMBER: &str = "number";

/// The names that a URL may have, each with the hosts for which it stands.
pub(super) type Hosts = BTreeMap<String, Vec<String>>;

/// Reads requests.
#[derive(Clone, Copy)]
pub(super) struct Reader<'r, 'm> {
    /// The table with the shared `url` and `headers`.
    pub(super) clients: &'r Table<'m>,
    pub(super) hosts: &'r Hosts,
}

/// Adds the user's own requests for the endpoints that no `known` type has, and gives all of them a number.
pub(super) fn complete(
    listed: &mut Vec<serde_json::Value>,
    http: &Value,
    known: &[String],
) -> Result<(), Error> {
    let own = http.entries()?.into_iter().filter(|(kind, _)| known.iter().all(|it| it != kind));
    listed.extend(own.map(|(kind, _)| json!({ "type": kind })));
    for request in listed.iter_mut().filter(|request| request.get(NUMBER).is_none()) {
        request[NUMBER] = "{number}".into();
    }
    Ok(())
}

impl Reader<'_, '_> {
    /// Reads the table `http`. It needs an endpoint for each of these requests.
    pub(super) fn endpoints(
        self,
        http: &Value,
        requests: &[serde_json::Value],
    ) -> Result<Endpoints, Error> {
        let mut endpoints = BTreeMap::new();
        let mut kinds = requests.iter().filter_map(|request| request["type"].as_str());
        if let Some(kind) = kinds.find(|kind| http.entry(kind).is_none()) {
            return Err(http.error(format!(
                "the clients also get `{kind}`; add http.{kind}{}",
                http.spell(" = \"METHOD /path\"")
            )));
        }
        for (kind, value) in http.entries()? {
            let endpoint = self.endpoint(&value, &[KEYS, &["retries", "declined"]].concat())?;
            for request in requests.iter().filter(|request| request["type"] == kind) {
                endpoint.request(0, request).map_err(|problem| value.error(problem))?;
            }
            endpoints.insert(kind.to_owned(), endpoint);
        }
        Ok(endpoints.into())
    }

    /// Reads `"METHOD URL"`, or a table with these keys.
    pub(super) fn endpoint(self, value: &Value, keys: &[&str]) -> Result<Endpoint, Error> {
        if !value.is_table() {
            return self.plain(value);
        }
        let table = value.table(keys)?;
        let mut endpoint = self.plain(table.require("request", "request = \"POST /orders\"")?)?;
        endpoint.headers.extend(headers(&table)?);
        endpoint.value = table.read("value", path)?.unwrap_or_default();
        endpoint.retries = table.read("retries", |it| it.number(0..=100))?.unwrap_or(0);
        endpoint.body = body(&table)?;
        for (key, meaning) in [
            ("ok", Meaning::Ok),
            ("failed", Meaning::Failed),
            ("declined", Meaning::Declined),
            ("unknown", Meaning::Unknown),
        ] {
            for status in table.items(key) {
                if endpoint.statuses.insert(status.number(200..=599)? as u16, meaning).is_some() {
                    return Err(status.error("this status is listed twice; give it one meaning"));
                }
            }
        }
        endpoint.lists_declined = table.get("declined").is_some();
        Ok(endpoint)
    }

    fn plain(self, line: &Value) -> Result<Endpoint, Error> {
        let parts = line.string()?.trim().split_once(' ');
        let (method, target) = parts
            .filter(|(method, _)| method.chars().all(|letter| letter.is_ascii_uppercase()))
            .ok_or_else(|| line.error("write a method and a path, such as \"GET /orders\""))?;
        let (place, text) = match (target.trim_start(), self.clients.get("url")) {
            (whole, _) if whole.contains("://") && !whole.starts_with('/') => {
                (line, whole.to_owned())
            }
            (path, Some(base)) => (
                base,
                format!(
                    "{}/{}",
                    base.string()?.trim_end_matches('/'),
                    path.trim_start_matches('/')
                ),
            ),
            (_, None) => {
                return Err(line
                    .error_with("names no server; add", "url = \"http://web:8000\" to [clients]"));
            }
        };
        self.at(method, place, &text)
    }

    /// A request without a body. `place` is the value that has its URL.
    pub(super) fn at(self, method: &str, place: &Value, url: &str) -> Result<Endpoint, Error> {
        let url = Url::parse(url).map_err(|problem| place.error(problem))?;
        let hosts = self.hosts.get(&url.host).cloned().ok_or_else(|| {
            let remedy = remedy(&url.host, &Vec::from_iter(self.hosts.keys().map(String::as_str)));
            place.error(format!("`{}` is no server of [nodes]; {remedy}", url.host))
        })?;
        if hosts.is_empty() {
            let host = &url.host;
            return Err(place.error(format!(
                "`{host}` is spare or may leave; name a server that is always a member"
            )));
        }
        let (method, headers) = (method.to_owned(), headers(self.clients)?);
        Ok(Endpoint {
            method,
            url,
            hosts,
            headers,
            body: None,
            value: String::new(),
            statuses: BTreeMap::new(),
            lists_declined: false,
            retries: 0,
        })
    }
}

/// A path in JSON. The spellings of JSONPath and jq mean the same: `$.items[*].id`, `.items[].id`.
pub(super) fn path(value: &Value) -> Result<String, Error> {
    let text = value.string()?.replace("[]", "[*]");
    let parts = text.split(['.', '[', ']']).filter(|part| !matches!(*part, "" | "$"));
    Ok(Vec::from_iter(parts).join("."))
}

pub(super) fn pairs(table: &Value) -> Result<Vec<(String, String)>, Error> {
    table
        .entries()?
        .into_iter()
        .map(|(name, value)| Ok((name.to_owned(), value.scalar()?)))
        .collect()
}

pub(super) fn body(table: &Table) -> Result<Option<Body>, Error> {
    match ["json", "form", "body"].map(|key| table.get(key)) {
        [None, None, None] => Ok(None),
        [Some(json), None, None] => Ok(Some(Body::Json(json.json()?))),
        [None, Some(form), None] => Ok(Some(Body::Form(pairs(form)?))),
        [None, None, Some(body)] if body.is_table() => {
            Err(body.error("is for text; call a table `json` or `form`"))
        }
        [None, None, Some(body)] => Ok(Some(Body::Text(body.string()?.to_owned()))),
        _ => {
            Err(table.whole.error("a request has one body; keep one of `json`, `form` and `body`"))
        }
    }
}

pub(super) fn headers(table: &Table) -> Result<Vec<(String, String)>, Error> {
    let Some(headers) = table.get("headers") else { return Ok(Vec::new()) };
    for (name, value) in headers.entries()? {
        if name.is_empty()
            || name.contains(|letter: char| !letter.is_ascii_graphic() || letter == ':')
        {
            return Err(value.error("this is no name of a header; write one such as Authorization"));
        }
        if ["content-length", "transfer-encoding"].contains(&&*name.to_lowercase()) {
            return Err(value.error("the client chooses the length of the body; remove it"));
        }
    }
    pairs(headers)
}
