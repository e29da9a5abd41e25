//! The names of Rust's functions in the mangling `v0`, which is the default of the compiler.
//!
//! Such a name has the types of its instance, so it is long and mentions other crates. It may also lack the crate of its own code,
//! as `<[u8]>::len` does.

/// The plain form of a demangled name: `std::sync::Mutex<T>::lock` for `<std::sync::Mutex<u8>>::lock`.
///
/// The former mangling has about that form, and replay logs name their places by it.
pub fn without_instance(name: &str) -> String {
    let (mut plain, mut opened, mut rest) = (String::new(), Vec::new(), name);
    while let Some(next) = rest.chars().next() {
        let mut length = next.len_utf8();
        match next {
            '<' if plain.ends_with("::") => {
                plain.truncate(plain.len() - "::".len());
                length = length_of_arguments(rest);
            }
            '<' if plain.ends_with(is_in_identifier) => {
                plain.push_str("<T>");
                length = length_of_arguments(rest);
            }
            '<' => {
                opened.push(plain.len());
                plain.push(next);
            }
            '>' if !plain.ends_with('-') => match opened.pop() {
                Some(start) if is_path(&plain[start + 1..]) => _ = plain.remove(start),
                _ => plain.push(next),
            },
            '{' if rest.starts_with("{closure#") => {
                plain.push_str("{{closure}}");
                length = rest.find('}').map_or(rest.len(), |end| end + 1);
            }
            _ => plain.push(next),
        }
        rest = &rest[length..];
    }
    plain
}

/// True for a character that a name in Rust may have.
pub fn is_in_identifier(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

fn is_path(text: &str) -> bool {
    text.starts_with(is_in_identifier) && text.contains("::") && !text.contains(' ')
}

/// Number of the bytes of the generic arguments at the beginning of a text, with their brackets.
fn length_of_arguments(text: &str) -> usize {
    let mut depth = 0;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'<' => depth += 1,
            b'>' if text[..at].ends_with('-') => {}
            b'>' if depth == 1 => return at + 1,
            b'>' => depth -= 1,
            _ => {}
        }
    }
    text.len()
}

/// The crate of a symbol's code and the further parts of its path, up to an `impl` block. It needs no demangling.
///
/// `None` for another mangling, and for a method that a trait provides, whose symbol begins with a type.
pub fn defining_path(symbol: &[u8]) -> Option<impl Iterator<Item = &[u8]>> {
    let (mut rest, mut nested) = (symbol.strip_prefix(b"_R")?, 0);
    loop {
        (rest, nested) = match rest {
            [b'N', _, rest @ ..] => (rest, nested + 1),
            [b'I' | b'M' | b'X', rest @ ..] => (after_disambiguator(rest), 0),
            [b'C', rest @ ..] => return Some(identifiers(rest).take(nested + 1)),
            _ => return None,
        };
    }
}

fn after_disambiguator(symbol: &[u8]) -> &[u8] {
    let end = symbol.iter().position(|it| *it == b'_');
    end.filter(|_| symbol.starts_with(b"s")).map_or(symbol, |end| &symbol[end + 1..])
}

/// Reads the identifiers of a symbol. Each begins with its length, and that of a closure is empty.
fn identifiers(mut symbol: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let rest = after_disambiguator(symbol);
        let rest = rest.strip_prefix(b"u").unwrap_or(rest);
        let digits = match rest {
            [b'0', ..] => 1,
            _ => rest.iter().position(|it| !it.is_ascii_digit())?,
        };
        let (length, rest) = rest.split_at(digits);
        let rest = rest.strip_prefix(b"_").unwrap_or(rest);
        let identifier;
        (identifier, symbol) = rest.split_at_checked(str::from_utf8(length).ok()?.parse().ok()?)?;
        Some(identifier)
    })
}
