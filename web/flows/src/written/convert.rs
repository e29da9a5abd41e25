//! Turns a recording into written steps that send the same requests.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use super::bodies::{FORM, JSON};
use super::placeholders::{OF_SITE, is_built_in, parts, resembled_built_in};
use super::step::WrittenStep;
use super::{Definition, Part, WrittenBody};
use crate::document::Document;
use crate::flow::Flow;
use crate::locator::Locator;
use crate::multipart::{self, Split, quoted, split};
use crate::protocol::Protocol;
use crate::reading::Mend;
use crate::recording::Recording;
use crate::source::{Channel, Choice};
use crate::spot::{LONG, Word};
use crate::step::Step;
use crate::template::{Encoding, Piece, Place, Slot, Template};
use crate::typed::typed_values;
use crate::words::{
    is_distinctive, is_email, is_id, is_number, is_password_key, is_uuid, may_be_id_key, words,
};
use crate::{header, json, url};

/// The written form of a recording.
#[derive(Debug)]
pub struct Converted {
    /// The steps, without secrets.
    pub steps: Vec<WrittenStep>,
    /// The variables that the steps name, with their values.
    pub secrets: Vec<(String, String)>,
}

struct Converter<'c> {
    flow: &'c Flow,
    secrets: &'c [String],
    converted: Converted,
    step: usize,
    /// The recorded ids and names that several steps send. Each gets a name, so that one line changes all its uses.
    shared: BTreeSet<(&'c str, Option<String>)>,
    /// The pieces with their names. A short text has the kind of its item beside it.
    named: Vec<((Piece, Option<String>), String)>,
    /// The names of those pieces, and the words that the requests have in braces.
    used: BTreeSet<String>,
}

impl Flow {
    /// Its written form, unless it is written already. `secrets` are the values that must not be part of that.
    pub fn converted(&self, secrets: &[String]) -> Option<Converted> {
        let recording = self.recording.as_ref()?;
        let braced = self.steps().iter().flat_map(Step::slots).flat_map(|it| parts(&it.value));
        let used = braced.map(|it| it.1.1).chain(["fresh"]).map(str::to_owned).collect();
        let converted = Converted {
            steps: vec![WrittenStep::default(); self.steps().len()],
            secrets: Vec::new(),
        };
        let (shared, named) = (self.shared_values(recording), Vec::new());
        let mut converter =
            Converter { flow: self, secrets, converted, step: 0, shared, named, used };
        for (nth, (step, exchange)) in self.steps().iter().zip(&recording.exchanges).enumerate() {
            converter.step = nth;
            let written = converter.written(step, &exchange.target);
            let own = &mut converter.converted.steps[nth];
            *own = WrittenStep { values: std::mem::take(&mut own.values), ..written };
        }
        Some(converter.converted)
    }

    fn shared_values(&self, recording: &Recording) -> BTreeSet<(&str, Option<String>)> {
        let typed = typed_values(recording, &recording.documents(), true);
        let is_item = |slot: &&Slot| {
            let is_reference = slot.place == Place::Path || may_be_id_key(slot.name());
            let is_in_target = matches!(slot.place, Place::Path | Place::Query);
            is_reference && is_id(&slot.value)
                || is_in_target && typed.iter().any(|it| it.value == slot.value)
        };
        let (mut seen, mut shared) = (BTreeSet::new(), BTreeSet::new());
        for step in self.steps() {
            let own = step.target.slots().chain(step.body.slots()).filter(|it| it.is_constant());
            let own = BTreeSet::from_iter(own.filter(is_item).map(|it| Word::whole(it).identity()));
            shared.extend(own.into_iter().filter(|it| !seen.insert(it.clone())));
        }
        shared
    }
}

impl Converter<'_> {
    fn written(&mut self, step: &Step, target: &str) -> WrittenStep {
        let path = self.text(&step.target);
        let [mut headers, cookies] = [&step.headers, &step.cookies]
            .map(|all| Vec::from_iter(all.iter().map(|(name, it)| (name.clone(), self.text(it)))));
        let kind = header(&headers, "content-type").unwrap_or_default().to_owned();
        let body = self.body(&step.body, &kind);
        if matches!(
            (&body, &*kind),
            (Some(WrittenBody::Multipart(_)), _)
                | (Some(WrittenBody::JsonText(_)), JSON)
                | (Some(WrittenBody::Form(_)), FORM)
        ) {
            headers.retain(|it| !it.0.eq_ignore_ascii_case("content-type"));
        }
        let (expected, protocol) = (&step.expected, Protocol::of(step, target));
        let route = parts(url::split_query(&path).0).flat_map(|(all, (text, name))| {
            if name.is_empty() { [all, ""] } else { [text, url::ID] }
        });
        let has_own_name = step.label != format!("{} {}", step.method, String::from_iter(route))
            || step.operation.is_some();
        let redirect = |place: &String| {
            let route = url::route(place);
            let segments = route
                .split('/')
                .map(|it| if self.flow.plan.varies(&url::decode(it)) { url::ID } else { it });
            Vec::from_iter(segments).join("/")
        };
        let has_users = self.flow.steps().iter().any(|it| it.user > 0);
        WrittenStep {
            method: step.method.clone(),
            status: expected.status,
            redirect: expected.redirect.as_ref().map(redirect),
            until: expected
                .states
                .iter()
                .map(|(path, it)| (json::join_path(path), it.clone()))
                .collect(),
            poll: (expected.is_polled == expected.states.is_empty()).then_some(expected.is_polled),
            wait: step.wait,
            may_fail: protocol.is_some() && expected.protocol.is_none(),
            name: has_own_name.then(|| {
                Vec::from_iter([step.label()].into_iter().chain(step.operation())).join(" ")
            }),
            user: if has_users { format!("user {}", step.user + 1) } else { String::new() },
            path,
            headers,
            cookies,
            body,
            ..WrittenStep::default()
        }
    }

    fn body(&mut self, template: &Template, kind: &str) -> Option<WrittenBody> {
        let recorded =
            Some(template.spell(&mut |it| it.recorded.clone())).filter(|it| !it.is_empty())?;
        if let Some(boundary) = multipart::boundary(kind) {
            return written_parts(&template.spell(&mut |it| self.slot(it).into()), boundary)
                .map(WrittenBody::Multipart);
        }
        Some(match str::from_utf8(&recorded) {
            Err(_) => WrittenBody::Base64(BASE64_STANDARD.encode(&recorded)),
            Ok(text) if json::leaves(text).is_some() => WrittenBody::JsonText(self.text(template)),
            Ok(_) if template.whole().is_some() => WrittenBody::Text(self.text(template)),
            Ok(text) if kind.contains(FORM) && text.split('&').all(|it| it.contains('=')) => {
                WrittenBody::Form(url::fields(&self.text(template)).collect())
            }
            Ok(_) => WrittenBody::Text(self.text(template)),
        })
    }

    fn text(&mut self, template: &Template) -> String {
        String::from_utf8_lossy(&template.spell(&mut |it| self.slot(it).into())).into_owned()
    }

    /// A slot in its encoding, with placeholders.
    fn slot(&mut self, slot: &Slot) -> String {
        let whole = [Piece::Text(slot.value.clone())];
        let (mut text, mut is_literal) = (String::new(), slot.encoding != Encoding::Base64);
        for piece in if slot.pieces.is_empty() { &whole } else { &slot.pieces[..] } {
            for (piece, is_named) in self.split(piece, slot) {
                is_literal &= !is_named;
                text += &match (&piece, slot.encoding) {
                    (Piece::Text(it), Encoding::Percent) if !is_named => url::encode(it),
                    (Piece::Text(it), _) if !is_named => it.clone(),
                    _ => format!("{{{}}}", self.name(&piece, slot)),
                };
            }
        }
        match slot.encoding {
            Encoding::Percent if slot.recorded.contains(&b'{') => text,
            _ if is_literal => String::from_utf8_lossy(&slot.recorded).into_owned(),
            Encoding::JsonString => serde_json::Value::from(text).to_string(),
            _ => text,
        }
    }

    /// Splits a text at its secrets, and at the words that would be read as placeholders. Each part that needs a name comes with true.
    fn split(&self, piece: &Piece, slot: &Slot) -> Vec<(Piece, bool)> {
        let Piece::Text(text) = piece else { return vec![(piece.clone(), true)] };
        let is_password = is_password_key(slot.name())
            || slot.encoding == Encoding::Base64
            || self.flow.recording.iter().any(|it| it.exchanges[self.step].is_password_input(slot));
        let is_body = self.flow.steps()[self.step].body.whole() == Some(slot);
        let secrets = self.secrets.iter().filter(|_| slot.place != Place::Name).filter(|it| {
            it.len() >= LONG
                || !it.is_empty()
                    && (is_password && text.ends_with(*it)
                        || is_body && text.trim() == *it
                        || [format!("\"{it}\""), format!(">{it}<")]
                            .iter()
                            .any(|it| text.contains(it)))
        });
        let braced = parts(text)
            .filter(|it| is_built_in(it.1.1) || resembled_built_in(it.1.1).is_some())
            .map(|it| format!("{{{}}}", it.1.1));
        let hidden = BTreeSet::from_iter(secrets.cloned().chain(braced));
        let places = hidden.iter().flat_map(|it| text.match_indices(it));
        let (mut all, mut done) = (Vec::new(), 0);
        for (at, Reverse(it)) in BTreeSet::from_iter(places.map(|(at, it)| (at, Reverse(it)))) {
            if at >= done {
                all.extend([(&text[done..at], false), (it, true)]);
                done = at + it.len();
            }
        }
        all.push((&text[done..], done == 0 && self.is_shared(slot)));
        all.into_iter().map(|(it, is_named)| (Piece::Text(it.to_owned()), is_named)).collect()
    }

    /// True for a [shared](Self::shared) value that a placeholder spells as it was recorded.
    fn is_shared(&self, slot: &Slot) -> bool {
        let is_usual = slot.encoding != Encoding::Percent
            || String::from_utf8_lossy(&slot.recorded).replace('+', "%20")
                == url::encode(&slot.value);
        slot.is_constant() && is_usual && self.shared.contains(&Word::whole(slot).identity())
    }

    /// The name of a piece. Its first use defines it.
    fn name(&mut self, piece: &Piece, slot: &Slot) -> String {
        let key =
            (piece.clone(), self.is_shared(slot).then(|| Word::whole(slot).identity().1).flatten());
        let of_site = OF_SITE.map(|(name, piece)| ((piece, None), name.to_owned()));
        if let Some((_, name)) = of_site.iter().chain(&self.named).find(|it| it.0 == key) {
            return name.clone();
        }
        let mut stem = words(slot.name());
        stem.retain(|it| it.len() > 1 && it.is_ascii());
        stem.extend((slot.place == Place::Path).then(|| "id".to_owned()));
        let stem = Some(stem.join("_")).filter(|it| !it.is_empty()).unwrap_or("value".to_owned());
        let mut names = [stem.clone()].into_iter().chain((2..).map(|nth| format!("{stem}_{nth}")));
        let name = names.find(|it| self.used.insert(it.clone())).expect("the names have no end");
        self.named.push((key, name.clone()));
        let definition = match piece {
            Piece::Taken(index) => self.taken(*index, slot),
            Piece::Fresh(it) => self.fresh(it),
            Piece::Cookie { name, is_decoded } => Definition::with(|it| {
                (it.cookie, it.encoded) = (Some(name.clone()), (!is_decoded).then_some(true))
            }),
            Piece::Text(text) if self.secrets.contains(text) => {
                let prefix = if self.flow.name() == "flow" { "" } else { "flow_" };
                let variable = format!("{prefix}{}_{name}", self.flow.name())
                    .replace(|it: char| !it.is_ascii_alphanumeric(), "_")
                    .to_ascii_uppercase();
                self.converted.secrets.push((variable.clone(), text.clone()));
                Definition::with(|it| it.secret = Some(variable))
            }
            Piece::Text(text) => Definition::constant(text.clone()),
            Piece::Origin | Piece::Csrf | Piece::Time => unreachable!("these have names"),
        };
        let step =
            if let Piece::Taken(it) = piece { self.flow.plan.sources[*it].step } else { self.step };
        self.converted.steps[step].values.push((name.clone(), definition));
        name
    }

    fn fresh(&self, recorded: &str) -> Definition {
        let lacks_digits = self.flow.reading.0.contains(&Mend::NoDigits)
            && !recorded.contains(|it: char| it.is_ascii_digit());
        // The example for a secret has digits in place of its letters.
        let letter = |it: char| match it {
            '0'..='9' if lacks_digits => char::from(it as u8 - b'0' + b'a'),
            _ => it,
        };
        let example = self.example(recorded).chars().map(letter).collect();
        Definition::with(|it| {
            (it.fresh, it.add_digit) = (Some(example), lacks_digits.then_some(false))
        })
    }

    fn taken(&mut self, index: usize, slot: &Slot) -> Definition {
        let source = &self.flow.plan.sources[index];
        let answers = self.flow.recording.iter().map(|it| &it.exchanges[source.step]);
        let mut all = answers
            .flat_map(|it| source.locator.find(&Document::of(&it.answer_headers, &it.answer), ""));
        let has_rivals = all.any(|it| it.value != source.recorded)
            || matches!(source.choice, Choice::Unrecorded(_));
        let is_vague = matches!(source.locator, Locator::Segment { .. } | Locator::Text { .. })
            && !is_distinctive(&source.recorded);
        let like = (source.channel == Channel::Answer && (has_rivals || is_vague))
            .then(|| self.example(&source.recorded));
        Definition::of(source, like, &mut |typed| self.name(&Piece::Fresh(typed.clone()), slot))
    }

    /// A recorded value, or another one of its form if it is a secret.
    fn example(&self, recorded: &str) -> String {
        let has_secret =
            |text: &str| self.secrets.iter().any(|it| it.len() >= LONG && text.contains(it));
        if !has_secret(recorded) {
            return recorded.to_owned();
        }
        // An application refuses an address whose domain has only digits.
        let domain = recorded.rfind('@').filter(|&at| {
            is_email(recorded) && recorded[at..].contains('.') && !has_secret(&recorded[at..])
        });
        let mut digits = format!("{:016}", self.named.len()).into_bytes().into_iter().rev().cycle();
        let blank = |(at, it): (usize, char)| match it {
            // These places have the version and the variant of a UUID.
            _ if !it.is_ascii_alphanumeric() || is_uuid(recorded) && [14, 19].contains(&at) => it,
            _ if domain.is_some_and(|start| at > start) => it,
            _ if at == 0 && !is_number(recorded) => 'a',
            _ => digits.next().map_or(it, char::from),
        };
        recorded.char_indices().map(blank).collect()
    }
}

/// The parts of a body in their written form.
fn written_parts(body: &[u8], boundary: &str) -> Option<Vec<Part>> {
    let part = |(head, content): Split| {
        let head = String::from_utf8_lossy(head);
        let kind = head
            .lines()
            .filter_map(|it| it.split_once(':'))
            .find(|it| it.0.eq_ignore_ascii_case("content-type"));
        let file = quoted(&head, "filename=\"").map(str::to_owned);
        let value =
            str::from_utf8(content).ok().filter(|it| file.is_none() || !it.contains(['{', '\0']));
        Part {
            name: quoted(&head, " name=\"").unwrap_or_default().to_owned(),
            file,
            kind: kind.map(|it| it.1.trim().to_owned()),
            value: value.map(str::to_owned),
            base64: value.is_none().then(|| BASE64_STANDARD.encode(content)),
            content: Vec::new(),
        }
    };
    Some(split(body, boundary)?.0.into_iter().map(part).collect())
}
