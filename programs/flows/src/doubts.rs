//! Notices the answers that fit their steps, but are unlike the recorded ones.
//!
//! Many applications refuse a request with their usual status, or carry it out on the item of an earlier replay. A doubt
//! decides no verdict: it lets the study try further mends, and becomes a warning if none removes it.

use std::collections::BTreeSet;
use std::fmt;

use stormglass_http::Response;

use crate::document::Document;
use crate::fresh::fresh;
use crate::marks::Marks;
use crate::mend::LONG;
use crate::replay::Replay;
use crate::sight::shows;
use crate::words::{ends_with_any, is_id, letters, mentions};
use crate::{header, html, url};

/// A longer plain answer is content, and no message.
const LONGEST_MESSAGE: usize = 200;
/// The last words of the keys under which JSON reports an outcome.
const OUTCOMES: [&str; 7] = ["status", "result", "success", "ok", "code", "errno", "error"];
/// Parts of the keys and CSS classes that usually come with a refusal.
const REFUSALS: [&str; 5] = ["error", "fail", "invalid", "danger", "denied"];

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
    /// It lacks this key or flag of JSON.
    LostMark(String),
    /// Its title, its redirect or its outcome is this text, and not that one.
    Says(String, String),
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
            Contrast::Says(new, old) => write!(out, "its answer says {new:?} instead of {old:?}"),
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

/// The words in which an answer sums up its outcome. The title of a page counts only just after a write.
fn headline(answer: &Document, follows_write: bool) -> Option<String> {
    if let Some(place) = answer.location() {
        return Some(url::decode_form(url::split_query(place).1));
    }
    match kind(answer)? {
        Kind::Json => {
            let outcomes = answer.leaves.iter().filter(|it| {
                it.path.len() == 1 && ends_with_any(it.key(), &OUTCOMES) && it.value.len() <= 20
            });
            let all = outcomes.map(|it| format!("{}: {}", it.key(), it.value));
            Some(Vec::from_iter(all).join(", "))
        }
        Kind::Markup => follows_write.then(|| html::title(answer.text))?,
        Kind::Text => (answer.text.len() <= LONGEST_MESSAGE).then(|| answer.text.trim().to_owned()),
    }
}

/// The words of a headline that neither the application nor the user makes anew. A zero often means that all is well.
fn lasting_words<'h>(headline: &'h str, typed: &[String]) -> BTreeSet<&'h str> {
    let is_typed = |word: &str| typed.iter().any(|it| letters(it).contains(&letters(word)));
    let tokens = headline.split(|it: char| !it.is_alphanumeric() && !"-_".contains(it));
    let is_word = |it: &&str| it.chars().count() > 2 && !is_id(it) && !is_typed(it);
    tokens.filter(is_word).collect()
}

/// A recorded answer beside that of a replay.
struct Pair<'p, 'o, 'n> {
    old: &'p Document<'o>,
    new: &'p Document<'n>,
}

impl Pair<'_, '_, '_> {
    fn in_form(&self) -> Option<Contrast> {
        let marks = |it: &Document, has_body| {
            Marks::of(it.headers, if has_body { it.text.as_bytes() } else { &[] })
        };
        // Browsers leave out some answers, and the body of a redirect is never shown.
        let kinds = kind(self.old).filter(|_| header(self.old.headers, "location").is_none());
        if let Some(new) = kinds.and(kind(self.new)).filter(|it| Some(*it) != kinds) {
            return Some(Contrast::Kind(new));
        }
        let (old, new) = (marks(self.old, kinds.is_some()), marks(self.new, kinds.is_some()));
        let is_refusal =
            |it: &&str| it.starts_with('?') || mentions(it, &REFUSALS) && !it.ends_with(": false");
        let is_result = |it: &&str| {
            (it.ends_with(':')
                || it.ends_with(": true") && ends_with_any(&it[..it.len() - 6], &OUTCOMES))
                && !is_id(it.trim_end_matches(':'))
        };
        let (new_mark, lost_mark) =
            (new.without(&old).find(is_refusal), old.without(&new).find(is_result));
        (new_mark.map(|it| Contrast::NewMark(it.to_owned())))
            .or(lost_mark.map(|it| Contrast::LostMark(it.to_owned())))
    }

    fn in_headline(&self, follows_write: bool, typed: &[String]) -> Option<Contrast> {
        let (old, new) = (headline(self.old, follows_write)?, headline(self.new, follows_write)?);
        let has_news = !lasting_words(&new, typed).is_subset(&lasting_words(&old, &[]));
        let zeros = |text: &str| text.split(", ").filter(|it| it.ends_with(": 0")).count();
        (has_news || zeros(&old) != zeros(&new)).then_some(Contrast::Says(new, old))
    }

    /// `own` is the replay's counterpart of the typed value.
    fn in_text(&self, typed: &str, own: &str) -> Option<Contrast> {
        match (shows(self.old.text, typed), shows(self.new.text, own)) {
            // The page may have the recorded words by chance.
            (true, false) if !shows(self.new.text, typed) => Some(Contrast::Lacks(typed.into())),
            (false, true) if !self.old.text.is_empty() => Some(Contrast::Keeps(typed.into())),
            _ => None,
        }
    }
}

impl Replay {
    /// The doubts about the answers that it has accepted. A step has at most one.
    pub fn doubts(&self, answers: &[Response]) -> Vec<Doubt> {
        let Some(recording) = &self.flow().recording else { return Vec::new() };
        let recorded = recording.documents();
        let accepted = answers.iter().enumerate().take(self.step().unwrap_or(usize::MAX));
        // A mend may allow a step another status.
        let usual = accepted
            .filter(|(step, it)| self.flow().steps()[*step].expected.status == Some(it.status));
        let doubt = |(step, answer): (usize, &Response)| {
            let text = stormglass_http::body::text(&answer.body);
            let contrast = self.contrast(step, &recorded, &Document::of(&answer.headers, &text))?;
            Some(Doubt { step, contrast })
        };
        usual.filter_map(doubt).collect()
    }

    fn contrast(&self, step: usize, recorded: &[Document], new: &Document) -> Option<Contrast> {
        let (flow, pair) = (self.flow(), Pair { old: &recorded[step], new });
        let is_write = |nth: usize| !flow.steps()[nth].is_query();
        let follows_write = is_write(step)
            || step > 0 && is_write(step - 1) && recorded[step - 1].location().is_some();
        let in_text = |typed: &String| {
            let contrast = pair.in_text(typed, &fresh(typed, self.draw))?;
            let was_shown = || recorded[..step].iter().any(|it| it.shows(typed));
            let is_sent = flow.first_use(typed).is_some_and(|first| first <= step);
            (is_sent && (matches!(contrast, Contrast::Lacks(_)) || was_shown())).then_some(contrast)
        };
        (pair.in_form())
            .or_else(|| pair.in_headline(follows_write, &self.fresh_values()))
            .or_else(|| flow.plan.typed.iter().filter(|it| it.len() >= LONG).find_map(in_text))
    }
}
