//! Pipes, counters, and waits for several descriptors.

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
