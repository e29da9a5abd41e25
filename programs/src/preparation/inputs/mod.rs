//! The inputs of a system, and the keys of all results that depend on them.
//!
//! | result | depends on |
//! |---|---|
//! | the files of a node's `prepare` | its [commands](Inputs::entry_of_commands) alone, so that scenarios share them |
//! | the cached jobs, the rehearsal | the [start](Inputs::key_of_start) of the nodes that take part |
//! | a [run](Inputs::entry_of_runs) | the start of all nodes, its measurements, and the test |
//! | a ledger's sweep, an explanation | the nodes, and the [contents](Inputs::key_of_contents) of their files |
//! | a process that keeps a run | the start, and the [stamps](Inputs::key_of_checkout) of those files |

mod contents;
mod parts;

use std::collections::BTreeSet;
use std::hash::Hash;
use std::path::Path;

use stormglass_kernel::files::Files;

use self::contents::Contents;
use super::commands::Commands;
use super::state::{Inputs, Started};
use super::{Prepared, Stage};
use crate::cache::{
    Entry, Key, Moment, Sources, hash_of_build, hash_of_content, key_of_link, stamp,
};
use crate::groups::Versions;
use crate::isolation::Mix;

impl Inputs {
    pub(super) fn new(nodes: &[Versions], stage: &Stage<'_>) -> Inputs {
        Inputs {
            owner: Key::of((stage.scenario, std::env::current_dir().ok())),
            nodes: nodes.to_vec(),
            surroundings: (stage.mix == Mix::Executables).then(|| parts::surroundings(stage)),
            started: None,
            began: Moment::now(),
        }
    }

    /// The real files and folders that its nodes mount.
    pub(super) fn mounted(&self) -> impl Iterator<Item = &Path> {
        let programs = self.nodes.iter().flat_map(|(_, programs)| programs);
        let bound = self.nodes.iter().flat_map(|(_, programs)| programs[0].disks.bound());
        programs.flat_map(|it| &it.mounts).map(|(_, real)| real.as_path()).chain(bound)
    }

    /// The entry for the files that the commands of a node add to the given ones.
    pub(super) fn entry_of_commands(commands: &Commands<'_>, given: &Files) -> Entry {
        Entry::of("prepared", parts::commands(commands, given))
    }

    /// The key of a start of some nodes with the files that are prepared so far, and of `further` inputs.
    pub(super) fn key_of_start<'v>(
        &self,
        (prepared, stage): (&Prepared, &Stage<'_>),
        cast: impl Iterator<Item = &'v Versions>,
        further: impl Hash,
    ) -> Option<Key> {
        let surroundings = self.surroundings?;
        let start = |versions @ (node, programs): &Versions| {
            let boot = prepared.boot((*node, stage.nodes), &programs[0], programs, stage.common);
            let installed = programs[0].installations().map(|it| it.stamp());
            Some((parts::node(versions), parts::boot(boot.ok()?), installed))
        };
        let starts: Vec<_> = cast.map(start).collect::<Option<_>>()?;
        Some(Key::of((hash_of_build()?, surroundings, &prepared.names, starts, further)))
    }

    /// The key of the start of all nodes, with its timing and its study.
    pub(super) fn key_of_rehearsal(&self, prepared: &Prepared, stage: &Stage<'_>) -> Option<Key> {
        let study = stage.study.map(|it| (it.key(), stage.least_warm_up));
        let further = (stage.settings.latency, stage.settings.flush, study);
        self.key_of_start((prepared, stage), self.nodes.iter(), further)
    }

    /// The scenario's entry of a kind. Without a key, it keeps nothing.
    pub(super) fn entry(&self, kind: &str, key: Option<Key>) -> Entry {
        key.map(|key| Entry::of_owner(kind, self.owner, key)).unwrap_or_default()
    }

    /// Adds the rehearsal: its key, its study, the other `results` that runs see, and the real files that it has read.
    pub(super) fn add_rehearsal(
        &mut self,
        key: Option<Key>,
        (studied, results): (impl Hash, impl Hash),
        read: Sources,
    ) {
        let key_of_study = key.map(|key| Key::of((key, studied)));
        let key = key_of_study.map(|key| Key::of((key, results)));
        self.started = Some(Started { key, key_of_study, read });
    }

    /// The entry for a result of runs, which also depend on the `test`. `None` if it cannot be cached.
    pub(crate) fn entry_of_runs(&self, kind: &str, test: impl Hash) -> Option<Entry> {
        Some(self.entry(kind, Some(Key::of((self.started.as_ref()?.key?, test)))))
    }

    /// The entry for the results with a name, of runs that note all their own sources.
    pub(crate) fn entry_of_searches(&self, name: &str, test: impl Hash) -> Option<Entry> {
        let key = Key::of((self.started.as_ref()?.key_of_study?, test));
        Some(Entry::of_owner("swept", Key::of((self.owner, name)), key))
    }

    /// A key of the nodes, and of the files that they mount or read at their start. It depends on no time and no inode, so
    /// it holds in a new checkout. `None` if a mount lies in an `ignored` folder.
    pub(crate) fn key_of_contents(&self, ignored: &[&Path]) -> Option<Key> {
        let files = self.contents()?.key(ignored, |path| {
            Key::of((key_of_link(path), path.is_file().then(|| hash_of_content(path).ok())))
        })?;
        Some(Key::of((Vec::from_iter(self.nodes.iter().map(parts::node)), files)))
    }

    /// A key of the start and of the same files, which reads none of them. It holds only in this checkout.
    pub(crate) fn key_of_checkout(&self) -> Option<Key> {
        let files = self.contents()?.key(&[], |path| stamp(path, false))?;
        Some(Key::of((self.started.as_ref()?.key?, files)))
    }

    fn contents(&self) -> Option<Contents<'_>> {
        let mounted = BTreeSet::from_iter(self.mounted().filter_map(|it| it.canonicalize().ok()));
        Some(Contents { mounted, read: &self.started.as_ref()?.read })
    }
}
