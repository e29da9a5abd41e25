//! Makes untrusted text safe to print.

/// Escapes all characters that are invisible or change the text around them: control characters,
/// and those that have no width or reverse the direction of writing.
pub fn shown(text: &str) -> String {
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return text.to_owned();
    }
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match misleads(letter) {
            true => safe.extend(letter.escape_default()),
            false => safe.push(letter),
        }
    }
    safe
}

/// Makes a text one line of output: [`shown`], and no command for a CI server.
///
/// GitHub Actions obeys a line that begins with `::`, also after blanks. It and other servers obey `##[`
/// or `##word[` anywhere in a line. A backslash is put into both.
pub fn shown_line(text: &str) -> String {
    let line = shown(text);
    let is_command = |at: &usize| {
        line[..*at].trim_end_matches(|letter: char| letter.is_ascii_alphabetic()).ends_with("##")
    };
    let brackets: Vec<_> = line.match_indices('[').map(|(at, _)| at).filter(is_command).collect();
    let colons = line.trim_start().starts_with("::").then(|| line.len() - line.trim_start().len());
    let mut safe = String::with_capacity(line.len());
    let mut from = 0;
    for at in colons.into_iter().chain(brackets) {
        safe.extend([&line[from..at], "\\"]);
        from = at;
    }
    safe + &line[from..]
}

/// Applies [`shown_line`] to each line of a text, and keeps the line breaks.
pub fn shown_lines(text: &str) -> String {
    text.split('\n').map(shown_line).collect::<Vec<_>>().join("\n")
}

/// Like `writeln!`, but always writes a single line: see [`shown_line`].
#[doc(hidden)]
#[macro_export]
macro_rules! write_line {
    ($out:expr, $($format:tt)+) => {
        ::std::writeln!($out, "{}", $crate::internal::shown_line(&::std::format!($($format)+)))
    };
}

/// True if a character controls the terminal, is invisible, or changes the appearance of others.
/// These are the Unicode categories Cc, Cf, Zl and Zp, and the private characters, which fonts may
/// lack.
pub fn misleads(letter: char) -> bool {
    letter.is_control()
        || matches!(letter,
            '\u{ad}' | '\u{600}'..='\u{605}' | '\u{61c}' | '\u{6dd}' | '\u{70f}'
            | '\u{890}'..='\u{891}' | '\u{8e2}' | '\u{180e}' | '\u{200b}'..='\u{200f}'
            | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}'
            | '\u{fff9}'..='\u{fffb}' | '\u{110bd}' | '\u{110cd}' | '\u{13430}'..='\u{1343f}'
            | '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}' | '\u{e000}'..='\u{f8ff}'
            | '\u{e0000}'..='\u{e0fff}' | '\u{f0000}'..)
}

/// Escapes text for markup, between tags or in the value of an attribute.
pub fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in shown(text).chars() {
        match letter {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\'' => safe.push_str("&#39;"),
            // XML has no way to write these.
            '\u{fffe}' | '\u{ffff}' => safe.push('\u{fffd}'),
            letter => safe.push(letter),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped_and_words_are_not() {
        assert_eq!(shown("a\u{1b}[31m\u{202e}b\u{200b}\n"), "a\\u{1b}[31m\\u{202e}b\\u{200b}\\n");
        for words in ["Grüße, e\u{301}, 日本語, עברית", "→ ✂ ≈ “x” \\ \" '"] {
            assert_eq!(shown(words), words);
        }
    }

    #[test]
    fn text_cannot_become_markup() {
        let text = "</script><b a=\"'\">&\u{202e}";
        assert_eq!(escaped(text), "&lt;/script&gt;&lt;b a=&quot;&#39;&quot;&gt;&amp;\\u{202e}");
    }

    #[test]
    fn no_line_is_a_command_of_a_ci_server() {
        for (text, line) in [
            ("::error::a", r"\::error::a"),
            (" \u{a0}::stop-commands::a", " \u{a0}\\::stop-commands::a"),
            ("a\n::error::b", r"a\n::error::b"),
            ("::a ##[error]b ##vso[task.complete]", r"\::a ##\[error]b ##vso\[task.complete]"),
            ("std::io #[test] ## [1]", "std::io #[test] ## [1]"),
        ] {
            assert_eq!((&*shown_line(text), &*shown_line(line)), (line, line));
        }
        assert_eq!(shown_lines("a\r\n  ::b\n"), "a\\r\n  \\::b\n");
    }
}
