//! The output of a program, for stories.

use stormglass_symbols::portable_path;

/// Puts each line in brackets, so that a story does not divide it into fields.
pub(crate) fn describe(printed: &str) -> String {
    let plain = without_colours(printed);
    let lines = plain.lines().map(str::trim).filter(|line| !line.is_empty());
    let portable = |line: &str| -> String {
        line.split_inclusive([' ', '"', '=']).map(portable_path).collect()
    };
    lines.map(|line| format!("[log: {}]", portable(line))).collect::<Vec<_>>().join(" ")
}

/// Number of lines that a failure shows of the output in its last step.
const LAST_LINES: usize = 3;

/// Adds the last output to the message with which a program ends. It may name the cause.
pub(crate) fn with_output(message: &str, printed: &str) -> String {
    let lines: Vec<_> = printed.lines().collect();
    let last = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n");
    format!("{message} {}", describe(&last)).trim_end().to_owned()
}

/// Removes the control sequences of terminals, each of which ends with a letter.
fn without_colours(text: &str) -> String {
    let mut parts = text.split("\x1b[");
    let first = parts.next();
    let rest = parts.filter_map(|part| part.split_once(|end: char| end.is_ascii_alphabetic()));
    first.into_iter().chain(rest.map(|(_, text)| text)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_stay_whole_and_lose_their_colours() {
        assert_eq!(describe("\x1b[32m INFO\x1b[0m a, b\n\nc\n"), "[log: INFO a, b] [log: c]");
        assert_eq!(describe(""), "");
    }

    #[test]
    fn paths_of_published_crates_are_the_same_on_all_computers() {
        let line = "panicked at /cargo/registry/src/index/redb-3.1.0/src/db.rs:7:9: no";
        assert_eq!(describe("a=\"/registry/src/index/b\""), "[log: a=\"b\"]");
        assert_eq!(describe(line), "[log: panicked at redb-3.1.0/src/db.rs:7:9: no]");
    }
}
