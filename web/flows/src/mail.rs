//! Tells the messages to one replay's user from those to others.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::words::is_email;

#[derive(Clone, Debug, Default)]
pub(crate) struct Inbox {
    /// Number of the messages that the application had sent before the replay.
    pub earlier: Option<usize>,
    /// The fresh addresses that the replay has typed, in small letters.
    pub addresses: BTreeSet<String>,
}

impl Inbox {
    /// The messages since the beginning of the replay, the latest first, except those to the fresh addresses of other
    /// replays. Such an address has the length and the domain of an own one, and is none of the `recorded` values.
    /// Or it has one of the fresh values of `others`, which may replay other flows.
    pub(crate) fn own<'m>(
        &self,
        all: &'m [Arc<str>],
        recorded: &[String],
        others: &[String],
    ) -> Vec<&'m str> {
        let is_foreign = |word: &str| {
            let is_alike = |own: &String| {
                own.len() == word.len() && own.rsplit('@').next() == word.rsplit('@').next()
            };
            self.addresses.iter().any(is_alike)
                && recorded.iter().all(|it| !it.eq_ignore_ascii_case(word))
                || is_email(word) && others.iter().any(|it| word.contains(it))
        };
        let is_own = |message: &&str| {
            let message = message.to_lowercase();
            let mut words =
                message.split(|it: char| !it.is_alphanumeric() && !"@._+-".contains(it));
            self.addresses.iter().any(|it| message.contains(it)) || !words.any(is_foreign)
        };
        let mut own = Vec::from_iter(
            all.iter().skip(self.earlier.unwrap_or(0)).rev().map(|it| &**it).filter(is_own),
        );
        // A message to a seeded user may be meant for any replay.
        own.sort_by_cached_key(|message| {
            !self.addresses.iter().any(|it| message.to_lowercase().contains(it))
        });
        own
    }
}
