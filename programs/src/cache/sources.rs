//! The real files on which a cached result depends.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, Metadata};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use stormglass_kernel::files::Layout;

use super::{Key, hash_of_content, key_of_link, stamp};
use crate::files::bytes;

/// The content of a larger file is not compared.
const LARGEST_COMPARED: u64 = 1 << 30;

/// The states of real paths. A path comes with true if it was listed.
#[derive(Default, Serialize, Deserialize)]
pub struct Sources(BTreeMap<(ByteBuf, bool), State>);

/// The default fits no path.
#[derive(Default, Serialize, Deserialize)]
struct State {
    stamp: Option<Key>,
    /// Only files and links have one.
    original: Option<Original>,
}

#[derive(Serialize, Deserialize)]
struct Original {
    /// The inode and the time of creation tell a file from its copies, which may get the same inode.
    identity: (u64, Option<SystemTime>),
    modified: (i64, i64),
    content: Key,
}

/// A real time, in seconds and nanoseconds.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub struct Moment(i64, i64);

impl Moment {
    /// The present time.
    pub fn now() -> Moment {
        let now = clock_gettime(ClockId::Realtime);
        Moment(now.tv_sec, now.tv_nsec)
    }
}

impl Sources {
    /// The paths at which the nodes with these layouts have looked since a moment.
    pub(crate) fn of(layouts: &[Layout], since: Moment) -> Sources {
        Sources::of_paths(layouts.iter().flat_map(Layout::consulted), since)
    }

    /// The present states of paths that were read since a moment. Each comes with true if it was listed.
    pub fn of_paths(paths: impl IntoIterator<Item = (PathBuf, bool)>, since: Moment) -> Sources {
        let all =
            paths.into_iter().map(|(path, is_listed)| (ByteBuf::from(bytes(&path)), is_listed));
        let described = |(path, is_listed): (ByteBuf, bool)| {
            let state = State::of(OsStr::from_bytes(&path).as_ref(), is_listed, since);
            ((path, is_listed), state)
        };
        Sources(BTreeSet::from_iter(all).into_iter().map(described).collect())
    }

    /// Adds the sources of another computation. A path that they have seen in different states never fits.
    pub fn extend(&mut self, other: Sources) {
        for (source, state) in other.0 {
            let differs = self.0.get(&source).is_some_and(|own| own.stamp != state.stamp);
            self.0.insert(source, if differs { State::default() } else { state });
        }
    }

    pub(crate) fn paths(&self) -> impl Iterator<Item = (PathBuf, bool)> {
        self.0.keys().map(|(path, is_listed)| (OsStr::from_bytes(path).into(), *is_listed))
    }

    pub(crate) fn are_unchanged(&self) -> bool {
        self.paths()
            .zip(self.0.values())
            .all(|((path, is_listed), it)| it.stamp == Some(stamp(&path, is_listed)))
    }

    /// The files that have another content now.
    pub(crate) fn changed_files(self) -> impl Iterator<Item = PathBuf> {
        self.0.into_iter().filter_map(|((path, is_listed), state)| {
            let (path, original) = (PathBuf::from(OsStr::from_bytes(&path)), state.original?);
            if state.stamp == Some(stamp(&path, is_listed)) {
                return None;
            }
            let present = content(&path, &fs::symlink_metadata(&path).ok()?)?;
            (present != original.content).then_some(path)
        })
    }

    /// Gives copies their own stamps, so that the next comparison reads no file. Returns true if there were any, and
    /// nothing if a source has changed.
    pub(super) fn renew(&mut self) -> Option<bool> {
        let (began, mut has_copies) = (Moment::now(), false);
        for ((path, is_listed), state) in &mut self.0 {
            let path = OsStr::from_bytes(path).as_ref();
            if state.stamp != Some(stamp(path, *is_listed)) {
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
            let identity = (file.ino(), file.created().ok());
            Some(Original { identity, modified, content: content(path, &file)? })
        };
        let original = fs::symlink_metadata(path).ok().and_then(original);
        let stamp = Some(stamp(path, is_listed));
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

/// The mode and the hash of a file, or the target of a link.
fn content(path: &Path, file: &Metadata) -> Option<Key> {
    if !file.is_file() || file.len() > LARGEST_COMPARED {
        return key_of_link(path);
    }
    let hash = match path.extension().is_some_and(|it| it == "pyc") {
        // The header of Python's bytecode has the time at which its source was installed.
        true => Key::of(fs::read(path).ok()?.get(12..)?),
        false => Key::of(hash_of_content(path).ok()?),
    };
    Some(Key::of((file.mode(), hash)))
}
