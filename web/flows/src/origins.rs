//! Shows a user where the values of a step come from, and how a replay has differed from its recording.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use stormglass_http::Response;

use crate::doubts::REFUSALS;
use crate::flow::Flow;
use crate::html::{Tag, tags, texts};
use crate::locator::Locator;
use crate::mend::Evidence;
use crate::operation::ACTION;
use crate::replay::Request;
use crate::scripts::is_built;
use crate::source::{Channel, Source};
use crate::spot::words_of;
use crate::step::Step;
use crate::template::{Piece, Place, Slot};
use crate::words::{
    evades_caches, is_distinctive, is_email, is_id, is_number, is_password_key, may_be_id_key,
    mentions,
};
use crate::written::literal_names;
use crate::{header, url};

/// A shorter word is a number of a setting or a version.
const SHORTEST_RANDOM: usize = 6;

/// A value of a request that differs between replays, or that looks as if it should.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Origin {
    /// The name of its field or header.
    pub value: String,
    /// Its origin in words.
    pub from: String,
}

/// A probable cause of a failure without faults. Some have the name of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Suspicion {
    /// A build has made the value, and the scripts of this build lack it.
    OtherBuild(String),
    /// The value is the signature of the recorded body.
    Signed(String),
    /// The value looks random, and has no known origin.
    Unexplained(String),
    /// The value is sent as recorded, although the answer of the step with this number has another one.
    Outdated(String, usize),
    /// The step logs in to an account that the flow has not made.
    NoAccount,
    /// The step asks for an item that the flow has not made.
    NoItem,
    /// The step has succeeded only at first.
    UsedUp,
    /// The application has answered with status 429.
    RateLimit,
}

pub(crate) fn name_of(slot: &Slot) -> String {
    match (slot.place, &*slot.key) {
        (Place::Path, "") => "the path".to_owned(),
        (Place::Path, key) if key.starts_with('?') => key[1..].to_owned(),
        (Place::Path, key) => format!("the path after /{key}"),
        (Place::Name, _) => "the name of a field".to_owned(),
        (Place::Query, "") => "the query".to_owned(),
        (_, "") => "the body".to_owned(),
        (_, key) => key.to_owned(),
    }
}

fn is_unexplained(Slot { value, pieces, key, place, .. }: &Slot) -> bool {
    // Words and small numbers between signs are a setting, such as `max-age=0` or `iso-8859-1`.
    let mut words = value.split(|it: char| !it.is_alphanumeric());
    let looks_random = is_distinctive(value)
        && value.contains(|it: char| it.is_ascii_digit())
        && words.any(|word| word.len() >= SHORTEST_RANDOM && is_id(word))
        && !is_email(value);
    let has_syntax = value.contains(['{', '[', '%', ':', ',']) || value.starts_with('/');
    pieces.is_empty()
        && looks_random
        && !has_syntax
        && !is_password_key(key)
        && !matches!(place, Place::Referer | Place::Name)
}

fn is_fixed_id(slot: &Slot) -> bool {
    let is_reference = slot.place == Place::Path || may_be_id_key(slot.name());
    slot.pieces.is_empty() && is_reference && is_number(&slot.value) && slot.value != "0"
}

impl Flow {
    /// The slots of a step, apart from the inputs for passwords and a parameter that only evades caches.
    fn telling_slots(&self, step: usize) -> impl Iterator<Item = &Slot> {
        let is_password = move |slot: &Slot| {
            self.recording.iter().any(|it| it.exchanges[step].is_password_input(slot))
        };
        // A segment or a whole body may lack a name, too.
        let is_noise = |it: &Slot| {
            (it.place == Place::Query || !it.key.is_empty()) && evades_caches(&it.key, &it.value)
        };
        self.steps()[step]
            .slots()
            .filter(move |it| !it.is_constant() || !is_noise(it) && !is_password(it))
    }

    /// The origins of the values of a step.
    pub fn origins(&self, step: usize) -> Vec<Origin> {
        let words = |piece: &Piece| match piece {
            Piece::Text(_) | Piece::Origin => None,
            Piece::Fresh(_) => Some("fresh".to_owned()),
            Piece::Time => Some("the time".to_owned()),
            Piece::Csrf => Some("the latest CSRF token".to_owned()),
            Piece::Cookie { name, .. } => Some(format!("the cookie `{name}`")),
            Piece::Taken(source) => Some(self.plan.sources[*source].describe(self)),
        };
        let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
        let mut of_forms = BTreeMap::<_, BTreeSet<_>>::new();
        for slot in self.telling_slots(step).filter(|it| it.place != Place::Referer) {
            if let [Piece::Taken(source)] = slot.pieces[..]
                && let Source { locator: Locator::Field(name), step, recorded, .. } =
                    &self.plan.sources[source]
                && *name == slot.key
                && recorded.len() == 1
                && !may_be_id_key(name)
            {
                of_forms.entry(*step).or_default().insert(name.as_str());
                continue;
            }
            // A cookie comes with each request.
            let is_repeated = slot.place == Place::Cookie
                && self.steps()[..step].iter().flat_map(Step::slots).any(|it| it == slot);
            if is_repeated {
                continue;
            }
            let own = slot.pieces.iter().filter_map(words).chain(
                (is_unexplained(slot) || is_fixed_id(slot)).then(|| "as recorded".to_owned()),
            );
            let literal = literal_names(slot).filter(|_| self.recording.is_none());
            let own = own.chain(
                literal.map(|name| format!("the text `{{{name}}}`, which is no placeholder")),
            );
            all.extend(
                own.map(|from| Origin { value: name_of(slot), from })
                    .filter(|it| seen.insert(it.clone())),
            );
        }
        all.extend(of_forms.into_iter().map(|(step, names)| Origin {
            value: Vec::from_iter(names).join(", "),
            from: format!("the form in answer {}", self.number(step)),
        }));
        all
    }

    /// The recorded request of a step with its answer.
    pub fn recorded_exchange(&self, step: usize) -> Option<(Request, Response)> {
        let it = &self.recording.as_ref()?.exchanges[step];
        let (method, target, headers) = (it.method.clone(), it.target.clone(), it.headers.clone());
        let body = it.body.as_ref()?.spell(&mut |slot| slot.recorded.clone());
        let request = Request { method, target, headers, body };
        let (headers, body) = (it.answer_headers.clone(), it.answer.clone().into());
        Some((
            request,
            Response { status: it.status, headers, body, codings: Vec::new(), may_be_cut: false },
        ))
    }

    /// The texts of an HTML page that no recorded page has, such as an error below a form.
    pub fn unrecorded_texts(&self, page: &str) -> Vec<String> {
        let known = self.recording.as_ref().map(|own| {
            own.texts
                .get_or_init(|| own.exchanges.iter().flat_map(|it| texts(&it.answer)).collect())
        });
        let mut seen = BTreeSet::new();
        let is_new =
            |it: &String| known.is_none_or(|all| !all.contains(it)) && seen.insert(it.clone());
        // A menu with the user's name may precede the error.
        let is_error = |it: &Tag| it.get("class").is_some_and(|it| mentions(it, &REFUSALS));
        let error = tags(page).into_iter().find(is_error).map(|it| texts(&page[it.at..]));
        let shown = texts(page);
        // The tag of the error may be part of a script.
        let error = error.filter(|it| shown.ends_with(it));
        error.into_iter().flatten().chain(shown).filter(is_new).collect()
    }

    /// True if it sends an id that a script may have.
    pub fn needs_scripts(&self) -> bool {
        let is_known = |id: &str| self.recording.iter().any(|it| it.built.contains_key(id));
        let mut words = (0..self.steps().len()).flat_map(|it| words_of(self.steps(), it));
        self.plan.sources.iter().any(|it| it.channel == Channel::Script)
            || words.any(|(_, it)| {
                it.is_literal()
                    && is_built(it.text())
                    && (it.slot.place == Place::Header || is_known(it.text()))
            })
    }

    /// The first step before the failure whose answer was accepted although it differs from the recorded one.
    pub fn first_deviation(&self, evidence: &Evidence) -> Option<(usize, String)> {
        let ((replay, answers), failed) = (evidence.replays.last()?, evidence.failure.as_ref()?.0);
        let mut both = self.recording.as_ref()?.exchanges.iter().zip(answers).take(failed);
        let lacks_cookie = both.position(|(old, new)| {
            !old.is_read()
                && header(&old.answer_headers, "set-cookie").is_some()
                && header(&new.headers, "set-cookie").is_none()
        });
        let doubts = replay.doubts(answers).into_iter().map(|it| (it.step, it.to_string()));
        let all = doubts.chain(lacks_cookie.map(|it| (it, "it sets no cookie".to_owned())));
        all.filter(|it| it.0 < failed).min_by_key(|it| it.0)
    }

    /// The cause for which the evidence speaks, with the step that has it. The failed step has got `status`.
    pub fn suspicion(&self, evidence: &Evidence, status: u16) -> Option<(usize, Suspicion)> {
        let failed = evidence.failure.as_ref()?.0;
        let of_step = |nth: usize| {
            let step = &self.steps()[nth];
            let kept = || step.slots().filter(|it| it.is_constant());
            let is_new = |slot: &&Slot| {
                self.steps()[..nth]
                    .iter()
                    .flat_map(|it| it.slots())
                    .all(|it| it.value != slot.value)
            };
            let named = |fits: &dyn Fn(&Slot) -> bool| {
                self.telling_slots(nth)
                    .filter(|it| it.is_constant() && fits(it))
                    .find(is_new)
                    .map(name_of)
            };
            let has_typed =
                self.steps()[..=nth].iter().flat_map(|it| it.slots()).any(Slot::is_fresh);
            let has_fixed_id = url::route(&step.label).contains(url::ID)
                && step.target.slots().all(Slot::is_constant);
            let is_signature =
                |it: &Slot| it.place == Place::Header && mentions(&it.key, &["signature", "hmac"]);
            (named(&|it| it.key.eq_ignore_ascii_case(ACTION)).map(Suspicion::OtherBuild))
                .or(named(&is_signature)
                    .filter(|_| step.signature.is_none())
                    .map(Suspicion::Signed))
                .or((status == 404 && has_fixed_id).then_some(Suspicion::NoItem))
                .or(named(&is_unexplained).map(Suspicion::Unexplained))
                .or((!has_typed && kept().any(|it| is_password_key(it.name())))
                    .then_some(Suspicion::NoAccount))
                .map(|it| (nth, it))
        };
        match status {
            429 => Some((failed, Suspicion::RateLimit)),
            _ if evidence.has_passed => {
                let steps = [failed].into_iter().chain(self.write_before(failed));
                let outdated = { steps }.find_map(|it| Some((it, self.outdated_id(it, evidence)?)));
                let outdated = outdated
                    .map(|(step, (name, it))| (step, Suspicion::Outdated(name, self.number(it))));
                outdated.or(Some((failed, Suspicion::UsedUp)))
            }
            500.. => None,
            _ => self
                .first_deviation(evidence)
                .and_then(|it| of_step(it.0))
                .or_else(|| of_step(failed)),
        }
    }
}
