//! Random sequences of system calls on files.
//!
//! No path is absolute or has `..`, so none leaves the working folder. Files stay readable and writable,
//! since a node does not enforce permissions.

use std::ffi::CString;

use libc::*;
use stormglass_machine::Rng;

use super::{Seen, same};

/// Makes a call, and describes it with its result.
macro_rules! call {
    ($call:ident $(, $argument:expr)*) => {
        format!("{}: {}", stringify!($call), sys!($call $(, $argument)*))
    };
}

struct Sequence {
    rng: Rng,
    /// Descriptors, or -1.
    open: [i64; 4],
}

impl Sequence {
    fn path(&mut self) -> CString {
        let length = self.rng.within(1..=3).min(self.rng.within(1..=2));
        let parts: Vec<_> =
            (0..length).map(|_| *self.rng.pick(&["a", "b", "c", "a", "b", "."])).collect();
        let path = parts.join("/") + if self.rng.below(12) == 0 { "/" } else { "" };
        CString::new(if self.rng.below(30) == 0 { "" } else { &path }).unwrap()
    }

    fn file(&mut self) -> i64 {
        *self.rng.pick(&self.open)
    }

    fn folder(&mut self) -> i64 {
        if self.rng.below(6) == 0 { self.file() } else { AT_FDCWD.into() }
    }

    fn size(&mut self) -> i64 {
        *self.rng.pick(&[0, 1, 3, 10, 4096, 5000])
    }

    /// Some of these flags.
    fn flags(&mut self, flags: &[i32]) -> i32 {
        flags.iter().filter(|_| self.rng.below(5) == 0).fold(0, |all, flag| all | flag)
    }

    fn on_path(&mut self) -> String {
        let (from, old, to, new) = (self.folder(), self.path(), self.folder(), self.path());
        let (path, other) = (old.as_ptr(), new.as_ptr());
        let (mut flags, mut bytes) = (self.flags(&[AT_SYMLINK_NOFOLLOW]), [0_u8; 8]);
        let result = match self.rng.below(16) {
            0..=4 => {
                let access =
                    *self.rng.pick(&[O_RDONLY, O_WRONLY, O_RDWR | O_CREAT, O_RDWR | O_CREAT]);
                flags = access | self.flags(&[O_EXCL, O_TRUNC, O_APPEND, O_NOFOLLOW, O_PATH]);
                let file = sys!(SYS_openat, from, path, flags, 0o666);
                if file >= 0 {
                    sys!(
                        SYS_close,
                        std::mem::replace(&mut self.open[self.rng.below(4) as usize], file)
                    );
                }
                format!("SYS_openat: {}", file.min(0))
            }
            5 => call!(SYS_mkdirat, from, path, 0o777),
            6..=7 => {
                flags = self.flags(&[AT_REMOVEDIR; 2]);
                call!(SYS_unlinkat, from, path, flags)
            }
            8..=9 => {
                flags = self.rng.below(3) as i32;
                let has_slash = [&old, &new].iter().any(|path| path.to_bytes().ends_with(b"/"));
                // Versions of Linux differ in whether they check the slash or the ancestors first.
                match -sys!(SYS_renameat2, from, path, to, other, flags) as i32 {
                    ENOTDIR | EINVAL | ENOTEMPTY if has_slash => "SYS_renameat2: fails".to_owned(),
                    error => format!("SYS_renameat2: {}", -error),
                }
            }
            10 => call!(SYS_linkat, from, path, to, other, self.flags(&[AT_SYMLINK_FOLLOW])),
            11 => call!(SYS_symlinkat, other, from, path),
            12 => call!(SYS_readlinkat, from, path, &raw mut bytes, 2),
            13 => call!(SYS_faccessat, from, path, *self.rng.pick(&[F_OK, X_OK, W_OK])),
            14 => call!(SYS_truncate, path, self.size()),
            _ => attributes(|to| sys!(SYS_newfstatat, from, path, to, flags)),
        };
        format!("{old:?} {new:?} {flags:#o} {result} {bytes:?}")
    }

    fn on_file(&mut self) -> String {
        let (file, other, mut at, length) = (self.file(), self.file(), self.size(), self.size());
        let mut bytes = [self.rng.within(1..=255) as u8; 5000];
        let is_folder = attributes(|to| sys!(SYS_fstat, file, to)).starts_with("folder");
        let result = match self.rng.below(13) {
            0 => call!(SYS_read, file, &raw mut bytes, length.max(1)),
            1 => call!(SYS_pread64, file, &raw mut bytes, length.max(1), at),
            2 => call!(SYS_write, file, &raw const bytes, length),
            3 => call!(SYS_pwrite64, file, &raw const bytes, length, at),
            4 => call!(SYS_ftruncate, file, length),
            5 => call!(SYS_fchmod, file, *self.rng.pick(&[0o700, 0o755])),
            6 => call!(SYS_flock, file, LOCK_NB | *self.rng.pick(&[LOCK_SH, LOCK_EX, LOCK_UN])),
            // The positions in a folder depend on the file system.
            _ if is_folder => call!(SYS_fallocate, file, 0, at, length),
            7 => call!(SYS_lseek, file, at - 3, self.rng.below(3)),
            8 => call!(SYS_copy_file_range, file, &raw mut at, other, 0, length, 0),
            9..=10 => {
                let kind = *self.rng.pick(&[F_RDLCK, F_WRLCK, F_UNLCK]) as i16;
                let lock =
                    flock { l_type: kind, l_whence: 0, l_start: at, l_len: length, l_pid: 0 };
                call!(SYS_fcntl, file, *self.rng.pick(&[F_SETLK, F_OFD_SETLK]), &raw const lock)
            }
            _ => attributes(|to| sys!(SYS_fstat, file, to)),
        };
        let sum: u32 = bytes.iter().map(|byte| u32::from(*byte)).sum();
        let slots = [file, other].map(|file| self.open.iter().position(|it| *it == file));
        format!("{slots:?} {at} {length} {result} {sum}")
    }
}

/// The attributes that all file systems agree on.
fn attributes(read: impl FnOnce(*mut stat) -> i64) -> String {
    let mut found: stat = unsafe { std::mem::zeroed() };
    match read(&raw mut found) {
        0 if found.st_mode & S_IFMT == S_IFDIR => format!("folder {:o}", found.st_mode),
        0 => format!("{:o} {} {}", found.st_mode, found.st_nlink, found.st_size),
        error => format!("stat: {error}"),
    }
}

fn compare(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        same(move |seen: &Seen| {
            std::fs::create_dir("work").unwrap();
            std::env::set_current_dir("work").unwrap();
            let mut sequence = Sequence { rng: Rng::new(seed, "files", 0), open: [-1; 4] };
            for step in 0..400 {
                let done = if step % 2 == 0 { sequence.on_path() } else { sequence.on_file() };
                seen.note(&format!("seed {seed}, step {step}"), format_args!("{done}"));
            }
        });
    }
}

#[test]
fn random_calls_have_the_results_of_linux() {
    compare(0..5);
}

#[test]
#[ignore = "slow"]
fn many_random_calls_have_the_results_of_linux() {
    compare(5..200);
}
