//! Names the messages of PostgreSQL, by the terms of its documentation.

use super::name::{Name, first_word};

/// The name of the first message of a connection, which has no type.
pub(super) fn startup(bytes: &[u8]) -> Option<Name> {
    let name: &[u8] = match bytes {
        [0, 0, _, _, 0, 3, 0, _, ..] => b"StartupMessage",
        [0, 0, 0, 8, 4, 210, 22, 47] => b"SSLRequest",
        [0, 0, 0, 8, 4, 210, 22, 48] => b"GSSENCRequest",
        [0, 0, 0, _, 4, 210, 22, 46, ..] => b"CancelRequest",
        _ => return None,
    };
    Some(Name::new(name))
}

/// The types and contents of the whole messages at the start of some bytes.
pub(super) fn messages(mut bytes: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (&[kind, length @ ..], rest) = bytes.split_first_chunk::<5>()?;
        let length = (u32::from_be_bytes(length) as usize).checked_sub(4)?;
        let (content, rest) = rest.split_at_checked(length)?;
        bytes = rest;
        Some((kind, content))
    })
}

/// `Query INSERT`, `Parse SELECT` or `Bind`.
pub(super) fn request(bytes: &[u8]) -> Option<Name> {
    let Some((kind, content)) = messages(bytes).next() else { return startup(bytes) };
    let verb = |name: &[u8], sql: &[u8]| match first_word(sql.trim_ascii_start()) {
        [] => Name::new(name),
        verb => Name::new(name).and(b" ").and_uppercase(verb),
    };
    Some(match kind {
        b'Q' => verb(b"Query", content),
        b'P' => verb(b"Parse", content.split(|byte| *byte == 0).nth(1)?),
        b'B' => Name::new(b"Bind"),
        b'C' => Name::new(b"Close"),
        b'D' => Name::new(b"Describe"),
        b'E' => Name::new(b"Execute"),
        b'S' => Name::new(b"Sync"),
        b'X' => Name::new(b"Terminate"),
        b'd' => Name::new(b"CopyData"),
        b'p' => Name::new(b"PasswordMessage"),
        _ => return None,
    })
}

/// `ErrorResponse 40001` or `CommandComplete INSERT`, or else the first message.
pub(super) fn response(bytes: &[u8]) -> Option<Name> {
    let find = |wanted| messages(bytes).find(|(kind, _)| *kind == wanted).map(|(_, it)| it);
    if let Some(error) = find(b'E') {
        let code = error.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(b"C"))?;
        return Some(Name::new(b"ErrorResponse ").and(code));
    }
    if let Some(tag) = find(b'C') {
        return Some(Name::new(b"CommandComplete ").and(first_word(tag)));
    }
    let name: &[u8] = match messages(bytes).next()?.0 {
        b'R' => b"Authentication",
        b'1' => b"ParseComplete",
        b'2' => b"BindComplete",
        b'3' => b"CloseComplete",
        b'T' => b"RowDescription",
        b'D' => b"DataRow",
        b'A' => b"NotificationResponse",
        b'N' => b"NoticeResponse",
        b'Z' => b"ReadyForQuery",
        b'd' => b"CopyData from the server",
        _ => return None,
    };
    Some(Name::new(name))
}
