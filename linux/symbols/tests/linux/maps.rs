//! Mapped files, shared memory, and syncs.

use std::fs::{self, File, OpenOptions};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::FileExt as _;

use libc::{MAP_ANONYMOUS, MAP_FIXED, MAP_PRIVATE, MAP_SHARED, PROT_READ, PROT_WRITE};

use super::{Seen, same};

const PAGE: usize = 4096;
const BOTH: i32 = PROT_READ | PROT_WRITE;

/// Creates a file with so many pages: the first is full of `a`, the second of `b`, and so on.
fn create(pages: u8) -> File {
    fs::write("f", (0..pages).flat_map(|page| [b'a' + page; PAGE]).collect::<Vec<_>>()).unwrap();
    OpenOptions::new().read(true).write(true).open("f").unwrap()
}

/// Maps pages of a file. Returns the address or the negated error.
fn map(file: &File, pages: std::ops::Range<usize>, protection: i32, flags: i32) -> i64 {
    sys!(SYS_mmap, 0, pages.len() * PAGE, protection, flags, file.as_raw_fd(), pages.start * PAGE)
}

fn load(map: i64, at: usize) -> char {
    assert!(map > 0, "{map}");
    unsafe { (map as *const u8).add(at).read_volatile() as char }
}

fn store(map: i64, at: usize, letter: char) {
    assert!(map > 0, "{map}");
    unsafe { (map as *mut u8).add(at).write_volatile(letter as u8) }
}

fn read(file: &File, at: usize) -> [char; 3] {
    let mut bytes = [b'?'; 3];
    file.read_at(&mut bytes, at as u64).unwrap();
    bytes.map(char::from)
}

#[test]
fn a_shared_map_and_its_file_have_the_same_bytes() {
    same(|seen: &Seen| {
        let file = create(3);
        let (all, last) =
            (map(&file, 0..3, BOTH, MAP_SHARED), map(&file, 2..3, PROT_READ, MAP_SHARED));
        store(all, 2 * PAGE, 'X');
        file.write_all_at(b"Y", 2 * PAGE as u64 + 1).unwrap();
        see!(seen, (read(&file, 2 * PAGE), load(last, 0), load(last, 1), load(all, PAGE)));
        store(all, 0, 'Z');
        see!(seen, sys!(SYS_msync, all, PAGE, libc::MS_SYNC));
        store(all, 1, 'W');
        see!(seen, (sys!(SYS_munmap, all, 3 * PAGE), sys!(SYS_munmap, last, PAGE)));
        see!(seen, (read(&file, 0), read(&file, 2 * PAGE)));
    });
}

#[test]
fn a_private_map_keeps_its_stores() {
    same(|seen: &Seen| {
        let file = create(2);
        let private = map(&File::open("f").unwrap(), 0..2, BOTH, MAP_PRIVATE);
        store(private, 0, 'X');
        file.write_all_at(b"YY", PAGE as u64 - 1).unwrap();
        see!(seen, (read(&file, 0), load(private, PAGE - 1), load(private, PAGE)));
        see!(seen, (sys!(SYS_madvise, private, PAGE, libc::MADV_DONTNEED), load(private, 0)));
    });
}

#[test]
fn a_map_follows_the_length_of_its_file() {
    same(|seen: &Seen| {
        let file = create(2);
        let all = map(&file, 0..4, BOTH, MAP_SHARED);
        store(all, 2, 'X');
        store(all, PAGE, 'Y');
        file.set_len(3).unwrap();
        see!(seen, (load(all, 2), load(all, 3), read(&file, 1)));
        file.set_len(4 * PAGE as u64).unwrap();
        store(all, 3 * PAGE, 'Z');
        see!(seen, (load(all, PAGE), read(&file, 3 * PAGE)));
        see!(seen, sys!(SYS_lseek, file.as_raw_fd(), 3 * PAGE, libc::SEEK_DATA));
        let punch = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
        see!(seen, (sys!(SYS_fallocate, file.as_raw_fd(), punch, 1, 1), read(&file, 0)));
        see!(seen, (sys!(SYS_madvise, all, PAGE, libc::MADV_REMOVE), read(&file, 0), load(all, 0)));
    });
}

#[test]
fn a_map_outlives_its_name_and_its_descriptor() {
    same(|seen: &Seen| {
        let all = map(&create(3), 0..3, BOTH, MAP_SHARED);
        fs::remove_file("f").unwrap();
        store(all, 2 * PAGE, 'X');
        see!(seen, sys!(SYS_munmap, all + PAGE as i64, PAGE));
        see!(seen, sys!(SYS_msync, all, PAGE, libc::MS_SYNC));
        see!(
            seen,
            sys!(SYS_mmap, all, PAGE, BOTH, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1i64, 0)
                == all
        );
        let other = map(&create(1), 0..1, BOTH, MAP_SHARED);
        see!(seen, (load(all, 0), load(all, 2 * PAGE), load(all, 2 * PAGE + 1), load(other, 0)));
    });
}

#[test]
fn a_map_moves_and_becomes_writable() {
    same(|seen: &Seen| {
        let file = create(3);
        let small = map(&file, 1..2, PROT_READ, MAP_SHARED);
        let large = sys!(SYS_mremap, small, PAGE, 2 * PAGE, libc::MREMAP_MAYMOVE);
        see!(seen, (sys!(SYS_mprotect, large, 2 * PAGE, BOTH), load(large, 0)));
        store(large, PAGE, 'X');
        see!(seen, (sys!(SYS_munmap, large, 2 * PAGE), read(&file, 2 * PAGE)));
    });
}

#[test]
fn a_large_map_of_a_sparse_file_is_cheap() {
    same(|seen: &Seen| {
        let (file, pages) = (create(1), (10 << 30) / PAGE);
        file.set_len(10 << 30).unwrap();
        let all = map(&file, 0..pages, BOTH, MAP_SHARED);
        store(all, 9 << 30, 'X');
        see!(seen, (load(all, 0), load(all, 5 << 30), sys!(SYS_fsync, file.as_raw_fd())));
        see!(seen, (sys!(SYS_munmap, all, pages * PAGE), read(&file, 9 << 30)));
    });
}

#[test]
fn wrong_maps_fail() {
    same(|seen: &Seen| {
        let (file, reading) = (create(1), File::open("f").unwrap());
        see!(seen, map(&reading, 0..1, BOTH, MAP_SHARED));
        see!(
            seen,
            map(&OpenOptions::new().write(true).open("f").unwrap(), 0..1, PROT_READ, MAP_PRIVATE)
        );
        see!(seen, map(&File::open(".").unwrap(), 0..1, PROT_READ, MAP_SHARED));
        see!(seen, (map(&file, 0..0, BOTH, MAP_SHARED), map(&file, 0..1, BOTH, 0)));
        see!(seen, sys!(SYS_mmap, 0, PAGE, BOTH, MAP_SHARED, file.as_raw_fd(), 1));
        see!(seen, sys!(SYS_mmap, 0, PAGE, BOTH, MAP_SHARED, -1i64, 0));
        let read_only = map(&reading, 0..1, PROT_READ, MAP_SHARED);
        see!(seen, sys!(SYS_mprotect, read_only, PAGE, BOTH));
        see!(seen, sys!(SYS_msync, read_only + 1, PAGE, libc::MS_SYNC));
        see!(seen, sys!(SYS_msync, read_only, PAGE, libc::MS_SYNC | libc::MS_ASYNC));
        see!(
            seen,
            [libc::MADV_RANDOM, libc::MADV_FREE, -1].map(|advice| sys!(
                SYS_madvise,
                read_only,
                PAGE,
                advice
            ))
        );
    });
}

#[test]
fn a_file_of_the_system_is_mapped() {
    same(|seen: &Seen| {
        let shell = map(&File::open("/bin/sh").unwrap(), 0..1, PROT_READ, MAP_PRIVATE);
        see!(seen, [1, 2, 3].map(|at| load(shell, at)));
    });
}

#[test]
fn shared_memory_begins_with_zeros() {
    same(|seen: &Seen| {
        for _ in 0..2 {
            let first = sys!(SYS_mmap, 0, PAGE, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1i64, 0);
            let second = sys!(SYS_mremap, first, 0, PAGE, libc::MREMAP_MAYMOVE);
            see!(seen, load(first, 0));
            store(first, 0, 'X');
            see!(
                seen,
                (sys!(SYS_munmap, first, PAGE), load(second, 0), sys!(SYS_munmap, second, PAGE))
            );
        }
    });
}

#[test]
fn a_segment_ends_with_its_last_attachment() {
    same(|seen: &Seen| {
        let id = sys!(SYS_shmget, libc::IPC_PRIVATE, 100, libc::IPC_CREAT | 0o600);
        let status = || {
            let mut status: libc::shmid_ds = unsafe { std::mem::zeroed() };
            let result = sys!(SYS_shmctl, id, libc::IPC_STAT, &raw mut status);
            (result, status.shm_segsz, status.shm_nattch, status.shm_perm.mode)
        };
        let [first, second] = [0, libc::SHM_RDONLY].map(|flags| sys!(SYS_shmat, id, 0, flags));
        see!(seen, (status(), sys!(SYS_shmctl, id, libc::IPC_RMID, 0), status()));
        store(first, 0, 'X');
        see!(seen, (sys!(SYS_shmdt, first), sys!(SYS_shmdt, first), load(second, 0), status()));
        see!(seen, (sys!(SYS_shmdt, second), status()));
        see!(seen, sys!(SYS_shmget, libc::IPC_PRIVATE, 0, libc::IPC_CREAT | 0o600));
    });
}

#[test]
fn only_files_and_folders_are_synced() {
    same(|seen: &Seen| {
        let (file, folder, mut pipe) = (create(1), File::open(".").unwrap(), [0; 2]);
        sys!(SYS_pipe, &raw mut pipe);
        let path = sys!(SYS_open, c".".as_ptr(), libc::O_PATH) as i32;
        for descriptor in [file.as_raw_fd(), folder.as_raw_fd(), path, pipe[0], -1] {
            see!(seen, (sys!(SYS_fsync, descriptor), sys!(SYS_fdatasync, descriptor)));
            see!(seen, [2, 8].map(|flags| sys!(SYS_sync_file_range, descriptor, 0, 0, flags)));
        }
    });
}
