//! The hash of a manifest, for the keys of caches.
//!
//! Its types derive `Hash`, except for those in this file. A part that they leave out either only locates errors, or follows
//! from the text of the manifest, the values of its Compose files, and the checksums of its recordings.

use std::hash::{Hash, Hasher};

use stormglass_process::internal::Key;

use crate::Manifest;
use crate::change::Change;
use crate::flows::Flows;
use crate::manifest::Command;
use crate::read::without_accepted;
use crate::workload::Workload;

impl Manifest {
    /// The key of all values except for the accepted findings, which users edit most often.
    pub(crate) fn key_without_accepted(&self) -> Key {
        let mut rest = self.clone();
        rest.checks.automatic.accepted.clear();
        rest.text = without_accepted(&self.file, &self.text).unwrap_or(rest.text);
        Key::of(rest)
    }
}

impl Hash for Manifest {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Manifest {
            file: _,
            file_name: _,
            // The programs of its nodes have these.
            installations: _,
            named_files,
            folder,
            text,
            compose,
            name,
            groups,
            replicas,
            clients,
            http,
            flows,
            work,
            outside,
            checks,
            operators,
            varied,
            known,
            is_draft,
            // The result of the study tells if it has scripts, and the keys of runs have that result.
            defers_scripts_after: _,
            set_up,
            phases,
            faults,
            switches,
            options: _,
            settings,
        } = self;
        (named_files, folder, text, compose, name, groups, replicas).hash(into);
        (clients, http, flows, work, outside, checks, operators, varied, known).hash(into);
        (is_draft, set_up, phases, faults, switches, settings).hash(into);
    }
}

impl Hash for Command {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Command { words, may_be_secret, is_verbatim, may_be_word: _, file: _, line: _ } = self;
        (words, may_be_secret, is_verbatim).hash(into);
    }
}

impl Hash for Flows {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Flows { site, listed, latest: _, files, uploads, secrets } = self;
        (site, Vec::from_iter(listed.iter().map(|it| it.name())), files, uploads, secrets)
            .hash(into);
    }
}

impl Hash for Workload {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Workload { listed, checker: _ } = self;
        listed.hash(into);
    }
}

impl<T> Hash for Change<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
