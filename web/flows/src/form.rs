//! The form of an answer: what stays the same when its values change.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::expected::compare_redirects;
use crate::json::is_id_as_key;
use crate::words::is_id;
use crate::{Headers, header, url};

/// The status, the kind of content, the keys and types of JSON, and the route of a redirect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Form {
    status: u16,
    /// The media type, or `None` if the body is empty.
    content: Option<String>,
    json: Option<Shape>,
    redirect: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Shape {
    Null,
    Scalar(String),
    /// The distinct shapes of the elements.
    List(Vec<Shape>),
    Object(BTreeMap<String, Shape>),
}

impl Form {
    /// The body is not compressed.
    pub fn of(status: u16, headers: &Headers, body: &[u8]) -> Self {
        let kind = header(headers, "content-type").and_then(|kind| kind.split(';').next());
        let kind = kind.unwrap_or("content").trim().to_ascii_lowercase();
        let redirect = header(headers, "location").filter(|_| (300..400).contains(&status));
        let json = serde_json::from_slice::<Value>(body).ok();
        let json = json.filter(|json| kind.contains("json") || json.is_object() || json.is_array());
        Self {
            status,
            json: json.as_ref().map(Shape::of),
            content: (!body.is_empty()).then_some(kind),
            redirect: redirect.map(|place| url::path(place).to_owned()),
        }
    }

    /// Describes the first part of the fault-free form that this one lacks. Lists may be empty, and values null.
    pub fn lacks(&self, fault_free: &Self) -> Option<String> {
        if self.status != fault_free.status {
            return Some(format!("status {} instead of {}", self.status, fault_free.status));
        }
        if let Some(expected) = &fault_free.redirect {
            let given = self.redirect.as_deref().unwrap_or("nowhere");
            // Fresh values keep their length, and a random id may lack digits.
            let fits = |old: &str, new: &str| old.len() == new.len() || is_id(old) && is_id(new);
            return compare_redirects(expected, given, fits).err().map(|it| it.to_string());
        }
        let expected = fault_free.content.as_ref()?;
        match (&self.content, &self.json, &fault_free.json) {
            (None, ..) => Some(format!("an empty body instead of {expected}")),
            (Some(given), ..) if given != expected => {
                Some(format!("{given} instead of {expected}"))
            }
            (_, None, Some(_)) => Some("a body that is not valid JSON".to_owned()),
            (_, Some(Shape::Null), Some(Shape::Object(_) | Shape::List(_))) => {
                Some("null instead of the whole answer".to_owned())
            }
            (_, Some(given), Some(expected)) => given.lacks(expected, ""),
            (_, _, None) => None,
        }
    }
}

impl Shape {
    fn of(value: &Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Bool(_) => Self::Scalar("a boolean".into()),
            Value::Number(_) => Self::Scalar("a number".into()),
            Value::String(_) => Self::Scalar("a string".into()),
            Value::Array(list) => {
                let shapes = BTreeSet::from_iter(list.iter().map(Self::of));
                Self::List(shapes.into_iter().filter(|shape| *shape != Self::Null).collect())
            }
            Value::Object(object) => Self::Object(
                (object.iter().filter(|(key, _)| !is_id_as_key(key)))
                    .map(|(key, value)| (key.clone(), Self::of(value)))
                    .collect(),
            ),
        }
    }

    fn name(&self) -> &str {
        match self {
            Self::Null => "null",
            Self::Scalar(name) => name,
            Self::List(_) => "a list",
            Self::Object(_) => "an object",
        }
    }

    fn lacks(&self, expected: &Self, path: &str) -> Option<String> {
        let below =
            |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
        match (self, expected) {
            (Self::Null, _) | (_, Self::Null) => None,
            // A list may mix kinds of elements, so one that fits is enough.
            (Self::List(given), Self::List(expected)) => {
                let pairs =
                    given.iter().flat_map(|given| expected.iter().map(move |it| (given, it)));
                let lacks: Option<Vec<_>> =
                    pairs.map(|(given, it)| given.lacks(it, &below("*"))).collect();
                lacks?.into_iter().next()
            }
            (Self::Object(given), Self::Object(expected)) => {
                expected.iter().find_map(|(key, expected)| match given.get(key) {
                    Some(given) => given.lacks(expected, &below(key)),
                    // Some encoders leave out nulls.
                    None if *expected == Self::Null => None,
                    None => Some(format!("JSON without `{}`", below(key))),
                })
            }
            _ if self == expected => None,
            _ if path.is_empty() => Some(format!("{} instead of {}", self.name(), expected.name())),
            _ => Some(format!("{} instead of {} at `{path}`", self.name(), expected.name())),
        }
    }
}
