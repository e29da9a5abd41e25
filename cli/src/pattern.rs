//! Patterns for names, in which `*` matches any text.

/// Longer patterns match nothing, since comparing them would take long.
const LONGEST_COMPARED: usize = 200;

pub(crate) fn is_pattern(text: &str) -> bool {
    text.contains('*')
}

/// Edit distance from a name to the nearest name that matches the pattern; none if the pattern is
/// too long.
pub(crate) fn distance(pattern: &str, name: &str) -> Option<usize> {
    if pattern.len() > LONGEST_COMPARED {
        return None;
    }
    // A row of the Levenshtein matrix: distances from the pattern so far to each prefix of the
    // name.
    let mut row: Vec<usize> = (0..=name.len()).collect();
    for letter in pattern.bytes() {
        let mut next = Vec::with_capacity(row.len());
        next.push(row[0] + usize::from(letter != b'*'));
        for (position, other) in name.bytes().enumerate() {
            let (deleted, inserted) = (row[position + 1], next[position]);
            next.push(match letter {
                b'*' => deleted.min(inserted),
                _ => (row[position] + usize::from(letter != other))
                    .min(deleted + 1)
                    .min(inserted + 1),
            });
        }
        row = next;
    }
    row.pop()
}

/// Up to three names that are closest to a pattern without a match.
pub(crate) fn closest(
    pattern: &str,
    names: impl Iterator<Item = &'static str>,
) -> Vec<&'static str> {
    let letters = pattern.len() - pattern.matches('*').count();
    let mut near: Vec<_> = names
        .filter_map(|name| Some((distance(pattern, name)?, name)))
        .filter(|(distance, _)| distance * 2 < letters)
        .collect();
    near.sort_unstable();
    near.into_iter().take(3).map(|(_, name)| name).collect()
}
