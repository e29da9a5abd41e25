//! Notices the answers that fit their steps, but are unlike the recorded ones.
//!
//! Many applications refuse a request with their usual status, or carry it out on the item of an earlier replay. A doubt
//! decides no verdict: it lets the study try further mends, and becomes a warning if none removes it.

use std::fmt;

use stormglass_http::Response;

use crate::document::Document;
use crate::marks::Marks;
use crate::replay::Replay;
use crate::spot::LONG;
use crate::words::{ends_with_any, is_id, letters, mentions};
use crate::{header, html, url};

/// A longer plain answer is content, and no message.
const LONGEST_MESSAGE: usize = 200;
const LONGEST_OUTCOME: usize = 20;
/// Most new words of a headline that a warning quotes.
const MOST_WORDS: usize = 8;
/// The last words of the keys under which JSON reports an outcome.
const OUTCOMES: [&str; 7] = ["status", "result", "success", "ok", "code", "errno", "error"];
/// Parts of the keys and CSS classes that usually come with a refusal.
pub(crate) const REFUSALS: [&str; 5] = ["error", "fail", "invalid", "danger", "denied"];

/// An answer that its step accepts, although it is unlike the recorded one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Doubt {
    /// The position of its step.
    pub step: usize,
    pub(crate) contrast: Contrast,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Contrast {
    /// It lacks the counterpart of this typed value.
    Lacks(String),
    /// It has the counterpart of this typed value, which the recorded answer no longer has.
    Keeps(String),
    /// It has another kind of body.
    Kind(Kind),
    /// It has this mark.
    NewMark(String),
    /// It lacks this key of JSON.
    LostMark(String),
    /// Its title, its redirect or its outcome has these new words.
    Says(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Json,
    Markup,
    Text,
}

impl Doubt {
    /// True if both may have one cause.
    pub fn is_like(&self, other: &Doubt) -> bool {
        self.step == other.step || self.contrast == other.contrast
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let key = |mark: &str| mark.trim_end_matches(':').to_owned();
        match &self.contrast {
            Contrast::Lacks(it) => write!(out, "its answer lacks the replay's text for {it:?}"),
            Contrast::Keeps(it) => write!(out, "its answer still has the replay's text for {it:?}"),
            Contrast::Kind(Kind::Json) => out.write_str("its answer is JSON"),
            Contrast::Kind(Kind::Markup) => out.write_str("its answer is a page"),
            Contrast::Kind(Kind::Text) => out.write_str("its answer is plain text"),
            Contrast::NewMark(it) => match it.split_at_checked(1) {
                Some(("?", _)) => write!(out, "its redirect has `{it}=`"),
                Some((".", class)) => write!(out, "its page has the class `{class}`"),
                _ => write!(out, "its answer has `{}`", key(it)),
            },
            Contrast::LostMark(it) => write!(out, "its answer lacks `{}`", key(it)),
            Contrast::Says(it) => write!(out, "its answer says {it:?}"),
        }
    }
}

fn kind(answer: &Document) -> Option<Kind> {
    match answer.text.trim_start().bytes().next()? {
        b'{' | b'[' => Some(Kind::Json),
        _ if answer.text.contains("</") => Some(Kind::Markup),
        _ => Some(Kind::Text),
    }
}

/// The text in which an answer sums up its outcome. The title of a page counts only just after a write.
fn headline(answer: &Document, follows_write: bool) -> Option<String> {
    match answer.location() {
        Some(place) => Some(url::decode_form(url::split_query(place).1)),
        None if kind(answer)? == Kind::Markup => follows_write.then(|| html::title(answer.text))?,
        None => (kind(answer)? == Kind::Text && answer.text.len() <= LONGEST_MESSAGE)
            .then(|| answer.text.trim().to_owned()),
    }
}

/// The words of a headline that neither the application nor the user makes anew.
fn lasting_words<'h>(headline: &'h str, typed: &[String]) -> Vec<&'h str> {
    let is_typed = |word: &str| typed.iter().any(|it| letters(it).contains(&letters(word)));
    let tokens = headline.split(|it: char| !it.is_alphanumeric() && !"-_".contains(it));
    let is_word = |it: &&str| {
        it.chars().count() > 2 && !is_id(it) && !it.contains(char::is_numeric) && !is_typed(it)
    };
    match headline {
        "0" | "-1" | "no" => vec![headline],
        _ => tokens.filter(is_word).collect(),
    }
}

/// The keys under which JSON reports an outcome, with their values.
fn outcomes<'d>(answer: &'d Document) -> impl Iterator<Item = (&'d str, &'d str)> {
    let own =
        answer.leaves.iter().filter(|it| it.path.len() == 1 && ends_with_any(it.key(), &OUTCOMES));
    own.map(|it| (it.key(), &*it.value))
}

/// A recorded answer beside the answer of a replay.
struct Pair<'p, 'o, 'n> {
    old: &'p Document<'o>,
    new: &'p Document<'n>,
    /// They answer a write, or the request after the redirect of a write.
    follows_write: bool,
}

impl Pair<'_, '_, '_> {
    /// `all` has the recorded answers of all steps.
    fn in_marks(&self, all: &[Document]) -> Option<Contrast> {
        // Browsers leave out some answers, and the body of a redirect is never shown.
        let usual = kind(self.old).filter(|_| header(self.old.headers, "location").is_none());
        if let Some(new) = usual.and(kind(self.new)).filter(|it| Some(*it) != usual) {
            return Some(Contrast::Kind(new));
        }
        let has_body = usual == Some(Kind::Json) || usual.is_some() && self.follows_write;
        let marks =
            |it: &Document| Marks::of(it.headers, if has_body { it.text.as_bytes() } else { &[] });
        let (old, new) = (marks(self.old), marks(self.new));
        let is_refusal = |mark: &&str| match mark.split_at_checked(1) {
            Some(("?", _)) => true,
            // The button that deletes an item may have such a class, too.
            Some((".", class)) => {
                mentions(class, &REFUSALS)
                    && !mentions(class, &["btn", "button"])
                    && all.iter().all(|it| !it.text.contains(class))
            }
            _ => mentions(mark, &REFUSALS) && !mark.ends_with(": false"),
        };
        // A list may be empty, and a link to the next page may be null.
        let is_result = |mark: &&str| {
            mark.strip_suffix(':')
                .is_some_and(|key| !is_id(key) && !self.new.text.contains(&format!("\"{key}\"")))
        };
        (new.without(&old).find(is_refusal).map(|it| Contrast::NewMark(it.to_owned())))
            .or(old.without(&new).find(is_result).map(|it| Contrast::LostMark(it.to_owned())))
    }

    /// `typed` has the fresh values of the replay.
    fn in_headline(&self, typed: &[String]) -> Option<Contrast> {
        let old = headline(self.old, self.follows_write)?;
        let new = headline(self.new, self.follows_write)?;
        // Data may follow a message.
        if kind(self.old) == Some(Kind::Text) && old.len() > 1 && new.starts_with(&old) {
            return None;
        }
        let old = lasting_words(&old, &[]);
        let news = Vec::from_iter(
            lasting_words(&new, typed).into_iter().filter(|it| !old.contains(it)).take(MOST_WORDS),
        );
        (!news.is_empty()).then(|| Contrast::Says(news.join(" ")))
    }

    fn in_outcome(&self) -> Option<Contrast> {
        let is_other = |(key, new): &(&str, &str)| {
            // A result may be an id, and a code may be a token.
            let is_made = |it: &str| is_id(it) && (it.len() > 4 || *key == "result" && it != "0");
            let differs = |old: &str| {
                old != *new
                    && !(is_made(old) && is_made(new))
                    && !(*key == "code" && old.len() > 4 && old.len() == new.len())
            };
            outcomes(self.old).any(|it| it.0 == *key && differs(it.1))
                && new.len() <= LONGEST_OUTCOME
        };
        outcomes(self.new)
            .find(is_other)
            .map(|(key, value)| Contrast::Says(format!("{key}: {value}")))
    }

    /// `own` is the replay's counterpart of the typed value.
    fn in_text(&self, typed: &str, own: &str) -> Option<Contrast> {
        match (self.old.shows(typed), self.new.shows(own)) {
            // The page may have the recorded words by chance.
            (true, false) if !self.new.shows(typed) => Some(Contrast::Lacks(typed.into())),
            (false, true) if !self.old.text.is_empty() => Some(Contrast::Keeps(typed.into())),
            _ => None,
        }
    }
}

impl Replay {
    /// The doubts about the answers that it has accepted. A step has at most one.
    pub fn doubts(&self, answers: &[Response]) -> Vec<Doubt> {
        let flow = self.flow();
        let Some(recording) = &flow.recording else { return Vec::new() };
        let (recorded, own) = (recording.documents(), self.fresh_values());
        let texts = flow.plan.typed.iter().zip(&own).filter(|it| it.0.len() >= LONG);
        let texts = Vec::from_iter(
            texts.filter_map(|(typed, own)| Some((flow.first_use(typed)?, typed, own))),
        );
        let is_write = |step: usize| !flow.steps()[step].is_query();
        let doubt = |(step, answer): (usize, &Response)| {
            let text = stormglass_http::body::text(&answer.body);
            let follows_write = is_write(step)
                || step > 0 && is_write(step - 1) && recorded[step - 1].location().is_some();
            let pair = Pair {
                old: &recorded[step],
                new: &Document::of(&answer.headers, &text),
                follows_write,
            };
            let in_text = |&(first, typed, own): &(usize, &String, &String)| {
                let contrast = (first <= step).then(|| pair.in_text(typed, own))??;
                let was_shown = || recorded[..step].iter().any(|it| it.shows(typed));
                (matches!(contrast, Contrast::Lacks(_)) || was_shown()).then_some(contrast)
            };
            let contrast = (pair.in_marks(&recorded))
                .or_else(|| pair.in_outcome())
                .or_else(|| pair.in_headline(&own))
                .or_else(|| texts.iter().find_map(in_text))?;
            Some(Doubt { step, contrast })
        };
        let accepted = answers.iter().enumerate().take(self.step().unwrap_or(usize::MAX));
        // A mend may allow a step another status.
        let usual =
            accepted.filter(|(step, it)| flow.steps()[*step].expected.status == Some(it.status));
        usual.filter_map(doubt).collect()
    }
}
