//! Shows the data of text protocols without their framing.

/// Redis's commands and replies as words, and HTTP/1 as its first line and its body. `None` for other data.
pub(crate) fn readable(bytes: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(bytes).ok()?;
    let (first, _) = text.split_once("\r\n")?;
    if first.starts_with("HTTP/1.") || first.ends_with(" HTTP/1.1") {
        let (_, body) = text.split_once("\r\n\r\n")?;
        let first = first.trim_start_matches("HTTP/1.1 ").trim_end_matches(" HTTP/1.1");
        return Some(format!("{first} {body}").trim_end().to_owned());
    }
    let is_length = |line: &str| {
        line.strip_prefix(['*', '$']).is_some_and(|length| length.parse::<u32>().is_ok())
    };
    let words = text.split_terminator("\r\n").filter(|line| !is_length(line));
    let words = words.map(|word| if matches!(word, "$-1" | "*-1") { "nil" } else { word });
    let is_redis = first.starts_with(['*', '$', '+', '-', ':']) && text.ends_with("\r\n");
    is_redis.then(|| Vec::from_iter(words).join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_framing_is_removed() {
        let cases = [
            ("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n7\r\n", Some("SET a 7")),
            ("$-1\r\n", Some("nil")),
            ("PUT /a HTTP/1.1\r\nhost: b\r\n\r\n7", Some("PUT /a 7")),
            ("HTTP/1.1 404 Not Found\r\nserver: b\r\n\r\n", Some("404 Not Found")),
            ("GET / HTTP/1.1\r\nhost: a pa", None),
            ("PING\r\n", None),
        ];
        for (bytes, expected) in cases {
            assert_eq!(readable(bytes.as_bytes()).as_deref(), expected);
        }
    }
}
