//! Shows the data of packets and files to people.

/// Text in quotes, and other data as hexadecimal bytes in angle brackets, in which runs are counted: `<2a 00×7>`.
pub(crate) fn shown(bytes: &[u8]) -> String {
    let is_text = |byte: &&u8| byte.is_ascii_graphic() || byte.is_ascii_whitespace();
    if 2 * bytes.iter().filter(is_text).count() > bytes.len() || bytes.is_empty() {
        // Quotation marks are frequent in JSON and in SQL.
        let text = bytes.escape_ascii().to_string().replace("\\\"", "\"").replace("\\'", "'");
        return format!("\"{text}\"");
    }
    let runs = bytes.chunk_by(u8::eq).map(|run| match run {
        [byte] => format!("{byte:02x}"),
        run => format!("{:02x}×{}", run[0], run.len()),
    });
    format!("<{}>", Vec::from_iter(runs).join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_quoted_and_other_data_is_hexadecimal() {
        assert_eq!(shown(b"{\"a\": 1}\n\0"), r#""{"a": 1}\n\x00""#);
        assert_eq!(shown(&42_u64.to_le_bytes()), "<2a 00×7>");
        assert_eq!(shown(b""), "\"\"");
    }
}
