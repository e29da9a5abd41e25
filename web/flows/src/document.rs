//! The values that an answer offers to later requests.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::html::Tag;
use crate::json::{self, Leaf};
use crate::words::{
    has_other_end, has_other_number, is_csrf_key, is_random_name, may_be_escaped, occurrences,
    shown,
};
use crate::{Headers, header, html, url};

/// A named value of a page: an input, an option or a meta tag.
pub(crate) struct Field {
    pub name: String,
    pub value: String,
    pub at: usize,
    pub element: Option<Range<usize>>,
    pub is_meta: bool,
    /// It is the option that a browser sends unless the user chooses another one.
    pub is_selected: bool,
}

pub(crate) struct Link {
    pub url: String,
    pub at: usize,
    pub element: Option<Range<usize>>,
}

/// An answer, parsed.
pub(crate) struct Document<'a> {
    pub headers: &'a Headers,
    pub text: &'a str,
    pub leaves: Vec<Leaf>,
    pub fields: Vec<Field>,
    pub links: Vec<Link>,
    /// It is a page, or JSON with parts of a page in its strings.
    pub has_markup: bool,
    /// Only the reading of a recording builds these two. Each later step asks them for its values.
    places: OnceCell<BTreeMap<String, Places>>,
    words: OnceCell<BTreeSet<&'a str>>,
}

/// The positions of the leaves, the fields and the links that have one value.
#[derive(Default)]
pub(crate) struct Places {
    pub leaves: Vec<usize>,
    pub fields: Vec<usize>,
    pub links: Vec<usize>,
    /// A link has it in its path, and not only in its query.
    pub is_segment: bool,
}

impl<'a> Document<'a> {
    /// A text whose structure does not matter.
    pub(crate) fn plain(headers: &'a Headers, text: &'a str) -> Self {
        let (leaves, fields, links, places, words) = Default::default();
        Self { headers, text, leaves, fields, links, has_markup: true, places, words }
    }

    pub(crate) fn of(headers: &'a Headers, text: &'a str) -> Self {
        let mut document = Self::plain(headers, text);
        let is_stream =
            header(headers, "content-type").is_some_and(stormglass_http::body::has_lines);
        match json::leaves(text) {
            Some(leaves) => document.read_json(leaves),
            None if is_stream => document.read_json(json::leaves_of_lines(text)),
            None => document.read_tags(&html::tags(text), None),
        }
        document
    }

    /// A message in plain text or HTML.
    pub(crate) fn of_mail(text: &'a str) -> Self {
        let link = |(at, _): (usize, &str)| {
            let url =
                text[at..].split(|it: char| it.is_whitespace() || "\"'<>)]".contains(it)).next()?;
            let url = url.trim_end_matches(['.', ',']).replace("&amp;", "&").replace("&#x3D;", "=");
            is_link(&url).then_some(Link { url, at, element: None })
        };
        Self {
            links: text.match_indices("http").filter_map(link).collect(),
            ..Self::plain(&[], text)
        }
    }

    /// The fields with a name. A random name stands for all such names, and a missing one may have an id, as `reply_7` has.
    pub(crate) fn fields_named(&self, name: &str) -> impl Iterator<Item = &Field> {
        let is_exact = self.fields.iter().any(|it| it.name == name);
        self.fields.iter().filter(move |it| match () {
            () if is_random_name(name) => is_random_name(&it.name),
            () if is_exact => it.name == name,
            () => has_other_number(&it.name, name) || has_other_end(&it.name, name),
        })
    }

    pub(crate) fn places_of(&self, value: &str) -> Option<&Places> {
        self.places.get_or_init(|| self.index()).get(value)
    }

    fn index(&self) -> BTreeMap<String, Places> {
        let mut all = BTreeMap::<String, Places>::new();
        for (nth, leaf) in self.leaves.iter().enumerate() {
            all.entry(leaf.value.clone()).or_default().leaves.push(nth);
        }
        for (nth, field) in self.fields.iter().enumerate() {
            all.entry(field.value.clone()).or_default().fields.push(nth);
        }
        for (nth, Link { url, .. }) in self.links.iter().enumerate() {
            let segments = url::segments(url).into_iter().map(|it| (it, true));
            for (value, is_segment) in segments.chain(url::parameters(url).map(|it| (it.1, false)))
            {
                let places = all.entry(value).or_default();
                places.is_segment |= is_segment;
                if places.links.last() != Some(&nth) {
                    places.links.push(nth);
                }
            }
        }
        all
    }

    /// Like [`occurrences`] in its text, but quick if the text lacks a word of the value.
    pub(crate) fn occurrences<'s>(&'s self, value: &'s str) -> impl Iterator<Item = usize> + 's {
        let is_separator = |it: char| !it.is_alphanumeric();
        let words = self.words.get_or_init(|| self.text.split(is_separator).collect());
        let may_occur = value.split(is_separator).all(|it| it.is_empty() || words.contains(it));
        may_occur.then(|| occurrences(self.text, value)).into_iter().flatten()
    }

    /// True if its text has a typed value, perhaps with escapes.
    pub(crate) fn shows(&self, typed: &str) -> bool {
        self.occurrences(typed).next().is_some()
            || may_be_escaped(typed) && shown(self.text, typed).next().is_some()
    }

    /// Where the answer sends the client.
    pub(crate) fn location(&self) -> Option<&'a str> {
        ["location", "hx-redirect", "content-location"]
            .iter()
            .find_map(|name| header(self.headers, name))
    }

    fn read_json(&mut self, leaves: Vec<Leaf>) {
        for leaf in leaves.iter().filter(|leaf| is_link(&leaf.value)) {
            let (url, element) = (leaf.value.clone(), leaf.element.clone());
            self.links.push(Link { url, at: leaf.span.start, element });
        }
        self.has_markup = leaves.is_empty();
        for leaf in
            leaves.iter().filter(|it| it.value.contains("</") || it.value.contains("<input"))
        {
            self.has_markup = true;
            self.read_tags(&tags_in_string(leaf, self.text), leaf.element.as_ref());
        }
        self.leaves = leaves;
    }

    fn read_tags(&mut self, tags: &[Tag], element: Option<&Range<usize>>) {
        let mut select = None;
        for tag in tags {
            if tag.name == "select" {
                select = tag.get("name");
            }
            let (at, is_meta) = (tag.at, tag.name == "meta");
            let name = match &*tag.name {
                "option" => select,
                // Only a script reads an input without a name.
                "input" => tag.get("name").or(tag.get("id").filter(|it| !is_csrf_key(it))),
                _ => tag.get("name"),
            };
            if let Some((name, value)) =
                name.zip(tag.get(if is_meta { "content" } else { "value" }))
            {
                let (name, value, element) = (name.into(), value.into(), element.cloned());
                let is_selected = tag.get("selected").is_some();
                self.fields.push(Field { name, value, at, element, is_meta, is_selected });
            }
            for (key, url) in &tag.attributes {
                if is_link(url) || ["href", "action"].contains(&&**key) {
                    self.links.push(Link { url: url.clone(), at, element: element.cloned() });
                }
            }
        }
    }
}

/// The tags in a string of JSON, with their places in the whole text.
fn tags_in_string(leaf: &Leaf, text: &str) -> Vec<Tag> {
    let spelled = text[leaf.span.clone()].to_ascii_lowercase();
    let opens = spelled.match_indices('<').chain(spelled.match_indices("\\u003c"));
    let outer = Vec::from_iter(BTreeSet::from_iter(opens.map(|it| leaf.span.start + it.0)));
    let inner = Vec::from_iter(leaf.value.match_indices('<').map(|it| it.0));
    let moved = |at| outer.get(inner.partition_point(|it| *it < at)).copied();
    let all = html::tags(&leaf.value).into_iter();
    all.map(|it| Tag { at: moved(it.at).unwrap_or(leaf.span.start), ..it }).collect()
}

/// The URLs in the headers of an answer. Scripts follow redirects under names of their own, such as `HX-Redirect`.
pub(crate) fn header_links(headers: &Headers) -> impl Iterator<Item = &str> {
    let links =
        headers.iter().filter(|(name, it)| is_link(it) || name.eq_ignore_ascii_case("location"));
    links.map(|(_, url)| url.as_str())
}

fn is_link(text: &str) -> bool {
    ["/", "http://", "https://"].iter().any(|start| text.starts_with(start))
}
