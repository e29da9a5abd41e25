//! Calls on sockets give the same results on a node and on the loopback device of this computer.
#![allow(unsafe_code, reason = "calls C functions")]

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsRawFd as _;
use std::ptr::null;
use std::thread::{sleep, spawn};
use std::time::Duration;

use rustix::io::Errno;
use rustix::net::sockopt::{Timeout, set_socket_timeout};
use rustix::net::{AddressFamily, SocketType, bind, connect, getsockname, listen, socket};
use stormglass_symbols::{Process, publish, simulates_direct_calls};

use crate::{REAL_SOCKETS, kernel, run_all};

const MOMENT: Duration = Duration::from_millis(50);

/// Runs calls on this computer and on a node.
fn on_both(calls: fn()) {
    let no_forks = REAL_SOCKETS.read();
    calls();
    drop(no_forks);
    if !simulates_direct_calls() {
        return println!("this computer does not report the calls of rustix");
    }
    let mut process = Process::new(kernel(0, 1), move || {
        calls();
        publish(());
    });
    run_all(std::slice::from_mut(&mut process));
    assert!(process.published::<()>().is_some(), "it waits for ever");
}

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
fn a_reset_connection_has_no_peer() {
    on_both(|| {
        let (mut client, server) = connection();
        client.write_all(b"unread").unwrap();
        sleep(MOMENT);
        drop(server);
        sleep(MOMENT);
        assert_eq!(error(client.peer_addr()), Some(ErrorKind::NotConnected));
    });
}

#[test]
fn a_refused_socket_connects_again() {
    on_both(|| {
        let [server, client] =
            [(); 2].map(|()| socket(AddressFamily::INET, SocketType::STREAM, None).unwrap());
        bind(&server, &std::net::SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
        let address = getsockname(&server).unwrap();
        assert_eq!(connect(&client, &address), Err(Errno::CONNREFUSED));
        listen(&server, 1).unwrap();
        assert_eq!(connect(&client, &address), Ok(()));
    });
}

#[test]
fn data_for_a_closed_peer_breaks_the_pipe() {
    on_both(|| {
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
    on_both(|| {
        let (patient, hasty) = (listener(), listener());
        set_socket_timeout(&hasty, Timeout::Recv, Some(MOMENT)).unwrap();
        assert_eq!(error(hasty.accept()), Some(ErrorKind::WouldBlock));
        let other = patient.try_clone().unwrap();
        spawn(move || {
            sleep(MOMENT);
            rustix::net::shutdown(other, rustix::net::Shutdown::Both).unwrap();
        });
        assert_eq!(error(patient.accept()), Some(ErrorKind::InvalidInput));
    });
}

#[test]
fn a_read_waits_for_no_bytes_or_for_all() {
    on_both(|| {
        let (mut client, server) = connection();
        assert_eq!(rustix::io::read(&server, &mut [0_u8; 0]), Ok(0));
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
fn options_are_read_back() {
    on_both(|| {
        let listener = listener();
        listener.set_ttl(9).unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        assert!(!client.nodelay().unwrap());
        client.set_nodelay(true).unwrap();
        assert!(client.nodelay().unwrap());
        assert_eq!(listener.accept().unwrap().0.ttl().unwrap(), 9);
    });
}

#[test]
fn the_passive_address_is_the_wildcard() {
    // SAFETY: hints of zeros are valid, and the list is read only after a success.
    on_both(|| unsafe {
        let (mut hints, mut found): (libc::addrinfo, _) =
            (std::mem::zeroed(), std::ptr::null_mut());
        (hints.ai_family, hints.ai_flags) =
            (libc::AF_INET, libc::AI_PASSIVE | libc::AI_NUMERICHOST);
        assert_eq!(libc::getaddrinfo(null(), c"7000".as_ptr(), &hints, &mut found), 0);
        assert_eq!((*(*found).ai_addr.cast::<libc::sockaddr_in>()).sin_addr.s_addr, 0);
        libc::freeaddrinfo(found);
    });
}
