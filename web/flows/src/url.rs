//! The segments and routes of URLs, beside the general parts.

pub(crate) use stormglass_http::url::*;

use crate::words::is_id;

/// Stands for any id in a route.
pub(crate) const ID: &str = "{id}";

/// Splits a segment such as `notes.json` before its last dot.
pub(crate) fn split_extension(segment: &str) -> Option<(&str, &str)> {
    Some(segment.split_at(segment.rfind('.')?))
}

/// Splits a segment such as `7.json` into the id and the rest. Other segments stay whole.
pub(crate) fn split_id(segment: &str) -> (&str, &str) {
    let is_usual = |end: &str| end.len() <= 4 && end.bytes().all(|b| b.is_ascii_lowercase());
    let parts = split_extension(segment).filter(|(stem, end)| is_id(stem) && is_usual(&end[1..]));
    parts.unwrap_or((segment, ""))
}

/// The pairs of a query or a form, each with the separator after it. Some applications separate a query by semicolons.
pub(crate) fn pairs(text: &str, is_query: bool) -> impl Iterator<Item = (&str, &str)> {
    let has_semicolons =
        is_query && text.split('&').flat_map(|it| it.split(';').skip(1)).any(|it| it.contains('='));
    let separators: &[char] = if has_semicolons { &['&', ';'] } else { &['&'] };
    text.split_inclusive(separators)
        .map(move |it| it.split_at(it.trim_end_matches(separators).len()))
}

/// The decoded parameters of a URL.
pub(crate) fn parameters(url: &str) -> impl Iterator<Item = (String, String)> {
    pairs(split_query(split_origin(url).1).1, true).flat_map(|it| fields(it.0))
}

/// The beginning of a query if it continues the path, as in `index.php?/posts/7`.
pub(crate) fn path_in_query(query: &str) -> &str {
    let first = query.split(['&', ';']).next();
    first.filter(|it| it.contains('/') && !it.contains('=')).unwrap_or_default()
}

/// The decoded segments of a URL's path, and of the [path in its query](path_in_query).
pub(crate) fn segments(url: &str) -> Vec<String> {
    let (path, query) = split_query(split_origin(url).1);
    let segments = path.split('/').chain(path_in_query(query).split('/'));
    let segments = segments.filter(|segment| !segment.is_empty());
    segments.map(|segment| decode(split_id(segment).0)).collect()
}

/// The path of a URL with `{id}` in place of its ids.
pub(crate) fn route(url: &str) -> String {
    let masked = |segment| match split_id(segment) {
        (stem, extension) if is_id(stem) => format!("{ID}{extension}"),
        _ => segment.to_owned(),
    };
    match path(url) {
        "" => "/".to_owned(),
        path => path.split('/').map(masked).collect::<Vec<_>>().join("/"),
    }
}
