//! Shortens texts that contain `Debug` forms. The least informative parts go first, so the end of a text stays.

use std::ops::Range;

use crate::text::wrap::shortened;

/// Longer texts are cut off before anything else.
const LONGEST: usize = 2_000;
/// Longer numbers keep only their ends.
const LONGEST_NUMBER: usize = 12;
/// Longer lists of numbers keep only their beginning.
const LONGEST_LIST: usize = 16;
/// Brackets with at most so many bytes are never emptied.
const SHORT_GROUP: usize = 16;

/// A text of about so many characters at most.
pub(crate) fn abridged(text: &str, most: usize) -> String {
    let mut text = shortened(text, LONGEST.max(most));
    let rules: [fn(&mut String) -> Option<()>; 5] =
        [unwrap, remove_none, shorten_number, remove_name, empty_brackets];
    for rule in rules {
        while text.chars().count() > most && rule(&mut text).is_some() {}
    }
    shortened(&text, most)
}

/// A text without the wrappers that say nothing (see [`unwrap`]), and with only the beginning of long lists of numbers.
pub(crate) fn unwrapped(text: &str) -> String {
    let mut text = shortened(text, 2 * LONGEST);
    unwrap(&mut text);
    while count_numbers(&mut text).is_some() {}
    text
}

/// `[1, 2, 3, …]` keeps its first numbers, and the count of the others.
fn count_numbers(text: &mut String) -> Option<()> {
    let (inner, list) = groups(text).into_iter().find_map(|(_, inner)| {
        let numbers = Vec::from_iter(text[inner.clone()].split(", "));
        let is_long =
            numbers.len() > LONGEST_LIST && numbers.iter().all(|one| one.parse::<u64>().is_ok());
        let (first, others) = numbers.split_at_checked(LONGEST_LIST / 2).filter(|_| is_long)?;
        Some((inner, format!("{} and {} more", first.join(", "), others.len())))
    })?;
    text.replace_range(inner, &list);
    Some(())
}

/// Splits a description at the commas outside of brackets.
pub(crate) fn clauses(description: &str) -> Vec<&str> {
    let (mut clauses, mut depth, mut begin) = (Vec::new(), 0_i32, 0);
    for (position, letter) in description.char_indices() {
        match letter {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            ',' if depth <= 0 => {
                clauses.push(description[begin..position].trim());
                begin = position + 1;
            }
            _ => {}
        }
    }
    clauses.push(description[begin..].trim());
    clauses.retain(|clause| !clause.is_empty());
    clauses
}

/// The contents of all pairs of brackets, each with the number of pairs around it.
fn groups(text: &str) -> Vec<(usize, Range<usize>)> {
    let (mut open, mut groups) = (Vec::new(), Vec::new());
    for (position, letter) in text.char_indices() {
        match letter {
            '(' | '[' | '{' => open.push(position + 1),
            ')' | ']' | '}' => groups.extend(open.pop().map(|start| (open.len(), start..position))),
            _ => {}
        }
    }
    groups
}

/// The position at which the last word of a text begins.
fn last_word(text: &str) -> usize {
    text.trim_end_matches(|letter: char| letter.is_alphanumeric() || letter == '_').len()
}

/// `NodeId(3)` becomes `3`, and `Vote(Vote { … })` becomes `Vote { … }`, in the whole text.
fn unwrap(text: &mut String) -> Option<()> {
    loop {
        let (start, inner) = groups(text).into_iter().find_map(|(_, inner)| {
            let before = text[..inner.start].strip_suffix('(')?;
            let (start, content) = (last_word(before), &text[inner.clone()]);
            let name = &before[start..];
            let repeats = content.strip_prefix(name).is_some_and(|rest| rest.starts_with(" {"));
            (repeats || name.ends_with("Id") && content.parse::<u64>().is_ok())
                .then_some((start, inner))
        })?;
        text.remove(inner.end);
        text.replace_range(start..inner.start, "");
    }
}

/// Removes a field whose value is `None`, unless it is the only one.
fn remove_none(text: &mut String) -> Option<()> {
    let field = text.match_indices(": None").find_map(|(colon, found)| {
        let (start, end) = (last_word(&text[..colon]), colon + found.len());
        match (text.get(start.checked_sub(2)?..start)?, text.get(end..end + 2)?) {
            ("{ " | ", ", ", ") => Some(start..end + 2),
            (", ", " }") => Some(start - 2..end),
            _ => None,
        }
    })?;
    text.replace_range(field, "");
    Some(())
}

/// Removes the middle of a long number, wherever it occurs. Different numbers stay different.
fn shorten_number(text: &mut String) -> Option<()> {
    let words = text.split(|letter: char| !letter.is_ascii_hexdigit());
    let long = words.filter(|word| word.len() > LONGEST_NUMBER);
    let short = |number: &str| format!("{}…{}", &number[..2], &number[number.len() - 4..]);
    let is_distinct =
        |number: &&str| long.clone().all(|other| other == *number || short(other) != short(number));
    let number = long.clone().filter(is_distinct).max_by_key(|number| number.len())?;
    *text = text.replace(number, &short(number));
    Some(())
}

/// `{ command: Add { … } }` becomes `{ Add { … } }`.
fn remove_name(text: &mut String) -> Option<()> {
    let name = text.rmatch_indices(": ").find_map(|(colon, _)| {
        let (start, value) = (last_word(&text[..colon]), &text[colon + 2..]);
        let is_field = text[..start].ends_with("{ ") || text[..start].ends_with(", ");
        let is_named = value.trim_start_matches(char::is_alphanumeric).starts_with(" {");
        (is_field && is_named && text[start..].starts_with(char::is_lowercase))
            .then_some(start..colon + 2)
    })?;
    text.replace_range(name, "");
    Some(())
}

/// Empties the last of the deepest brackets. The first outer ones stay: they usually hold the subject of the text.
fn empty_brackets(text: &mut String) -> Option<()> {
    let mut long = groups(text);
    long.retain(|(_, inner)| inner.len() > SHORT_GROUP);
    let (_, inner) = long.iter().max_by_key(|(depth, _)| *depth).filter(|_| long.len() > 1)?;
    text.replace_range(inner.clone(), "…");
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn details_go_before_the_end() {
        let text = "Ask(Ask { session: None, to: NodeId(3), id: 1234567890123456, input: Pay { user: 1, cents: 20 } }) fails";
        for expected in [
            text,
            "Ask { session: None, to: 3, id: 1234567890123456, input: Pay { user: 1, cents: 20 } } fails",
            "Ask { to: 3, id: 1234567890123456, input: Pay { user: 1, cents: 20 } } fails",
            "Ask { to: 3, id: 12…3456, input: Pay { user: 1, cents: 20 } } fails",
            "Ask { to: 3, id: 12…3456, Pay { user: 1, cents: 20 } } fails",
            "Ask { to: 3, id: 12…3456, Pay {…} } fails",
        ] {
            assert_eq!(abridged(text, expected.chars().count()), expected);
        }
    }

    #[test]
    fn long_lists_of_numbers_are_counted() {
        let text = format!("Put({:?}, {:?}, NodeId(1))", [7; 30], [1, 2]);
        assert_eq!(unwrapped(&text), "Put([7, 7, 7, 7, 7, 7, 7, 7 and 22 more], [1, 2], 1)");
    }

    #[test]
    fn numbers_that_differ_in_the_middle_stay() {
        let text = "1704067200000000000 → 1704067200001000000";
        assert_eq!(shorten_number(&mut text.to_owned()), None);
    }

    #[test]
    fn any_text_fits() {
        let words =
            ["(", ")", "{ ", " }", "ä", "Id", "7", ": None", ", ", ": ", " {", "→", "abcdef0"];
        let mut rng = stormglass_machine::Rng::new(0, "texts", 0);
        for most in (0..2_000).map(|nth| nth % 50) {
            let text: String = (0..30).map(|_| *rng.pick(&words)).collect();
            assert!(abridged(&text, most).chars().count() <= most + 2, "{text}");
        }
    }
}
