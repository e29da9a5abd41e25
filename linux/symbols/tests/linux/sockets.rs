//! Sockets of the standard library and the C library.

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsRawFd as _;
use std::ptr::null;
use std::thread::{sleep, spawn};
use std::time::Duration;

use super::net::{get, set};
use super::same;

const MOMENT: Duration = Duration::from_millis(50);

fn listener() -> TcpListener {
    TcpListener::bind("127.0.0.1:0").unwrap()
}

fn connection() -> (TcpStream, TcpStream) {
    let listener = listener();
    (TcpStream::connect(listener.local_addr().unwrap()).unwrap(), listener.accept().unwrap().0)
}

fn error<T>(result: io::Result<T>) -> Option<ErrorKind> {
    result.err().map(|error| error.kind())
}

#[test]
fn data_for_a_closed_peer_breaks_the_pipe() {
    same(|_| {
        let (mut client, _) = connection();
        sleep(MOMENT);
        client.write_all(b"a").unwrap();
        sleep(MOMENT);
        assert_eq!(client.read(&mut [0]).ok(), Some(0));
        assert_eq!(error(client.write(b"b")), Some(ErrorKind::BrokenPipe));
    });
}

#[test]
fn accept_ends_at_its_timeout_and_at_a_shutdown() {
    same(|_| {
        let (patient, hasty) = (listener(), listener());
        set(hasty.as_raw_fd().into(), libc::SOL_SOCKET, libc::SO_RCVTIMEO, [0i64, 50_000]);
        assert_eq!(error(hasty.accept()), Some(ErrorKind::WouldBlock));
        let other = patient.try_clone().unwrap();
        spawn(move || {
            sleep(MOMENT);
            assert_eq!(sys!(SYS_shutdown, other.as_raw_fd(), libc::SHUT_RDWR), 0);
        });
        assert_eq!(error(patient.accept()), Some(ErrorKind::InvalidInput));
    });
}

#[test]
fn a_read_waits_for_no_bytes_or_for_all() {
    same(|_| {
        let (mut client, server) = connection();
        assert_eq!(get(server.as_raw_fd().into(), 0).0, 0);
        spawn(move || {
            for part in [b"abc", b"def", b"ghi"] {
                client.write_all(part).unwrap();
                sleep(MOMENT);
            }
        });
        let mut buffer = [0_u8; 6];
        // SAFETY: the buffer has this length.
        let mut read = || unsafe {
            libc::recv(server.as_raw_fd(), buffer.as_mut_ptr().cast(), 6, libc::MSG_WAITALL)
        };
        assert_eq!([read(), read(), read()], [6, 3, 0]);
    });
}

#[test]
fn the_passive_address_is_the_wildcard() {
    // SAFETY: hints of zeros are valid, and the list is read only after a success.
    same(|_| unsafe {
        let (mut hints, mut found): (libc::addrinfo, _) =
            (std::mem::zeroed(), std::ptr::null_mut());
        (hints.ai_family, hints.ai_flags) =
            (libc::AF_INET, libc::AI_PASSIVE | libc::AI_NUMERICHOST);
        assert_eq!(libc::getaddrinfo(null(), c"7000".as_ptr(), &hints, &mut found), 0);
        assert_eq!((*(*found).ai_addr.cast::<libc::sockaddr_in>()).sin_addr.s_addr, 0);
        libc::freeaddrinfo(found);
    });
}
