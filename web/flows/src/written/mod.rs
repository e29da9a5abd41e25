//! Flows that a manifest or a file spells out.

mod bodies;
mod convert;
mod definition;
mod placeholders;
mod slip;
pub(crate) mod step;
mod toml;

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use stormglass_http::har::is_token;

pub use self::bodies::{Part, WrittenBody};
pub use self::convert::Converted;
pub use self::definition::Definition;
use self::placeholders::{Scope, parts};
pub use self::slip::Slip;
use self::step::WrittenStep;
use crate::expected::Expected;
use crate::plan::Plan;
use crate::protocol::Protocol;
use crate::step::Step;
use crate::template::{Encoding, Piece, Place, Slot, Template};
use crate::{header, json, url};

/// The words in braces that a slot sends as they are, since they name no value.
pub(crate) fn literal_names(slot: &Slot) -> impl Iterator<Item = &str> {
    let is_literal =
        |part: &str| slot.pieces.iter().any(|it| matches!(it, Piece::Text(text) if text == part));
    let is_word = |name: &str| {
        name.starts_with(char::is_alphabetic)
            && name.chars().all(|it| it.is_alphanumeric() || "_-.".contains(it))
    };
    parts(&slot.value)
        .filter(move |(part, (_, name))| is_word(name) && is_literal(part))
        .map(|(_, (_, name))| name)
}

pub(crate) fn plan(steps: Vec<WrittenStep>) -> Result<Plan, Slip> {
    if steps.iter().all(|it| it.skip) {
        return Err(Slip::at(&[], "the flow has no step. Add one, such as `request = \"GET /\"`"));
    }
    let (mut scope, mut users) = (Scope::of(&steps), BTreeMap::new());
    let in_step = |position: usize, slip: Slip| {
        slip.in_step(position, &format!("{} {}", steps[position].method, steps[position].path))
    };
    for (position, written) in steps.iter().enumerate() {
        scope.begin_step(written).map_err(|slip| in_step(position, slip))?;
        if written.skip {
            scope.plan.skipped.push(scope.plan.steps.len());
        } else {
            let count = users.len();
            let user = *users.entry(&written.user).or_insert(count);
            let step = step(written, &mut scope).map_err(|slip| in_step(position, slip))?;
            scope.plan.steps.push(Step { user, ..step });
        }
    }
    // A recording may have a text such as `{Name}` beside a value `name`. But its written form uses each of its values,
    // unless a step is skipped.
    let unused = if scope.plan.skipped.is_empty() { scope.unused_names() } else { BTreeSet::new() };
    let sent = steps.iter().enumerate().filter(|(_, written)| !written.skip);
    for ((position, written), step) in sent.zip(&scope.plan.steps) {
        for slot in step.slots() {
            let checked = scope.check_spelling(&slot.value, &unused);
            checked.map_err(|problem| in_step(position, written.slip_in(slot, problem)))?;
        }
    }
    Ok(scope.plan)
}

impl WrittenStep {
    fn check(&self) -> Result<(), Slip> {
        let WrittenStep { method, path, headers, cookies, status, .. } = self;
        let in_request = |problem: &str| Err(Slip::at(&["request"], problem));
        if !is_token(method) || !path.starts_with(['/', '{']) {
            return in_request("write a method and a path, such as \"POST /items\"");
        }
        if path.rsplit_once(' ').is_some_and(|(_, end)| end.to_uppercase().starts_with("HTTP/")) {
            return in_request("the client chooses the version of HTTP. Remove it");
        }
        // The name of a field in an answer may have the sign.
        if parts(path)
            .any(|(part, (text, name))| if name.is_empty() { part } else { text }.contains('#'))
        {
            return in_request("no browser sends the part from `#` on. Remove it, or write `%23`");
        }
        if let Some(status) = status.filter(|status| !(200..600).contains(status)) {
            let problem = format!("no answer has the status {status}. Write one from 200 to 599");
            return Err(Slip::at(&["status"], problem));
        }
        if let Some((name, _)) = cookies.iter().find(|(name, _)| name.contains([';', '='])) {
            let problem = format!("{name:?} cannot name a cookie. Leave out `;` and `=`");
            return Err(Slip::at(&["cookies", name], problem));
        }
        if let Some((name, _)) = headers.iter().find(|(name, _)| !is_token(name)) {
            let problem = format!("{name:?} cannot name a header. Use letters, digits and hyphens");
            return Err(Slip::at(&["headers", name], problem));
        }
        Ok(())
    }

    fn body_key(&self) -> &'static str {
        self.body.as_ref().map_or("body", WrittenBody::key)
    }

    /// A mistake in one of its values.
    fn slip_in(&self, slot: &Slot, problem: String) -> Slip {
        match slot.place {
            Place::Path | Place::Query => Slip::at(&["request"], problem),
            Place::Header | Place::Referer => Slip::at(&["headers", &slot.key], problem),
            Place::Cookie => Slip::at(&["cookies", &slot.key], problem),
            Place::Body | Place::Name => Slip::at(&[self.body_key(), &slot.key], problem),
        }
    }

    /// Splits the value of a slot at its placeholders.
    fn resolve(&self, slot: &mut Slot, scope: &mut Scope) -> Result<(), String> {
        slot.pieces = scope.pieces(&slot.value, slot.place)?;
        if !matches!(self.body, Some(WrittenBody::Json(_))) || slot.encoding != Encoding::JsonString
        {
            return Ok(());
        }
        // No recording becomes this kind of body. But a query of GraphQL may have `{ id }` beside a value `id`.
        if slot.name() != "query" {
            scope.check_spelling(&slot.value, &scope.names())?;
        }
        if slot.place != Place::Name && slot.pieces.len() == 1 {
            slot.encoding = Encoding::JsonValue;
            if let Some((text, json)) = scope.bare_constant(&slot.value) {
                (slot.value, slot.recorded) = (text, json.into());
            }
        }
        Ok(())
    }
}

fn target(path: &str) -> Template {
    if path.starts_with('{') {
        return Template::single(Place::Path, "", path, Encoding::Target);
    }
    // Each placeholder is a slot, so that the text between them stays as it was written.
    let (mut target, mut key) = (Template::default(), String::new());
    for part in path.split_inclusive('}') {
        let (text, placeholder) = part.split_at(part.rfind('{').unwrap_or(part.len()));
        if !placeholder.is_empty()
            && let Some((name, _)) =
                text.rsplit_once(['?', '&']).and_then(|it| it.1.split_once('='))
        {
            key = format!("?{name}");
        }
        target.push(text);
        target.push_slot(Place::Path, &key, placeholder, Encoding::Percent);
    }
    target
}

fn header_template(name: &str, value: &str) -> Template {
    let mut template = Template::default();
    let place = if name.eq_ignore_ascii_case("referer") { Place::Referer } else { Place::Header };
    // Base64 has no colon, so this login is not yet encoded.
    match value
        .strip_prefix("Basic ")
        .filter(|it| it.contains(':') && name.eq_ignore_ascii_case("authorization"))
    {
        Some(login) => {
            template.push("Basic ");
            template.push_slot(place, name, &BASE64_STANDARD.encode(login), Encoding::Base64);
        }
        None => template.push_slot(place, name, value, Encoding::Plain),
    }
    template
}

fn step(written: &WrittenStep, scope: &mut Scope) -> Result<Step, Slip> {
    written.check()?;
    let WrittenStep { method, path, mut headers, cookies, body, status, redirect, until, .. } =
        written.clone();
    let given = header(&headers, "content-type");
    let body = body.map(|it| it.template(given)).transpose();
    let (kind, body) = body.map_err(|problem| Slip::at(&[written.body_key()], problem))?.unzip();
    headers.extend(kind.filter(|_| given.is_none()).map(|it| ("Content-Type".to_owned(), it)));
    let cookie = |(name, it): &(String, String)| {
        (name.clone(), Template::single(Place::Cookie, name, it, Encoding::Percent))
    };
    let (method, is_polled) =
        (method.to_ascii_uppercase(), written.poll.unwrap_or(!until.is_empty()));
    let states = until.into_iter().map(|(path, it)| (json::split_path(&path), it)).collect();
    let mut step = Step {
        label: format!("{method} {}", scope.route(url::split_query(&path).0)),
        method,
        target: target(&path),
        headers: headers
            .iter()
            .map(|(name, it)| (name.clone(), header_template(name, it)))
            .collect(),
        cookies: cookies.iter().map(cookie).collect(),
        body: body.unwrap_or_default(),
        expected: Expected { status, redirect, is_polled, states, protocol: None },
        wait: written.wait,
        is_event: written.event,
        signature: written.sign.clone(),
        ..Step::default()
    };
    for slot in step.slots_mut() {
        written.resolve(slot, scope).map_err(|problem| written.slip_in(slot, problem))?;
    }
    if let Some(signature) = &mut step.signature {
        let wrong = |problem| Slip::at(&["sign"], problem);
        signature.secret = scope.constant(&signature.secret).map_err(wrong)?;
        signature.check().map_err(wrong)?;
    }
    if let Some((protocol, name)) = Protocol::of(&step, &path) {
        let must_succeed = !written.may_fail && status.is_none_or(|it| it < 400);
        (step.expected.protocol, step.operation) = (must_succeed.then_some(protocol), name);
    }
    if let Some(name) = &written.name {
        let (label, operation) =
            name.split_at(name.match_indices(' ').nth(1).map_or(name.len(), |it| it.0));
        (step.label, step.operation) =
            (label.to_owned(), operation.strip_prefix(' ').map(str::to_owned));
    }
    Ok(step)
}
