//! The tags and the texts of an HTML page.

use html5gum::{DefaultEmitter, Token, Tokenizer};

/// An opening tag. Its names are in small letters.
pub(crate) struct Tag {
    pub name: String,
    pub at: usize,
    pub attributes: Vec<(String, String)>,
}

impl Tag {
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        crate::header(&self.attributes, name)
    }
}

fn tokens(page: &str, knows_scripts: bool) -> impl Iterator<Item = Token<usize>> {
    let mut emitter = DefaultEmitter::new_with_span();
    emitter.naively_switch_states(knows_scripts);
    Tokenizer::new_with_emitter(page, emitter).flatten()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The opening tags, also those in scripts and comments, where templates keep their forms.
pub(crate) fn tags(page: &str) -> Vec<Tag> {
    let tag = |token: Token<usize>, offset: usize| {
        let Token::StartTag(tag) = token else { return None };
        let mut attributes = Vec::from_iter(&tag.attributes);
        attributes.sort_by_key(|(_, value)| value.span.start);
        let attributes = attributes.iter().map(|(key, it)| (text(key), text(&it.value))).collect();
        let at = page.floor_char_boundary(offset + tag.span.start);
        Some(Tag { name: text(&tag.name), at, attributes })
    };
    let mut tags = Vec::new();
    for token in tokens(page, true) {
        let (Token::String(inner) | Token::Comment(inner)) = &token else {
            tags.extend(tag(token, 0));
            continue;
        };
        let start = inner.span.start + usize::from(matches!(token, Token::Comment(_)));
        if let Some(source) = page.get(start..inner.span.end).filter(|it| it.contains('<')) {
            tags.extend(tokens(source, false).filter_map(|it| tag(it, start)));
        }
    }
    tags
}

/// The names of the inputs for passwords.
pub(crate) fn password_inputs(page: &str) -> Vec<String> {
    let may_have = ["=\"password\"", "='password'", "=password"].iter().any(|it| page.contains(it));
    let inputs = tags(if may_have { page } else { "" }).into_iter();
    let inputs = inputs.filter(|it| it.name == "input" && it.get("type") == Some("password"));
    inputs.filter_map(|it| it.get("name").map(str::to_owned)).collect()
}

/// The title of a page.
pub(crate) fn title(page: &str) -> Option<String> {
    let (before, _) = page.split_once("</title>")?;
    texts(&before[before.rfind("<title")?..]).pop()
}

/// The texts between the tags of a page, without scripts and styles.
pub(crate) fn texts(page: &str) -> Vec<String> {
    let (mut texts, mut is_shown) = (Vec::new(), false);
    for token in tokens(page, true) {
        match token {
            Token::StartTag(tag) => is_shown = !matches!(&tag.name[..], b"script" | b"style"),
            Token::EndTag(_) => is_shown = true,
            Token::String(part) if is_shown => {
                texts.push(Vec::from_iter(text(&part.value).split_whitespace()).join(" "));
            }
            _ => {}
        }
    }
    texts.retain(|it| !it.is_empty());
    texts
}
