//! The fault families of programs. Each has its own switch, as in `.switch(CONNECTION_RESET.off())`.
//!
//! The descriptions are the names in logs, and so they stay as they are.

use stormglass_machine::FaultFamily;

/// Data arrives, and both sides learn that the connection is gone.
pub const CONNECTION_RESET: FaultFamily = FaultFamily::new("connection reset", []);

/// The data of one side no longer reaches the other, and neither side learns it.
pub const CONNECTION_FORGOTTEN: FaultFamily = FaultFamily::new("connection forgotten", []);

/// The data of a segment arrives in two parts.
pub const SPLIT_SEGMENT: FaultFamily = FaultFamily::new("arrives in two parts", []);

/// The data of a segment arrives in up to 64 parts, and the program runs after each.
pub const SHORT_READ: FaultFamily<1> =
    FaultFamily::new("arrives in {}-byte parts", [1..=100]).at_most_one_in(4);

/// Time passes between two parts of a segment. Off by default if `Faults::delay` is off.
pub const SLOW_SEGMENT: FaultFamily<2> =
    FaultFamily::new("the last {} % arrive {} ms later", [1..=99, 1..=500]).at_most_one_in(4);

/// A TCP socket takes a part of a write that does not block. As on Linux, it always takes the first 2 KiB beyond
/// the acknowledged data.
pub const SHORT_WRITE: FaultFamily<1> =
    FaultFamily::new("a write is short by up to {} %", [1..=99]);

/// Both sides of a new connection have buffers of 4 to 32 KiB, which grow after 256 KiB.
pub const SMALL_BUFFERS: FaultFamily<1> =
    FaultFamily::new("the socket buffers have 1/{} of their size", [4..=32]).at_most_one_in(1);

/// No thread of a node runs for a while, and its kernel goes on. Off by default if `Faults::pause` is off.
pub const LATE_WAKE: FaultFamily<1> =
    FaultFamily::new("the program wakes {} ms late", [1..=200]).at_most_one_in(8);

/// `epoll_wait`, `sigtimedwait` and the calls of sockets with a timeout fail with `EINTR`, without a handler. They
/// do so after `SIGSTOP` and `SIGCONT`. Off by default if `Faults::pause` is off.
pub const INTERRUPTED_WAIT: FaultFamily =
    FaultFamily::new("the wait fails with EINTR", []).at_most_one_in(16);

/// The lookup of a host name takes time, and only its thread waits. Off by default if `Faults::delay` is off.
pub const SLOW_LOOKUP: FaultFamily<1> =
    FaultFamily::new("a name lookup takes {} ms", [1..=1000]).at_most_one_in(4);

/// The lookup of a host name fails with `EAI_AGAIN`. Off by default.
pub const FAILING_LOOKUP: FaultFamily =
    FaultFamily::new("a name lookup fails", []).off_by_default();

/// `accept` fails with `EMFILE`, and the connection keeps waiting. Off by default.
pub const NO_DESCRIPTOR: FaultFamily =
    FaultFamily::new("accept fails with EMFILE", []).off_by_default();

/// `accept` fails with `ECONNABORTED`, and the connection is reset. Off by default.
pub const ABORTED_ACCEPT: FaultFamily =
    FaultFamily::new("accept fails with ECONNABORTED", []).off_by_default();

/// A read of a file on the node's disk fails with `EIO`. Off by default.
pub const FAILING_READ: FaultFamily =
    FaultFamily::new("a read fails with EIO", []).at_most_one_in(4).off_by_default();

/// A write to a file on the node's disk fails with `EIO`, and changes nothing. Off by default.
pub const FAILING_WRITE: FaultFamily =
    FaultFamily::new("a write fails with EIO", []).at_most_one_in(4).off_by_default();

/// An SDK of Antithesis draws a random number. Only the nodes of manifests have its native library.
#[doc(hidden)]
pub const RANDOM_CHOICE: FaultFamily<1> =
    FaultFamily::new("a random choice is {}", [0..=u64::MAX]).choice();

/// Of two threads that can run, the second one runs first.
pub const THREAD_ORDER: FaultFamily = FaultFamily::new("threads run in another order", []);

/// Before or after a system call, a thread waits until all others of its node do.
pub const GIVE_WAY_AT_CALL: FaultFamily = FaultFamily::new("a thread gives way at a call", []);

/// Before or after a system call, a thread stands still while time passes. Off by default if `Faults::pause` is off.
pub const HOLD_AT_CALL: FaultFamily<1> =
    FaultFamily::new("a thread is held for {} ms at a call", [1..=1000]);

/// Like [`GIVE_WAY_AT_CALL`], between two instructions. It needs the symbols of the executable.
pub const GIVE_WAY_IN_CODE: FaultFamily = FaultFamily::new("a thread gives way in its code", []);

/// Like [`HOLD_AT_CALL`], between two instructions. Off by default for functions: the thread may have a lock that
/// it shares with the test.
pub const HOLD_IN_CODE: FaultFamily<1> =
    FaultFamily::new("a thread is held for {} ms in its code", [1..=1000]);

/// A write reaches the disk only with a sync of its file. Later changes overtake it.
pub const LATE_WRITE: FaultFamily = FaultFamily::new("a write stays in the page cache", []);

/// Like [`LATE_WRITE`], for the last sectors of a write.
pub const TORN_WRITE: FaultFamily =
    FaultFamily::new("the end of a write stays in the page cache", []);

/// A new, changed or removed name reaches the disk only with a sync of a folder.
pub const LATE_NAME: FaultFamily =
    FaultFamily::new("a change of a folder stays in the page cache", []);

/// Like [`LATE_WRITE`], also for a new length. A power failure may keep all later changes, even the newest.
pub const OVERTAKEN_WRITE: FaultFamily = FaultFamily::new("later changes overtake a write", []);

/// Like [`OVERTAKEN_WRITE`], for a new, changed or removed name.
pub const OVERTAKEN_NAME: FaultFamily =
    FaultFamily::new("later changes overtake a change of a folder", []);

/// Like [`OVERTAKEN_WRITE`], for some sectors of a write. Each bit of the mask stands for an eighth of them,
/// and the lowest for the first.
pub const SCATTERED_WRITE: FaultFamily<1> =
    FaultFamily::new("parts of a write stay in the page cache (mask {})", [1..=254]);

/// A write makes its file longer on the disk, and its data stays in the page cache.
pub const EARLY_LENGTH: FaultFamily =
    FaultFamily::new("the length of a file overtakes its data", []);

/// A changed page of a mapped file reaches the disk without a sync. The number counts them from the last one.
pub const EARLY_PAGE: FaultFamily<1> =
    FaultFamily::new("a page of a mapped file is written early (number {})", [0..=63]);

/// A sync takes time, and only its thread waits. It does not cover the writes of that time.
pub const SLOW_SYNC: FaultFamily<1> = FaultFamily::new("a sync takes {} ms", [1..=100]);

/// A program stops after [`FAILING_SYNC`]. Its next start reads the data that the disk has not got, and a sync
/// does not write it.
pub const UNWRITTEN_PAGES: FaultFamily =
    FaultFamily::new("the data of a failed sync is still unwritten after a restart", [])
        .at_most_one_in(1);

/// A node starts with a flipped bit in a file. Only in the folders of `Programs::damage_files`.
pub const FLIPPED_BIT: FaultFamily<2> =
    FaultFamily::new("a bit is flipped in file {}, at {} in 10,000", [0..=255, 0..=9_999])
        .at_most_one_in(1);

/// Like [`FLIPPED_BIT`], for a file that has lost its end.
pub const CUT_FILE: FaultFamily<2> =
    FaultFamily::new("file {} is cut off, at {} in 10,000", [0..=255, 0..=9_999]).at_most_one_in(1);

/// Like [`FLIPPED_BIT`], for the loss of all files in the folder.
pub const EMPTY_DISK: FaultFamily = FaultFamily::new("the files are gone", []);

/// For 500 ms, calls that need more space fail with `ENOSPC`. Off by default if `Faults::full_disk` is off.
pub const FULL_DISK: FaultFamily = FaultFamily::new("the disk fills up", []);

/// A sync fails with `EIO`. Off by default if `Faults::failing_flush` is off.
pub const FAILING_SYNC: FaultFamily = FaultFamily::new("a sync fails", []);

/// The description of [`FAILING_SYNC`] for a write with `O_DSYNC`.
pub(crate) const FAILING_SYNCHRONOUS_WRITE: &str = "in a write, a sync fails";

/// A node gets `SIGTERM`, and is killed if it has not exited after a grace period. Then it starts again. Off by
/// default if `Faults::crash` is off.
pub const GRACEFUL_STOP: FaultFamily<1> =
    FaultFamily::new("the node gets SIGTERM {} ms later", [0..=250]).at_most_one_in(8);

/// The family of a fault of the disk, which the kernel asks for by name.
///
/// # Panics
///
/// If the kernel has no such fault.
#[doc(hidden)]
pub fn of_disk(name: &str) -> &'static FaultFamily {
    let all = &[LATE_WRITE, TORN_WRITE, LATE_NAME, FULL_DISK, FAILING_SYNC];
    all.iter().find(|family| family.name() == name).expect("the kernel has this fault")
}
