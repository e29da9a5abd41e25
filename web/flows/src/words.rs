//! Guesses from the look of names and values. They shape requests, and the runtime tries each guess without faults.

/// A shorter value is an id or a setting, and no token.
pub(crate) const SHORTEST_TOKEN: usize = 16;
/// The least length of a typed value that is also replaced inside of longer texts.
pub(crate) const SHORTEST_INNER: usize = 5;

pub(crate) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

pub(crate) fn is_uuid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && text.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit())
}

/// True for the seconds or a smaller unit since 1970, and for a date with its time of day.
pub(crate) fn is_time(text: &str) -> bool {
    let has_date =
        text.split('-').take(2).map(|it| is_number(it).then_some(it.len())).eq([Some(4), Some(2)]);
    is_number(text) && text.len() >= 8 || has_date && text.contains(':') && text.len() <= 35
}

/// True for a parameter such as `_=1700000000`, or `0.73219405` without a name.
pub(crate) fn evades_caches(name: &str, value: &str) -> bool {
    name == "_" || name.is_empty() && is_time(&value.replace('.', ""))
}

/// True if the name of a form's field is random, or may have an id or a placeholder.
pub(crate) fn is_variable_name(name: &str) -> bool {
    is_random_name(name) || name.contains(|it: char| it.is_ascii_digit() || it == '{')
}

/// True for the name of a field that an application makes anew against forgery or spam.
pub(crate) fn is_random_name(name: &str) -> bool {
    name.len() >= 7 && name.bytes().all(|it| it.is_ascii_hexdigit())
}

/// True if two names have random parts after the same word, as `TOKEN972783693X17` or `key_9f86d081` have.
pub(crate) fn has_other_end(name: &str, other: &str) -> bool {
    fn stem(name: &str) -> Option<&str> {
        let (word, end) = name.split_once(['_', '-']).unwrap_or_else(|| {
            name.split_at(name.find(|it: char| !it.is_ascii_uppercase()).unwrap_or(0))
        });
        let is_word = word.len() >= 3 && word.bytes().all(|it| it.is_ascii_alphabetic());
        let is_random = end.len() >= 7
            && end.bytes().all(|it| it.is_ascii_alphanumeric())
            && end.contains(|it: char| it.is_ascii_digit());
        (is_word && is_random).then_some(word)
    }
    stem(name).is_some_and(|it| Some(it) == stem(other))
}

/// True if two words differ at most in their only number.
pub(crate) fn has_other_number(word: &str, other: &str) -> bool {
    fn around_number(word: &str) -> Option<(&str, &str)> {
        let (before, rest) = word.split_at(word.find(|it: char| it.is_ascii_digit())?);
        let after = rest.trim_start_matches(|it: char| it.is_ascii_digit());
        (!after.contains(|it: char| it.is_ascii_digit())).then_some((before, after))
    }
    around_number(word).is_some_and(|it| Some(it) == around_number(other))
}

pub(crate) fn is_email(text: &str) -> bool {
    !text.contains([' ', '/', ':'])
        && text.split_once('@').is_some_and(|(user, host)| !user.is_empty() && !host.is_empty())
}

/// Whether a program, and not a person, seems to have made the text.
pub(crate) fn is_id(text: &str) -> bool {
    if text.contains(char::is_whitespace) {
        return false;
    }
    let count = |class: fn(&u8) -> bool| text.bytes().filter(class).count();
    is_number(text)
        || is_random_name(text)
        || text.len() >= 6 && count(u8::is_ascii_digit) > 0
        || text.len() >= 8 && count(u8::is_ascii_uppercase).min(count(u8::is_ascii_lowercase)) >= 3
        || text.len() >= 20 && count(u8::is_ascii_alphabetic) == text.len()
}

/// Whether the text is an id that does not occur twice by chance.
pub(crate) fn is_distinctive(text: &str) -> bool {
    // Neither `TaskViewController` nor `/api/v2/posts/7` is one.
    let is_name = || {
        text.bytes().all(|it| it.is_ascii_alphabetic())
            && words(text).iter().all(|it| (3..16).contains(&it.len()))
            && !text.as_bytes().windows(2).any(|it| it.iter().all(u8::is_ascii_uppercase))
    };
    let is_route = || text.starts_with('/') && !text.split('/').any(is_distinctive);
    text.len() >= 8 && is_id(text) && !is_name() && !is_route()
}

/// The letters and digits in lower case, which a title shares with its slug.
pub(crate) fn letters(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The words of a name such as `user[firstName]`, in lower case.
pub(crate) fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut after_lower = false;
    for c in name.chars() {
        if after_lower && c.is_uppercase() {
            spaced.push(' ');
        }
        after_lower = c.is_lowercase();
        spaced.push(if c.is_alphabetic() { c.to_ascii_lowercase() } else { ' ' });
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

pub(crate) fn ends_with_any(name: &str, last_words: &[&str]) -> bool {
    words(name).last().is_some_and(|last| last_words.contains(&last.as_str()))
}

pub(crate) fn mentions(name: &str, parts: &[&str]) -> bool {
    let name = letters(name);
    parts.iter().any(|part| name.contains(part))
}

pub(crate) fn is_password_key(name: &str) -> bool {
    mentions(name, &["password", "passwd", "passphrase"]) || ends_with_any(name, &["pass", "pwd"])
}

const ID_WORDS: [&str; 10] =
    ["id", "ids", "pk", "uuid", "uid", "iid", "slug", "key", "code", "number"];

pub(crate) fn is_id_key(name: &str) -> bool {
    ends_with_any(name, &ID_WORDS)
}

/// Like [`is_id_key`], but also for names without a separator, such as `pid` and `postid`.
pub(crate) fn may_be_id_key(name: &str) -> bool {
    let is_word = |it: &str| ["valid", "paid", "grid", "void"].iter().any(|end| it.ends_with(end));
    is_id_key(name) || words(name).last().is_some_and(|it| it.ends_with("id") && !is_word(it))
}

/// The kind of object that a name refers to: `categories` and `categoryId` give the same noun, and `objectId` none.
pub(crate) fn noun(name: &str) -> Option<String> {
    const VAGUE: [&str; 5] = ["object", "entity", "row", "insert", "inserted"];
    let mut words = words(name);
    if let [vague, id] = &words[..]
        && VAGUE.contains(&&**vague)
        && id == "id"
    {
        return None;
    }
    words.retain(|word| !ID_WORDS.contains(&word.as_str()));
    let word = words.pop()?;
    let word = word
        .strip_suffix("id")
        .filter(|_| may_be_id_key(name) && !is_id_key(name))
        .unwrap_or(&word);
    Some(word.trim_end_matches(['s', 'e', 'i', 'y']).to_owned())
}

/// The offsets at which `word` occurs in `text` without a letter or digit beside it.
pub(crate) fn occurrences<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = usize> + 'a {
    text.match_indices(word).map(|(at, _)| at).filter(move |&at| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

/// The signs that neither JSON nor HTML escapes.
pub(crate) const PLAIN_SIGNS: [char; 5] = [' ', '-', '_', '.', '@'];

/// True if JSON or HTML may spell a character of the text as an escape.
pub(crate) fn may_be_escaped(text: &str) -> bool {
    text.contains(|it: char| !it.is_ascii_alphanumeric() && !PLAIN_SIGNS.contains(&it))
}

/// The rest of a text that begins with a character, or with its escape in JSON or HTML.
fn after_letter(text: &str, letter: char) -> Option<&str> {
    let mut units = [0; 2];
    let escaped = match text.as_bytes() {
        [b'\\', b'u', ..] => letter.encode_utf16(&mut units).iter().try_fold(text, |rest, unit| {
            let (digits, rest) = rest.strip_prefix("\\u")?.split_at_checked(4)?;
            (u16::from_str_radix(digits, 16) == Ok(*unit)).then_some(rest)
        }),
        [b'\\', ..] => text[1..].strip_prefix(letter),
        // Fresh values keep their signs and accented letters, so any entity may stand for one.
        [b'&', ..] if !letter.is_alphanumeric() || ('\u{80}'..'\u{370}').contains(&letter) => {
            let is_name = |it: char| it.is_ascii_alphanumeric() || it == '#';
            text[1..].trim_start_matches(is_name).strip_prefix(';')
        }
        _ => None,
    };
    escaped.or(text.strip_prefix(letter))
}

/// The [`occurrences`] of a typed value in an answer, or else those of its escaped spellings.
pub(crate) fn shown<'a>(text: &'a str, typed: &'a str) -> impl Iterator<Item = usize> + 'a {
    // Most answers lack the value, and its plain parts show that quickly.
    let mut plain = typed.split(|it: char| !it.is_ascii_alphanumeric());
    let is_escaped = may_be_escaped(typed)
        && plain.all(|it| text.contains(it))
        && occurrences(text, typed).next().is_none();
    let searched = if is_escaped { text } else { "" };
    let escaped = searched.char_indices().map(|(at, _)| at).filter(move |&at| {
        let rest = typed.chars().try_fold(&text[at..], after_letter);
        rest.is_some_and(|it| !it.starts_with(char::is_alphanumeric))
            && !text[..at].ends_with(char::is_alphanumeric)
    });
    occurrences(text, typed).chain(escaped)
}

/// True if a text has a value as a whole word, also escaped or in small letters.
pub fn shows(text: &str, value: &str) -> bool {
    shown(text, value).chain(shown(text, &value.to_lowercase())).next().is_some()
}

pub(crate) fn looks_random(value: &str) -> bool {
    value.len() >= SHORTEST_TOKEN && is_distinctive(value)
}

pub(crate) fn is_secret(name: &str, value: &str) -> bool {
    let is_token =
        mentions(name, &["token", "secret", "apikey", "authorization", "jwt", "privatekey"]);
    let is_key = ends_with_any(name, &["key", "sig", "signature", "code"])
        && !mentions(name, &["idempotency", "websocket"]);
    is_key && looks_random(value)
        || is_password_key(name) && !["", "true", "false", "null"].contains(&value)
        || is_token && value.len() >= 8 && !is_csrf_key(name) && !value.ends_with("undefined")
}

pub(crate) fn is_csrf_key(name: &str) -> bool {
    name == "_token" || mentions(name, &["csrf", "xsrf", "authenticitytoken", "verificationtoken"])
}
