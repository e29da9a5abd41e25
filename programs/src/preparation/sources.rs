//! The real files on which a cached result depends.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use stormglass_kernel::files::Layout;

use crate::cache::stamp;
use crate::installed::bytes;

/// The stamps of real paths. A path comes with true if it was listed.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Sources(BTreeMap<(ByteBuf, bool), String>);

impl Sources {
    /// Those at which the nodes with these layouts have looked.
    pub(super) fn of(layouts: &[Layout]) -> Sources {
        let all = layouts.iter().flat_map(Layout::consulted);
        let all = BTreeSet::from_iter(
            all.map(|(path, is_listed)| (ByteBuf::from(bytes(&path)), is_listed)),
        );
        Sources(all.into_iter().map(|source| (source.clone(), stamp_of(&source))).collect())
    }

    pub(super) fn extend(&mut self, other: Sources) {
        self.0.extend(other.0);
    }

    pub(super) fn are_unchanged(&self) -> bool {
        self.0.iter().all(|(source, stamp)| stamp_of(source) == *stamp)
    }
}

fn stamp_of((path, is_listed): &(ByteBuf, bool)) -> String {
    stamp(OsStr::from_bytes(path).as_ref(), *is_listed)
}
