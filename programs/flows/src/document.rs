//! The values that an answer offers to later requests.

use std::ops::Range;

use crate::json::{self, Leaf};
use crate::{Headers, header, html};

/// A named value of a page: an input, an option or a meta tag.
pub(crate) struct Field {
    pub name: String,
    pub value: String,
    pub at: usize,
    pub is_meta: bool,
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
}

impl<'a> Document<'a> {
    pub(crate) fn of(headers: &'a Headers, text: &'a str) -> Self {
        let (leaves, fields, links) = (Vec::new(), Vec::new(), Vec::new());
        let mut document = Self { headers, text, leaves, fields, links };
        match json::leaves(text) {
            Some(leaves) => document.read_json(leaves),
            None => document.read_page(),
        }
        document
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
        self.leaves = leaves;
    }

    fn read_page(&mut self) {
        let mut select = None;
        for tag in &html::tags(self.text) {
            if tag.is("select") {
                select = tag.get("name");
            }
            let (at, is_meta) = (tag.at, tag.is("meta"));
            let name = if tag.is("option") { select } else { tag.get("name") };
            if let Some((name, value)) =
                name.zip(tag.get(if is_meta { "content" } else { "value" }))
            {
                self.fields.push(Field { name: name.into(), value: value.into(), at, is_meta });
            }
            for (key, url) in &tag.attributes {
                if is_link(url) || ["href", "action"].contains(key) {
                    self.links.push(Link { url: url.clone(), at, element: None });
                }
            }
        }
    }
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
