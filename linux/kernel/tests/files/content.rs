//! Data, holes and space.

use stormglass_kernel::Errno;
use stormglass_kernel::files::{
    FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE, FALLOC_FL_ZERO_RANGE, FileId, Files, SEEK_DATA,
    SEEK_HOLE,
};

use super::{at, create, empty};

const PAGE: i64 = 4096;

fn read(files: &Files, file: FileId) -> Vec<u8> {
    let mut content = vec![7; 5 * PAGE as usize];
    let length = files.pread(file, &mut content, 0).expect("it can be read");
    content.truncate(length);
    content
}

fn blocks(files: &Files, file: FileId) -> u64 {
    files.fstat(file).expect("it is open").blocks / 8
}

#[test]
fn holes_read_as_zeros_and_take_no_space() {
    let mut files = empty();
    let file = create(&mut files, "log");
    files.pwrite(file, b"end", 3 * PAGE).expect("there is space");
    assert_eq!(blocks(&files, file), 1);
    let content = read(&files, file);
    assert_eq!(content.len(), 3 * PAGE as usize + 3);
    assert!(content.starts_with(&[0; 3 * PAGE as usize]) && content.ends_with(b"end"));
    assert_eq!(files.lseek(file, 1, SEEK_DATA), Ok(3 * PAGE as u64));
    assert_eq!(files.lseek(file, 1, SEEK_HOLE), Ok(1));
    assert_eq!(files.lseek(file, 3 * PAGE, SEEK_HOLE), Ok(3 * PAGE as u64 + 3));
    assert_eq!(files.lseek(file, 3 * PAGE + 3, SEEK_DATA), Err(Errno::ENXIO));
}

#[test]
fn a_file_that_was_cut_off_grows_with_zeros() {
    let mut files = empty();
    let file = create(&mut files, "log");
    files.write(file, &[1; 2 * PAGE as usize]).expect("there is space");
    files.ftruncate(file, 10).expect("it is writable");
    assert_eq!(blocks(&files, file), 1);
    files.ftruncate(file, 2 * PAGE).expect("it is writable");
    assert_eq!(read(&files, file), [&[1; 10][..], &[0; 2 * PAGE as usize - 10]].concat());
}

#[test]
fn ranges_are_reserved_zeroed_and_removed() {
    let mut files = empty();
    let file = create(&mut files, "log");
    files.write(file, &[1; 3 * PAGE as usize]).expect("there is space");
    let punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    files.fallocate(file, punch, PAGE - 2, PAGE + 4).expect("it is writable");
    assert_eq!(blocks(&files, file), 2);
    let edge = PAGE as usize - 2;
    let content = [&[1; PAGE as usize - 2][..], &[0; PAGE as usize + 4], &[1; PAGE as usize - 2]];
    assert_eq!(read(&files, file), content.concat());
    files.fallocate(file, FALLOC_FL_ZERO_RANGE, 2, PAGE - 4).expect("it is writable");
    assert_eq!(read(&files, file)[..edge], [&[1; 2][..], &[0; PAGE as usize - 4]].concat());
    files.fallocate(file, 0, 0, 4 * PAGE + 1).expect("it is writable");
    assert_eq!((blocks(&files, file), read(&files, file).len()), (5, 4 * PAGE as usize + 1));
    files.fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 6 * PAGE).expect("it is writable");
    assert_eq!((blocks(&files, file), read(&files, file).len()), (6, 4 * PAGE as usize + 1));
    assert_eq!(files.fallocate(file, FALLOC_FL_PUNCH_HOLE, 0, 1), Err(Errno::EOPNOTSUPP));
    assert_eq!(files.fallocate(file, 0, 0, 0), Err(Errno::EINVAL));
}

#[test]
fn a_full_disk_takes_what_fits_and_then_nothing() {
    let mut files = empty();
    let file = create(&mut files, "log");
    files.set_capacity(files.capacity() - files.free() + 2 * PAGE as u64);
    let data = [1; 3 * PAGE as usize];
    assert_eq!(files.pwrite(file, &data, 1), Ok(2 * PAGE as usize - 1));
    assert_eq!(files.pwrite(file, &data, 2 * PAGE), Err(Errno::ENOSPC));
    assert_eq!(files.fallocate(file, 0, 0, 3 * PAGE), Err(Errno::ENOSPC));
    assert_eq!(files.mkdir(at("folder"), 0o755), Err(Errno::ENOSPC));
    assert_eq!(files.pwrite(file, &data, 0), Ok(2 * PAGE as usize), "old pages are overwritten");
    files.unlink(at("log")).expect("it exists");
    files.close(file).expect("it is open");
    assert_eq!(files.free(), 2 * PAGE as u64);
}
