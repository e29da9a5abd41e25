//! The first words of a request. Replay logs store them, so the rules here never change.

use stormglass_decoders::secrets::{piece_without_secrets, without_secrets};
use stormglass_decoders::shown::text_of;

/// Later words may be data that other requests have changed.
const MOST_WORDS: usize = 3;

/// Stands for a password.
pub(crate) const PASSWORD: &str = "password";

/// Collects the first words of several texts.
#[derive(Default)]
pub(crate) struct Words {
    text: String,
    count: usize,
}

impl Words {
    pub(crate) fn is_full(&self) -> bool {
        self.count == MOST_WORDS
    }

    /// Adds the words of a text. Words with digits may be ids or times, and are left out.
    pub(crate) fn add(&mut self, text: &str) {
        let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let words = words.filter(|it| !it.is_empty() && !it.contains(char::is_numeric));
        for word in words.take(MOST_WORDS - self.count) {
            self.text.extend((self.count > 0).then_some(' '));
            self.text += word;
            self.count += 1;
        }
    }

    pub(crate) fn finish(self) -> Option<String> {
        (self.count > 0).then_some(self.text)
    }
}

/// The text of a field without secrets, on one line. A field that `is_cut` may end within a secret.
pub(crate) fn public_text(field: &[u8], is_cut: bool) -> String {
    match is_cut {
        true => text_of(&piece_without_secrets(field)),
        false => text_of(&without_secrets(&[field, b"\0"].concat())[..field.len()]),
    }
}
