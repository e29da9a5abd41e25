//! The names and descriptions of planted bugs. The scenarios test that each bug is found.

use stormglass_faction::Bug;

#[test]
fn bugs_have_names_of_their_own() {
    for (position, bug) in Bug::ALL.iter().enumerate() {
        let is_word = |c: char| c.is_ascii_lowercase() || c == '-';
        assert!(bug.name().chars().all(is_word), "{}", bug.name());
        assert!(bug.description().ends_with('.'), "{}", bug.name());
        assert!(Bug::ALL[..position].iter().all(|other| other.name() != bug.name()));
    }
}
