//! Flows that a manifest or a file spells out.

mod bodies;
mod convert;
mod definition;
mod placeholders;
mod toml;

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use stormglass_http::har::is_token;

pub use self::bodies::{Part, WrittenBody};
pub use self::convert::Converted;
pub use self::definition::Definition;
use self::placeholders::Scope;
use crate::bind::Plan;
use crate::expected::Expected;
use crate::flow::Step;
use crate::operation::Protocol;
use crate::sign::Signature;
use crate::template::{Encoding, Place, Template};
use crate::{Error, header, json, url};

/// One request. Its path, headers and body may hold placeholders such as `{fresh}` and `{1.id}`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WrittenStep {
    /// Such as `POST`.
    pub method: String,
    /// The path with its query.
    pub path: String,
    /// Names and values.
    pub headers: Vec<(String, String)>,
    /// The cookies that no answer sets.
    pub cookies: Vec<(String, String)>,
    /// The body, which also gives the default of `Content-Type`.
    pub body: Option<WrittenBody>,
    /// Without it, any status below 400 is a success.
    pub status: Option<u16>,
    /// The route to which the answer must redirect.
    pub redirect: Option<String>,
    /// The paths in JSON with the values for which it waits.
    pub until: Vec<(String, String)>,
    /// Whether it is repeated until its answer fits. By default, it is if it has `until`.
    pub poll: Option<bool>,
    /// The pause before it.
    pub wait: Duration,
    /// Its operation may report an error.
    pub may_fail: bool,
    /// Its label, and after a further space its operation.
    pub name: Option<String>,
    /// Any name for its user.
    pub user: String,
    /// It is not sent, but placeholders and reports count it.
    pub skip: bool,
    /// Whether it must take effect once, unless its request shows that.
    pub event: Option<bool>,
    /// Its signature.
    pub sign: Option<Signature>,
    /// The placeholders that it defines.
    pub values: Vec<(String, Definition)>,
}

pub(crate) fn plan(steps: Vec<WrittenStep>) -> Result<Plan, Error> {
    if steps.iter().all(|it| it.skip) {
        return Err(Error("the flow has no step. Add one, such as `request = \"GET /\"`".into()));
    }
    let (mut scope, mut users) = (Scope::of(&steps), BTreeMap::new());
    for (written, number) in steps.into_iter().zip(1..) {
        let request = format!("{} {}", written.method, written.path);
        let wrong = |problem| Error(format!("step {number} ({}): {problem}", request.trim()));
        scope.begin_step(&written).map_err(wrong)?;
        if written.skip {
            scope.plan.skipped.push(scope.plan.steps.len());
        } else {
            let count = users.len();
            let user = *users.entry(written.user.clone()).or_insert(count);
            let step = step(written, &mut scope).map_err(wrong)?;
            scope.plan.steps.push(Step { user, ..step });
        }
    }
    Ok(scope.plan)
}

fn check(
    WrittenStep { method, path, headers, cookies, status, .. }: &WrittenStep,
) -> Result<(), String> {
    if !is_token(method) || !path.starts_with(['/', '{']) {
        return Err("write a method and a path, such as \"POST /items\"".into());
    }
    if let Some(status) = status.filter(|status| !(200..600).contains(status)) {
        return Err(format!("no answer has the status {status}. Write one from 200 to 599"));
    }
    if let Some((name, _)) = cookies.iter().find(|(name, _)| name.contains([';', '='])) {
        return Err(format!("{name:?} cannot name a cookie. Leave out `;` and `=`"));
    }
    match headers.iter().find(|(name, _)| !is_token(name)) {
        Some((name, _)) => {
            Err(format!("{name:?} cannot name a header. Use letters, digits and hyphens"))
        }
        None => Ok(()),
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

fn step(written: WrittenStep, scope: &mut Scope) -> Result<Step, String> {
    check(&written)?;
    let WrittenStep { method, path, mut headers, cookies, body, status, redirect, until, .. } =
        written;
    let (takes_types, given) =
        (matches!(body, Some(WrittenBody::Json(_))), header(&headers, "content-type"));
    let (kind, body) = body.map(|it| it.template(given)).transpose()?.unzip();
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
        signature: written.sign,
        ..Step::default()
    };
    for slot in step.slots_mut() {
        slot.pieces = scope.pieces(&slot.value, slot.place)?;
        let is_value = slot.encoding == Encoding::JsonString && slot.place != Place::Name;
        if takes_types && is_value && slot.pieces.len() == 1 {
            slot.encoding = Encoding::JsonValue;
        }
    }
    if let Some(signature) = &mut step.signature {
        signature.secret = scope.constant(&signature.secret)?;
        signature.check()?;
    }
    if let Some((protocol, name)) = Protocol::of(&step, &path) {
        let must_succeed = !written.may_fail && status.is_none_or(|it| it < 400);
        (step.expected.protocol, step.operation) = (must_succeed.then_some(protocol), name);
    }
    if let Some(name) = written.name {
        let (label, operation) =
            name.split_at(name.match_indices(' ').nth(1).map_or(name.len(), |it| it.0));
        (step.label, step.operation) =
            (label.to_owned(), operation.strip_prefix(' ').map(str::to_owned));
    }
    Ok(step)
}
