use std::sync::Arc;

use stormglass_http::har;

use crate::Error;
use crate::bind;
use crate::exchange::Exchanges;
use crate::plan::Plan;
use crate::reading::Reading;
use crate::recording::{Dropped, MAX_STEPS, Recording};
use crate::secrets::{self, Secret};
use crate::source::{Channel, Source};
use crate::step::Step;
use crate::template::{Encoding, Piece};
use crate::words::letters;
use crate::written::step::WrittenStep;
use crate::written::{self, Slip};

/// The requests of one or several users, in their order.
#[derive(Clone, Debug)]
pub struct Flow {
    name: String,
    pub(crate) plan: Plan,
    /// `None` for a written flow.
    pub(crate) recording: Option<Arc<Recording>>,
    secrets: Vec<Secret>,
    pub(crate) reading: Reading,
}

impl Flow {
    /// Reads a HAR file without attachments.
    pub fn from_har(name: &str, text: &str) -> Result<Self, Error> {
        Self::recorded(name, Exchanges::of(har::read(text).map_err(Error)?))
    }

    /// Makes a flow of a recording. Static files and preflights are left out, and so are the [dropped](Self::dropped) requests.
    pub fn recorded(name: &str, exchanges: Exchanges) -> Result<Self, Error> {
        Self::with_at_most(MAX_STEPS, name, exchanges)
    }

    pub(crate) fn with_at_most(
        steps: usize,
        name: &str,
        exchanges: Exchanges,
    ) -> Result<Self, Error> {
        let exchanges = exchanges.0.into_iter().collect::<Result<Vec<_>, _>>().map_err(Error)?;
        let secrets = secrets::find(&exchanges);
        let recording = Recording::of(exchanges, steps)?;
        let plan = bind::plan(&recording, &recording.documents(), &Reading::default());
        Ok(Self {
            name: name.to_owned(),
            plan,
            recording: Some(Arc::new(recording)),
            secrets,
            reading: Reading::default(),
        })
    }

    /// Makes a flow of the steps that a manifest spells out.
    pub fn written(name: &str, steps: Vec<WrittenStep>) -> Result<Self, Slip> {
        let plan = written::plan(steps)?;
        Ok(Self {
            name: name.to_owned(),
            reading: Reading(plan.mends.clone()),
            plan,
            recording: None,
            secrets: Vec::new(),
        })
    }

    /// The name that the flow was given.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// At least one step. All readings of a flow have the same number of steps, with the same labels.
    pub fn steps(&self) -> &[Step] {
        &self.plan.steps
    }

    /// The number of the step at a position. Steps count from 1, and skipped ones count, too.
    pub fn number(&self, step: usize) -> usize {
        step + 1 + self.plan.skipped.partition_point(|it| *it <= step)
    }

    /// The places of passwords and tokens in the file, also in entries that are no steps.
    pub fn secrets(&self) -> &[Secret] {
        &self.secrets
    }

    /// The host at which the application was recorded, with the port if its URL has one.
    pub fn recorded_host(&self) -> Option<&str> {
        self.recording.as_ref()?.exchanges.first()?.origin.rsplit('/').next()
    }

    /// The date of its last recorded request, such as `2026-12-01`.
    pub fn recorded_day(&self) -> Option<&str> {
        self.recording.as_ref()?.exchanges.last()?.day.as_deref()
    }

    /// The recorded requests that are no steps, apart from those for static files.
    pub fn dropped(&self) -> &[Dropped] {
        self.recording.as_ref().map_or(&[], |recording| &recording.dropped)
    }

    /// The same flow in another reading.
    pub fn read_as(&self, reading: &Reading) -> Self {
        let plan = self.recording.as_ref().map(|it| bind::plan(it, &it.documents(), reading));
        let own = self.plan.mends.iter().filter(|it| !reading.0.contains(it));
        Self {
            plan: plan.unwrap_or_else(|| self.plan.clone()),
            reading: Reading(own.chain(&reading.0).cloned().collect()),
            ..self.clone()
        }
    }

    /// Its differences from the first guess.
    pub fn reading(&self) -> &Reading {
        &self.reading
    }

    /// The first step that sends the counterpart of a typed value.
    pub(crate) fn first_use(&self, typed: &str) -> Option<usize> {
        let is_it = |it: &Piece| matches!(it, Piece::Fresh(it) if letters(it) == letters(typed));
        self.steps().iter().position(|it| it.pieces().any(is_it))
    }

    /// True if a step sends a value in Base64, as `Authorization: Basic` does.
    pub fn sends_base64(&self) -> bool {
        self.steps().iter().flat_map(Step::slots).any(|slot| slot.encoding == Encoding::Base64)
    }

    /// True if a step needs a link or a code from a mail.
    pub fn reads_mail(&self) -> bool {
        self.plan.sources.iter().any(|it| it.channel == Channel::Mail)
    }
}

impl Source {
    pub(crate) fn describe(&self, flow: &crate::Flow) -> String {
        let place = self.locator.describe();
        match self.channel {
            Channel::Answer => format!("{place} in answer {}", flow.number(self.step)),
            Channel::Mail => format!("{place} in a mail"),
            Channel::Script => format!("{place} in a script"),
        }
    }
}
