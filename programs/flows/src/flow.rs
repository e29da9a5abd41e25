use std::sync::Arc;

use stormglass_http::har;

use crate::Error;
use crate::bind::{self, Guess, Plan};
use crate::exchange::Exchanges;
use crate::expected::Expected;
use crate::recording::{Dropped, Recording};
use crate::secrets::{self, Secret};
use crate::template::{Slot, Template};
use crate::written::{self, WrittenStep};

/// The requests of one user, in their order.
#[derive(Clone, Debug)]
pub struct Flow {
    name: String,
    pub(crate) plan: Plan,
    /// `None` for a written flow.
    pub(crate) recording: Option<Arc<Recording>>,
    secrets: Vec<Secret>,
    pub(crate) needs_digits: bool,
}

/// One request of a flow.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub(crate) label: String,
    pub(crate) method: String,
    pub(crate) target: Template,
    pub(crate) headers: Vec<(String, Template)>,
    /// The cookies that no answer has set.
    pub(crate) cookies: Vec<(String, Template)>,
    pub(crate) body: Template,
    pub(crate) expected: Expected,
}

impl Flow {
    /// Reads a HAR file without attachments.
    pub fn from_har(name: &str, text: &str) -> Result<Self, Error> {
        Self::recorded(name, Exchanges::of(har::read(text).map_err(Error)?))
    }

    /// Makes a flow of a recording. Static files and preflights are left out, and so are the [dropped](Self::dropped) requests.
    pub fn recorded(name: &str, exchanges: Exchanges) -> Result<Self, Error> {
        let exchanges = exchanges.0.into_iter().collect::<Result<Vec<_>, _>>().map_err(Error)?;
        let secrets = secrets::find(&exchanges);
        let recording = Recording::of(exchanges)?;
        let plan = bind::plan(&recording, &recording.documents(), Guess::ALL[0]);
        Ok(Self {
            name: name.to_owned(),
            plan,
            recording: Some(Arc::new(recording)),
            secrets,
            needs_digits: false,
        })
    }

    /// Makes a flow of the steps that a manifest spells out.
    pub fn written(name: &str, steps: Vec<WrittenStep>) -> Result<Self, Error> {
        let plan = written::plan(steps)?;
        Ok(Self {
            name: name.to_owned(),
            plan,
            recording: None,
            secrets: Vec::new(),
            needs_digits: false,
        })
    }

    /// The name that the flow was given.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// At least one step. All variants of a flow have the same number of steps, with the same labels.
    pub fn steps(&self) -> &[Step] {
        &self.plan.steps
    }

    /// The places of passwords and tokens in the file, also in entries that are no steps.
    pub fn secrets(&self) -> &[Secret] {
        &self.secrets
    }

    /// The host at which the application was recorded, with the port if its URL has one.
    pub fn recorded_host(&self) -> Option<&str> {
        self.recording.as_ref()?.exchanges.first()?.origin.rsplit('/').next()
    }

    /// The recorded requests that are no steps, apart from those for static files.
    pub fn dropped(&self) -> &[Dropped] {
        self.recording.as_ref().map_or(&[], |recording| &recording.dropped)
    }

    /// The distinct readings of the recording, the most probable first. That one is the flow as it was read.
    ///
    /// A recording does not show whether an e-mail address must exist or must be new, so the caller tries them in order.
    pub fn variants(&self) -> Vec<Self> {
        let Some(recording) = &self.recording else { return vec![self.clone()] };
        let (documents, mut variants) = (recording.documents(), Vec::<Self>::new());
        for guess in Guess::ALL {
            let plan = bind::plan(recording, &documents, guess);
            if variants.iter().all(|variant| variant.plan != plan) {
                variants.push(Self { plan, ..self.clone() });
            }
        }
        variants
    }

    /// The flow in which each fresh word has a digit, if that differs. An application may refuse such a name.
    ///
    /// The simulator takes a word with a digit for an id, and so sees that two replays send the same kinds of messages.
    pub fn with_digits(&self) -> Option<Self> {
        let lacks_digit = |typed: &String| !typed.contains(|it: char| it.is_ascii_digit());
        self.plan.typed.iter().any(lacks_digit).then(|| Self { needs_digits: true, ..self.clone() })
    }
}

impl Step {
    /// The method and the route, such as `POST /checks/{id}/pause/`.
    pub fn label(&self) -> &str {
        &self.label
    }

    /// The name of its operation of GraphQL or JSON-RPC, whose requests all have one route.
    pub fn operation(&self) -> Option<&str> {
        let field = |key| {
            let slot = self.body.slots().find(|it| it.key == key)?;
            Some(&*slot.value).filter(|it| *it != "null")
        };
        let is_in_name = |it: char| it.is_alphanumeric() || "_./-".contains(it);
        let of_query = || {
            let (head, fields) = field("query")?.split_once('{')?;
            let mut words = head.split(['(', '@']).next()?.split_whitespace();
            words.next().is_none_or(|it| ["query", "mutation"].contains(&it)).then_some(())?;
            words.next().or(fields.trim_start().split(|it| !is_in_name(it)).next())
        };
        let name =
            field("operationName").or_else(of_query).or(field("jsonrpc").and(field("method")));
        name.filter(|it| (1..=80).contains(&it.len()) && it.chars().all(is_in_name))
    }

    /// Whether the method is `GET` or `HEAD`.
    pub fn is_read(&self) -> bool {
        ["GET", "HEAD"].contains(&self.method.as_str())
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &Slot> {
        let named = self.headers.iter().chain(&self.cookies).map(|(_, template)| template);
        [&self.target, &self.body].into_iter().chain(named).flat_map(Template::slots)
    }

    pub(crate) fn slots_mut(&mut self) -> impl Iterator<Item = &mut Slot> {
        let named = self.headers.iter_mut().chain(&mut self.cookies).map(|(_, template)| template);
        [&mut self.target, &mut self.body].into_iter().chain(named).flat_map(Template::slots_mut)
    }
}
