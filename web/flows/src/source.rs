//! Chooses a replay's own value where an answer has several at one place, as a list of everybody's items has.

use serde::{Deserialize, Serialize};

use crate::document::Document;
use crate::locator::{Found, Locator};
use crate::recording::Recording;
use crate::words::{is_csrf_key, is_distinctive, shown};

/// The way in which a value reaches a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Channel {
    Answer,
    /// A mail, or another message that the application sends through a provider.
    Mail,
    Script,
}

/// A value that a request takes from the application.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Source {
    pub channel: Channel,
    /// The step whose answer has the value. With another channel, the value is taken before this step.
    pub step: usize,
    /// The first step that sends the value.
    pub needed_by: usize,
    pub locator: Locator,
    pub recorded: String,
    pub choice: Choice,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Choice {
    /// The value in the element of a JSON list that holds this typed value.
    Within(Anchor),
    /// The value next to an occurrence of a typed value in a page.
    Beside { typed: Anchor, occurrence: usize, is_before: bool },
    /// A value that the answer of an earlier step did not yet have. `later` such values follow it.
    NewSince { step: usize, later: usize },
    /// The recorded value if it is there, or else the value at this position among the distinct ones.
    Position(usize),
    /// The option that the page has selected, such as the current minute, or else the first value.
    Selected,
    /// The value nearest to the last of these typed values that the page shows, or else the recorded value.
    Unrecorded(Vec<Anchor>),
}

/// A text by which a user recognises an item.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Anchor {
    pub text: String,
    /// Only a written flow has constant anchors.
    pub is_fresh: bool,
}

impl Anchor {
    pub(crate) fn fresh(text: &str) -> Self {
        Self { text: text.to_owned(), is_fresh: true }
    }

    fn in_replay(&self, fresh: impl Fn(&str) -> String) -> String {
        if self.is_fresh { fresh(&self.text) } else { self.text.clone() }
    }
}

fn distinct(found: &[Found]) -> Vec<&Found> {
    let mut seen = std::collections::BTreeSet::new();
    found.iter().filter(|found| seen.insert(&found.value)).collect()
}

/// The distinct values that are not among the old ones, the last one first.
fn new_values<'a>(found: &'a [Found], old: &[String]) -> Vec<&'a Found> {
    let mut seen = std::collections::BTreeSet::from_iter(old);
    found.iter().rev().filter(|found| seen.insert(&found.value)).collect()
}

fn within<'a>(found: &'a [Found], text: &str, typed: &str) -> Option<&'a Found> {
    let holds = |element| shown(&text[element], typed).next().is_some();
    found.iter().find(|found| found.element.clone().is_some_and(holds))
}

fn beside(found: &[Found], at: usize, is_before: bool) -> Option<&Found> {
    match is_before {
        true => found.iter().rfind(|found| found.at <= at),
        false => found.iter().find(|found| found.at > at),
    }
}

/// The number of rows that end between two places of a page, and then the number of bytes.
fn distance(page: &str, a: usize, b: usize) -> (usize, usize) {
    let between = &page[a.min(b)..a.max(b)];
    let ends = ["</tr>", "</li>", "</article>"].map(|end| between.matches(end).count());
    (ends.iter().sum(), between.len())
}

impl Choice {
    /// Finds the rule that picks `value` in a recorded answer.
    ///
    /// `typed` has the fresh values that were sent so far, the latest first. `earlier` is a step that read the same URL,
    /// with its answer.
    fn learn(
        document: &Document,
        locator: &Locator,
        value: &str,
        typed: &[&str],
        earlier: Option<(usize, &Document)>,
    ) -> Self {
        let found = locator.find(document, value);
        let is_it = |found: &&Found| found.value == value;
        let position = match Vec::from_iter(found.iter().filter(|it| it.is_selected))[..] {
            [it] if is_it(&it) => Self::Selected,
            _ => Self::Position(distinct(&found).iter().position(is_it).unwrap_or(0)),
        };
        let is_listed = match locator {
            Locator::Header(_)
            | Locator::Segment { in_location: true, .. }
            | Locator::Parameter { in_location: true, .. } => false,
            Locator::Field(name) => !is_csrf_key(name),
            Locator::Json(_) => found.iter().any(|found| found.element.is_some()),
            _ => document.has_markup || found.iter().any(|found| found.element.is_some()),
        };
        if !is_listed {
            return position;
        }
        let mut nearest = None;
        for &typed in typed.iter().filter(|it| document.shows(it)) {
            if within(&found, document.text, typed).filter(is_it).is_some() {
                return Self::Within(Anchor::fresh(typed));
            }
            let is_in_page = document.has_markup && !matches!(locator, Locator::Json(_));
            let places = shown(document.text, typed).filter(|_| is_in_page);
            for (occurrence, at) in places.enumerate() {
                for is_before in [true, false] {
                    let Some(found) = beside(&found, at, is_before).filter(is_it) else { continue };
                    let distance = found.at.abs_diff(at);
                    if nearest.as_ref().is_none_or(|(least, _)| distance < *least) {
                        let typed = Anchor::fresh(typed);
                        nearest = Some((distance, Self::Beside { typed, occurrence, is_before }));
                    }
                }
            }
        }
        let new = earlier.map(|(step, answer)| {
            let old = Vec::from_iter(locator.find(answer, value).into_iter().map(|it| it.value));
            let later = new_values(&found, &old).iter().position(is_it).unwrap_or(0);
            Self::NewSince { step, later }
        });
        nearest.map(|(_, choice)| choice).or(new).unwrap_or(position)
    }
}

impl Source {
    /// The first value at a place.
    pub(crate) fn first(
        channel: Channel,
        (step, needed_by): (usize, usize),
        locator: Locator,
        recorded: &str,
    ) -> Self {
        Source {
            channel,
            step,
            needed_by,
            locator,
            recorded: recorded.to_owned(),
            choice: Choice::Position(0),
        }
    }

    /// The source of a value in a recorded answer. `typed` has the fresh values, the latest first.
    pub(crate) fn learn(
        (Recording { exchanges, .. }, documents): (&Recording, &[Document]),
        steps @ (step, _): (usize, usize),
        locator: Locator,
        value: &str,
        typed: &[&str],
    ) -> Self {
        let earlier = (0..step).rfind(|&earlier| {
            exchanges[earlier].target == exchanges[step].target
                && exchanges[earlier].is_read()
                && exchanges[earlier].status == exchanges[step].status
                && exchanges[earlier..step].iter().any(|between| !between.is_read())
                && locator.find(&documents[earlier], value).iter().all(|f| f.value != value)
        });
        let earlier = earlier.map(|it| (it, &documents[it]));
        let choice = Choice::learn(&documents[step], &locator, value, typed, earlier);
        Source { choice, ..Source::first(Channel::Answer, steps, locator, value) }
    }

    /// Names the value that an answer lacks.
    pub(crate) fn wanted(&self, document: &Document) -> String {
        let place = self.locator.describe();
        match &self.choice {
            Choice::Within(typed) | Choice::Beside { typed, .. }
                if !self.all(document).is_empty() =>
            {
                format!("{place} beside the replay's text for {:?}", typed.text)
            }
            Choice::NewSince { .. } if !self.all(document).is_empty() => {
                format!("{place} of a new item")
            }
            _ => place,
        }
    }

    /// All values at its place.
    pub(crate) fn all(&self, document: &Document) -> Vec<String> {
        self.locator.find(document, &self.recorded).into_iter().map(|it| it.value).collect()
    }

    /// Takes the value from a replay's answer. `fresh` gives the replay's form of a typed value. `old` has the values
    /// that [`Choice::NewSince`] excludes.
    pub(crate) fn take(
        &self,
        document: &Document,
        fresh: impl Fn(&str) -> String,
        old: &[String],
    ) -> Option<Found> {
        let found = self.locator.find(document, &self.recorded);
        match &self.choice {
            Choice::Within(typed) => within(&found, document.text, &typed.in_replay(&fresh)),
            Choice::Beside { typed, occurrence, is_before } => {
                let typed = typed.in_replay(&fresh);
                let at = shown(document.text, &typed).take(occurrence + 1).last()?;
                beside(&found, at, *is_before)
            }
            Choice::Unrecorded(typed) => {
                let place = |typed: &Anchor| shown(document.text, &typed.in_replay(&fresh)).last();
                let at = typed.iter().rev().find_map(place);
                let nearest = at.and_then(|at| {
                    found.iter().min_by_key(|found| distance(document.text, found.at, at))
                });
                let recorded = found.iter().find(|found| found.value == self.recorded);
                // A random id that is still there belongs to the seed data.
                let seeded = recorded.filter(|_| is_distinctive(&self.recorded));
                let only = found.first().filter(|_| distinct(&found).len() == 1);
                let chosen = seeded.or(nearest).or(only).cloned();
                return Some(chosen.unwrap_or_else(|| Found::text(&self.recorded, 0)));
            }
            Choice::NewSince { later, .. } => {
                let new = new_values(&found, old);
                new.get(*later).or(new.last()).copied()
            }
            Choice::Selected => found.iter().find(|it| it.is_selected).or(found.first()),
            Choice::Position(position) => {
                let found = distinct(&found);
                let recorded = found.iter().find(|found| found.value == self.recorded);
                recorded.or(found.get(*position)).or(found.last()).copied()
            }
        }
        .cloned()
    }
}
