//! Keeps the result of a rehearsal or of a run in the cache, so that later commands need not repeat it.

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_kernel::files::FileOrder;

use super::sources::Sources;
use super::{Prepared, Stage, Versions, decode, encode};
use crate::cache::{Entry, Lock, hash_of_build};
use crate::isolation::Mix;

/// The place of a result. A scenario has one of each kind, which each change of the project replaces.
pub(crate) struct Remembered {
    /// The name and the directory of the scenario.
    owner: String,
    entry: Entry,
    /// The hash of all that the result depends on, except for its sources.
    state: blake3::Hash,
}

impl Remembered {
    /// The place for a rehearsal of some nodes, which depends on further `inputs`. `None` if a node is a function,
    /// which may depend on any data of its test.
    pub(super) fn of<'v>(
        (kind, inputs): (&str, String),
        prepared: &Prepared,
        cast: impl Iterator<Item = &'v Versions>,
        stage: &Stage<'_>,
    ) -> Option<Self> {
        let Stage { scenario, nodes, common, date, mix, .. } = *stage;
        (mix == Mix::Executables).then_some(())?;
        let rules = (&common.rules, common.crash_model, common.limits);
        let mut text = format!("{:?}", (hash_of_build()?, inputs, nodes, date.as_nanos(), rules));
        for (node, programs) in cast {
            let boot = prepared.boot((*node, nodes), &programs[0], programs, common).ok()?;
            let installed = programs[0].installations().map(|it| it.stamp());
            // The order also follows the files that no node reads.
            let layout = boot.layout.ordered(&FileOrder::default());
            let files = (&layout, layout.fingerprint(), installed);
            text += &format!("{:?}", (node, programs, &boot.launch, &boot.prepared_reports, files));
        }
        Some(Remembered::new(kind, format!("{scenario} {:?}", std::env::current_dir().ok()), &text))
    }

    /// The place of a result that has the inputs of this one, and further ones.
    pub(super) fn followed_by(&self, kind: &str, inputs: &str) -> Self {
        Remembered::new(kind, self.owner.clone(), &format!("{} {inputs}", self.state))
    }

    fn new(kind: &str, owner: String, inputs: &str) -> Self {
        Remembered { entry: Entry::of(kind, &owner), owner, state: blake3::hash(inputs.as_bytes()) }
    }

    /// See [`Entry::lock`].
    pub(super) fn lock(&self) -> Option<Lock> {
        self.entry.lock()
    }

    pub(crate) fn read<T: Serialize + DeserializeOwned>(&self) -> Option<(T, Sources)> {
        let mut result: (T, Sources) =
            decode(self.entry.read()?.strip_prefix(self.state.as_bytes())?)?;
        if result.1.renew()? {
            self.write(&result);
        }
        Some(result)
    }

    pub(crate) fn write(&self, result: &(impl Serialize, Sources)) {
        self.entry.write(&[self.state.as_bytes(), &encode(result)[..]].concat());
    }
}
