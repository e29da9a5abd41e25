//! The system calls that are steps.

use stormglass_kernel::calls::Sysno;
use stormglass_machine::Sites;
use stormglass_simulator::internal::steps::Tracker;
use stormglass_simulator::internal::strategy::places::Aiming;

/// The system calls that change the names or the locks of files. Another thread may act between a check and such a call.
/// These are names, since not every processor has each call.
pub(super) const ON_NAMES: [&str; 13] = [
    "flock",
    "link",
    "linkat",
    "mkdir",
    "mkdirat",
    "rename",
    "renameat",
    "renameat2",
    "rmdir",
    "symlink",
    "symlinkat",
    "unlink",
    "unlinkat",
];
/// The calls that change or lock their contents. They have other uses, too, so they count only for an input that changes a file.
/// Those with the fewest other uses come first.
pub(super) const ON_CONTENTS: [&str; 7] =
    ["pwrite64", "ftruncate", "openat", "open", "write", "writev", "fcntl"];

/// The names of the calls that can open, change or sync files.
fn names_on_files() -> impl Iterator<Item = &'static str> {
    let of_contents = ON_CONTENTS.into_iter().filter(|it| *it != "fcntl");
    ON_NAMES.into_iter().chain(of_contents).chain(["fsync", "fdatasync"])
}

/// The numbers of the calls on files.
pub(crate) fn calls_on_files() -> impl Iterator<Item = u64> {
    names_on_files().filter_map(|name| Some(name.parse::<Sysno>().ok()?.id() as u64))
}

/// True for the number of a call on files.
pub(super) fn is_on_files(call: u64) -> bool {
    Sysno::new(call as usize).is_some_and(|call| names_on_files().any(|it| it == call.name()))
}

pub(crate) fn tracker(sites: &mut Sites) -> Option<&mut Tracker> {
    sites.aims()?.tracker.as_mut()
}
