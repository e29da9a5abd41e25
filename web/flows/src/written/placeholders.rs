//! Resolves the placeholders of written steps.

use std::collections::{BTreeMap, BTreeSet};

use super::Definition;
use super::slip::{Slip, resembles};
use super::step::WrittenStep;
use crate::fresh::can_vary;
use crate::locator::Locator;
use crate::plan::Plan;
use crate::reading::Mend;
use crate::source::{Anchor, Channel, Source};
use crate::template::{Piece, Place};
use crate::url;
use crate::words::{is_email, is_number};

/// The placeholders for the values of the application as a whole.
pub(super) const OF_SITE: [(&str, Piece); 3] =
    [("site.origin", Piece::Origin), ("site.csrf", Piece::Csrf), ("site.time", Piece::Time)];

/// The steps and the values so far.
#[derive(Default)]
pub(super) struct Scope {
    pub plan: Plan,
    /// The position of each written step in the plan, unless it is skipped.
    positions: Vec<Option<usize>>,
    /// Each with the number of its step.
    definitions: BTreeMap<String, (usize, Definition)>,
    /// The number of the step that defines each name, also of the later steps.
    defined_by: BTreeMap<String, usize>,
    /// The sources of those that are in use.
    sources: BTreeMap<String, usize>,
    /// The names that the steps so far have in braces.
    used: BTreeSet<String>,
}

/// Splits a text after each closing brace. A part that ends in `{NAME}` comes with the text before that, and the name.
pub(super) fn parts(text: &str) -> impl Iterator<Item = (&str, (&str, &str))> {
    text.split_inclusive('}')
        .map(|it| (it, it.strip_suffix('}').and_then(|it| it.rsplit_once('{')).unwrap_or_default()))
}

/// True if a name is a placeholder in each flow.
pub(super) fn is_built_in(name: &str) -> bool {
    name == "fresh"
        || name.split_once('.').is_some_and(|it| it.0 == "fresh" || is_number(it.0))
        || OF_SITE.iter().any(|it| it.0 == name)
}

impl Scope {
    pub(super) fn of(steps: &[WrittenStep]) -> Self {
        let names = steps
            .iter()
            .zip(1..)
            .flat_map(|(step, number)| step.values.iter().map(move |it| (it.0.clone(), number)));
        Self { defined_by: names.collect(), ..Self::default() }
    }

    pub(super) fn begin_step(&mut self, step: &WrittenStep) -> Result<(), Slip> {
        self.positions.push((!step.skip).then_some(self.plan.steps.len()));
        step.values.iter().try_for_each(|(name, definition)| {
            self.define(name, definition).map_err(|problem| Slip::at(&["values", name], problem))
        })
    }

    fn define(&mut self, name: &str, definition: &Definition) -> Result<(), String> {
        definition.check().map_err(|problem| format!("the value `{name}` {problem}"))?;
        if definition.fresh.as_ref().is_some_and(|it| !can_vary(it) && !is_email(it)) {
            return Err(format!(
                "the value `{name}` is too short to be fresh. Give it three letters or more"
            ));
        }
        let is_word = name.starts_with(char::is_alphabetic)
            && name.chars().all(|it| it.is_alphanumeric() || "_-".contains(it));
        if !is_word || is_built_in(name) || self.definitions.contains_key(name) {
            return Err(format!("`{name}` cannot name a further value. Choose a new word"));
        }
        if definition.add_digit == Some(false) {
            self.plan.mends = vec![Mend::NoDigits];
        }
        self.definitions.insert(name.to_owned(), (self.positions.len(), definition.clone()));
        Ok(())
    }

    /// The names of all values of the flow.
    pub(super) fn names(&self) -> BTreeSet<String> {
        self.defined_by.keys().cloned().collect()
    }

    /// The names of the values that nothing has used so far.
    pub(super) fn unused_names(&self) -> BTreeSet<String> {
        let anchors = self.definitions.values().flat_map(|(_, definition)| definition.anchors());
        &(&self.names() - &self.used) - &anchors.cloned().collect()
    }

    /// Refuses a text in braces that is no placeholder, but resembles a built-in one or one of these names.
    pub(super) fn check_spelling(
        &self,
        value: &str,
        names: &BTreeSet<String>,
    ) -> Result<(), String> {
        let is_placeholder = |name: &str| is_built_in(name) || self.defined_by.contains_key(name);
        for (_, (_, written)) in parts(value).filter(|(_, (_, name))| !is_placeholder(name)) {
            let own = names.iter().map(String::as_str).find(|name| resembles(written, name));
            if let Some(name) = resembled_built_in(written).or(own) {
                return Err(format!(
                    "`{{{written}}}` is no placeholder. Write `{{{name}}}`, or define this text in `values` to send it as it is"
                ));
            }
        }
        Ok(())
    }

    /// The text and the JSON of a number or a boolean, if a value is only its placeholder.
    pub(super) fn bare_constant(&self, value: &str) -> Option<(String, String)> {
        let (_, definition) = self.definitions.get(value.strip_prefix('{')?.strip_suffix('}')?)?;
        definition.text.clone().zip(definition.bare.clone())
    }

    /// A path with `{id}` for each named value, as the label of a recorded step has it.
    pub(super) fn route(&self, path: &str) -> String {
        let is_named = |name| self.definitions.contains_key(name) && path.starts_with('/');
        parts(path)
            .flat_map(
                |(part, (text, name))| if is_named(name) { [text, url::ID] } else { [part, ""] },
            )
            .collect()
    }

    /// Splits a value at its placeholders. Other braces are text, as in a query of GraphQL.
    pub(super) fn pieces(&mut self, value: &str, place: Place) -> Result<Vec<Piece>, String> {
        let mut pieces = Vec::new();
        for (part, (text, name)) in parts(value) {
            match self.placeholder(name).map_err(|problem| format!("`{{{name}}}` {problem}"))? {
                Some(piece) => {
                    pieces.extend((!text.is_empty()).then(|| Piece::Text(text.to_owned())));
                    pieces.push(piece);
                }
                None if place == Place::Path && !name.is_empty() => {
                    return Err(format!(
                        "`{{{name}}}` is no placeholder. Write `{{fresh}}`, or `{{1.id}}` for `id` in the answer of step 1"
                    ));
                }
                None => pieces.push(Piece::Text(part.to_owned())),
            }
        }
        Ok(pieces)
    }

    /// Fills in a text that is the same in all replays.
    pub(super) fn constant(&mut self, value: &str) -> Result<String, String> {
        let text = |piece| match piece {
            Piece::Text(text) => Ok(text),
            _ => Err(format!("`{value}` differs between replays. Write a text, or name a secret")),
        };
        self.pieces(value, Place::Body)?.into_iter().map(text).collect()
    }

    fn position(&self, number: usize) -> Result<usize, String> {
        let earlier = self.positions[..self.positions.len() - 1].get(number.wrapping_sub(1));
        let position = earlier.ok_or("names no earlier step. Steps count from 1")?;
        position.ok_or(format!(
            "needs the answer of step {number}, which is skipped. Skip this step, too"
        ))
    }

    fn fresh(&mut self, pattern: &str) -> Piece {
        if !self.plan.typed.iter().any(|typed| typed == pattern) {
            self.plan.typed.push(pattern.to_owned());
        }
        Piece::Fresh(pattern.to_owned())
    }

    fn placeholder(&mut self, name: &str) -> Result<Option<Piece>, String> {
        let needed_by = self.plan.steps.len();
        self.used.insert(name.to_owned());
        let source = match (name.split_once('.'), self.definitions.get(name).cloned()) {
            _ if let Some(source) = self.sources.get(name) => {
                return Ok(Some(Piece::Taken(*source)));
            }
            _ if name == "fresh" => return Ok(Some(self.fresh("sgaaaaaa"))),
            (Some(("fresh", "uuid")), _) => {
                return Ok(Some(self.fresh("5709a61a-0000-4000-8000-000000000000")));
            }
            (Some(("fresh", _)), _) => {
                return Err("is unknown. Write `{fresh}` or `{fresh.uuid}`".to_owned());
            }
            (Some((number, path)), _) if is_number(number) => {
                let step = self.position(number.parse().unwrap_or(0))?;
                Source::first(
                    Channel::Answer,
                    (step, needed_by),
                    Locator::Written(path.to_owned()),
                    "",
                )
            }
            (_, None) if let Some(number) = self.defined_by.get(name) => {
                return Err(format!(
                    "is defined only by the later step {number}. Move its definition here"
                ));
            }
            (_, None) => return Ok(OF_SITE.into_iter().find(|it| it.0 == name).map(|it| it.1)),
            (_, Some((_, Definition { text: Some(text), .. }))) => {
                return Ok(Some(Piece::Text(text)));
            }
            (_, Some((_, Definition { fresh: Some(pattern), .. }))) => {
                return Ok(Some(self.fresh(&pattern)));
            }
            (_, Some((_, Definition { cookie: Some(name), encoded, .. }))) => {
                return Ok(Some(Piece::Cookie { name, is_decoded: encoded != Some(true) }));
            }
            (_, Some((number, definition))) => {
                let typed = |name: &String| {
                    let anchor = self.definitions.get(name).and_then(|(_, it)| {
                        let text = it.fresh.clone().or(it.text.clone())?;
                        Some(Anchor { text, is_fresh: it.fresh.is_some() })
                    });
                    anchor.ok_or(format!(
                        "is chosen by `{name}`, which is neither fresh nor a text. Choose it by `nth`"
                    ))
                };
                definition.source((number, needed_by), &|it| self.position(it), &typed)?
            }
        };
        self.sources.insert(name.to_owned(), self.plan.sources.len());
        self.plan.sources.push(source);
        Ok(Some(Piece::Taken(self.plan.sources.len() - 1)))
    }
}

/// The placeholder of each flow that a text in braces resembles.
pub(super) fn resembled_built_in(written: &str) -> Option<&str> {
    let mut names = ["fresh", "fresh.uuid"].into_iter().chain(OF_SITE.map(|(name, _)| name));
    let trimmed = written.trim();
    // Unlike `{ 1.id }`, `{ 1.5 }` may be a number in a text.
    let is_of_answer = trimmed.split_once('.').is_some_and(|(_, path)| !is_number(path))
        && is_built_in(trimmed)
        && !trimmed.contains(char::is_whitespace);
    names.find(|name| resembles(written, name)).or(is_of_answer.then_some(trimmed))
}
