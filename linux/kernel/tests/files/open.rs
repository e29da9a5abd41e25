//! The flags of `open`, positions and attributes.

use std::time::Duration;

use stormglass_kernel::Errno;
use stormglass_kernel::files::{
    O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_RDWR, O_TMPFILE, O_TRUNC,
    O_WRONLY, SEEK_CUR, SEEK_END, SEEK_SET,
};
use stormglass_machine::Time;

use super::{at, create, empty, load, save};

#[test]
fn flags_decide_which_files_can_be_opened() {
    let mut files = empty();
    files.mkdir(at("folder"), 0o755).expect("it is new");
    files.symlink(b"target", at("link")).expect("it is new");
    for (path, flags, error) in [
        ("new", O_RDWR, Errno::ENOENT),
        ("link", O_RDWR, Errno::ENOENT),
        ("link", O_RDWR | O_NOFOLLOW, Errno::ELOOP),
        ("link", O_RDONLY | O_NOFOLLOW | O_DIRECTORY, Errno::ENOTDIR),
        ("link", O_RDWR | O_CREAT | O_EXCL, Errno::EEXIST),
        ("folder", O_WRONLY, Errno::EISDIR),
        ("folder", O_RDONLY | O_TRUNC, Errno::EISDIR),
        ("folder", O_RDONLY | O_CREAT, Errno::EISDIR),
        ("new/", O_RDWR | O_CREAT, Errno::EISDIR),
        ("folder", O_RDONLY | O_DIRECTORY | O_TMPFILE, Errno::EINVAL),
        ("folder", O_CREAT | O_DIRECTORY, Errno::EINVAL),
    ] {
        assert_eq!(files.open(at(path), flags, 0o644), Err(error), "{path} {flags:o}");
    }
    create(&mut files, "link");
    assert_eq!(load(&mut files, "target").as_deref(), Ok(""), "created through the link");
}

#[test]
fn appending_writes_to_the_end_from_everywhere() {
    let mut files = empty();
    save(&mut files, "log", "one");
    let file = files.open(at("log"), O_RDWR | O_APPEND, 0).expect("it exists");
    assert_eq!(files.write(file, b" two"), Ok(4));
    assert_eq!(files.lseek(file, 0, SEEK_CUR), Ok(7));
    assert_eq!(files.pwrite(file, b" three", 0), Ok(6));
    assert_eq!(files.lseek(file, 0, SEEK_CUR), Ok(7));
    assert_eq!(load(&mut files, "log").as_deref(), Ok("one two three"));
    files.set_flags(file, 0).expect("it is open");
    assert_eq!(files.pwrite(file, b"ONE", 0), Ok(3));
    assert_eq!(load(&mut files, "log").as_deref(), Ok("ONE two three"));
}

#[test]
fn duplicates_share_a_position() {
    let mut files = empty();
    save(&mut files, "log", "text");
    let file = files.open(at("log"), O_RDONLY, 0).expect("it exists");
    files.dup(file).expect("it is open");
    files.close(file).expect("it has two descriptors");
    assert_eq!(files.lseek(file, -1, SEEK_END), Ok(3));
    assert_eq!(files.read(file, &mut [0; 9]), Ok(1));
    files.close(file).expect("it has one descriptor");
    assert_eq!(files.close(file), Err(Errno::EBADF));
}

#[test]
fn invalid_calls_are_refused() {
    let mut files = empty();
    save(&mut files, "log", "text");
    let (reads, writes) = (files.open(at("log"), O_RDONLY, 0), files.open(at("log"), O_WRONLY, 0));
    let (reads, writes) = (reads.expect("it exists"), writes.expect("it exists"));
    let folder = files.open(at("/"), O_RDONLY, 0).expect("it exists");
    assert_eq!(files.read(writes, &mut [0]), Err(Errno::EBADF));
    assert_eq!(files.write(reads, b"a"), Err(Errno::EBADF));
    assert_eq!(files.read(folder, &mut [0]), Err(Errno::EISDIR));
    assert_eq!(files.ftruncate(reads, 0), Err(Errno::EINVAL));
    assert_eq!(files.ftruncate(writes, -1), Err(Errno::EINVAL));
    assert_eq!(files.ftruncate(writes, i64::MAX), Err(Errno::EFBIG));
    assert_eq!(files.pwrite(writes, b"a", -1), Err(Errno::EINVAL));
    assert_eq!(files.pwrite(writes, b"a", i64::MAX), Err(Errno::EFBIG));
    assert_eq!(files.lseek(reads, -1, SEEK_SET), Err(Errno::EINVAL));
    assert_eq!(files.lseek(reads, i64::MAX, SEEK_END), Err(Errno::EINVAL));
    assert_eq!(files.list(reads), Err(Errno::ENOTDIR));
}

#[test]
fn times_are_those_of_the_clock_when_something_changed() {
    let mut files = empty();
    let time = |seconds| Time::ZERO + Duration::from_secs(seconds);
    files.set_time(time(1));
    let file = create(&mut files, "log");
    files.set_time(time(2));
    files.write(file, b"text").expect("there is space");
    files.set_time(time(3));
    files.set_attributes(at("log"), true, |it| it.mode = 0o600).expect("it exists");
    files.read(file, &mut [0]).expect("it can be read");
    let stat = files.fstat(file).expect("it is open");
    assert_eq!(stat.attributes.mode, 0o100_600);
    assert_eq!((stat.created, stat.attributes.accessed), (time(1), time(1)));
    assert_eq!((stat.attributes.modified, stat.changed), (time(2), time(3)));
    let root = files.stat(at("/"), true).expect("it exists");
    assert_eq!(root.attributes.modified, time(1));
}

#[test]
fn the_mask_removes_permissions_of_new_files() {
    let mut files = empty();
    assert_eq!(files.umask(0o077), 0o022);
    create(&mut files, "log");
    files.mkdir(at("folder"), 0o777).expect("it is new");
    let mode = |path| files.stat(at(path), true).expect("it exists").attributes.mode & 0o777;
    assert_eq!((mode("log"), mode("folder")), (0o600, 0o700));
}
