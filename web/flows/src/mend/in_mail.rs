//! Finds the counterpart of a recorded link or code in a replay's mail. The recording itself has no mail.

use crate::document::Document;
use crate::locator::{self, Locator};
use crate::spot::Word;
use crate::template::Place;
use crate::url;
use crate::words::{is_distinctive, is_id, is_number};

/// A longer value is a token, whose length may vary.
const LONGEST_CODE: usize = 12;

/// The place of a word of a request, if a link with a token leads to its target, or has its name as a parameter.
pub(super) fn in_link(mail: &Document, target: &str, word: &Word) -> Option<Locator> {
    let (old, text) = (url::segments(target), word.text());
    let has_token = old
        .iter()
        .cloned()
        .chain(url::parameters(target).map(|it| it.1))
        .any(|it| is_distinctive(&it));
    mail.links.iter().filter(|_| word.is_whole()).find_map(|link| {
        let new = url::segments(&link.url);
        let fits = |(old, new): (&String, &String)| {
            old == new || !old.bytes().all(|it| it.is_ascii_lowercase() || b"-_".contains(&it))
        };
        let is_followed = has_token && old.len() == new.len() && old.iter().zip(&new).all(fits);
        if word.slot.place == Place::Path {
            let route = old
                .iter()
                .zip(&new)
                .map(|(old, new)| (old == new && !is_id(old)).then(|| old.clone()))
                .collect();
            let index = old.iter().zip(&new).position(|(old, new)| old == text && new != text)?;
            return is_followed.then_some(Locator::Segment { in_location: false, route, index });
        }
        let (name, _) =
            url::parameters(&link.url).find(|(name, it)| name == word.slot.name() && it != text)?;
        let is_copied = is_followed && word.slot.place == Place::Query || is_distinctive(text);
        is_copied.then_some(Locator::Parameter { in_location: false, name })
    })
}

/// The places of the codes and tokens that have the form of a recorded one.
pub(super) fn alike(mail: &Document, recorded: &str) -> Vec<Locator> {
    if recorded.len() < 4 || !is_id(recorded) && !recorded.bytes().all(|it| it.is_ascii_uppercase())
    {
        return Vec::new();
    }
    let is_alike = |it: &&str| match recorded.len() {
        length @ ..=LONGEST_CODE => {
            it.len() == length
                && is_number(it) == is_number(recorded)
                && (is_id(it) || !it.contains(char::is_lowercase))
        }
        length => it.len().abs_diff(length) <= length / 8 && is_id(it),
    };
    // With its `#`, a colour has another length than a code.
    let is_inner =
        |it: char| it.is_ascii_alphanumeric() || "-_#".contains(it) || recorded.contains(it);
    let words = mail.text.split(|it| !is_inner(it)).filter(is_alike);
    let place = |word: &str| {
        let linked = locator::offers(mail, word, &|| None, &is_id).into_iter().map(|it| it.locator);
        let is_first =
            |it: &Locator| it.find(mail, recorded).first().is_some_and(|it| it.value == word);
        linked
            .chain([Locator::Code(recorded.len())])
            .chain(locator::in_text(mail, word, &[]))
            .find(is_first)
    };
    words.take(8).filter_map(place).collect()
}
