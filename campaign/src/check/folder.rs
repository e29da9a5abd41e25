//! The folder for the logs of tests.

use std::env;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// Cargo and rustc put the folders of a build into this variable, documented as "dynamic library
/// paths".
const LIBRARIES: &str = match cfg!(windows) {
    true => "PATH",
    false if cfg!(target_vendor = "apple") => "DYLD_FALLBACK_LIBRARY_PATH",
    false => "LD_LIBRARY_PATH",
};

/// `stormglass` in Cargo's target folder, or `stormglass-logs` in the current folder if Cargo has
/// neither built nor started this program.
///
/// The programs of tests and examples are in the target folder, which may have any name. Those of
/// doctests are in a temporary folder, but find the libraries of the build.
pub(crate) fn of_tests() -> PathBuf {
    let program = env::current_exe().unwrap_or_default();
    of(program, &env::var_os(LIBRARIES).unwrap_or_default())
}

/// The folder for a program with these folders of libraries.
fn of(program: PathBuf, libraries: &OsStr) -> PathBuf {
    let places = std::iter::once(program).chain(env::split_paths(libraries));
    places
        .filter(|place| place.is_absolute())
        .find_map(|place| target_folder(&place).map(|target| target.join("stormglass")))
        .unwrap_or_else(|| PathBuf::from("stormglass-logs"))
}

/// The target folder that a path is in.
fn target_folder(path: &Path) -> Option<&Path> {
    // Cargo marks a folder that it creates, and keeps this file in one that was there before.
    let marks = ["CACHEDIR.TAG", ".rustc_info.json"].map(OsStr::new);
    path.ancestors().find(|folder| marks.iter().any(|mark| folder.join(mark).is_file()))
}

/// The program of this test is in a temporary folder, and its log is not:
///
/// ```
/// use stormglass_campaign::check;
/// use stormglass_simulator::shared::Idle;
/// use stormglass_simulator::{Plain, ensure};
///
/// let fails = Plain::new("doctest", 1, |_| Idle).finally("it fails", |_| ensure(false, || ""));
/// let failed = std::panic::catch_unwind(|| check(&fails, 0..1)).unwrap_err();
/// let text = failed.downcast::<String>().unwrap();
/// let (_, log) = text.split_once("STORMGLASS_LOG=").unwrap();
/// let log = std::path::Path::new(log.split_once(" cargo test").unwrap().0);
/// let folder = log.parent().unwrap();
/// let marks = ["CACHEDIR.TAG", ".rustc_info.json"].map(|mark| folder.with_file_name(mark));
/// assert!(folder.ends_with("stormglass") && marks.iter().any(|mark| mark.is_file()), "{text}");
/// std::fs::remove_file(log).unwrap();
/// std::fs::remove_file(log.with_extension("html")).unwrap();
/// let _ = std::fs::remove_file(log.with_extension("test"));
/// ```
#[cfg(doctest)]
struct OfDoctests;

#[cfg(test)]
mod tests {
    use super::*;

    /// A folder outside of every target folder, with two of those in it.
    fn disk() -> tempfile::TempDir {
        let disk = tempfile::tempdir().expect("there is room for a folder");
        for mark in ["project/target/CACHEDIR.TAG", "elsewhere/.rustc_info.json"] {
            let mark = disk.path().join(mark);
            std::fs::create_dir_all(mark.parent().expect("a folder")).expect("there is room");
            std::fs::write(mark, "").expect("there is room");
        }
        disk
    }

    #[test]
    fn a_program_that_cargo_has_built_writes_to_the_target_folder() {
        let disk = disk();
        for (program, target) in [
            ("project/target/debug/build/shop/1f/out/test-1f", "project/target"),
            ("project/target/debug/examples/example", "project/target"),
            ("project/target/debug/program", "project/target"),
            ("project/target/x86_64-unknown-linux-gnu/release/deps/test", "project/target"),
            ("elsewhere/debug/deps/test", "elsewhere"),
        ] {
            let logs = of(disk.path().join(program), OsStr::new(""));
            assert_eq!(logs, disk.path().join(target).join("stormglass"), "{program}");
        }
    }

    #[test]
    fn a_doctest_writes_to_the_target_folder_of_its_libraries() {
        let disk = disk();
        let libraries = ["usr/lib", "elsewhere/debug/deps"].map(|folder| disk.path().join(folder));
        let libraries = env::join_paths(libraries).expect("there is no colon in them");
        let logs = of(disk.path().join("rustdoctestX/rust_out"), &libraries);
        assert_eq!(logs, disk.path().join("elsewhere/stormglass"));
    }

    #[test]
    fn any_other_program_writes_to_the_current_folder() {
        let disk = disk();
        for program in ["usr/bin/program", "program", "project/program"] {
            let logs = of(disk.path().join(program), OsStr::new("lib::/"));
            assert_eq!(logs, Path::new("stormglass-logs"), "{program}");
        }
    }
}
