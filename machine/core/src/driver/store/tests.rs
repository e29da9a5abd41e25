use alloc::vec;
use core::fmt::Debug;
use core::hash::Hash;
use std::fs::{self, File, OpenOptions};
#[cfg(unix)]
use std::os::unix::fs::symlink;
use std::path::PathBuf;

use tempfile::TempDir;

use super::format::{FRAME_BYTES, frame_at};
use super::*;
use crate::{AfterFlush, AfterGap, Env, FlushError, Gap, Input};

/// Collects a number for each restored record, with markers for gaps. Retries a failed flush twice,
/// then stops.
struct Numbers<R> {
    number: fn(R) -> u64,
    restored: Vec<u64>,
    failures: u32,
}

fn numbers() -> Numbers<u64> {
    Numbers { number: |record| record, restored: Vec::new(), failures: 0 }
}

impl<R: Clone + Hash + Debug> Machine for Numbers<R> {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = R;

    fn restore(&mut self, record: R) {
        self.restored.push((self.number)(record));
    }

    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        self.restored.push(if gap.at_end { TORN } else { DAMAGED });
        AfterGap::Continue
    }

    fn flush_failed(&mut self, _: FlushError) -> AfterFlush {
        self.failures += 1;
        if self.failures > 2 { AfterFlush::Stop } else { AfterFlush::Retry }
    }

    fn step(&mut self, _: Input<Self>, _: &mut Env<'_, Self>) {}

    fn state(&self) -> &'static str {
        "Restoring"
    }
}

/// The markers of [`Numbers`] for gaps.
const TORN: u64 = 100;
const DAMAGED: u64 = 101;

fn open(path: &Path) -> (Store, Vec<u64>) {
    let mut numbers = numbers();
    let store = Store::open(path, NodeId(0), &mut numbers);
    (store.expect("the file opens"), numbers.restored)
}

/// A new store in a folder of its own, and its path.
fn create() -> (TempDir, PathBuf, Store) {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let path = folder.path().join("data");
    let (store, _) = open(&path);
    (folder, path, store)
}

/// Flushes and closes the store. Returns the records of the next start.
fn reopen(mut store: Store, path: &Path) -> Vec<u64> {
    store.flush().expect("it is durable");
    drop(store);
    open(path).1
}

#[test]
fn a_retried_flush_rewrites_all_data_since_the_last_one() {
    let (_folder, path, mut store) = create();
    store.write(&1_u64).expect("it is written");
    store.flush().expect("it is durable");
    store.write(&2_u64).expect("it is written");
    // The record is partly in the file, and further writes fail.
    let half = store.length - 10;
    store.file.set_len(half).expect("the file can be cut");
    store.file = File::open(&path).expect("the file can be read");
    store.write(&3_u64).expect("the next flush reports the failure");
    for _ in 0..3 {
        assert!(matches!(store.flush(), Err(DriverError::File { .. })));
    }
    store.file = OpenOptions::new().append(true).open(&path).expect("the file opens");
    store.write(&4_u64).expect("it is written");
    assert_eq!(reopen(store, &path), [1, 2, 3, 4]);
}

#[test]
fn the_machine_decides_about_retries_if_a_start_cannot_flush() {
    let (_folder, path, mut store) = create();
    store.write(&1_u64).expect("it is written");
    store.flush().expect("it is durable");
    drop(store);
    let location = Location::lock(&path).expect("no other node has it");
    let read_only = File::open(&path).expect("the file can be read");
    let mut machine = numbers();
    let started = Store::recover(location, NodeId(0), read_only, &mut machine);
    assert!(matches!(started, Err(DriverError::File { action: "repair", .. })), "{started:?}");
    assert_eq!(machine.failures, 3);
}

#[test]
fn a_checkpoint_that_could_not_create_its_file_can_be_retried() {
    let (_folder, path, mut store) = create();
    let next = store.location.next();
    fs::create_dir(&next).expect("a folder can take the name of the file");
    store.checkpoint(&1_u64).expect("the next flush reports the failure");
    store.write(&2_u64).expect("the next flush reports the failure");
    for _ in 0..2 {
        assert!(matches!(store.flush(), Err(DriverError::File { action: "create", .. })));
    }
    fs::remove_dir(&next).expect("the folder can be removed");
    assert_eq!(reopen(store, &path), [1, 2]);
}

#[test]
fn a_machine_that_accepts_damage_gets_all_intact_records_at_every_start() {
    let (_folder, path, mut store) = create();
    for record in 1..=4_u64 {
        store.write(&record).expect("it is written");
        store.flush().expect("it is durable");
    }
    store.write(&5_u64).expect("it is written");
    drop(store);
    let mut bytes = fs::read(&path).expect("the file can be read");
    let length = FRAME_BYTES + 1;
    for nth in [1, 2, 4] {
        bytes[HEADER_BYTES + nth * length] ^= 1;
    }
    fs::write(&path, bytes).expect("the file can be written");
    let (mut store, restored) = open(&path);
    assert_eq!(restored, [1, DAMAGED, 4, TORN]);
    let bytes = |records: usize| (records * length) as u64;
    let Recovery { records, torn_bytes, damaged_bytes } = store.recovery();
    assert_eq!((records, torn_bytes, damaged_bytes), (2, bytes(1), bytes(2)));
    store.write(&6_u64).expect("it is written");
    assert_eq!(reopen(store, &path), [1, DAMAGED, 4, 6]);
}

#[test]
fn an_unflushed_checkpoint_does_not_replace_the_data_file() {
    let (_folder, path, mut store) = create();
    store.write(&3_u64).expect("it is written");
    store.flush().expect("it is durable");
    store.checkpoint(&4_u64).expect("it is written");
    store.write(&5_u64).expect("it is written");
    drop(store);

    let (mut store, restored) = open(&path);
    assert_eq!(restored, [3]);
    assert!(!store.location.next().exists(), "the start removes the unfinished checkpoint");
    store.write(&6_u64).expect("it is written");
    store.checkpoint(&7_u64).expect("it is written");
    store.write(&8_u64).expect("it is written");
    assert_eq!(reopen(store, &path), [7, 8]);
}

#[test]
fn a_second_checkpoint_before_the_flush_replaces_the_first() {
    let (_folder, path, mut store) = create();
    store.checkpoint(&1_u64).expect("it is written");
    store.checkpoint(&2_u64).expect("it is written");
    assert_eq!(reopen(store, &path), [2]);
}

/// This number distinguishes a torn tail from damage.
#[test]
fn each_record_contains_the_number_of_durable_bytes_before_it() {
    let (_folder, path, mut store) = create();
    store.write(&1_u64).expect("it is written");
    store.write(&1_u64).expect("it is written");
    store.flush().expect("it is durable");
    store.write(&1_u64).expect("it is written");
    let bytes = fs::read(&path).expect("the file can be read");
    let length = FRAME_BYTES + 1;
    let durable = |nth: usize| {
        let frame = frame_at(&bytes, HEADER_BYTES + nth * length);
        frame.expect("it is intact").durable as usize
    };
    let first = HEADER_BYTES;
    assert_eq!([durable(0), durable(1), durable(2)], [first, first, first + 2 * length]);
}

/// Holes in the file simulate data that is only in the page cache: they can be read as zeros, but
/// take no space on the disk until they are written.
#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn a_start_rewrites_all_intact_records_and_leaves_damage_unchanged() {
    use std::os::unix::fs::{FileExt, MetadataExt};

    const LONG: usize = 1 << 20;
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let path = folder.path().join("data");
    let open = || {
        let number = |record: Vec<u8>| record.len() as u64;
        let mut lengths = Numbers { number, restored: Vec::new(), failures: 0 };
        let store = Store::open(&path, NodeId(0), &mut lengths).expect("the file opens");
        (store, lengths.restored)
    };
    let (mut store, _) = open();
    for _ in 0..3 {
        store.write(&vec![0_u8; LONG]).expect("it is written");
        store.flush().expect("it is durable");
    }
    drop(store);

    let mut bytes = fs::read(&path).expect("the file can be read");
    let second = HEADER_BYTES + (bytes.len() - HEADER_BYTES) / 3;
    bytes[second] ^= 1;
    let file = File::create(&path).expect("the file can be written");
    for (place, page) in (0..).step_by(4_096).zip(bytes.chunks(4_096)) {
        if page.iter().any(|byte| *byte != 0) {
            file.write_all_at(page, place).expect("the file can be written");
        }
    }
    file.set_len(bytes.len() as u64).expect("the file can be written");
    let on_disk = || {
        file.sync_all().expect("the file is written");
        file.metadata().expect("the file exists").blocks() as usize * 512
    };
    assert!(on_disk() < LONG, "the file system does not support holes");
    assert_eq!(open().1, [LONG as u64, DAMAGED, LONG as u64]);
    assert!((2 * LONG..3 * LONG).contains(&on_disk()), "{} bytes", on_disk());
    assert_eq!(fs::read(&path).expect("the file can be read"), bytes);
}

/// Otherwise two nodes could overwrite each other's records.
#[cfg(unix)]
#[test]
fn a_file_is_locked_under_all_of_its_names() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let place = |name: &str| folder.path().join(name);
    fs::create_dir(place("disk")).expect("a folder can be created");
    symlink("disk/data", place("link")).expect("a link can be created");
    symlink(place("link"), place("link to link")).expect("a link can be created");
    symlink("disk", place("folder")).expect("a link can be created");
    // The first start creates the file at the end of the links.
    drop(open(&place("link to link")));
    assert!(place("disk/data").is_file());
    fs::hard_link(place("disk/data"), place("hard link")).expect("a link can be created");

    let is_locked = |name: &str| {
        let store = Store::open(&place(name), NodeId(0), &mut numbers());
        matches!(store, Err(DriverError::Locked { .. }))
    };
    let names =
        ["disk/data", "disk/../disk/data", "link", "link to link", "folder/data", "hard link"];
    for used in names {
        let (mut store, _) = open(&place(used));
        for name in names {
            assert!(is_locked(name), "{name} while {used} is open");
        }
        if used == "hard link" {
            store.checkpoint(&1_u64).expect("it is written");
            store.flush().expect("it is durable");
            assert!(is_locked("disk/data"), "the old copy stays locked after a checkpoint");
        }
    }
}

/// Earlier versions lock a file next to the link. An operator may have replaced that file by a link
/// to the new lock.
#[cfg(unix)]
#[test]
fn the_lock_of_an_earlier_version_is_respected() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let (path, link) = (folder.path().join("data"), folder.path().join("link"));
    symlink(&path, &link).expect("a link can be made");
    let lock = folder.path().join("link.lock");
    let earlier = File::create(&lock).expect("the file can be created");
    earlier.lock().expect("the file can be locked");
    let error = Store::open(&link, NodeId(0), &mut numbers());
    assert!(matches!(error, Err(DriverError::Locked { .. })));

    drop(earlier);
    drop(open(&link));
    fs::remove_file(&lock).expect("the file can be removed");
    symlink("data.lock", &lock).expect("a link can be created");
    drop(open(&link));
}

/// Even if a crash has left an unfinished checkpoint with other permissions, and the link has
/// changed since the start.
#[cfg(unix)]
#[test]
fn a_checkpoint_keeps_links_owner_and_permissions() {
    use std::fs::Permissions;
    use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};

    let folder = tempfile::tempdir().expect("there is room for a folder");
    let place = |name: &str| folder.path().join(name);
    fs::create_dir(place("disk")).expect("a folder can be created");
    symlink("disk", place("folder")).expect("a link can be created");
    symlink("folder/data", place("link")).expect("a link can be created");
    drop(open(&place("link")));
    let is_root = chown(place("disk/data"), Some(1_234), Some(2_345)).is_ok();
    for mode in [0o600, 0o666, 0o640] {
        fs::set_permissions(place("disk/data"), Permissions::from_mode(mode)).expect("it is ours");
        let (mut store, _) = open(&place("link"));
        fs::write(place("disk/data.next"), "half a checkpoint").expect("it can be written");
        fs::remove_file(place("folder")).expect("the link can be removed");
        symlink("elsewhere", place("folder")).expect("a link can be created");
        store.checkpoint(&u64::from(mode)).expect("it is written");
        store.flush().expect("it is durable");
        drop(store);

        fs::remove_file(place("folder")).expect("the link can be removed");
        symlink("disk", place("folder")).expect("a link can be created");
        assert!(place("link").is_symlink());
        let metadata = fs::metadata(place("disk/data")).expect("the file exists");
        assert_eq!(metadata.mode() & 0o7777, mode);
        assert!(!is_root || (metadata.uid(), metadata.gid()) == (1_234, 2_345));
        assert_eq!(open(&place("link")).1, [u64::from(mode)]);
    }
}

/// A checkpoint may have renamed the file just before a crash. The test detects the sync by the
/// opened folder, which no other operation opens.
#[cfg(target_os = "linux")]
#[test]
fn a_start_syncs_the_folder() {
    use rustix::fs::inotify;

    let (folder, path, store) = create();
    drop(store);
    let watcher = inotify::init(inotify::CreateFlags::NONBLOCK).expect("folders can be watched");
    inotify::add_watch(&watcher, folder.path(), inotify::WatchFlags::OPEN).expect("it exists");
    drop(open(&path));
    let mut buffer = [core::mem::MaybeUninit::uninit(); 4_096];
    let mut events = inotify::Reader::new(watcher, &mut buffer);
    let mut opened =
        core::iter::from_fn(|| events.next().ok().map(|event| event.file_name().is_none()));
    assert!(opened.any(|is_the_folder| is_the_folder));
}
