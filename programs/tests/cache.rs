//! The results that executables take from a cache.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use stormglass_process::internal::{CacheEntry, Key, Moment, Sources};
use stormglass_process::{Executable, Programs};
use stormglass_simulator::Scenario;

use crate::executables::{entry_of_cache, file_on_each, nodes, shell};

#[test]
fn readiness_is_measured_again_only_after_a_change() {
    let folder = tempfile::tempdir().unwrap();
    let delay = folder.path().join("delay");
    let seconds = |program: &Executable| {
        let program = program.clone();
        let programs = Programs::executables("remembered", 1, move |_| program.clone());
        Duration::as_secs(&Scenario::warm_up(&programs)) / 2
    };
    let inode = || entry_of_cache(delay.to_str().unwrap()).metadata().unwrap().ino();
    let program = shell("sleep 1 $MORE $(cat /real/delay /own); echo ready; sleep 99")
        .mount("/real", folder.path())
        .ready_after("ready");
    assert_eq!(seconds(&program), 1);
    let first = inode();
    assert_eq!((seconds(&program), inode()), (1, first));
    for added in [1, 2] {
        fs::write(&delay, format!("{added}\n")).unwrap();
        // Only the stamp of the file shows the second change.
        fs::File::open(&delay).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        assert_eq!(seconds(&program), 1 + added);
    }
    assert_eq!(seconds(&program.clone().env("MORE", "1")), 4);
    let other = tempfile::NamedTempFile::new().unwrap();
    let program = program.mount("/other", other.path()).prepare(["cp", "/other", "/own"]);
    for added in [2, 3] {
        fs::write(&other, format!("{added}\n")).unwrap();
        other.as_file().set_modified(std::time::UNIX_EPOCH).unwrap();
        assert_eq!(seconds(&program), 3 + added);
    }
}

#[test]
fn equal_pages_of_prepared_files_are_stored_once_and_change_separately() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("file"), "ab".repeat(50_000)).unwrap();
    let program = shell("printf x 1<>/a; echo >>/a; { tr -d ab </a; cmp /b /real/file && wc -c </a; } >/seen; sleep 99")
        .mount("/real", folder.path())
        .prepare(["sh", "-c", "cat /real/file >/a; cat /a >/b"]);
    assert_eq!(file_on_each(nodes(1, program), "/seen"), ["x\n100001\n"]);
    assert!(entry_of_cache(folder.path().to_str().unwrap()).metadata().unwrap().len() < 50_000);
}

#[test]
fn a_preparation_holds_for_a_copy_of_its_file_but_not_after_a_touch() {
    let folder = tempfile::tempdir().unwrap();
    let [file, other, new] = ["file", "other", "new"].map(|it| folder.path().join(it));
    let date = |path, seconds| {
        let time = std::time::UNIX_EPOCH + Duration::from_secs(seconds);
        fs::File::open(path).unwrap().set_modified(time).unwrap();
    };
    let replace = |path, text| fs::write(&new, text).and_then(|()| fs::rename(&new, path)).unwrap();
    // The order of the times shows whether the command has run again.
    let command = "{ cat /real/file; [ /real/file -ot /real/other ] || echo +; } >/seen";
    let program = shell("sleep 99").mount("/real", folder.path()).prepare(["sh", "-c", command]);
    let seen = || file_on_each(nodes(1, program.clone()), "/seen").remove(0);
    for (path, seconds) in [(&file, 1), (&other, 2)] {
        replace(path, "a");
        date(path, seconds);
    }
    assert_eq!(seen(), "a");
    replace(&file, "a");
    assert_eq!(seen(), "a");
    // The stamps of files have a coarse clock.
    std::thread::park_timeout(Duration::from_millis(20));
    fs::hard_link(&file, folder.path().join("link")).unwrap();
    assert_eq!(seen(), "a");
    std::thread::park_timeout(Duration::from_millis(20));
    date(&file, 3);
    assert_eq!(seen(), "a+\n");
    replace(&file, "b");
    assert_eq!(seen(), "b+\n");
}

#[test]
fn paths_with_the_same_letters_have_different_keys() {
    assert_ne!(Key::of(Path::new("ab/c")), Key::of(Path::new("a/bc")));
}

#[test]
fn a_preparation_runs_again_if_a_mount_only_gains_a_leading_slash() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("file"), "").unwrap();
    let seen = |path| {
        let program = shell("sleep 99").working_folder("/work").mount(path, folder.path());
        let program = program.prepare(["sh", "-c", "echo /real/* >/seen"]);
        file_on_each(nodes(1, program), "/seen").remove(0)
    };
    assert_eq!([seen("real"), seen("/real")], ["/real/*\n", "/real/file\n"]);
}

#[test]
fn a_result_is_computed_once_for_its_inputs_and_sources() {
    let folder = tempfile::tempdir().unwrap();
    let (file, computed) = (folder.path().join("file"), AtomicU32::new(0));
    let sources = || Sources::of_paths([(file.clone(), false)], Moment::now());
    let entry = |input: u32| CacheEntry::of("counted", Key::of((&file, input)));
    let look_up = |input| {
        let compute = || {
            std::thread::park_timeout(Duration::from_millis(50));
            Ok::<_, ()>((computed.fetch_add(1, Ordering::Relaxed), sources()))
        };
        entry(input).read_or_compute(compute).unwrap().0
    };
    assert!(entry(0).read_or_compute::<u32, _>(|| Err(())).is_err());
    std::thread::scope(|scope| {
        let threads = [(); 3].map(|()| scope.spawn(|| look_up(0)));
        assert_eq!(threads.map(|it| it.join().unwrap()), [0; 3]);
    });
    assert_eq!([look_up(1), look_up(0)], [1, 0]);
    let earlier = sources();
    fs::write(&file, "").unwrap();
    assert_eq!([look_up(0), look_up(0)], [2, 2]);
    // One of two computations has seen the former state.
    let mut both = sources();
    both.extend(earlier);
    entry(0).write(&7, &both);
    assert!(entry(0).read::<u32>().is_none());
}
