//! Urgent data of TCP on the loopback device.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::thread::{sleep, spawn};
use std::time::Duration;

use libc::*;

use super::net::*;
use super::{Seen, compare, same};

const SIOCATMARK: u64 = 0x8905;
const MOMENT: Duration = Duration::from_millis(50);

fn send_with(socket: i64, bytes: impl AsRef<[u8]>, flags: i32) -> i64 {
    sys!(SYS_sendto, socket, bytes.as_ref().as_ptr(), bytes.as_ref().len(), flags, 0, 0)
}

/// The readiness of a socket, its unread bytes, and whether it is at the mark.
fn state(socket: i64) -> (i16, Result<i32, i64>, i32) {
    let mut entry = pollfd { fd: socket as i32, events: POLLIN | POLLPRI, revents: 0 };
    let mut is_at_mark = -1;
    sys!(SYS_poll, &raw mut entry, 1, 0);
    sys!(SYS_ioctl, socket, SIOCATMARK, &raw mut is_at_mark);
    (entry.revents, unread(socket), is_at_mark)
}

#[test]
fn random_sends_and_receives_agree() {
    compare(0..40, |seen, name, rng| {
        let [client, server] = connection();
        set(client, IPPROTO_TCP, TCP_NODELAY, 1);
        set(server, SOL_SOCKET, SO_OOBINLINE, i32::from(rng.below(3) == 0));
        for step in 0..25 {
            let length = rng.within(1..=4) as usize;
            let bytes = Vec::from_iter((0..length).map(|_| b'a' + rng.below(26) as u8));
            let flags = [0, MSG_PEEK, MSG_OOB, MSG_OOB | MSG_PEEK][rng.below(4) as usize];
            let result = match rng.below(5) {
                0 => shown!(send_with(client, &bytes, 0), length),
                1 => shown!(send_with(client, &bytes, MSG_OOB), length),
                _ => shown!(receive(server, length, flags | MSG_DONTWAIT), length, flags),
            };
            seen.note(&format!("{name}, step {step}: {result}"), state(server));
        }
        [client, server].map(shut);
    });
}

#[test]
fn an_urgent_byte_wakes_each_kind_of_wait() {
    static SIGNALS: AtomicU32 = AtomicU32::new(0);
    extern "C" fn count(_: i32) {
        SIGNALS.fetch_add(1, Relaxed);
    }
    same(|seen: &Seen| {
        let ([client, server], epoll) = (connection(), sys!(SYS_epoll_create1, 0));
        control(epoll, EPOLL_CTL_ADD, server, EPOLLPRI | EPOLLET, 7);
        let sender = spawn(move || {
            sleep(MOMENT);
            send_with(client, "ab", MSG_OOB)
        });
        see!(seen, (events(epoll, 2, -1), sender.join().unwrap()));
        let (mut errors, low) = (1_u64 << 63, sys!(SYS_dup2, server, 63));
        see!(seen, (sys!(SYS_select, low + 1, 0, 0, &raw mut errors, 0), errors));

        unsafe { signal(SIGURG, count as *const () as usize) };
        sys!(SYS_fcntl, server, F_SETOWN, getpid());
        see!(seen, (put(client, "c"), sleep(MOMENT), SIGNALS.load(Relaxed)));
        see!(
            seen,
            (
                send_with(client, "d", MSG_OOB),
                put(client, "ef"),
                sleep(MOMENT),
                SIGNALS.load(Relaxed)
            )
        );
        see!(seen, (receive(server, 9, MSG_WAITALL), receive(server, 0, MSG_OOB), get(server, 9)));
    });
}

#[test]
fn a_long_send_ends_with_its_urgent_byte() {
    const LENGTH: usize = 1 << 20;
    same(|seen: &Seen| {
        let [client, server] = connection();
        let bytes = [vec![b'a'; LENGTH], vec![b'!']].concat();
        set(server, SOL_SOCKET, SO_OOBINLINE, 1);
        let sender = spawn(move || send_with(client, bytes, MSG_OOB));
        let mut left = LENGTH;
        while left > 0 {
            left -= get(server, left).0 as usize;
        }
        see!(
            seen,
            (sender.join().unwrap(), ready_for(server, POLLPRI), state(server), get(server, 9))
        );
    });
}

#[test]
fn other_sockets_have_no_urgent_data() {
    same(|seen: &Seen| {
        for socket in [tcp(), listening(bound(tcp())), pair(SOCK_DGRAM)[0]] {
            see!(
                seen,
                (send_with(socket, "x", MSG_OOB | MSG_NOSIGNAL), receive(socket, 1, MSG_OOB))
            );
        }
        let [client, server] = connection();
        see!(seen, (send_with(client, "", MSG_OOB), state(server)));
    });
}
