//! Names, links and paths.

use stormglass_kernel::Errno;
use stormglass_kernel::files::{O_CREAT, O_DIRECTORY, O_RDONLY, O_RDWR, PathAt, S_IFDIR, S_IFREG};

use super::{at, create, empty, load, rename, rename_to_vacant, save};

#[test]
fn a_rename_replaces_files_and_empty_folders_only() {
    let mut files = empty();
    save(&mut files, "new", "new");
    save(&mut files, "old", "old");
    assert_eq!(rename_to_vacant(&mut files, "new", "old"), Err(Errno::EEXIST));
    assert_eq!(rename(&mut files, "new", "old"), Ok(()));
    assert_eq!(load(&mut files, "old").as_deref(), Ok("new"));
    assert_eq!(load(&mut files, "new"), Err(Errno::ENOENT));
    for folder in ["full", "full/inner", "empty"] {
        files.mkdir(at(folder), 0o755).expect("it is new");
    }
    assert_eq!(rename(&mut files, "old", "empty"), Err(Errno::EISDIR));
    assert_eq!(rename(&mut files, "empty", "old"), Err(Errno::ENOTDIR));
    assert_eq!(rename(&mut files, "empty", "full"), Err(Errno::ENOTEMPTY));
    assert_eq!(rename(&mut files, "full", "empty"), Ok(()));
    assert_eq!(rename(&mut files, "empty", "empty/inner/below"), Err(Errno::EINVAL));
    assert!(files.stat(at("empty/inner"), false).is_ok());
    assert_eq!(files.rename(at("old"), at("other"), 8), Err(Errno::EINVAL), "an unknown flag");
}

#[test]
fn a_rename_between_names_of_one_file_does_nothing() {
    let mut files = empty();
    save(&mut files, "a", "text");
    files.link(at("a"), at("b"), false).expect("it is new");
    assert_eq!(rename(&mut files, "a", "b"), Ok(()));
    assert_eq!(files.stat(at("a"), false).map(|stat| stat.links), Ok(2));
}

#[test]
fn a_file_lives_until_its_last_name_is_removed_and_it_is_closed() {
    let mut files = empty();
    let file = create(&mut files, "a");
    files.link(at("a"), at("b"), false).expect("it is new");
    files.write(file, b"text").expect("there is space");
    let free = files.free();
    files.unlink(at("a")).expect("it exists");
    files.unlink(at("b")).expect("it exists");
    assert_eq!(files.fstat(file).map(|stat| (stat.links, stat.length)), Ok((0, 4)));
    let mut text = [0; 9];
    assert_eq!(files.pread(file, &mut text, 1), Ok(3));
    assert_eq!(&text[..3], b"ext");
    assert_eq!(files.free(), free);
    files.close(file).expect("it is open");
    assert_eq!(files.free(), free + 4096);
}

#[test]
fn inode_numbers_are_stable_and_not_used_again() {
    let mut files = empty();
    save(&mut files, "a", "");
    let number = |files: &stormglass_kernel::files::Files, path| {
        files.stat(at(path), false).map(|stat| stat.inode)
    };
    let first = number(&files, "a");
    rename(&mut files, "a", "b").expect("it exists");
    assert_eq!(number(&files, "b"), first);
    files.unlink(at("b")).expect("it exists");
    save(&mut files, "a", "");
    assert_ne!(number(&files, "a"), first);
}

#[test]
fn a_folder_is_listed_in_the_order_of_names() {
    let mut files = empty();
    save(&mut files, "b", "");
    save(&mut files, "c", "");
    files.mkdir(at("a"), 0o755).expect("it is new");
    let root = files.open(at("/"), O_RDONLY | O_DIRECTORY, 0).expect("it exists");
    let list = files.list(root).expect("it is a folder");
    let list: Vec<_> = list.iter().map(|entry| (&entry.name[..], entry.file_type)).collect();
    let folders = [&b"."[..], b"..", b"a"].map(|name| (name, S_IFDIR));
    assert_eq!(list[..3], folders);
    assert_eq!(list[3..], [(&b"b"[..], S_IFREG), (b"c", S_IFREG)]);
}

#[test]
fn paths_begin_in_an_open_folder_or_the_working_folder() {
    let mut files = empty();
    files.mkdir(at("/data"), 0o755).expect("it is new");
    save(&mut files, "/data/log", "text");
    let data = files.open(at("data"), O_DIRECTORY, 0).expect("it exists");
    let log = PathAt { folder: Some(data), path: b"log" };
    let file = files.open(log, O_RDWR, 0).expect("it exists");
    assert!(files.open(PathAt { folder: Some(data), path: b"/data/log" }, O_RDWR, 0).is_ok());
    let below = PathAt { folder: Some(file), path: b"log" };
    assert_eq!(files.open(below, O_RDWR, 0), Err(Errno::ENOTDIR));
    files.chdir(at("data")).expect("it exists");
    assert_eq!(files.getcwd().as_deref(), Ok(&b"/data"[..]));
    assert_eq!(load(&mut files, "../data/./log").as_deref(), Ok("text"));
    assert_eq!(files.chdir(at("log")), Err(Errno::ENOTDIR));
}

#[test]
fn a_removed_working_folder_takes_no_files() {
    let mut files = empty();
    files.mkdir(at("/data"), 0o755).expect("it is new");
    files.chdir(at("/data")).expect("it exists");
    files.rmdir(at("/data")).expect("it is empty");
    assert_eq!(files.getcwd(), Err(Errno::ENOENT));
    assert_eq!(files.open(at("log"), O_RDWR | O_CREAT, 0o644), Err(Errno::ENOENT));
    assert_eq!(files.stat(at("."), true).map(|stat| stat.links), Ok(0));
    files.chdir(at("..")).expect("its parent exists");
    assert_eq!(files.getcwd().as_deref(), Ok(&b"/"[..]));
}

#[test]
fn symbolic_links_are_followed_forty_times() {
    let mut files = empty();
    save(&mut files, "0", "text");
    for link in 1..=41 {
        let (target, link) = ((link - 1).to_string(), link.to_string());
        files.symlink(target.as_bytes(), at(&link)).expect("it is new");
    }
    assert_eq!(load(&mut files, "40").as_deref(), Ok("text"));
    assert_eq!(load(&mut files, "41"), Err(Errno::ELOOP));
    assert_eq!(files.readlink(at("41")).as_deref(), Ok(&b"40"[..]));
    assert_eq!(files.realpath(at("40")).as_deref(), Ok(&b"/0"[..]));
}

#[test]
fn the_real_path_has_the_name_that_was_asked_for() {
    let mut files = empty();
    files.mkdir(at("data"), 0o755).expect("it is new");
    save(&mut files, "data/a", "");
    files.link(at("data/a"), at("b"), false).expect("it is new");
    files.symlink(b"/data", at("link")).expect("it is new");
    assert_eq!(files.realpath(at("link/a")).as_deref(), Ok(&b"/data/a"[..]));
    assert_eq!(files.realpath(at("link/../b")).as_deref(), Ok(&b"/b"[..]));
    assert_eq!(files.realpath(at("link/.")).as_deref(), Ok(&b"/data"[..]));
    assert_eq!(files.realpath(at("link/..")).as_deref(), Ok(&b"/"[..]));
    assert_eq!(files.realpath(at("link/a/")), Err(Errno::ENOTDIR));
}

#[test]
fn names_and_paths_have_a_maximum_length() {
    let mut files = empty();
    save(&mut files, &"a".repeat(255), "");
    assert_eq!(files.mkdir(at(&"a".repeat(256)), 0o755), Err(Errno::ENAMETOOLONG));
    let path = |length| "/".repeat(length);
    assert!(files.stat(at(&path(4095)), true).is_ok());
    assert_eq!(files.stat(at(&path(4096)), true), Err(Errno::ENAMETOOLONG));
    assert_eq!(files.stat(at(""), true), Err(Errno::ENOENT));
}
