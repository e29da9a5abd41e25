//! Keeps the result of a rehearsal in the cache, so that later commands start the nodes once less.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_host::Scans;

use super::sources::Sources;
use super::{Prepared, Stage, Versions, decode, encode};
use crate::cache::{Entry, stamp};
use crate::isolation::Mix;

/// The result of a rehearsal in which all nodes have started.
#[derive(Serialize, Deserialize)]
pub(super) struct Rehearsed {
    pub(super) warm_up: Duration,
    pub(super) calls: u64,
    pub(super) scans: Scans,
    pub(super) studied: Option<String>,
    pub(super) sources: Sources,
}

/// The place of that result. A scenario has one, which each change of the project replaces.
pub(super) struct Remembered {
    entry: Entry,
    /// The hash of all that the result depends on, except for its sources.
    state: blake3::Hash,
}

impl Remembered {
    /// `None` if a node is a function, which may depend on any data of its test.
    pub(super) fn of(prepared: &Prepared, all: &[Versions], stage: &Stage<'_>) -> Option<Self> {
        let Stage { scenario, nodes, common, date, settings, mix, .. } = *stage;
        (mix == Mix::Executables).then_some(())?;
        let mut text = stamp(&std::env::current_exe().ok()?, false);
        let rules = (&common.rules, common.crash_model, common.limits);
        text += &format!("{:?}", (nodes, date.as_nanos(), settings.latency, settings.flush, rules));
        text.extend(stage.study.map(|study| study.inputs()));
        for (node, programs) in all {
            let boot = prepared.boot((*node, nodes), &programs[0], programs, common).ok()?;
            let installed = programs[0].installations().map(|it| it.stamp());
            let files = (&boot.layout, boot.layout.fingerprint(), installed);
            text += &format!("{:?}", (node, programs, &boot.launch, &boot.prepared_reports, files));
        }
        let entry =
            Entry::of("rehearsed", &format!("{scenario} {:?}", std::env::current_dir().ok()));
        Some(Remembered { entry, state: blake3::hash(text.as_bytes()) })
    }

    pub(super) fn read(&self) -> Option<Rehearsed> {
        let rehearsed: Rehearsed = decode(self.entry.read()?.strip_prefix(self.state.as_bytes())?)?;
        rehearsed.sources.are_unchanged().then_some(rehearsed)
    }

    pub(super) fn write(&self, rehearsed: &Rehearsed) {
        self.entry.write(&[self.state.as_bytes(), &encode(rehearsed)[..]].concat());
    }
}
