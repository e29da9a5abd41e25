//! The origin of a named value, as a user writes it.

use std::num::NonZeroU16;

use serde::{Deserialize, Serialize};

use crate::json::{ANY, join_path, split_path};
use crate::locator::Locator;
use crate::source::{Anchor, Channel, Choice, Source};
use crate::url;
use crate::words::is_number;

/// Marks the wanted segment in the route of a link.
const WANTED: &str = "{}";

/// An entry of a step's `values`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "a text, or a table such as { json = \"id\" }")]
pub struct Definition {
    #[serde(skip)]
    pub(super) text: Option<String>,
    /// The JSON of a constant that is no string.
    #[serde(skip)]
    pub(super) bare: Option<String>,
    /// The variable that has the value. The caller replaces it with a [constant](Self::constant).
    pub secret: Option<String>,
    pub(super) fresh: Option<String>,
    /// False stands for [`Mend::NoDigits`](crate::reading::Mend::NoDigits), which applies to the whole flow.
    pub(super) add_digit: Option<bool>,
    pub(super) cookie: Option<String>,
    pub(super) encoded: Option<bool>,
    #[serde(rename = "in")]
    part: Option<Carrier>,
    json: Option<String>,
    header: Option<String>,
    field: Option<String>,
    link: Option<String>,
    parameter: Option<String>,
    after: Option<String>,
    before: Option<char>,
    digits: Option<usize>,
    action: Option<String>,
    like: Option<String>,
    nth: Option<NonZeroU16>,
    within: Option<String>,
    precedes: Option<String>,
    follows: Option<String>,
    near: Option<Vec<String>>,
    new_since: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Carrier {
    Mail,
    Script,
    Redirect,
}

impl Definition {
    /// A value that is the same in all replays.
    pub fn constant(text: String) -> Self {
        Self { text: Some(text), ..Self::default() }
    }

    /// A number or a boolean that is the same in all replays. It keeps its type in JSON.
    pub fn typed_constant(text: String, json: &serde_json::Value) -> Self {
        Self { bare: Some(json.to_string()), ..Self::constant(text) }
    }

    /// The names of the values by which it chooses among several matches.
    pub(super) fn anchors(&self) -> impl Iterator<Item = &String> {
        let single = [&self.within, &self.precedes, &self.follows].into_iter().flatten();
        single.chain(self.near.iter().flatten())
    }

    pub(super) fn with(change: impl FnOnce(&mut Self)) -> Self {
        let mut definition = Self::default();
        change(&mut definition);
        definition
    }

    pub(super) fn check(&self) -> Result<(), &'static str> {
        if self.add_digit.is_some() && self.fresh.is_none() {
            return Err("is not fresh. Remove `add_digit`");
        }
        let others = [&self.text, &self.fresh, &self.cookie].into_iter().flatten().count();
        (others + self.locators().len() == 1).then_some(()).ok_or(
            "needs one origin. Write a text, or one of the keys fresh, secret, cookie, json, header, field, link, \
             parameter, after, digits and action",
        )
    }

    fn locators(&self) -> Vec<Locator> {
        let in_location = self.part == Some(Carrier::Redirect);
        let json = |path: &String| match path.split('.').any(is_number) {
            true => Locator::Written(path.clone()),
            false => Locator::Json(split_path(path)),
        };
        let link = |route: &String| {
            let segments = Vec::from_iter(route.split('/').filter(|it| !it.is_empty()));
            let Some(index) = segments.iter().position(|it| *it == WANTED) else {
                return Locator::Link(route.clone());
            };
            let route = segments
                .iter()
                .map(|it| (![WANTED, ANY].contains(it)).then(|| url::decode(it)))
                .collect();
            Locator::Segment { in_location, route, index }
        };
        let all = [
            self.json.as_ref().map(json),
            self.header.clone().map(Locator::Header),
            self.field.clone().map(Locator::Field),
            self.link.as_ref().map(link),
            self.parameter.clone().map(|name| Locator::Parameter { in_location, name }),
            self.after.clone().map(|before| Locator::Text { before, end: self.before }),
            self.digits.map(Locator::Code),
            self.action.clone().map(Locator::Named),
        ];
        all.into_iter().flatten().collect()
    }

    /// Its source, if the step with the number `defined_by` has it. `step` gives the position of a number, and `typed` the
    /// text of a name.
    pub(super) fn source(
        &self,
        (defined_by, needed_by): (usize, usize),
        step: &dyn Fn(usize) -> Result<usize, String>,
        typed: &dyn Fn(&String) -> Result<Anchor, String>,
    ) -> Result<Source, String> {
        let (channel, from) = match self.part {
            Some(Carrier::Mail) => (Channel::Mail, needed_by),
            _ if self.action.is_some() || self.part == Some(Carrier::Script) => {
                (Channel::Script, needed_by)
            }
            _ => (Channel::Answer, step(defined_by)?),
        };
        let occurrence = self.nth.map_or(0, |it| usize::from(it.get()) - 1);
        let choice = match (
            &self.within,
            self.precedes.as_ref().or(self.follows.as_ref()),
            &self.near,
            self.new_since,
        ) {
            (Some(name), ..) => Choice::Within(typed(name)?),
            (_, Some(name), ..) => Choice::Beside {
                typed: typed(name)?,
                occurrence,
                is_before: self.precedes.is_some(),
            },
            (.., Some(names), _) => {
                Choice::Unrecorded(names.iter().map(typed).collect::<Result<_, _>>()?)
            }
            (.., Some(number)) => Choice::NewSince { step: step(number)?, later: occurrence },
            _ if self.field.is_some() && self.nth.is_none() && self.like.is_none() => {
                Choice::Selected
            }
            _ => Choice::Position(occurrence),
        };
        let (locator, like) =
            (self.locators().swap_remove(0), self.like.as_deref().unwrap_or_default());
        Ok(Source { choice, ..Source::first(channel, (from, needed_by), locator, like) })
    }

    /// The written form of a source. `like` is an example of its value, and `name` names a fresh value.
    pub(super) fn of(
        source: &Source,
        like: Option<String>,
        name: &mut dyn FnMut(&String) -> String,
    ) -> Self {
        let mut it = Self { like, ..Self::default() };
        match source.locator.clone() {
            Locator::Json(path) => it.json = Some(join_path(&path)),
            Locator::Written(path) => it.json = Some(path),
            Locator::Header(name) => it.header = Some(name),
            Locator::Field(name) => it.field = Some(name),
            Locator::Segment { in_location, route, index } => {
                let mut all = Vec::from_iter(
                    route.iter().map(|it| it.as_deref().map_or(ANY.to_owned(), url::encode)),
                );
                all[index] = WANTED.to_owned();
                (it.link, it.part) =
                    (Some(format!("/{}", all.join("/"))), in_location.then_some(Carrier::Redirect));
            }
            Locator::Parameter { in_location, name } => {
                (it.parameter, it.part) = (Some(name), in_location.then_some(Carrier::Redirect))
            }
            Locator::Text { before, end } => {
                (it.after, it.before) =
                    (Some(before), end.filter(|it| !it.is_whitespace() && !"\"'<>".contains(*it)))
            }
            Locator::Link(part) => it.link = Some(part),
            Locator::Code(length) => it.digits = Some(length),
            Locator::Named(name) => it.action = Some(name),
        }
        it.part = (source.channel == Channel::Mail).then_some(Carrier::Mail).or(it.part);
        let nth = |position: usize| {
            NonZeroU16::new((position + 1).try_into().ok()?).filter(|_| position > 0)
        };
        match &source.choice {
            Choice::Within(typed) => it.within = Some(name(&typed.text)),
            Choice::Beside { typed, occurrence, is_before } => {
                let side = if *is_before { &mut it.precedes } else { &mut it.follows };
                (*side, it.nth) = (Some(name(&typed.text)), nth(*occurrence));
            }
            Choice::NewSince { step, later } => {
                (it.new_since, it.nth) = (Some(step + 1), nth(*later))
            }
            Choice::Selected => it.like = None,
            Choice::Position(position) => it.nth = nth(*position),
            Choice::Unrecorded(typed) => {
                it.near = Some(typed.iter().map(|it| name(&it.text)).collect())
            }
        }
        it
    }
}
