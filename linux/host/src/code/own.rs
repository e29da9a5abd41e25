//! Tells the user's code on a stack from that of runtimes and installed libraries.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::names::Origin;
use super::source::{Frame, Source};

/// The beginnings of the paths of sources that come with a system, a compiler or an interpreter.
const SYSTEM: [&str; 8] = [
    "/usr/include/",
    "/usr/lib",
    "/usr/share/",
    "/usr/local/go/",
    "/usr/local/lib",
    "/rustc/",
    "node:",
    "<",
];
/// Parts of the paths under which package managers install.
const PACKAGES: [&str; 7] = [
    "/registry/src/",
    "/rustlib/src/",
    "/pkg/mod/",
    "/include/c++/",
    "/lib/python",
    "-packages/",
    "/node_modules/",
];

/// True for a file of source code that its user has not written.
pub fn is_installed(file: &str) -> bool {
    SYSTEM.iter().any(|start| file.starts_with(start))
        || PACKAGES.iter().any(|part| file.contains(part))
}

/// True for a shared library of the system or of an image, such as the C library.
fn is_system_library(path: &Path) -> bool {
    let path = path.to_string_lossy();
    path.contains(".so")
        && ["/usr/lib", "/lib64/", "-linux-gnu/"].iter().any(|it| path.contains(it))
}

impl Source {
    /// Uses the source of a file, which each thread [opens](Source::open) once.
    pub fn with<T>(
        path: &Path,
        is_shared: bool,
        read: impl FnOnce(&Source) -> Option<T>,
    ) -> Option<T> {
        thread_local!(static SOURCES: RefCell<BTreeMap<PathBuf, Option<Source>>> = RefCell::default());
        SOURCES.with_borrow_mut(|sources| {
            let open = || Source::open(path, is_shared);
            read(sources.entry(path.to_owned()).or_insert_with(open).as_ref()?)
        })
    }
}

/// The innermost function of the user on a stack of files and addresses. The file `shared` also has the simulator.
pub fn own_frame(stack: &[(PathBuf, u64)], shared: &Path) -> Option<Frame> {
    let of_user = stack.iter().filter(|(path, _)| !is_system_library(path));
    let frames_at = |(path, address): &(PathBuf, u64)| {
        Source::with(path, path == shared, |source| Some(source.frames(*address)))
    };
    let frames = Vec::from_iter(of_user.filter_map(frames_at).flatten());
    // Each stack of Go ends in its runtime, wherever that is installed.
    let root_of_go =
        frames.iter().filter(|it| it.function.starts_with("runtime.")).find_map(|it| {
            Some(format!("{}/src/", it.line.as_ref()?.0.split_once("/src/runtime/")?.0))
        });
    let is_own = |file: &str| {
        !is_installed(file) && root_of_go.as_ref().is_none_or(|root| !file.starts_with(root))
    };
    // A runtime with files of the user is the subject of the test. The lines of that test tell more.
    let rank = |frame: &Frame| match (frame.origin, &frame.line) {
        _ if ["std::", "stormglass_"].iter().any(|it| frame.function.starts_with(it)) => None,
        (Origin::Program, Some((file, _))) => is_own(file).then_some(0),
        (Origin::Runtime, Some((file, _))) => is_own(file).then_some(1),
        (Origin::Program, None) => Some(2),
        _ => None,
    };
    let ranked = frames.into_iter().filter_map(|frame| Some((rank(&frame)?, frame)));
    ranked.min_by_key(|(rank, _)| *rank).map(|(_, frame)| frame)
}
