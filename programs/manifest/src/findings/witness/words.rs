//! Turns statements and answers into short lines without secrets.

use stormglass_decoders::secrets::masked;
use stormglass_http::{Response, header};
use stormglass_kernel::Packet;
use stormglass_simulator::internal::steps::{Meaning, Protocol};

use crate::error::excerpt;

/// Most characters of a statement or an answer.
const LONGEST_TEXT: usize = 400;

const SELECT: &str = "SELECT ";

/// Most characters of a query before its table.
const LONGEST_COLUMNS: usize = 20;

pub(super) fn one_line(text: &str) -> String {
    excerpt(&Vec::from_iter(masked(text).split_whitespace()).join(" "), LONGEST_TEXT)
}

/// Masks each string of a JSON text by itself, so that the text stays valid.
pub(super) fn masked_json(mut rest: &str) -> String {
    let mut all = String::new();
    while let Some(start) = rest.find('"')
        && let mut strings =
            serde_json::Deserializer::from_str(&rest[start..]).into_iter::<String>()
        && let Some(Ok(text)) = strings.next()
    {
        all.extend([&rest[..start], &serde_json::Value::from(masked(&text)).to_string()]);
        rest = &rest[start + strings.byte_offset()..];
    }
    all + rest
}

pub(super) fn is_query(statement: &str) -> bool {
    statement.get(..SELECT.len()).is_some_and(|it| it.eq_ignore_ascii_case(SELECT))
}

/// A query without a long list of columns, which would hide its table.
fn without_columns(mut statement: String) -> String {
    let from = statement.to_ascii_uppercase().find(" FROM ").filter(|it| *it > LONGEST_COLUMNS);
    if let Some(from) = from.filter(|_| is_query(&statement)) {
        statement.replace_range(SELECT.len()..from, "…");
    }
    statement
}

/// The content of a packet, without the quotes around it and around the names in a statement.
pub(super) fn text_of(packet: &Packet, meaning: &Meaning) -> Option<String> {
    let (text, _) = packet.data_in_brief().filter(|(_, is_opaque)| !is_opaque)?;
    Some(match meaning.protocol {
        // Their names say more than their bytes.
        Protocol::Http2 | Protocol::Kafka => return None,
        Protocol::Postgres | Protocol::MySql => without_columns(text.replace(['"', '`'], "")),
        _ => text.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(&text).to_owned(),
    })
}

/// The status of an answer, with its target or with a body that is no page.
pub(crate) fn answer_in_words(response: &Response) -> String {
    let kind = header(&response.headers, "content-type").unwrap_or_default();
    let body =
        response.text().ok().filter(|_| kind.contains("json") || kind.starts_with("text/plain"));
    let target = header(&response.headers, "location").map(|it| format!("to {it}"));
    one_line(&format!("{} {}", response.status, target.or(body).unwrap_or_default()))
}
