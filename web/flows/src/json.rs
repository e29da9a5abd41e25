//! The scalar values of a JSON text with their places, so that a request keeps its order and spacing.

use std::ops::Range;

use crate::url;
use crate::words::is_id;

/// Stands for any index of a list, and for any key that is an id.
pub(crate) const ANY: &str = "*";

/// The name of a value stands at most so many leaves before or after it.
const MOST_SIBLINGS: usize = 8;

pub(crate) struct Leaf {
    /// The keys that lead to the value, with [`ANY`].
    pub path: Vec<String>,
    /// A string without its quotes and escapes, or the text of another scalar.
    pub value: String,
    pub is_string: bool,
    pub span: Range<usize>,
    /// The innermost element of a list that holds the value.
    pub element: Option<Range<usize>>,
}

impl Leaf {
    /// The innermost key.
    pub(crate) fn key(&self) -> &str {
        self.path.iter().rfind(|key| *key != ANY).map_or("", String::as_str)
    }

    /// The two innermost keys. The parent tells what the id in `{"project": {"id": 7}}` is of.
    pub(crate) fn long_key(&self) -> String {
        let keys = Vec::from_iter(self.path.iter().filter(|key| *key != ANY).map(String::as_str));
        keys[keys.len().saturating_sub(2)..].join(".")
    }
}

/// A path as a user writes it. The dots inside a key are encoded.
pub(crate) fn join_path(keys: &[String]) -> String {
    Vec::from_iter(keys.iter().map(|it| it.replace('%', "%25").replace('.', "%2E"))).join(".")
}

/// The keys of a [written path](join_path).
pub(crate) fn split_path(path: &str) -> Vec<String> {
    path.split('.').map(url::decode).collect()
}

/// Returns `None` unless the text is a JSON object or list.
pub(crate) fn leaves(text: &str) -> Option<Vec<Leaf>> {
    // The parser also bounds the depth.
    let parsed: serde_json::Value = serde_json::from_str(text).ok()?;
    (parsed.is_object() || parsed.is_array()).then(|| {
        let mut scanner = Scanner { text, at: 0, path: Vec::new(), leaves: Vec::new() };
        scanner.value();
        scanner.leaves
    })
}

/// The name of a leaf that is the value in an object such as `{"name": "password", "value": "x"}`.
pub(crate) fn label(leaves: &[Leaf], nth: usize) -> Option<&str> {
    let leaf = Some(&leaves[nth]).filter(|it| it.key() == "value")?;
    let parent = &leaf.path[..leaf.path.len() - 1];
    let is_sibling = |it: &&Leaf| it.element == leaf.element && it.path.starts_with(parent);
    let (before, after) = (leaves[..nth].iter().rev(), leaves[nth + 1..].iter());
    let mut siblings = (before.take(MOST_SIBLINGS).take_while(is_sibling))
        .chain(after.take(MOST_SIBLINGS).take_while(is_sibling));
    siblings.find(|it| ["name", "key"].contains(&it.key())).map(|it| &*it.value)
}

/// The leaves of all lines and events of a stream.
pub(crate) fn leaves_of_lines(text: &str) -> Vec<Leaf> {
    let (mut all, mut end) = (Vec::new(), 0);
    for line in text.split_inclusive('\n') {
        end += line.len();
        let json = line.strip_prefix("data:").unwrap_or(line).trim_start_matches('\u{1e}');
        let moved = |it: Range<usize>| it.start + end - json.len()..it.end + end - json.len();
        let own = leaves(json).into_iter().flatten();
        all.extend(own.map(|it| Leaf {
            span: moved(it.span),
            element: it.element.map(moved),
            ..it
        }));
    }
    all
}

/// Walks through valid JSON.
struct Scanner<'a> {
    text: &'a str,
    at: usize,
    path: Vec<String>,
    leaves: Vec<Leaf>,
}

impl Scanner<'_> {
    /// Skips separators, and returns the first byte of the next token.
    fn peek(&mut self) -> u8 {
        let bytes = self.text.as_bytes();
        while matches!(bytes[self.at], b' ' | b'\t' | b'\r' | b'\n' | b',' | b':') {
            self.at += 1;
        }
        bytes[self.at]
    }

    fn string(&mut self) -> String {
        let (bytes, start) = (self.text.as_bytes(), self.at);
        self.at += 1;
        while bytes[self.at] != b'"' {
            self.at += if bytes[self.at] == b'\\' { 2 } else { 1 };
        }
        self.at += 1;
        serde_json::from_str(&self.text[start..self.at]).unwrap_or_default()
    }

    fn value(&mut self) {
        let first = self.peek();
        let start = self.at;
        let value = match first {
            b'{' | b'[' => return self.members(first == b'{'),
            b'"' => self.string(),
            _ => {
                let rest = &self.text[start..];
                self.at += rest.find([',', ']', '}', ' ', '\t', '\r', '\n']).unwrap_or(rest.len());
                self.text[start..self.at].to_owned()
            }
        };
        let (path, span) = (self.path.clone(), start..self.at);
        self.leaves.push(Leaf { path, value, is_string: first == b'"', span, element: None });
    }

    fn members(&mut self, has_keys: bool) {
        self.at += 1;
        while !matches!(self.peek(), b'}' | b']') {
            let (start, first_leaf) = (self.at, self.leaves.len());
            let key = has_keys.then(|| self.string()).filter(|key| !is_id_as_key(key));
            let is_element = key.is_none();
            self.path.push(key.unwrap_or_else(|| ANY.to_owned()));
            self.value();
            self.path.pop();
            if is_element {
                for leaf in &mut self.leaves[first_leaf..] {
                    leaf.element.get_or_insert(start..self.at);
                }
            }
        }
        self.at += 1;
    }
}

/// Whether a key of an object is data. Names such as `address1` and `lastSeenAtUtc` are not.
pub(crate) fn is_id_as_key(key: &str) -> bool {
    is_id(key) && key.bytes().filter(u8::is_ascii_digit).count() >= key.len().min(4)
}
