//! Pipes, counters, and waits for several descriptors.

use super::net::*;
use super::{Seen, as_node, same};

#[test]
fn a_pipe_carries_bytes_until_its_writer_closes() {
    same(|seen: &Seen| {
        let (mut ends, mut bytes) = ([0; 2], [0u8; 8]);
        see!(seen, sys!(SYS_pipe2, &raw mut ends, libc::O_NONBLOCK));
        see!(seen, sys!(SYS_read, ends[0], &raw mut bytes, 8));
        see!(seen, sys!(SYS_write, ends[1], b"abc".as_ptr(), 3));
        see!(seen, (sys!(SYS_read, ends[0], &raw mut bytes, 8), bytes));
        see!(seen, sys!(SYS_close, ends[1]));
        see!(seen, sys!(SYS_read, ends[0], &raw mut bytes, 8));
    });
}

#[test]
fn a_read_of_an_empty_pipe_waits() {
    let seen = as_node(|_| {
        let mut ends = [0; 2];
        sys!(SYS_pipe, &raw mut ends);
        sys!(SYS_read, ends[0], &raw mut ends, 1);
    });
    assert_eq!(seen, "waits for ever\n");
}

/// Waits until a thread of this process sleeps in a call.
fn await_sleep(thread: i64) {
    let status = format!("/proc/self/task/{thread}/stat");
    loop {
        std::thread::sleep(std::time::Duration::from_millis(1));
        if std::fs::read_to_string(&status).unwrap().contains(") S ") {
            return;
        }
    }
}

#[test]
fn a_blocked_read_keeps_its_socket_when_the_number_is_used_again() {
    same(|seen: &Seen| {
        static READER: std::sync::OnceLock<i64> = std::sync::OnceLock::new();
        let [old, old_peer] = pair(libc::SOCK_STREAM);
        let reader = std::thread::spawn(move || {
            READER.get_or_init(|| sys!(SYS_gettid));
            get(old, 9)
        });
        await_sleep(*READER.wait());
        shut(old);
        let [new, new_peer] = pair(libc::SOCK_STREAM);
        see!(seen, (new == old, put(new_peer, "new"), ready(old_peer), put(old_peer, "old")));
        see!(seen, (reader.join().unwrap(), get(new, 9), get(old_peer, 9)));
    });
}

#[test]
fn a_pipe_takes_two_descriptors_or_none() {
    same(|seen: &Seen| {
        sys!(SYS_setrlimit, libc::RLIMIT_NOFILE, [100_u64; 2].as_ptr());
        shut((0..).map(|_| sys!(SYS_eventfd, 0)).take_while(|it| *it >= 0).last().unwrap());
        see!(seen, (sys!(SYS_pipe, [0; 2].as_mut_ptr()), sys!(SYS_eventfd, 0) >= 0));
    });
}

#[test]
fn select_reads_no_more_of_a_set_than_there_are_descriptors() {
    same(|seen: &Seen| {
        let (mut memory, mut timeout) = (vec![u64::MAX; 1024], [0_i64; 2]);
        memory[..512].fill(0);
        see!(seen, sys!(SYS_select, 65_536, memory.as_mut_ptr(), 0, 0, &raw mut timeout));
        see!(seen, memory[1023]);
    });
}

#[test]
fn a_write_is_never_split_into_datagrams() {
    let seen = as_node(|seen| {
        let [from, _] = pair(libc::SOCK_DGRAM);
        set(from, libc::SOL_SOCKET, libc::SO_SNDBUF, 1 << 20);
        seen.note("is refused", put(from, vec![0; 300_000]) == -i64::from(libc::EMSGSIZE));
    });
    assert_eq!(seen, "is refused = true\nreturns\n");
}
