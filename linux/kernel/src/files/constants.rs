//! The limits, the flags and the fixed names of the file system.

use crate::PAGE;
use crate::process::USER;
use crate::processor;

/// The user and the group of new files in a node without users.
pub(super) const OWNER: (u32, u32) = (USER, USER);

/// Maximum length of a name in bytes.
pub const NAME_MAX: usize = 255;
/// Length in bytes from which on a path is too long.
pub const PATH_MAX: usize = 4096;
/// Maximum length of a file in bytes.
pub const LENGTH_MAX: u64 = (1 << 44) - PAGE;

macro_rules! constants {
    ($($name:ident = $value:expr, $text:literal;)*) => {
        $(#[doc = $text] pub const $name: i32 = $value;)*
    };
}

// Flags and numbers of Linux.
constants! {
    O_ACCMODE = 0o3, "Mask of the access mode in the flags of `open`.";
    O_RDONLY = 0o0, "Opens a file for reading.";
    O_WRONLY = 0o1, "Opens a file for writing.";
    O_RDWR = 0o2, "Opens a file for reading and writing.";
    O_CREAT = 0o100, "Creates the file if it does not exist.";
    O_EXCL = 0o200, "With `O_CREAT`: fails if the file exists.";
    O_TRUNC = 0o1000, "Removes the content.";
    O_APPEND = 0o2000, "Writes to the end of the file only.";
    O_NONBLOCK = 0o4000, "Has no effect on files.";
    O_DSYNC = 0o10_000, "Makes each write durable.";
    O_DIRECT = processor::O_DIRECT, "Offsets and lengths must be multiples of 512.";
    O_DIRECTORY = processor::O_DIRECTORY, "Opens folders only.";
    O_NOFOLLOW = processor::O_NOFOLLOW, "Does not open the target of a symbolic link.";
    O_NOATIME = 0o1_000_000, "Has no effect, since reading never changes the access time.";
    O_PATH = 0o10_000_000, "Opens a file only to refer to it.";
    O_TMPFILE = 0o20_000_000, "Creates a file without a name. In C the constant includes `O_DIRECTORY`.";
    SEEK_SET = 0, "Offset from the start of the file.";
    SEEK_CUR = 1, "Offset from the position of the open file.";
    SEEK_END = 2, "Offset from the end of the file.";
    SEEK_DATA = 3, "The next place with data.";
    SEEK_HOLE = 4, "The next hole.";
    FALLOC_FL_KEEP_SIZE = 1, "Does not change the length.";
    FALLOC_FL_PUNCH_HOLE = 2, "Replaces the range by a hole.";
    FALLOC_FL_ZERO_RANGE = 16, "Replaces the range by zeros.";
}

/// The folder beside the sources.
pub(super) const CACHE: &str = "__pycache__";

/// The usual folder of a campaign's logs. It changes while seeds run, so mounts hide it.
pub(super) const LOGS: &str = "stormglass-logs";

/// The folder whose files are only in memory.
pub(super) const SHM_PATH: &[u8] = b"/dev/shm";
