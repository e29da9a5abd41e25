//! The parts of an answer by which an application may report an error under a status of success.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use stormglass_machine::internal::{Numbers, without_numbers};

use crate::document::header_links;
use crate::{Headers, header, html, url};

/// The CSS classes of a page, the parameters of a redirect, and the top-level keys and flags of JSON or of the result
/// of a server action.
///
/// A mark that no fault-free answer has, such as the class of a red banner, may tell the user of a failure.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Marks(BTreeSet<String>);

fn keys(object: &Map<String, Value>) -> impl Iterator<Item = String> {
    object.iter().filter_map(|(key, it)| match it {
        Value::Null => None,
        Value::Array(list) if list.is_empty() => None,
        Value::Bool(flag) => Some(format!("{key}: {flag}")),
        _ => Some(format!("{key}:")),
    })
}

fn result_of_action(headers: &Headers, body: &[u8]) -> Option<Map<String, Value>> {
    header(headers, "content-type").filter(|it| it.starts_with("text/x-component"))?;
    crate::protocol::result_of_action(&String::from_utf8_lossy(body))?.as_object().cloned()
}

impl Marks {
    /// The body is not compressed.
    pub fn of(headers: &Headers, body: &[u8]) -> Self {
        let parameters = header_links(headers).flat_map(|it| url::split_query(it).1.split('&'));
        // `?/posts/7` and `?Roses7` name an item, and no parameter.
        let is_item = |it: &str| {
            !it.contains('=') && it.contains(|it: char| it == '/' || it.is_ascii_digit())
        };
        let names = parameters
            .filter(|it| !is_item(it))
            .filter_map(|it| it.split('=').next())
            .filter(|it| !it.is_empty());
        let mut marks = BTreeSet::from_iter(names.map(|name| format!("?{name}")));
        match serde_json::from_slice(body) {
            Ok(Value::Object(all)) => marks.extend(keys(&all)),
            Err(_) if let Some(result) = result_of_action(headers, body) => {
                marks.extend(keys(&result))
            }
            Err(_) if !body.is_empty() => {
                let text = String::from_utf8_lossy(body);
                let tags = html::tags(&text);
                let classes = tags.iter().filter_map(|tag| tag.get("class"));
                marks.extend(classes.flat_map(str::split_whitespace).map(|it| format!(".{it}")));
                marks.insert(if tags.is_empty() { "text" } else { "markup" }.to_owned());
            }
            _ => {}
        }
        // The class `row-17` is no news after `row-16`.
        Self(marks.iter().map(|it| without_numbers(it.as_bytes(), Numbers::Digits)).collect())
    }

    /// Adds the marks of another answer.
    pub fn add(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// Whether it has a mark that the usual ones lack.
    pub fn exceed(&self, usual: &Self) -> bool {
        !self.0.is_subset(&usual.0)
    }

    /// The marks that another answer lacks, spelled as `.class`, `?parameter`, `key:` or `flag: true`.
    pub(crate) fn without<'m>(&'m self, other: &'m Self) -> impl Iterator<Item = &'m str> {
        self.0.difference(&other.0).map(String::as_str)
    }

    /// Whether the answer is a page, which may show a message about an earlier request.
    pub fn is_page(&self) -> bool {
        self.0.contains("markup")
    }
}
