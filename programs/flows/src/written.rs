//! Flows that a manifest spells out.

use stormglass_http::har::is_token;

use crate::bind::Plan;
use crate::expected::Expected;
use crate::flow::Step;
use crate::locator::Locator;
use crate::source::{Choice, Source};
use crate::template::{Encoding, Piece, Place, Slot, Template};
use crate::words::is_number;
use crate::{Error, header, url};

/// One request. Its path, headers and body may hold `{fresh}`, `{fresh.uuid}` and placeholders such as `{1.id}`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WrittenStep {
    /// Such as `POST`.
    pub method: String,
    /// The path with its query.
    pub path: String,
    /// Names and values.
    pub headers: Vec<(String, String)>,
    /// The body, which also gives the default of `Content-Type`.
    pub body: Option<WrittenBody>,
    /// Without it, any status below 400 is a success.
    pub status: Option<u16>,
}

/// The body of a written request.
#[derive(Clone, Debug, PartialEq)]
pub enum WrittenBody {
    /// A string that is only one placeholder takes the type of its value.
    Json(serde_json::Value),
    /// Names and values, not yet encoded.
    Form(Vec<(String, String)>),
    /// Sent as it is.
    Text(String),
}

pub(crate) fn plan(steps: Vec<WrittenStep>) -> Result<Plan, Error> {
    if steps.is_empty() {
        return Err(Error("the flow has no step. Add one, such as `request = \"GET /\"`".into()));
    }
    let mut plan = Plan::default();
    for written in steps {
        let request = format!("{} {}", written.method, written.path);
        let number = plan.steps.len() + 1;
        let wrong = |problem| Error(format!("step {number} ({}): {problem}", request.trim()));
        let mut step = step(written).map_err(wrong)?;
        for slot in step.slots_mut() {
            slot.pieces = pieces(slot, &mut plan).map_err(wrong)?;
            if slot.encoding == Encoding::JsonString && slot.pieces.len() == 1 {
                slot.encoding = Encoding::JsonValue;
            }
        }
        plan.steps.push(step);
    }
    Ok(plan)
}

fn step(written: WrittenStep) -> Result<Step, String> {
    let WrittenStep { method, path, mut headers, body, status } = written;
    if !is_token(&method) || !path.starts_with(['/', '{']) {
        return Err("write a method and a path, such as \"POST /items\"".into());
    }
    if let Some(status) = status.filter(|status| !(200..600).contains(status)) {
        return Err(format!("no answer has the status {status}. Write one from 200 to 599"));
    }
    if let Some((name, _)) = headers.iter().find(|(name, _)| !is_token(name)) {
        return Err(format!("{name:?} cannot name a header. Use letters, digits and hyphens"));
    }
    let mut target = Template::default();
    if path.starts_with('{') {
        target.push_slot(Place::Path, "", &path, Encoding::Target);
    } else {
        // Each placeholder is a slot, so that the text between them stays as it was written.
        for part in path.split_inclusive('}') {
            let (text, placeholder) = part.split_at(part.rfind('{').unwrap_or(part.len()));
            target.push(text);
            target.push_slot(Place::Path, "", placeholder, Encoding::Percent);
        }
    }
    let plain = |text: &str| Template::single(Place::Body, "", text, Encoding::Plain);
    let (kind, body) = match body {
        None => (None, Template::default()),
        Some(WrittenBody::Text(text)) => (Some("text/plain; charset=utf-8"), plain(&text)),
        Some(WrittenBody::Json(value)) => {
            let text = value.to_string();
            (Some("application/json"), Template::json(&text).unwrap_or_else(|| plain(&text)))
        }
        Some(WrittenBody::Form(fields)) => {
            let pair = |(k, v): &(String, String)| format!("{}={}", url::encode(k), url::encode(v));
            let mut form = Template::default();
            form.push_pairs(Place::Body, &fields.iter().map(pair).collect::<Vec<_>>().join("&"));
            (Some("application/x-www-form-urlencoded"), form)
        }
    };
    if let (None, Some(kind)) = (header(&headers, "content-type"), kind) {
        headers.push(("Content-Type".into(), kind.into()));
    }
    let slot = |(name, value): (String, String)| {
        let template = Template::single(Place::Header, &name, &value, Encoding::Plain);
        (name, template)
    };
    let method = method.to_ascii_uppercase();
    Ok(Step {
        label: format!("{method} {}", url::split_query(&path).0),
        method,
        target,
        headers: headers.into_iter().map(slot).collect(),
        cookies: Vec::new(),
        body,
        expected: Expected { status, ..Expected::default() },
    })
}

/// Splits a value at its placeholders. Other braces are text, as in a query of GraphQL.
fn pieces(slot: &Slot, plan: &mut Plan) -> Result<Vec<Piece>, String> {
    let mut pieces = Vec::new();
    for part in slot.value.split_inclusive('}') {
        let (text, name) =
            part.strip_suffix('}').and_then(|p| p.rsplit_once('{')).unwrap_or_default();
        match placeholder(name, plan)? {
            Some(piece) => {
                pieces.extend((!text.is_empty()).then(|| Piece::Text(text.to_owned())));
                pieces.push(piece);
            }
            None if slot.place == Place::Path && !name.is_empty() => {
                return Err(format!(
                    "`{{{name}}}` is no placeholder. Write `{{fresh}}`, or `{{1.id}}` for `id` in the answer of step 1"
                ));
            }
            None => pieces.push(Piece::Text(part.to_owned())),
        }
    }
    Ok(pieces)
}

fn placeholder(name: &str, plan: &mut Plan) -> Result<Option<Piece>, String> {
    let pattern = match name.split_once('.') {
        None if name == "fresh" => "sgaaaaaa",
        Some(("fresh", "uuid")) => "5709a61a-0000-4000-8000-000000000000",
        Some(("fresh", _)) => {
            return Err(format!("`{{{name}}}` is unknown. Write `{{fresh}}` or `{{fresh.uuid}}`"));
        }
        Some((number, path)) if is_number(number) => {
            let needed_by = plan.steps.len();
            let step = number.parse().ok().filter(|step| (1..=needed_by).contains(step));
            let step =
                step.ok_or(format!("`{{{name}}}` names no earlier step. Steps count from 1"))?;
            let (locator, choice) = (Locator::Written(path.to_owned()), Choice::Position(0));
            plan.sources.push(Source {
                step: step - 1,
                needed_by,
                locator,
                recorded: String::new(),
                choice,
            });
            return Ok(Some(Piece::Taken(plan.sources.len() - 1)));
        }
        _ => return Ok(None),
    };
    if !plan.typed.iter().any(|typed| typed == pattern) {
        plan.typed.push(pattern.to_owned());
    }
    Ok(Some(Piece::Fresh(pattern.to_owned())))
}
