//! The tags of an HTML page with their attributes.

pub(crate) struct Tag<'a> {
    pub name: &'a str,
    pub at: usize,
    pub attributes: Vec<(&'a str, String)>,
}

impl Tag<'_> {
    pub(crate) fn is(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let found = self.attributes.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str())
    }
}

fn split_where(text: &str, ends: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(ends).unwrap_or(text.len()))
}

/// The opening tags, also those in scripts and comments, where templates keep their forms.
pub(crate) fn tags(page: &str) -> Vec<Tag<'_>> {
    let mut tags = Vec::new();
    let mut rest = page;
    while let Some((_, after)) = rest.split_once('<') {
        let at = page.len() - after.len();
        let name;
        (name, rest) = split_where(after, |c| !c.is_ascii_alphanumeric() && c != '-');
        if name.is_empty() {
            continue;
        }
        let mut attributes = Vec::new();
        loop {
            rest = rest.trim_start_matches(|c: char| c.is_whitespace() || c == '/');
            if rest.is_empty() || rest.starts_with(['>', '<']) {
                break;
            }
            let key;
            (key, rest) = split_where(rest, |c| c.is_whitespace() || "=<>".contains(c));
            let Some(after) = rest.trim_start().strip_prefix('=').map(str::trim_start) else {
                continue;
            };
            let value;
            (value, rest) = match after.chars().next() {
                Some(quote @ ('"' | '\'')) => after[1..].split_once(quote).unwrap_or(("", "")),
                _ => split_where(after, |c| c.is_whitespace() || c == '>'),
            };
            attributes.push((key, unescape(value)));
        }
        tags.push(Tag { name, at, attributes });
    }
    tags
}

/// The texts between the tags of a page, without scripts and styles.
pub(crate) fn texts(page: &str) -> impl Iterator<Item = String> {
    let mut is_code = false;
    page.split('<').skip(1).filter_map(move |piece| {
        let name = piece.trim_start_matches('/');
        if name.starts_with("script") || name.starts_with("style") {
            is_code = name == piece;
        }
        let words = Vec::from_iter(piece.split_once('>')?.1.split_whitespace());
        (!is_code && !words.is_empty()).then(|| unescape(&words.join(" ")))
    })
}

fn unescape(text: &str) -> String {
    let mut pieces = text.split('&');
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (c, rest) = piece
            .split_once(';')
            .and_then(|(name, rest)| Some((entity(name)?, rest)))
            .unwrap_or(('&', piece));
        plain.push(c);
        plain.push_str(rest);
    }
    plain
}

fn entity(name: &str) -> Option<char> {
    match name {
        "amp" => Some('&'),
        "lt" => Some('<'),
        "gt" => Some('>'),
        "quot" => Some('"'),
        "apos" => Some('\''),
        _ => char::from_u32(match name.strip_prefix("#x") {
            Some(hex) => u32::from_str_radix(hex, 16).ok()?,
            None => name.strip_prefix('#')?.parse().ok()?,
        }),
    }
}
