//! The real files on which a cached result depends.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, Metadata};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use stormglass_kernel::files::Layout;

use crate::cache::{hash_of_content, stamp};
use crate::installed::bytes;

/// The content of a larger file is not compared.
const LARGEST_COMPARED: u64 = 1 << 30;

/// The states of real paths. A path comes with true if it was listed.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Sources(BTreeMap<(ByteBuf, bool), State>);

/// The default fits no path.
#[derive(Default, Serialize, Deserialize)]
struct State {
    stamp: String,
    /// Only files and links have one.
    original: Option<Original>,
}

#[derive(Serialize, Deserialize)]
struct Original {
    identity: String,
    modified: (i64, i64),
    content: String,
}

/// A real time, in seconds and nanoseconds.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(crate) struct Moment(i64, i64);

impl Moment {
    pub(crate) fn now() -> Moment {
        let now = clock_gettime(ClockId::Realtime);
        Moment(now.tv_sec, now.tv_nsec)
    }
}

impl Sources {
    /// The paths at which the nodes with these layouts have looked since a moment.
    pub(crate) fn of(layouts: &[Layout], since: Moment) -> Sources {
        let all = layouts.iter().flat_map(Layout::consulted);
        let all = BTreeSet::from_iter(
            all.map(|(path, is_listed)| (ByteBuf::from(bytes(&path)), is_listed)),
        );
        let described = |(path, is_listed): (ByteBuf, bool)| {
            let state = State::of(OsStr::from_bytes(&path).as_ref(), is_listed, since);
            ((path, is_listed), state)
        };
        Sources(all.into_iter().map(described).collect())
    }

    pub(super) fn extend(&mut self, other: Sources) {
        other.0.into_iter().for_each(|(source, state)| _ = self.0.entry(source).or_insert(state));
    }

    pub(super) fn paths(&self) -> impl Iterator<Item = (PathBuf, bool)> {
        self.0.keys().map(|(path, is_listed)| (OsStr::from_bytes(path).into(), *is_listed))
    }

    pub(crate) fn are_unchanged(&self) -> bool {
        self.paths()
            .zip(self.0.values())
            .all(|((path, is_listed), it)| it.stamp == stamp(&path, is_listed))
    }

    /// Gives copies their own stamps, so that the next comparison reads no file. Returns true if there were any, and
    /// nothing if a source has changed.
    pub(super) fn renew(&mut self) -> Option<bool> {
        let (began, mut has_copies) = (Moment::now(), false);
        for ((path, is_listed), state) in &mut self.0 {
            let path = OsStr::from_bytes(path).as_ref();
            if state.stamp != stamp(path, *is_listed) {
                *state =
                    Some(State::of(path, *is_listed, began)).filter(|it| it.is_copy_of(state))?;
                has_copies = true;
            }
        }
        Some(has_copies)
    }
}

impl State {
    /// A file that has changed `since` gets a state that never fits, since a node may have read its former content.
    fn of(path: &Path, is_listed: bool, since: Moment) -> State {
        let original = |file: Metadata| {
            let modified = (file.mtime(), file.mtime_nsec());
            Some(Original { identity: identity(&file), modified, content: content(path, &file)? })
        };
        let original = fs::symlink_metadata(path).ok().and_then(original);
        let stamp = stamp(path, is_listed);
        let file = fs::symlink_metadata(path).ok().filter(|it| !it.is_dir() || is_listed);
        let changed = file.map(|it| Moment(it.ctime(), it.ctime_nsec()));
        let is_new = changed.is_some_and(|it| since <= it && it <= Moment::now());
        if is_new { State::default() } else { State { stamp, original } }
    }

    /// True for the same content in another file, as in a new checkout, and for a file to which uv or pnpm has added a hard link.
    /// A `touch` is a change, as it is for `make`.
    fn is_copy_of(&self, other: &State) -> bool {
        let both = self.original.as_ref().zip(other.original.as_ref());
        both.is_some_and(|(new, old)| {
            new.content == old.content
                && (new.identity != old.identity || new.modified == old.modified)
        })
    }
}

/// Tells a file from its copies, which may get the same inode.
fn identity(file: &Metadata) -> String {
    format!("{} {:?}", file.ino(), file.created().ok())
}

/// The mode and the hash of a file, or the target of a link.
fn content(path: &Path, file: &Metadata) -> Option<String> {
    if !file.is_file() || file.len() > LARGEST_COMPARED {
        return Some(format!("{:?}", path.read_link().ok()?));
    }
    let hash = match path.extension().is_some_and(|it| it == "pyc") {
        // The header of Python's bytecode has the time at which its source was installed.
        true => blake3::hash(fs::read(path).ok()?.get(12..)?).to_string(),
        false => hash_of_content(path).ok()?,
    };
    Some(format!("{:o} {hash}", file.mode()))
}
