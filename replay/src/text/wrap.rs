//! Texts that fit into lines.

use crate::text::plural::counted;

/// Breaks a text into lines of at most this width, between words if possible.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut rest = text;
    while let Some((cut, _)) = rest.char_indices().nth(width) {
        let blank = rest[..cut].rfind(' ').filter(|blank| !rest[..*blank].trim().is_empty());
        let end = blank.unwrap_or(cut);
        lines.push(rest[..end].trim_end().to_owned());
        rest = rest[end..].trim_start();
    }
    lines.push(rest.to_owned());
    lines
}

/// Like [`wrap`], with all lines but the first indented by so many columns.
pub(crate) fn hanging(text: &str, width: usize, indent: usize) -> Vec<String> {
    let first = wrap(text, width).swap_remove(0);
    let rest = text[first.len()..].trim_start();
    let rest =
        wrap(rest, width.saturating_sub(indent).max(1)).into_iter().filter(|line| !line.is_empty());
    [first].into_iter().chain(rest.map(|line| format!("{:indent$}{line}", ""))).collect()
}

/// Cuts a text after a word if it is longer than this.
pub fn shortened(text: &str, most: usize) -> String {
    let Some((cut, _)) = text.char_indices().nth(most) else { return text.to_owned() };
    let text = &text[..cut];
    let end = text.rfind(' ').filter(|end| *end > cut / 2).unwrap_or(cut);
    format!("{} …", text[..end].trim_end_matches([' ', ',', ';']))
}

/// So many first and last items of a long list, and between them the count of the others.
pub(crate) fn without_middle(
    items: &[String],
    [first, last]: [usize; 2],
    noun: &str,
) -> Vec<String> {
    match items.len().saturating_sub(first + last) {
        0 | 1 => items.to_vec(),
        more => [&items[..first], &[format!("({})", counted(more, noun))], &items[first + more..]]
            .concat(),
    }
}

/// The last steps of a causal path that fit on a line.
pub(crate) fn ending(path: &str, most: usize) -> String {
    if path.chars().count() <= most {
        return path.to_owned();
    }
    let mut rest = path;
    while rest.chars().count() > most.saturating_sub(4)
        && let Some((_, later)) = rest.split_once(" → ")
    {
        rest = later;
    }
    if rest.len() == path.len() { rest.to_owned() } else { format!("… → {rest}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_wrapped_between_words_if_possible() {
        assert_eq!(wrap("one two three", 8), ["one two", "three"]);
        assert_eq!(wrap("    one two", 8), ["    one", "two"]);
        assert_eq!(wrap("abcdefghij", 4), ["abcd", "efgh", "ij"]);
        assert_eq!(wrap("", 4), [""]);
    }

    #[test]
    fn further_lines_are_indented() {
        assert_eq!(hanging("one two three four", 8, 2), ["one two", "  three", "  four"]);
        assert_eq!(hanging("one", 8, 2), ["one"]);
    }

    #[test]
    fn shortened_text_ends_with_a_word() {
        assert_eq!(shortened("one two three", 9), "one two …");
        assert_eq!(shortened("one", 9), "one");
    }

    #[test]
    fn the_end_of_a_path_is_kept() {
        assert_eq!(ending("one → two → three", 20), "one → two → three");
        assert_eq!(ending("one → two → three", 12), "… → three");
    }
}
