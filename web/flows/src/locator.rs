//! Describes the place of a value in an answer, so that another answer yields its counterpart.

use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::document::{Document, Field, Places, header_links};
use crate::json::{ANY, is_id_as_key};
use crate::words::{
    SHORTEST_INNER, has_other_end, has_other_number, is_distinctive, is_id, is_number, is_uuid,
    letters, noun,
};
use crate::{header, scripts, url};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Locator {
    /// The values at a path of JSON, in which lists have no index.
    Json(Vec<String>),
    /// The path of a written placeholder, or else the name of a header or field.
    Written(String),
    Header(String),
    Field(String),
    /// A segment of the links with this route, in which `None` is any segment.
    Segment {
        in_location: bool,
        route: Vec<Option<String>>,
        index: usize,
    },
    /// A parameter in the queries of links.
    Parameter {
        in_location: bool,
        name: String,
    },
    /// The text after `before`, up to the first character that no token has.
    Text {
        before: String,
        end: Option<char>,
    },
    /// The whole links that contain this text.
    Link(String),
    /// The numbers with so many digits that stand by themselves.
    Code(usize),
    /// The id that a script has for this name.
    Named(String),
}

/// A value that a locator has found.
#[derive(Clone, Debug, Default)]
pub(crate) struct Found {
    pub value: String,
    /// Whether the value is JSON other than a string.
    pub is_bare: bool,
    /// See [`Field::is_selected`].
    pub is_selected: bool,
    pub at: usize,
    pub element: Option<Range<usize>>,
}

impl Found {
    pub(crate) fn text(value: &str, at: usize) -> Self {
        Self { value: value.to_owned(), at, ..Self::default() }
    }

    fn of_field(field: &Field) -> Self {
        Self {
            element: field.element.clone(),
            is_selected: field.is_selected,
            ..Self::text(&field.value, field.at)
        }
    }
}

/// A place at which a recorded answer holds a value.
pub(crate) struct Offer {
    pub locator: Locator,
    /// The name of the value, if it has one.
    pub key: String,
    /// The kinds of object to which the value may belong.
    pub nouns: Vec<String>,
}

impl Offer {
    /// Names a place in a text by the word before it, such as `data-task-id`.
    pub(crate) fn of_text(locator: Locator) -> Option<Self> {
        let Locator::Text { before, .. } = &locator else { return None };
        let mut words = before.rsplit(|it: char| !it.is_alphabetic() && !"-_".contains(it));
        let key = words.find(|it| !it.is_empty()).or(before.is_empty().then_some("id"))?.to_owned();
        Some(Offer { nouns: Vec::from_iter(noun(&key)), key, locator })
    }
}

fn links<'a>(document: &'a Document, in_location: bool) -> Vec<(&'a str, Found)> {
    if in_location {
        let place = document.location();
        let others = header_links(document.headers).filter(|it| Some(*it) != place);
        return place.into_iter().chain(others).map(|url| (url, Found::default())).collect();
    }
    let place = |at, element| Found { at, element, ..Found::default() };
    document.links.iter().map(|link| (&*link.url, place(link.at, link.element.clone()))).collect()
}

impl Locator {
    /// All values at this place that look like `recorded`.
    pub(crate) fn find(&self, document: &Document, recorded: &str) -> Vec<Found> {
        let mut found = self.find_any(document);
        found.retain(|found| !(found.value.is_empty() || found.is_bare && found.value == "null"));
        if matches!(self, Self::Segment { .. } | Self::Text { .. }) && !recorded.is_empty() {
            // The counterpart of `reply_7` is `reply_8`.
            let is_numbered = |it: &Found| has_other_number(&it.value, recorded);
            let has_stem = |it: &Found| has_other_end(&it.value, recorded);
            if recorded.contains(['_', '-', '[']) && found.iter().any(is_numbered) {
                found.retain(is_numbered);
            } else if matches!(self, Self::Text { .. }) && found.iter().any(has_stem) {
                found.retain(has_stem);
            }
            // `/items/new` is no counterpart of `/items/7`.
            let look = |text| (is_number(text), is_uuid(text));
            let mut alike = found.clone();
            // A random token may lack letters.
            let has_length = |text: &str| {
                text.len() == recorded.len() && is_distinctive(text) && is_distinctive(recorded)
            };
            alike.retain(|it| {
                (is_number(&it.value), is_uuid(&it.value)) == look(recorded)
                    || has_length(&it.value)
            });
            if !alike.is_empty() || look(recorded) != (false, false) && found.len() > 1 {
                return alike;
            }
            found.retain(|found| is_id(&found.value) || !is_id(recorded));
        }
        found
    }

    fn find_any(&self, document: &Document) -> Vec<Found> {
        match self {
            Self::Json(path) => (document.leaves.iter().filter(|leaf| leaf.path == *path))
                .map(|leaf| Found {
                    value: leaf.value.clone(),
                    is_bare: !leaf.is_string,
                    is_selected: false,
                    at: leaf.span.start,
                    element: leaf.element.clone(),
                })
                .collect(),
            Self::Written(path) => at_path(document.text, path.split('.')).map_or_else(
                || {
                    let fields = document.fields.iter().filter(|it| it.name == *path);
                    let headers = Self::Header(path.clone()).find_any(document);
                    fields.map(Found::of_field).chain(headers).collect()
                },
                |found| vec![found],
            ),
            Self::Header(name) => Vec::from_iter(
                header(document.headers, name).map(|value| Found::text(without_scheme(value), 0)),
            ),
            Self::Field(name) => document.fields_named(name).map(Found::of_field).collect(),
            Self::Segment { in_location, index, .. } => (links(document, *in_location).into_iter())
                .filter(|(link, _)| self.fits_route(link))
                .filter_map(|(link, place)| {
                    Some(Found { value: url::segments(link).into_iter().nth(*index)?, ..place })
                })
                .collect(),
            Self::Parameter { in_location, name } => (links(document, *in_location).into_iter())
                .filter_map(|(link, place)| {
                    let (_, value) = url::parameters(link).find(|(key, _)| key == name)?;
                    Some(Found { value, ..place })
                })
                .collect(),
            Self::Text { before, end } => tokens_after(document.text, before, *end),
            Self::Link(part) => {
                (links(document, false).into_iter().filter(|it| it.0.contains(part)))
                    .map(|(link, place)| Found { value: link.to_owned(), ..place })
                    .collect()
            }
            Self::Code(length) => {
                (document.text.split(|it: char| it.is_whitespace() || "<>".contains(it)))
                    .map(|it| it.trim_matches(['.', ',', '!', '*', '"', '(', ')']))
                    .filter(|it| it.len() == *length && is_number(it))
                    .map(|it| Found::text(it, 0))
                    .collect()
            }
            Self::Named(name) => (scripts::named_ids(document.text).filter(|it| it.1 == name))
                .map(|it| Found::text(it.0, 0))
                .collect(),
        }
    }

    /// True if it is a segment of the links that have the route of this one.
    pub(crate) fn fits_route(&self, link: &str) -> bool {
        let Self::Segment { route, .. } = self else { return false };
        let segments = url::segments(link);
        segments.len() == route.len()
            && route.iter().zip(&segments).all(|(own, it)| own.as_ref().is_none_or(|own| own == it))
    }

    /// Names the value for a message.
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Json(path) => format!("`{}`", path.join(".")),
            Self::Written(path) => format!("`{path}`"),
            Self::Header(name) => format!("the header `{name}`"),
            Self::Field(name) => format!("the field `{name}`"),
            Self::Segment { route, .. } => {
                let route: Vec<_> = route.iter().map(|s| s.as_deref().unwrap_or("{id}")).collect();
                format!("the link to /{}", route.join("/"))
            }
            Self::Parameter { name, .. } => format!("a link with the parameter `{name}`"),
            Self::Text { before, .. } => format!("the value after `{}`", before.trim()),
            Self::Link(part) => format!("a link with `{part}`"),
            Self::Code(length) => format!("a code of {length} digits"),
            Self::Named(name) => format!("the id of `{name}`"),
        }
    }
}

fn tokens_after(text: &str, before: &str, end: Option<char>) -> Vec<Found> {
    let starts: Vec<usize> = match before {
        "" => vec![0],
        _ => text.match_indices(before).map(|(at, _)| at + before.len()).collect(),
    };
    let ends = |c: char| Some(c) == end || c.is_whitespace() || "\"'<>".contains(c);
    let token = |at: usize| {
        let raw = text[at..].split(ends).next().unwrap_or_default();
        // Inside a string of JSON, the closing quote is escaped.
        let raw = raw.strip_suffix('\\').unwrap_or(raw);
        let unescaped =
            raw.contains('\\').then(|| serde_json::from_str::<String>(&format!("\"{raw}\"")).ok());
        Found::text(unescaped.flatten().as_deref().unwrap_or(raw), at)
    };
    starts.into_iter().map(token).collect()
}

/// The value at a path of JSON, in which lists have an index.
pub(crate) fn at_path<'k>(text: &str, mut keys: impl Iterator<Item = &'k str>) -> Option<Found> {
    let root: serde_json::Value = serde_json::from_str(text).ok()?;
    let value = keys.try_fold(&root, |value, key| match value.as_array() {
        Some(list) => list.get(key.parse::<usize>().ok()?),
        None => value.get(key),
    })?;
    Some(match value.as_str() {
        Some(text) => Found::text(text, 0),
        None => Found { value: value.to_string(), is_bare: true, ..Found::default() },
    })
}

fn without_scheme(value: &str) -> &str {
    value.strip_prefix("Bearer ").unwrap_or(value)
}

/// The places of `value` in a recorded answer, the most dependable first.
///
/// `subject` is the noun of the request's path. `varies` tells the segments of links that differ between replays.
pub(crate) fn offers(
    document: &Document,
    value: &str,
    subject: &dyn Fn() -> Option<String>,
    varies: &dyn Fn(&str) -> bool,
) -> Vec<Offer> {
    let nowhere = Places::default();
    let places = document.places_of(value).unwrap_or(&nowhere);
    let mut offers = link_offers(links(document, true).iter().map(|it| it.0), true, value, varies);
    let mut paths = BTreeSet::new();
    let leaves = places.leaves.iter().map(|nth| &document.leaves[*nth]);
    let mut leaves = Vec::from_iter(leaves.filter(|leaf| paths.insert(&leaf.path)));
    leaves.sort_by_key(|leaf| (leaf.element.is_some(), leaf.path.len()));
    for leaf in leaves {
        // In `{"data": {"id": 7}}` only the request's path says what the id is of.
        let wrappers = [ANY, "data", "result", "results", "items", "node", "edges", "attributes"];
        let mut keys = leaf.path.iter().rev().filter(|key| !wrappers.contains(&key.as_str()));
        let owner = keys.find_map(|key| noun(key)).or_else(subject);
        let mut nouns = Vec::from_iter(owner);
        nouns.extend(leaf.path.iter().any(|key| key == "items").then(|| "item".to_owned()));
        offers.push(Offer {
            locator: Locator::Json(leaf.path.clone()),
            key: leaf.key().into(),
            nouns,
        });
    }
    for field in places.fields.iter().map(|nth| &document.fields[*nth]) {
        let (key, nouns) = (field.name.clone(), Vec::from_iter(noun(&field.name)));
        offers.push(Offer { locator: Locator::Field(key.clone()), key, nouns });
    }
    offers.extend(link_offers(
        places.links.iter().map(|nth| &*document.links[*nth].url),
        false,
        value,
        varies,
    ));
    for (name, _) in document.headers.iter().filter(|(_, given)| without_scheme(given) == value) {
        offers.push(Offer {
            locator: Locator::Header(name.clone()),
            key: name.clone(),
            nouns: vec![],
        });
    }
    offers
}

fn link_offers<'l>(
    links: impl Iterator<Item = &'l str>,
    in_location: bool,
    value: &str,
    varies: &dyn Fn(&str) -> bool,
) -> Vec<Offer> {
    let mut offers = Vec::new();
    for link in links {
        if !link.contains(value) && !link.contains(['%', '+']) {
            continue;
        }
        let segments = url::segments(link);
        for index in (0..segments.len()).filter(|&i| segments[i] == value && varies(value)) {
            let route: Vec<_> = segments.iter().map(|s| (!varies(s)).then(|| s.clone())).collect();
            let nouns =
                Vec::from_iter(route[..index].iter().flatten().last().and_then(|s| noun(s)));
            let locator = Locator::Segment { in_location, route, index };
            offers.push(Offer { locator, key: "id".into(), nouns });
        }
        for (name, _) in url::parameters(link).filter(|(_, given)| given == value) {
            // `tickets.php?id=7` is about a ticket.
            let of_script = || noun(segments.last()?.split('.').next()?);
            let (key, nouns) = (name.clone(), Vec::from_iter(noun(&name).or_else(of_script)));
            offers.push(Offer { locator: Locator::Parameter { in_location, name }, key, nouns });
        }
    }
    offers
}

/// The start of the part of a text that follows the last typed value in it, but at least `start`.
fn after_typed(text: &str, start: usize, typed: &[String]) -> usize {
    const LONGEST: usize = 200;
    let ends_word = |at: &usize| {
        text[..*at].ends_with(char::is_alphanumeric)
            && !text[*at..].starts_with(char::is_alphanumeric)
    };
    let ends_typed = |at: &usize| {
        let before = letters(&text[text.floor_char_boundary(at.saturating_sub(LONGEST))..*at]);
        typed.iter().any(|it| it.len() >= SHORTEST_INNER && before.ends_with(&letters(it)))
    };
    let mut ends = (start..text.len()).filter(|it| text.is_char_boundary(*it)).filter(ends_word);
    ends.rfind(ends_typed).unwrap_or(start)
}

/// Locates a token by the text before it, as in a script or a plain answer. The `typed` values differ between replays.
pub(crate) fn in_text(
    document: &Document,
    value: &str,
    typed: &[String],
) -> impl Iterator<Item = Locator> {
    // PHP escapes each slash in a script.
    let (text, mut spellings) = (document.text, vec![value.to_owned(), value.replace('/', "\\/")]);
    spellings.dedup();
    let places =
        spellings.iter().flat_map(|it| document.occurrences(it).map(|at| (at, at + it.len())));
    // A key of JSON is no token, unless it is data.
    let places = places.filter(|(_, end)| !text[*end..].starts_with("\":") || is_id_as_key(value));
    Vec::from_iter(places.take(8)).into_iter().filter_map(move |(at, end)| {
        // Digits belong to other ids or to times, which differ between replays.
        let stable = text[..at].chars().rev().take(24).take_while(|c| !c.is_ascii_digit());
        let before = &text[at - stable.map(char::len_utf8).sum::<usize>()..at];
        let before = match before.len() < at {
            true => before.trim_start_matches(char::is_alphanumeric),
            false => before,
        };
        let before = before.rfind('<').map_or(before, |tag| &before[tag..]);
        let before = text[after_typed(&text[..at], at - before.len(), typed)..at].to_owned();
        let locator = Locator::Text { before, end: text[end..].chars().next() };
        locator.find(document, value).iter().any(|found| found.value == value).then_some(locator)
    })
}
