//! The cookies of one replay.

use std::collections::BTreeMap;

use cookie::Cookie;

use crate::{Headers, header, url};

/// Values by name and path.
///
/// `Domain` and `Secure` are ignored, since a replay reaches one application under another name and without TLS.
#[derive(Clone, Debug, Default)]
pub(crate) struct Jar(BTreeMap<(String, String), String>);

impl Jar {
    /// Stores and removes cookies as the answer to a request for `target` says.
    pub(crate) fn update(&mut self, target: &str, headers: &Headers) {
        // Without a clock, the answer's own date tells what has expired.
        let now = header(headers, "date").and_then(|date| {
            Cookie::parse(format!("date=; Expires={date}")).ok()?.expires_datetime()
        });
        let set = headers.iter().filter(|(name, _)| name.eq_ignore_ascii_case("set-cookie"));
        // Firefox joins the headers with line breaks.
        for cookie in set.flat_map(|(_, value)| value.lines()).flat_map(Cookie::parse) {
            let directory = url::path(target).rsplit_once('/').map_or("", |(start, _)| start);
            let path = cookie.path().filter(|path| path.starts_with('/')).unwrap_or(directory);
            let key = (cookie.name().to_owned(), path.trim_end_matches('/').to_owned());
            let has_expired = match (cookie.max_age(), cookie.expires_datetime()) {
                (Some(age), _) => !age.is_positive(),
                (None, Some(end)) => now.map_or(end.year() <= 1970, |now| end <= now),
                (None, None) => false,
            };
            if has_expired {
                self.0.remove(&key);
            } else {
                self.0.insert(key, cookie.value().to_owned());
            }
        }
    }

    /// All names and values.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|((name, _), value)| (name.as_str(), value.as_str()))
    }

    /// The names and values that a request for `target` carries, those of longer paths first.
    pub(crate) fn sent_to(&self, target: &str) -> Vec<(&str, &str)> {
        let covers = |path: &str| {
            let rest = url::path(target).strip_prefix(path);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let mut sent: Vec<_> = self.0.iter().filter(|((_, path), _)| covers(path)).collect();
        sent.sort_by_key(|((_, path), _)| std::cmp::Reverse(path.len()));
        sent.into_iter().map(|((name, _), value)| (name.as_str(), value.as_str())).collect()
    }
}

/// The names and values in the `Cookie` headers of a request.
pub(crate) fn sent(headers: &Headers) -> impl Iterator<Item = (&str, &str)> {
    (headers.iter().filter(|(name, _)| name.eq_ignore_ascii_case("cookie")))
        .flat_map(|(_, value)| value.split(';'))
        .filter_map(|pair| pair.trim().split_once('='))
}
