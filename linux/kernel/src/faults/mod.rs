//! The fault families of programs. Each has its own switch, as in `.switch(CONNECTION_RESET.off())`.
//!
//! The page *Programs* of the manual's reference lists the setting of `Faults` that each needs without its switch.

mod asking;
pub(crate) mod families;
pub(crate) mod loopback;
pub(crate) mod row;
pub(crate) mod subjects;

use stormglass_machine::FaultFamily;

use self::row::Effect::{Chooses, Delays, Fails, FailsSync, Shortens};
use self::row::Label::{Network, Pauses, Stops};
use self::row::Setting::{Crash, Delay, FailingFlush, FullDisk, Pause, Sites};
use crate::Errno;

// The defaults of scenarios, the names in manifests and the table in the manual follow from these rows. Logs have the
// descriptions, so those never change.
row::families! {
    // Connections.

    /// Data arrives, and both sides learn that the connection is gone.
    Error CONNECTION_RESET: FaultFamily = FaultFamily::new("connection reset", []),
        port(), label(Network);

    /// A connection ends in good order before or within an answer, as when a proxy restarts. Only the sweep has this
    /// fault, and only together with resets.
    Error CONNECTION_CLOSED: FaultFamily<1> =
        FaultFamily::new("the connection is closed after {} % of the answer", [0..=99]),
        port(), spares_clients(), label(Network);

    /// No data passes in either direction any more, and neither side learns it.
    Error CONNECTION_FORGOTTEN: FaultFamily = FaultFamily::new("connection forgotten", []),
        port(), label(Network);

    /// A balancer resets a connection when it is used again after `idle_timeout`.
    Error IDLE_RESET: FaultFamily = FaultFamily::new("the idle connection is reset", []),
        port(), spares_clients(), label(Network);

    /// A NAT has forgotten a connection when it is used again after `idle_timeout`. Neither side learns it.
    Error IDLE_DROP: FaultFamily = FaultFamily::new("the idle connection is dropped in silence", []),
        port(), spares_clients(), label(Network);

    /// The data of a segment arrives in two parts.
    Timing SPLIT_SEGMENT: FaultFamily = FaultFamily::new("arrives in two parts", []);

    /// A segment arrives in up to 64 parts, and the program runs after each. Finds a single `read` for a header.
    Timing SHORT_READ: FaultFamily<1> = FaultFamily::new("arrives in {}-byte parts", [1..=100]).at_most_one_in(4),
        by_default_with(Sites);

    /// The end of a segment arrives up to 500 ms after its beginning. Finds `read_exact` in `select!`.
    Timing SLOW_SEGMENT: FaultFamily<2> =
        FaultFamily::new("the last {} % arrive {} ms later", [1..=99, 1..=500]).at_most_one_in(4),
        by_default_with(Delay), label(Network);

    /// Both sides of a new connection have buffers of 4 to 32 KiB, for the first 256 KiB. A size that the program
    /// has set stays.
    Timing SMALL_BUFFERS: FaultFamily<1> =
        FaultFamily::new("the socket buffers have 1/{} of their size", [4..=32]).at_most_one_in(1),
        by_default_with(Sites);

    // Single calls.

    /// A non-blocking write to a TCP socket takes only a part of its bytes. Finds `write` in place of `write_all`.
    Timing SHORT_WRITE: FaultFamily<1> = FaultFamily::new("a write is short by up to {} %", [1..=99]),
        by_default_with(Sites), effect(Shortens);

    /// `epoll_wait`, `sigtimedwait` and socket calls with a timeout fail with `EINTR`. Linux does that without any
    /// handler, after `SIGSTOP` and `SIGCONT`.
    Error INTERRUPTED_WAIT: FaultFamily = FaultFamily::new("the wait fails with EINTR", []).at_most_one_in(16),
        by_default_with(Pause), spares_clients();

    /// The lookup of a host name takes up to 1 s, and only its thread waits.
    Timing SLOW_LOOKUP: FaultFamily<1> = FaultFamily::new("a name lookup takes {} ms", [1..=1000]).at_most_one_in(4),
        by_default_with(Delay), effect(Delays), label(Network);

    /// The lookup of a host name fails with `EAI_AGAIN`.
    Error FAILING_LOOKUP: FaultFamily = FaultFamily::new("a name lookup fails", []).off_by_default(),
        spares_clients(), effect(Fails(Errno::EAGAIN)), label(Network);

    /// A lookup returns the former address of a node that has come back with a new one.
    Error STALE_LOOKUP: FaultFamily = FaultFamily::new("a name lookup returns a former address", []).at_most_one_in(2),
        spares_clients(), effect(Chooses), label(Network);

    /// `accept` fails once with `EMFILE`, and the connection keeps waiting.
    Error NO_DESCRIPTOR: FaultFamily = FaultFamily::new("accept fails with EMFILE", []).off_by_default(),
        port(), spares_clients(), effect(Fails(Errno::EMFILE));

    /// `accept` fails with `ECONNABORTED`, and the connection is reset.
    Error ABORTED_ACCEPT: FaultFamily = FaultFamily::new("accept fails with ECONNABORTED", []).off_by_default(),
        port(), spares_clients(), effect(Fails(Errno::ECONNABORTED));

    /// An SDK of Antithesis draws a random number. Only the nodes of manifests have its native library.
    Error RANDOM_CHOICE: FaultFamily<1> = FaultFamily::new("a random choice is {}", [0..=u64::MAX]).choice(),
        effect(Chooses);

    /// Sockets with `SO_REUSEPORT` get the connections and datagrams of their port by a hash of the sender, as on Linux.
    /// Each seed chooses the key of that hash. Without it, the sockets take turns.
    Timing SHARED_PORT: FaultFamily<1> =
        FaultFamily::new("its sockets share the senders by hash {}", [0..=65_535]).choice(),
        by_default_with(Sites), effect(Chooses);

    // Databases.

    /// PostgreSQL or MySQL refuses a write within a transaction of a server, as it does to the victim of a deadlock.
    Error DEADLOCK_VICTIM: FaultFamily = FaultFamily::new("the transaction is the victim of a deadlock", []).at_most_one_in(8),
        port(), spares_clients();

    // The providers of the outside world, such as S3.

    /// An outside provider refuses a call with status 429, or a mail with 450, before any effect.
    Error RATE_LIMIT: FaultFamily = FaultFamily::new("the provider refuses it with 429", []).at_most_one_in(4);

    /// An outside provider refuses a call with status 503, or a mail with 451, before any effect.
    Error UNAVAILABLE_PROVIDER: FaultFamily = FaultFamily::new("the provider refuses it with 503", []).at_most_one_in(4);

    /// A call takes effect at an outside provider, which closes the connection without an answer.
    Error LOST_ANSWER: FaultFamily = FaultFamily::new("it takes effect, and the answer is lost", []).at_most_one_in(4);

    /// A call takes effect at an outside provider, which answers up to 120 s later, or at the end of the faults.
    Error LATE_ANSWER: FaultFamily<1> =
        FaultFamily::new("it takes effect, and the answer is up to {} s late", [1..=120]).at_most_one_in(4);

    // Processes and threads.

    /// A node gets `SIGTERM`, and is killed unless it exits within its grace period, by default 2 s. Then it starts
    /// again.
    Error GRACEFUL_STOP: FaultFamily<1> =
        FaultFamily::new("the node gets SIGTERM {} ms later", [0..=250]).at_most_one_in(8),
        with_switch_or(Crash), spares_clients(), label(Stops);

    /// One worker of a server gets `SIGKILL`, as when memory is short. The other processes of its node go on.
    Error KILLED_WORKER: FaultFamily<1> =
        FaultFamily::new("a worker gets SIGKILL (number {})", [0..=63]).at_most_one_in(16),
        with_switch_or(Crash), spares_clients(), label(Stops);

    /// No thread of a node runs for up to 200 ms. Its kernel goes on, so the program then finds several events at
    /// once.
    Timing LATE_WAKE: FaultFamily<1> = FaultFamily::new("the program wakes {} ms late", [1..=200]).at_most_one_in(8),
        by_default_with(Pause), label(Pauses);

    /// Of two threads that can run, the second one runs first.
    Timing THREAD_ORDER: FaultFamily = FaultFamily::new("threads run in another order", []);

    /// A ready task of tokio waits behind the other ready tasks, for up to 100 of their turns or until none is
    /// ready. It takes no time. A spawned task may also have little of its cooperative budget left, or be polled
    /// without a wake-up. Only Rust functions have this fault.
    Timing TASK_ORDER: FaultFamily<1> =
        FaultFamily::new("a {}-turn delay lets other tasks run first", [1..=100]).off_by_default();

    /// Before or after a system call, a thread waits until all others of its node do.
    Timing GIVE_WAY_AT_CALL: FaultFamily = FaultFamily::new("a thread gives way at a call", []);

    /// Between two instructions, a thread waits until all others of its node do.
    Timing GIVE_WAY_IN_CODE: FaultFamily = FaultFamily::new("a thread gives way in its code", []);

    /// Before or after a system call, a thread stands still for up to 1 s, and in the sweep for up to 7 s. With `slow sync`,
    /// the sweep also stalls the syncs of a store for up to 30 s.
    Timing HOLD_AT_CALL: FaultFamily<1> = FaultFamily::new("a thread is held for {} ms at a call", [1..=30_000]),
        with_switch_or(Pause), label(Pauses);

    /// Between two instructions, a thread stands still for up to 1 s, and in the sweep for up to 7 s. Functions need the
    /// switch, since the thread may have a lock that it shares with the test.
    Timing HOLD_IN_CODE: FaultFamily<1> = FaultFamily::new("a thread is held for {} ms in its code", [1..=30_000]),
        with_switch_or(Pause), label(Pauses);

    // Dates. They hold for a whole run, so no node asks for them.

    /// A run starts just before a change of summer time, a midnight, a leap day, or the end of a month or year.
    /// Without its switch, only if a program reads a time zone other than UTC.
    Timing CALENDAR: FaultFamily = FaultFamily::new("the run starts before a special date", []);

    /// A run starts just before a certificate expires that a program reads.
    Timing CERTIFICATE_EXPIRY: FaultFamily =
        FaultFamily::new("the run starts before a certificate expires", []).off_by_default();

    // Errors and delays of the disk.

    /// A sync takes up to 100 ms, and only its thread waits. It does not cover the writes of that time.
    Timing SLOW_SYNC: FaultFamily<1> = FaultFamily::new("a sync takes {} ms", [1..=100]),
        effect(Delays);

    /// For 500 ms, calls that need more space fail with `ENOSPC`. It may begin with an append at the end of a block.
    Error FULL_DISK: FaultFamily = FaultFamily::new("the disk fills up", []),
        with_switch_or(FullDisk), spares_clients();

    /// A sync fails with `EIO`. Its data stays readable, and no later sync writes it.
    Error FAILING_SYNC: FaultFamily = FaultFamily::new("a sync fails", []),
        with_switch_or(FailingFlush), spares_clients(), effect(FailsSync);

    /// A program stops after a failed sync, and its next start reads data that is not on the disk. Few logs survive
    /// that; see [Rebello et al.](https://www.usenix.org/conference/atc20/presentation/rebello)
    AtCrash UNWRITTEN_PAGES: FaultFamily =
        FaultFamily::new("the data of a failed sync is still unwritten after a restart", []).at_most_one_in(1),
        spares_clients();

    /// A read of a file on the node's disk fails with `EIO`.
    Error FAILING_READ: FaultFamily = FaultFamily::new("a read fails with EIO", []).at_most_one_in(4).off_by_default(),
        spares_clients(), effect(Fails(Errno::EIO));

    /// A write to a file on the node's disk fails with `EIO`, and changes nothing.
    Error FAILING_WRITE: FaultFamily =
        FaultFamily::new("a write fails with EIO", []).at_most_one_in(4).off_by_default(),
        spares_clients(), effect(Fails(Errno::EIO));

    /// `ftruncate` of a file on the node's disk fails with `EIO`, and changes nothing.
    Error FAILING_TRUNCATION: FaultFamily = FaultFamily::new("a truncation fails with EIO", []).off_by_default(),
        spares_clients(), effect(Fails(Errno::EIO));

    // The page cache.

    /// A write stays in the page cache until a sync of its file, so a power failure may lose it and keep later
    /// changes.
    AtCrash LATE_WRITE: FaultFamily = FaultFamily::new("a write stays in the page cache", []);

    /// The last sectors of a write stay in the page cache until a sync of its file.
    AtCrash TORN_WRITE: FaultFamily = FaultFamily::new("the end of a write stays in the page cache", []);

    /// A new, changed or removed name stays in the page cache until a sync saves it.
    AtCrash LATE_NAME: FaultFamily = FaultFamily::new("a change of a folder stays in the page cache", []);

    /// A write or a new length stays in the page cache. A power failure may keep all later changes, even the
    /// newest.
    AtCrash OVERTAKEN_WRITE: FaultFamily = FaultFamily::new("later changes overtake a write", []);

    /// A new, changed or removed name stays in the page cache. A power failure may keep all later changes, even the
    /// newest.
    AtCrash OVERTAKEN_NAME: FaultFamily = FaultFamily::new("later changes overtake a change of a folder", []);

    /// Some sectors of a write stay in the page cache. Each bit of the mask in a log stands for an eighth of the
    /// write, and the lowest for the first.
    AtCrash SCATTERED_WRITE: FaultFamily<1> =
        FaultFamily::new("parts of a write stay in the page cache (mask {})", [1..=254]);

    /// A write makes its file longer on the disk, and its data stays in the page cache.
    AtCrash EARLY_LENGTH: FaultFamily = FaultFamily::new("the length of a file overtakes its data", []);

    /// A changed page of a mapped file reaches the disk without a sync. The number in a log counts from the last
    /// such page.
    AtCrash EARLY_PAGE: FaultFamily<1> =
        FaultFamily::new("a page of a mapped file is written early (number {})", [0..=63]);

    // Damaged files.

    /// A node starts with a flipped bit in a file. Only in a directory that the test allows to be damaged.
    AtCrash FLIPPED_BIT: FaultFamily<2> =
        FaultFamily::new("a bit is flipped in file {}, at {} in 10,000", [0..=255, 0..=9_999]).at_most_one_in(1);

    /// A node starts with a file that has lost its end. Only in a directory that the test allows to be damaged.
    AtCrash CUT_FILE: FaultFamily<2> =
        FaultFamily::new("file {} is cut off, at {} in 10,000", [0..=255, 0..=9_999]).at_most_one_in(1);

    /// A node starts without any file in a directory that the test allows to be damaged.
    AtCrash EMPTY_DISK: FaultFamily = FaultFamily::new("the files are gone", []);

    // Containers.

    /// A node with volumes comes back from a crash or stop in a new container. All its other files return to their
    /// prepared state.
    AtCrash NEW_CONTAINER: FaultFamily =
        FaultFamily::new("the container is new, and only its volumes have kept their files", []).at_most_one_in(1);
}
