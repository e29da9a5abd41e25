//! The syntax of placeholders such as `{index}`, for the texts of nodes and of requests.

/// The name in the braces at the beginning of a text, if it has the form of a placeholder.
fn name_at(text: &str) -> Option<&str> {
    let is_part = |letter: char| letter.is_ascii_alphanumeric() || "-_.:".contains(letter);
    let rest = text.strip_prefix('{')?;
    let (name, after) = rest.split_at(rest.find(|letter| !is_part(letter))?);
    let begins_well = name.starts_with(|letter: char| letter.is_ascii_alphabetic());
    (begins_well && after.starts_with('}')).then_some(name)
}

/// Fills in placeholders. Other braces stay, such as those of `${HOME}` and of JSON.
pub(crate) fn fill_with(
    text: &str,
    value: impl Fn(&str) -> Result<String, String>,
) -> Result<String, String> {
    let (mut filled, mut rest) = (String::new(), text);
    while let Some(brace) = rest.find('{') {
        let (before, from) = rest.split_at(brace);
        filled.push_str(before);
        let escaped = name_at(&from[1..]).filter(|name| from[name.len() + 3..].starts_with('}'));
        rest = if let Some(name) = escaped {
            filled.push_str(&from[1..name.len() + 3]);
            &from[name.len() + 4..]
        } else if let Some(name) = name_at(from).filter(|_| !before.ends_with('$')) {
            filled.push_str(&value(name)?);
            &from[name.len() + 2..]
        } else {
            filled.push('{');
            &from[1..]
        };
    }
    Ok(filled + rest)
}

/// Doubles the braces that have the form of a placeholder, so that a manifest keeps the text as it is.
pub fn without_placeholders(text: &str) -> String {
    let (mut escaped, mut rest) = (String::new(), text);
    while let Some(brace) = rest.find('{') {
        let (before, from) = rest.split_at(brace);
        let length = name_at(from).map_or(1, |name| name.len() + 2);
        match length {
            1 => escaped.extend([before, "{"]),
            _ => escaped.extend([before, "{", &from[..length], "}"]),
        }
        rest = &from[length..];
    }
    escaped + rest
}
