//! Programs that use the files of a simulated node.

use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::fs::{FileExt as _, MetadataExt as _, symlink};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use stormglass_kernel::Action;
use stormglass_kernel::files::{Change, Files};
use stormglass_symbols::{Process, new_files};

use crate::{kernel, run_all};

/// Runs a program until it has nothing to do. Returns the actions of its disk.
fn run(files: Files, program: impl FnOnce() + 'static) -> Vec<Action> {
    run_all(&mut [Process::new(kernel(0, 1).with_files(files), program)]).1
}

fn names(folder: &str) -> Vec<String> {
    let names = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name());
    let mut names: Vec<_> = names.map(|name| name.into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn the_standard_library_finds_a_file_system() {
    run(new_files(), || {
        fs::create_dir_all("data/old").unwrap();
        fs::write("data/log", "one").unwrap();
        let mut log = OpenOptions::new().read(true).append(true).open("data/log").unwrap();
        write!(log, " two").unwrap();
        log.seek(SeekFrom::Start(4)).unwrap();
        let mut text = String::new();
        log.read_to_string(&mut text).unwrap();
        assert_eq!(text, "two");
        log.set_len(5).unwrap();
        log.write_at(b"!", 0).unwrap();
        assert_eq!(fs::copy("data/log", "data/copy").unwrap(), 6);
        assert_eq!(fs::read_to_string("/data/copy").unwrap(), "one t!");

        thread::sleep(Duration::from_secs(5));
        fs::rename("data/copy", "data/old/copy").unwrap();
        fs::hard_link("data/log", "data/link").unwrap();
        symlink("log", "data/soft").unwrap();
        assert_eq!(fs::read_link("data/soft").unwrap(), Path::new("log"));
        assert_eq!(fs::canonicalize("data/soft").unwrap(), Path::new("/data/log"));
        let metadata = fs::metadata("data/soft").unwrap();
        assert_eq!((metadata.len(), metadata.nlink()), (6, 2));
        let age = SystemTime::now().duration_since(metadata.modified().unwrap()).unwrap();
        assert_eq!(age, Duration::from_secs(5));
        assert_eq!(names("data"), ["link", "log", "old", "soft"]);
        let kinds = fs::read_dir("data").unwrap().map(|entry| entry.unwrap().file_type().unwrap());
        assert_eq!(kinds.filter(fs::FileType::is_file).count(), 2);

        let error = File::open("data/new").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound);
        assert_eq!(fs::remove_dir("data").unwrap_err().kind(), ErrorKind::DirectoryNotEmpty);
        fs::remove_dir_all("data").unwrap();
        assert_eq!(names("/"), ["tmp"]);
        assert_eq!(std::env::current_dir().unwrap(), Path::new("/"));
    });
}

#[test]
fn the_real_disk_can_be_read_only() {
    run(new_files(), || {
        let folder = env!("CARGO_MANIFEST_DIR");
        let manifest = format!("{folder}/Cargo.toml");
        assert!(fs::read_to_string(&manifest).unwrap().contains("stormglass-symbols"));
        assert!(fs::metadata(&manifest).unwrap().is_file());
        assert!(names(folder).contains(&"Cargo.toml".to_owned()));
        let error = fs::write(format!("{folder}/new"), "text").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ReadOnlyFilesystem);
        assert!(fs::remove_dir_all(format!("{folder}/src")).is_err());
        assert!(fs::metadata(format!("{folder}/src/lib.rs")).unwrap().is_file());
        fs::write("/dev/null", "text").unwrap();
    });
}

#[test]
fn a_new_process_finds_what_the_disk_has_kept() {
    let actions = run(new_files(), || {
        let mut file = File::create("log").unwrap();
        file.write_all(b"kept").unwrap();
        file.sync_all().unwrap();
        file.write_all(b" lost").unwrap();
    });
    let end = actions.iter().position(|action| *action == Action::Flush).unwrap();
    let changes = actions[..end].iter().map(|action| match action {
        Action::Write(change) => change,
        _ => panic!("{action:?}"),
    });
    let mut files = new_files();
    changes.for_each(|change: &Change| files.restore(change));
    run(files, || assert_eq!(fs::read_to_string("log").unwrap(), "kept"));
}

#[test]
fn a_thread_waits_until_another_one_unlocks_a_file() {
    run(new_files(), || {
        let start = Instant::now();
        let first = File::create("lock").unwrap();
        first.lock().unwrap();
        let second = File::open("lock").unwrap();
        assert!(second.try_lock().is_err());
        let thread = thread::spawn(move || {
            second.lock().unwrap();
            start.elapsed()
        });
        thread::sleep(Duration::from_secs(1));
        drop(first);
        assert_eq!(thread.join().unwrap(), Duration::from_secs(1));
    });
}

#[test]
fn the_order_of_a_folder_follows_from_the_random_numbers_of_its_node() {
    let order = |node| {
        let (sender, receiver) = std::sync::mpsc::channel();
        let list = move || {
            (10..30).for_each(|number| std::fs::create_dir(format!("/tmp/{number}")).unwrap());
            let names = std::fs::read_dir("/tmp").unwrap().map(|entry| entry.unwrap().file_name());
            sender.send(Vec::from_iter(names)).unwrap();
        };
        let kernel = crate::kernel(node, 2).with_files(stormglass_symbols::new_files());
        Process::new(kernel, list).run().unwrap();
        receiver.try_recv().unwrap()
    };
    assert_eq!(order(0), order(0));
    assert_ne!(order(0), order(1));
}
