//! The real files on which a cached result depends.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use stormglass_kernel::files::Layout;

use crate::cache::stamp;
use crate::installed::bytes;

/// The stamps of real paths. A path comes with true if it was listed.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Sources(BTreeMap<(ByteBuf, bool), String>);

/// A real time, in seconds and nanoseconds.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) struct Moment(i64, i64);

impl Moment {
    pub(super) fn now() -> Moment {
        let now = clock_gettime(ClockId::Realtime);
        Moment(now.tv_sec, now.tv_nsec)
    }
}

impl Sources {
    /// Those at which the nodes with these layouts have looked since a moment. A file that has changed meanwhile gets a
    /// stamp that never fits, since a node may have read its former content.
    pub(super) fn of(layouts: &[Layout], since: Moment) -> Sources {
        let all = layouts.iter().flat_map(Layout::consulted);
        let all = BTreeSet::from_iter(
            all.map(|(path, is_listed)| (ByteBuf::from(bytes(&path)), is_listed)),
        );
        let stamped = |source: (ByteBuf, bool)| {
            let stamp = stamp_of(&source);
            let file = fs::symlink_metadata(OsStr::from_bytes(&source.0));
            let changed = file
                .ok()
                .filter(|it| !it.is_dir() || source.1)
                .map(|it| Moment(it.ctime(), it.ctime_nsec()));
            let is_new = changed.is_some_and(|it| since <= it && it <= Moment::now());
            (source, if is_new { String::new() } else { stamp })
        };
        Sources(all.into_iter().map(stamped).collect())
    }

    pub(super) fn extend(&mut self, other: Sources) {
        other.0.into_iter().for_each(|(source, stamp)| _ = self.0.entry(source).or_insert(stamp));
    }

    pub(super) fn paths(&self) -> impl Iterator<Item = (PathBuf, bool)> {
        self.0.keys().map(|(path, is_listed)| (OsStr::from_bytes(path).into(), *is_listed))
    }

    pub(super) fn are_unchanged(&self) -> bool {
        self.0.iter().all(|(source, stamp)| stamp_of(source) == *stamp)
    }
}

fn stamp_of((path, is_listed): &(ByteBuf, bool)) -> String {
    stamp(OsStr::from_bytes(path).as_ref(), *is_listed)
}
