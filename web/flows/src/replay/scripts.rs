//! Lets a replay leave the order of its flow, and shows the values that are its own.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use stormglass_http::Response;

use super::Replay;
use crate::fresh::{Draw, fresh};
use crate::locator::Locator;
use crate::source::Channel;
use crate::spot::LONG;
use crate::template::{Piece, Place, Slot};
use crate::words::{SHORTEST_TOKEN, is_csrf_key, is_id_key};
use crate::{Once, json, url};

fn reverse_lists(value: &mut Value) {
    match value {
        Value::Array(items) => items.reverse(),
        Value::Object(fields) => fields.values_mut().for_each(reverse_lists),
        _ => {}
    }
}

impl Replay {
    /// The same users at another step, if they have its values. They send it without its pause.
    pub fn at(&self, step: usize) -> Option<Replay> {
        let is_ready = step < self.flow.steps().len() && self.lacking(step).is_none();
        is_ready.then(|| Replay {
            step,
            waited: Duration::ZERO,
            has_paused: true,
            corrected: None,
            ..self.clone()
        })
    }

    /// The same users, who also know the values that a copy of them has got meanwhile, such as the token of a login.
    #[must_use]
    pub fn with_values_of(&self, copy: &Replay) -> Replay {
        let mut taken = copy.taken.clone();
        taken.extend(self.taken.clone());
        Replay { taken, ..self.clone() }
    }

    /// The same users, who go back to a step to make another item. The number decides the values that they type from there on.
    pub fn another(&self, from: usize, number: u64) -> Option<Replay> {
        let (draw, stem) = (Draw { number, ..self.draw }, Some((from, self.draw)));
        Some(Replay { draw, stem, ..self.at(from)? })
    }

    /// The source of the last value that the target of the current step has from an answer.
    fn source_of_item(&self) -> Option<usize> {
        let pieces = self.flow.steps().get(self.step)?.target.slots().flat_map(|it| &it.pieces);
        pieces
            .filter_map(|it| if let Piece::Taken(source) = it { Some(*source) } else { None })
            .last()
    }

    /// True if the target of the current step has a value from an answer, such as an id.
    pub fn names_item(&self) -> bool {
        self.source_of_item().is_some()
    }

    /// The same request for another row of a list in an answer of JSON. The last id in its target names its own row there.
    pub fn for_sibling_in(&self, list: &Response) -> Option<Replay> {
        let (source, leaves) =
            (self.source_of_item()?, json::leaves(&String::from_utf8_lossy(&list.body))?);
        let own = self.taken.get(&source)?;
        let mut places = leaves
            .iter()
            .filter(|it| it.element.is_some() && it.value == own.value && is_id_key(it.key()));
        let sibling = places.find_map(|place| {
            leaves.iter().find(|it| it.path == place.path && it.value != own.value)
        })?;
        let mut replay = self.clone();
        replay.taken.get_mut(&source)?.value.clone_from(&sibling.value);
        Some(replay)
    }

    /// Its counterpart of a typed value.
    pub(crate) fn fresh(&self, typed: &str) -> String {
        let is_earlier = |from| self.flow.first_use(typed).is_some_and(|it| it < from);
        fresh(typed, self.stem.filter(|it| is_earlier(it.0)).map_or(self.draw, |it| it.1))
    }

    /// True for a text of [another item](Self::another) in a written flow, whose steps all use the same `{fresh}`.
    pub(super) fn is_new_text(&self, slot: &Slot) -> bool {
        self.stem.is_some_and(|(from, _)| {
            let mut earlier = self.flow.steps()[..from].iter().flat_map(|it| it.slots());
            self.flow.recording.is_none()
                && matches!(slot.place, Place::Body | Place::Header)
                && earlier.all(|it| it.pieces != slot.pieces)
        })
    }

    /// Lets it reverse the lists in its JSON, and exchange its first two writes to each route.
    #[must_use]
    pub fn reversed(self) -> Replay {
        Replay { is_reversed: true, ..self }
    }

    /// True if a [reversed](Self::reversed) replay sends another request at this step.
    pub fn is_reversible(&self) -> bool {
        self.clone().reversed().request("") != self.request("")
    }

    /// The step whose request it sends at the current one.
    pub(super) fn sent_step(&self) -> usize {
        let (steps, own) = (self.flow.steps(), &self.flow.steps()[self.step]);
        if !self.is_reversed || own.is_query() || own.once() == Some(Once::Event) {
            return self.step;
        }
        let kind =
            |nth: usize| (url::route(&steps[nth].label), &steps[nth].operation, steps[nth].user);
        let [first, second, ..] =
            Vec::from_iter((0..steps.len()).filter(|it| kind(*it) == kind(self.step)))[..]
        else {
            return self.step;
        };
        let other = [first, second].contains(&self.step).then(|| first + second - self.step);
        other.filter(|it| self.lacking(*it).is_none()).unwrap_or(self.step)
    }

    pub(super) fn ordered(&self, body: Vec<u8>) -> Vec<u8> {
        let Some(Ok(old)) = self.is_reversed.then(|| serde_json::from_slice::<Value>(&body)) else {
            return body;
        };
        let mut new = old.clone();
        reverse_lists(&mut new);
        if new == old { body } else { new.to_string().into() }
    }

    /// The fields that only this replay writes, each with its first step. All replays have them in the same order.
    pub fn texts(&self) -> Vec<(usize, String)> {
        let is_typed = |it: &&Slot| {
            it.is_fresh()
                && it.pieces.iter().all(|it| matches!(it, Piece::Text(_) | Piece::Fresh(_)))
        };
        let (steps, mut seen) = (self.flow.steps().iter().enumerate(), BTreeSet::new());
        let all = steps.flat_map(|(nth, it)| {
            it.body.slots().filter(is_typed).map(move |it| (nth, self.text_of(it)))
        });
        all.filter(|(_, text)| text.len() >= LONG && seen.insert(text.clone())).collect()
    }

    /// The idempotency key or the id of the event that the current step sends.
    pub fn unique_key(&self) -> Option<String> {
        Some(self.text_of(self.flow.steps().get(self.step)?.unique_key()?.1))
    }

    /// True if the current step hands in a token that the application has issued, as a link from a mail does.
    pub fn spends_token(&self) -> bool {
        let sources = &self.flow.plan.sources;
        let is_token = |slot: &Slot| match slot.pieces[..] {
            [Piece::Taken(it)] if sources[it].channel == Channel::Mail => {
                slot.place != Place::Referer
            }
            [Piece::Taken(it)]
                if slot.place == Place::Body
                    && !matches!(sources[it].locator, Locator::Field(_)) =>
            {
                !is_csrf_key(slot.name()) && self.text_of(slot).len() >= SHORTEST_TOKEN
            }
            _ => false,
        };
        self.flow.steps().get(self.step).is_some_and(|it| it.slots().any(is_token))
    }

    /// True if the current step types neither a fresh text nor a number, as with `POST /orders/7/pay`.
    pub fn only_names_item(&self) -> bool {
        let is_typed = |slot: &Slot| {
            let is_number = || self.text_of(slot).contains(|it: char| it.is_ascii_digit());
            let is_input = matches!(slot.place, Place::Body | Place::Query);
            is_input && (slot.is_fresh() || slot.is_constant() && is_number())
        };
        self.flow.steps().get(self.step).is_some_and(|it| !it.slots().any(is_typed))
    }

    /// Its cookies and the values that it has taken, as far as they are long enough for tokens.
    ///
    /// A cookie that it has had `earlier` does not count, since some frameworks encrypt a session anew for each answer.
    pub fn credentials_since(&self, earlier: Option<&Replay>) -> BTreeSet<&str> {
        let old = earlier.iter().flat_map(|it| &it.browsers).flat_map(|it| it.jar.all());
        let old = BTreeSet::from_iter(old.map(|it| it.0));
        let cookies = self
            .browsers
            .iter()
            .flat_map(|it| it.jar.all())
            .filter(|it| !is_csrf_key(it.0) && !old.contains(it.0));
        let all = cookies.map(|it| it.1).chain(self.taken.values().map(|it| &*it.value));
        all.filter(|it| it.len() >= SHORTEST_TOKEN).collect()
    }
}
