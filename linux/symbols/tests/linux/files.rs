//! Open files, attributes, copies and watches.

use std::ffi::CStr;
use std::fs;
use std::io::{Read as _, Write as _};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::MetadataExt as _;

use libc::*;

use super::harness::or_errno;
use super::{Seen, as_node, same};

fn open(path: &CStr, flags: i32) -> i64 {
    sys!(SYS_open, path.as_ptr(), flags, 0o666)
}

/// Creates a file, and opens it for reading and writing.
fn file(path: &CStr, text: &str) -> i64 {
    fs::write(path.to_str().unwrap(), text).unwrap();
    open(path, O_RDWR)
}

fn text(path: &str) -> Option<String> {
    fs::read_to_string(path).ok()
}

fn status(descriptor: i64) -> stat {
    let mut status: stat = unsafe { std::mem::zeroed() };
    assert_eq!(sys!(SYS_fstat, descriptor, &raw mut status), 0);
    status
}

#[test]
fn objects_of_all_kinds_have_attributes() {
    same(|seen: &Seen| {
        let mut ends = [0_i32; 2];
        sys!(SYS_pipe, &raw mut ends);
        let devices = [c"/dev/null", c"/dev/zero", c"/dev/full", c"/dev/urandom"];
        let others = [ends[0].into(), sys!(SYS_socket, AF_INET, SOCK_STREAM, 0), file(c"a", "abc")];
        for descriptor in devices.map(|path| open(path, O_RDWR)).into_iter().chain(others) {
            let (plain, mut extended) =
                (status(descriptor), unsafe { std::mem::zeroed::<statx>() });
            see!(seen, (plain.st_mode, plain.st_rdev, plain.st_size, plain.st_nlink));
            sys!(SYS_statx, descriptor, c"".as_ptr(), AT_EMPTY_PATH, STATX_ALL, &raw mut extended);
            see!(seen, (extended.stx_mode, extended.stx_rdev_minor, extended.stx_size));
            see!(seen, (extended.stx_ino == plain.st_ino, extended.stx_uid == plain.st_uid));
            see!(seen, extended.stx_mtime.tv_sec == plain.st_mtime);
            see!(seen, sys!(SYS_lseek, descriptor, 0, SEEK_CUR));
        }
        see!(seen, status(ends[0].into()).st_ino == status(ends[1].into()).st_ino);
        see!(seen, status(others[2]).st_uid == geteuid());
    });
}

#[test]
fn devices_can_be_read_and_written() {
    same(|seen: &Seen| {
        for path in [c"/dev/null", c"/dev/zero", c"/dev/full"] {
            let (device, mut bytes) = (open(path, O_RDWR | O_CREAT | O_TRUNC), [1_u8; 4]);
            see!(seen, (sys!(SYS_pread64, device, &raw mut bytes, 3, 9), bytes));
            see!(seen, sys!(SYS_write, device, &raw const bytes, 4));
        }
    });
}

#[test]
fn vectors_are_read_and_written_at_an_offset() {
    same(|seen: &Seen| {
        let (file, mut first, mut second) = (file(c"a", "abcdef"), [0_u8; 2], [0_u8; 9]);
        let list =
            [(&raw mut first as usize, 2_usize), (&raw mut second as usize, 9)].map(<[_; 2]>::from);
        see!(seen, (sys!(SYS_preadv, file, &raw const list, 2, 1, 0), first, second));
        see!(seen, sys!(SYS_pwritev, file, &raw const list, 1, 7, 0));
        see!(seen, (sys!(SYS_preadv2, file, &raw const list, 1, -1_i64, 0, 0), first));
        see!(seen, sys!(SYS_pwritev2, file, &raw const list, 1, -1_i64, 0, 0));
        see!(seen, (text("a"), sys!(SYS_lseek, file, 0, SEEK_CUR)));
    });
}

#[test]
fn times_are_set_by_all_their_calls() {
    same(|seen: &Seen| {
        let (file, path) = (file(c"a", ""), c"a".as_ptr());
        let times = || {
            let it = status(file);
            (it.st_atime, it.st_atime_nsec, it.st_mtime, it.st_mtime_nsec)
        };
        see!(seen, (sys!(SYS_utime, path, [1_i64, 2].as_ptr()), times()));
        see!(seen, (sys!(SYS_utimes, path, [3_i64, 4, 5, 6].as_ptr()), times()));
        see!(seen, (sys!(SYS_utimensat, file, 0, [0, UTIME_OMIT, 7, 8].as_ptr(), 0), times()));
        see!(seen, sys!(SYS_utimes, path, [0_i64, 1_000_000, 0, 0].as_ptr()));
        see!(seen, (sys!(SYS_utimensat, AT_FDCWD, path, 0, 0), times().2 > 1_000_000));
        // Before 1970, and after 2038.
        see!(seen, (sys!(SYS_utime, path, [-1_i64, 1 << 33].as_ptr()), times()));
        see!(seen, (sys!(SYS_utimes, path, [-1000_i64, 1, 1 - (1 << 31), 6].as_ptr()), times()));
        see!(
            seen,
            (sys!(SYS_utimensat, file, 0, [-1_i64, 999_999_999, -7, 8].as_ptr(), 0), times())
        );
        see!(seen, fs::metadata("a").unwrap().modified().unwrap());
    });
}

#[test]
fn times_beyond_those_of_ext4_become_its_first_and_last() {
    let seen = as_node(|_| {
        let file = file(c"a", "");
        sys!(SYS_utimensat, file, 0, [i64::MIN, 1, i64::MAX, 1].as_ptr(), 0);
        let it = status(file);
        let times = [it.st_atime, it.st_atime_nsec, it.st_mtime, it.st_mtime_nsec];
        assert_eq!(times, [-2_147_483_648, 0, 15_032_385_535, 0]);
    });
    assert_eq!(seen, "returns\n");
}

#[test]
fn some_memory_is_in_use() {
    same(|seen: &Seen| {
        let all = text("/proc/meminfo").unwrap();
        let size = |name| {
            let line = all.lines().find_map(|line| line.strip_prefix(name)).unwrap();
            line.trim_end_matches("kB").trim().parse::<u64>().unwrap()
        };
        see!(
            seen,
            ["MemFree:", "MemAvailable:"].map(|it| (1..size("MemTotal:")).contains(&size(it)))
        );
        let mut info: sysinfo = unsafe { std::mem::zeroed() };
        see!(seen, (sys!(SYS_sysinfo, &raw mut info), (1..info.totalram).contains(&info.freeram)));
    });
}

#[test]
fn a_user_cannot_give_files_away() {
    same(|seen: &Seen| {
        let file = file(c"a", "");
        see!(seen, sys!(SYS_fchown, file, geteuid(), -1_i32));
        see!(seen, sys!(SYS_chown, c"a".as_ptr(), 0, -1_i32));
        see!(seen, sys!(SYS_lchown, c"b".as_ptr(), -1_i32, -1_i32));
    });
}

#[test]
fn a_file_without_a_name_gets_one() {
    same(|seen: &Seen| {
        for (flags, name) in [(0, c"a"), (O_EXCL, c"b")] {
            let file = open(c".", O_TMPFILE | O_RDWR | flags);
            see!(seen, (sys!(SYS_write, file, b"text".as_ptr(), 4), status(file).st_nlink));
            let path = format!("/proc/self/fd/{file}\0");
            let (old, new) = (path.as_ptr(), name.as_ptr());
            see!(seen, sys!(SYS_linkat, AT_FDCWD, old, AT_FDCWD, new, AT_SYMLINK_FOLLOW));
        }
        see!(seen, (text("a"), text("b")));
        let memory = sys!(SYS_memfd_create, c"name".as_ptr(), MFD_CLOEXEC);
        sys!(SYS_write, memory, b"text".as_ptr(), 4);
        see!(seen, text(&format!("/dev/fd/{memory}")));
    });
}

#[test]
fn bytes_are_copied_between_descriptors() {
    same(|seen: &Seen| {
        let (from, to) = (file(c"a", "abcdef"), file(c"b", ""));
        let (mut reader, mut writer) = std::io::pipe().unwrap();
        let (input, output, mut offset) = (reader.as_raw_fd(), writer.as_raw_fd(), 4_i64);
        see!(seen, (sys!(SYS_sendfile, output, from, &raw mut offset, 9), offset));
        see!(seen, sys!(SYS_splice, from, 0, output, 0, 1, 0));
        see!(seen, (sys!(SYS_splice, input, 0, to, &raw mut offset, 9, 0), offset));
        see!(seen, sys!(SYS_splice, input, 0, to, 0, 9, SPLICE_F_NONBLOCK));
        see!(seen, sys!(SYS_splice, from, 0, to, 0, 9, 0));
        see!(seen, (sys!(SYS_sendfile, to, from, 0, 2), text("b")));

        // The copy waits for room in the pipe.
        let large = file(c"large", &"x".repeat(200_000));
        let counter = std::thread::spawn(move || reader.read_to_end(&mut Vec::new()).unwrap());
        while sys!(SYS_sendfile, output, large, 0, 1 << 20) > 0 {}
        writer.write_all(b"!").unwrap();
        drop(writer);
        see!(seen, (counter.join().unwrap(), fs::copy("large", "copy").unwrap()));
    });
}

/// Reads the events of an inotify descriptor: each watch, mask and name, and whether it has a cookie.
fn events(descriptor: i64) -> Vec<(u32, u32, bool, String)> {
    let (mut bytes, mut events) = ([0_u8; 1024], Vec::new());
    let length = sys!(SYS_read, descriptor, &raw mut bytes, 1024).max(0);
    let mut rest = &bytes[..length as usize];
    while let Some(header) = rest.split_off(..16) {
        let [watch, mask, cookie, length] =
            [0, 4, 8, 12].map(|at| u32::from_le_bytes(*header[at..].first_chunk().unwrap()));
        let name = str::from_utf8(rest.split_off(..length as usize).unwrap()).unwrap();
        events.push((watch, mask, cookie != 0, name.trim_end_matches('\0').to_owned()));
    }
    events
}

#[test]
fn changes_of_watched_files_are_reported() {
    same(|seen: &Seen| {
        let inotify = sys!(SYS_inotify_init1, IN_NONBLOCK);
        let watch =
            |path: &CStr, mask: u32| sys!(SYS_inotify_add_watch, inotify, path.as_ptr(), mask);
        see!(seen, (watch(c".", IN_ALL_EVENTS), watch(c"a", IN_MODIFY), watch(c".", 0)));
        see!(seen, (fs::write("a", "text").is_ok(), events(inotify)));
        see!(seen, (watch(c"a", IN_ONLYDIR | IN_OPEN), watch(c"a", IN_ALL_EVENTS)));
        see!(seen, (text("a"), events(inotify)));
        see!(seen, (fs::rename("a", "b").is_ok(), events(inotify)));
        see!(seen, (fs::create_dir("d").is_ok(), fs::remove_dir("d").is_ok(), events(inotify)));
        see!(seen, (sys!(SYS_inotify_rm_watch, inotify, 1), events(inotify)));
        see!(seen, (fs::remove_file("b").is_ok(), events(inotify)));

        see!(seen, watch(c".", IN_CREATE | IN_ONESHOT));
        std::thread::spawn(|| fs::create_dir("e").unwrap());
        let mut waited = pollfd { fd: inotify as i32, events: POLLIN, revents: 0 };
        see!(seen, (sys!(SYS_poll, &raw mut waited, 1, -1_i32), events(inotify)[0].clone()));
    });
}

#[test]
fn a_large_folder_is_listed_whole() {
    same(|seen: &Seen| {
        (0..1500).for_each(|number| drop(fs::File::create(format!("{number:04}"))));
        let names = || fs::read_dir(".").unwrap().map(|entry| entry.unwrap().file_name());
        let mut all: Vec<_> = names().collect();
        let is_stable = names().eq(all.iter().cloned());
        all.sort();
        all.dedup();
        see!(seen, (all.len(), is_stable));
        see!(seen, sys!(SYS_getdents64, open(c".", O_RDONLY), [0_u8; 8].as_mut_ptr(), 8));
    });
}

#[test]
fn a_process_finds_itself_in_proc() {
    same(|seen: &Seen| {
        let (pid, descriptor) = (std::process::id().to_string(), file(c"a", "text"));
        let line = text("/proc/self/stat").unwrap();
        see!(seen, line.rsplit(") ").next().unwrap().split(' ').count());
        see!(seen, line.split(' ').next() == Some(&pid));
        see!(seen, text("/proc/self/status").unwrap().contains(&format!("\nPid:\t{pid}\n")));
        see!(seen, fs::read_link("/proc/self/cwd").ok() == std::env::current_dir().ok());
        see!(seen, (text("/proc/self/cwd/a"), std::env::current_exe().ok()));
        let path = format!("/proc/{pid}/fd/{descriptor}");
        see!(seen, fs::read_link(&path).ok() == fs::canonicalize("a").ok());
        see!(
            seen,
            fs::read_dir("/proc/self/fd")
                .unwrap()
                .any(|it| it.unwrap().path().ends_with(descriptor.to_string()))
        );
        see!(
            seen,
            (fs::remove_file("a").is_ok(), text(&path), fs::metadata(&path).unwrap().nlink())
        );
        see!(seen, (sys!(SYS_close, descriptor), text(&path)));
    });
}

#[test]
fn a_node_describes_its_own_computer() {
    let seen = as_node(|_| {
        let has = |path: &str, part: &str| assert!(text(path).unwrap().contains(part), "{path}");
        has("/etc/hostname", "node-0\n");
        has("/etc/hosts", "node-0");
        has("/etc/passwd", ":1000:1000:");
        has("/proc/meminfo", "MemTotal:  4194304 kB\n");
        has("/proc/uptime", "1000.00 ");
        has("/sys/devices/system/cpu/online", "0-1\n");
        assert_eq!(text("/proc/cpuinfo").unwrap().matches("processor\t").count(), 2);
        assert_eq!(std::thread::available_parallelism().unwrap().get(), 2);
        assert_eq!((text("/proc/2/stat"), text("/dev/tty")), (None, None));
        assert_eq!(open(c"/proc/sys/vm/swappiness", O_WRONLY), -i64::from(EROFS));

        let free = || {
            let mut found: statfs = unsafe { std::mem::zeroed() };
            assert_eq!(sys!(SYS_statfs, c".".as_ptr(), &raw mut found), 0);
            found.f_bavail * found.f_bsize as u64
        };
        let before = free();
        fs::write("a", [1; 8192]).unwrap();
        assert_eq!(before - free(), 8192);
        let direct = open(c"a", O_RDWR | O_DIRECT);
        let mut room = [0_u8; 2048];
        let aligned = room.as_mut_ptr().map_addr(|address| address.next_multiple_of(512));
        for call in [SYS_pread64, SYS_pwrite64] {
            let cases = [(0, 512, 512), (0, 3, 0), (0, 512, 3), (1, 512, 0)];
            let results = cases.map(|(skip, length, at): (usize, usize, i64)| {
                or_errno(unsafe { syscall(call, direct, aligned.add(skip), length, at) })
            });
            assert_eq!(results, [512, -22, -22, -22]);
        }
        assert_eq!(sys!(SYS_fgetxattr, direct, c"user.a".as_ptr(), 0, 0), -i64::from(EOPNOTSUPP));
    });
    assert_eq!(seen, "returns\n");
}
