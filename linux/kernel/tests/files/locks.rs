//! Locks between open files.

use stormglass_kernel::Errno;
use stormglass_kernel::files::LockKind::{Exclusive, Shared};
use stormglass_kernel::files::{LockOwner, O_RDONLY, SEEK_CUR, SEEK_END, SEEK_SET};

use super::{at, create, empty};

#[test]
fn exclusive_locks_on_files_exclude_others_until_they_are_closed() {
    let mut files = empty();
    let (one, other) = (create(&mut files, "log"), create(&mut files, "log"));
    assert_eq!(files.flock(one, Some(Shared)), Ok(()));
    assert_eq!(files.flock(other, Some(Shared)), Ok(()));
    assert_eq!(files.flock(one, Some(Exclusive)), Err(Errno::EAGAIN));
    assert_eq!(files.flock(other, Some(Exclusive)), Ok(()), "the failed attempt lost the other");
    assert_eq!(files.flock(one, Some(Shared)), Err(Errno::EAGAIN));
    files.dup(other).expect("it is open");
    files.close(other).expect("it is open");
    assert_eq!(files.flock(one, Some(Shared)), Err(Errno::EAGAIN), "a descriptor is left");
    files.close(other).expect("it is open");
    assert_eq!(files.flock(one, Some(Exclusive)), Ok(()));
    assert_eq!(files.flock(one, None), Ok(()));
}

#[test]
fn record_locks_exclude_other_owners_where_they_overlap() {
    let mut files = empty();
    let (one, other) = (create(&mut files, "log"), create(&mut files, "log"));
    let (first, second) = (LockOwner::File(one), LockOwner::File(other));
    assert_eq!(files.lock_range(one, first, 0..30, Some(Exclusive)), Ok(()));
    assert_eq!(files.lock_range(one, first, 10..20, None), Ok(()), "splits it");
    assert_eq!(files.lock_range(other, second, 10..20, Some(Exclusive)), Ok(()));
    assert_eq!(files.lock_range(other, second, 15..21, Some(Shared)), Err(Errno::EAGAIN));
    assert_eq!(files.lock_range(other, LockOwner::Process, 0..1, Some(Shared)), Err(Errno::EAGAIN));
    let found = files.find_lock(other, second, &(0..100), Shared).expect("it is open");
    assert_eq!(found.map(|lock| (lock.owner, lock.range)), Some((first, 0..10)));
    files.close(other).expect("it is open");
    assert_eq!(files.lock_range(one, first, 10..20, Some(Exclusive)), Ok(()), "joins them");
    let found = files.find_lock(one, LockOwner::Process, &(0..100), Shared).expect("it is open");
    assert_eq!(found.map(|lock| lock.range), Some(0..30));
}

#[test]
fn closing_any_descriptor_releases_the_locks_of_the_process() {
    let mut files = empty();
    let (one, other) = (create(&mut files, "log"), create(&mut files, "log"));
    assert_eq!(files.lock_range(one, LockOwner::Process, 0..9, Some(Exclusive)), Ok(()));
    assert_eq!(files.lock_range(other, LockOwner::Process, 0..9, Some(Exclusive)), Ok(()));
    let owner = LockOwner::File(one);
    assert_eq!(files.lock_range(one, owner, 0..9, Some(Shared)), Err(Errno::EAGAIN));
    files.close(other).expect("it is open");
    assert_eq!(files.lock_range(one, owner, 0..9, Some(Shared)), Ok(()));
}

#[test]
fn a_lock_needs_a_file_that_is_open_for_its_purpose() {
    let mut files = empty();
    create(&mut files, "log");
    let file = files.open(at("log"), O_RDONLY, 0).expect("it exists");
    assert_eq!(
        files.lock_range(file, LockOwner::Process, 0..9, Some(Exclusive)),
        Err(Errno::EBADF)
    );
    assert_eq!(files.flock(file, Some(Exclusive)), Ok(()));
}

#[test]
fn ranges_count_from_start_position_or_end() {
    let mut files = empty();
    let file = create(&mut files, "log");
    files.write(file, &[0; 50]).expect("there is space");
    files.lseek(file, 20, SEEK_SET).expect("it is open");
    assert_eq!(files.lock_bounds(file, SEEK_SET, 5, 10), Ok(5..15));
    assert_eq!(files.lock_bounds(file, SEEK_CUR, 5, -10), Ok(15..25));
    assert_eq!(files.lock_bounds(file, SEEK_END, -5, 0), Ok(45..1 << 63));
    assert_eq!(files.lock_bounds(file, SEEK_SET, 5, -10), Err(Errno::EINVAL));
    assert_eq!(files.lock_bounds(file, SEEK_END, i64::MAX, 0), Err(Errno::EOVERFLOW));
}
