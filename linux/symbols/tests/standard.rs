//! Programs that use the standard library only, on two simulated nodes.

use std::cell::RefCell;
use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::rc::Rc;
use std::sync::{Condvar, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use stormglass_machine::Time;
use stormglass_symbols::Process;

use crate::{LATENCY, forked, kernel, run_all};

/// Runs a program on each node until none has anything to do. Returns the time.
fn run(programs: Vec<Box<dyn FnOnce()>>) -> Time {
    let nodes = programs.len() as u32;
    let start = |(node, program)| Process::new(kernel(node, nodes), program);
    run_all(&mut (0..).zip(programs).map(start).collect::<Vec<_>>()).0
}

#[test]
fn a_server_with_a_thread_for_each_client_answers_after_two_latencies() {
    let server = || {
        let listener = TcpListener::bind("0.0.0.0:7000").unwrap();
        for stream in listener.incoming().take(2) {
            thread::spawn(|| {
                let mut stream = stream.unwrap();
                let mut line = String::new();
                while BufReader::new(&stream).read_line(&mut line).unwrap() > 0 {
                    stream.write_all(line.to_uppercase().as_bytes()).unwrap();
                    line.clear();
                }
            });
        }
    };
    let answers = Rc::new(RefCell::new(Vec::new()));
    let client = |name: &'static str| {
        let answers = answers.clone();
        Box::new(move || {
            let start = Instant::now();
            let mut stream = TcpStream::connect("node-0:7000").unwrap();
            assert_eq!(start.elapsed(), 2 * LATENCY);
            writeln!(stream, "{name}").unwrap();
            let mut answer = String::new();
            BufReader::new(stream).read_line(&mut answer).unwrap();
            answers.borrow_mut().push((answer, start.elapsed()));
        })
    };
    run(vec![Box::new(server), client("anna"), client("bert")]);
    let answers = answers.borrow();
    assert_eq!(*answers, [("ANNA\n".into(), 4 * LATENCY), ("BERT\n".into(), 4 * LATENCY)]);
}

#[test]
fn threads_wait_for_each_other_in_virtual_time() {
    let end = run(vec![Box::new(|| {
        let (sender, receiver) = mpsc::channel();
        let threads: Vec<_> = (0..3)
            .map(|n| {
                let sender = sender.clone();
                thread::spawn(move || {
                    thread::sleep(Duration::from_secs(3 - n));
                    sender.send(n).unwrap();
                    n * 10
                })
            })
            .collect();
        drop(sender);
        assert_eq!(receiver.iter().collect::<Vec<_>>(), [2, 1, 0]);
        assert_eq!(threads.into_iter().map(|thread| thread.join().unwrap()).sum::<u64>(), 30);
        let (mutex, condition) = (Mutex::new(()), Condvar::new());
        let start = Instant::now();
        let waited = condition.wait_timeout(mutex.lock().unwrap(), Duration::from_millis(1500));
        assert!(waited.unwrap().1.timed_out());
        assert_eq!(start.elapsed(), Duration::from_millis(1500));
    })]);
    assert_eq!(end, Time::ZERO + Duration::from_millis(4500));
}

#[test]
fn random_numbers_depend_on_the_node_only() {
    let order = || {
        let order = Rc::new(RefCell::new(Vec::new()));
        let found = order.clone();
        run(vec![Box::new(move || {
            let map: HashMap<_, _> = (0..20).map(|n| (n, ())).collect();
            found.borrow_mut().extend(map.into_keys());
        })]);
        Rc::try_unwrap(order).unwrap().into_inner()
    };
    let first = order();
    assert_eq!(first.len(), 20);
    assert_eq!(first, order());
}

#[test]
fn datagrams_arrive_or_time_out() {
    let answering = || {
        let socket = UdpSocket::bind("0.0.0.0:53").unwrap();
        let mut bytes = [0; 10];
        let (length, from) = socket.recv_from(&mut bytes).unwrap();
        socket.send_to(&bytes[..length], from).unwrap();
    };
    let asking = || {
        let socket = UdpSocket::bind("0.0.0.0:0").unwrap();
        socket.send_to(b"hello", "10.0.0.1:53").unwrap();
        let mut bytes = [0; 10];
        assert_eq!(socket.recv_from(&mut bytes).unwrap(), (5, "10.0.0.1:53".parse().unwrap()));
        socket.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
        let start = Instant::now();
        let error = socket.recv_from(&mut bytes).unwrap_err();
        assert_eq!(
            (error.kind(), start.elapsed()),
            (std::io::ErrorKind::WouldBlock, Duration::from_secs(1))
        );
    };
    run(vec![Box::new(answering), Box::new(asking)]);
}

/// Runs a program on one node, in a process of its own. Returns its end, and what it has printed.
fn ended(program: fn()) -> String {
    let (_, text) = forked(|out| {
        let mut process = Process::new(kernel(0, 1), program);
        let ended = process.run();
        write!(out, "{ended:?}, {:?}", process.take_printed()).unwrap();
    });
    text
}

#[test]
fn a_program_that_ends_by_itself_says_how_and_what_it_has_printed() {
    let exited = ended(|| {
        println!("bye");
        // The standard library remembers it until the real process ends.
        std::process::exit(3);
    });
    assert_eq!(exited, r#"Err(Exited(3)), "bye\n""#);
    let panicked = ended(|| panic!("out of {}", "cheese"));
    assert!(panicked.contains("standard.rs:"), "{panicked}");
    assert!(panicked.contains(r#"message: "out of cheese""#), "{panicked}");
}

#[test]
#[allow(unsafe_code, reason = "calls C functions")]
fn calls_with_closed_descriptors_and_empty_lists_return() {
    use std::os::fd::AsRawFd as _;
    let program = || {
        let open = UdpSocket::bind("0.0.0.0:7000").unwrap();
        let closed = UdpSocket::bind("0.0.0.0:0").unwrap().as_raw_fd();
        let mut entries = [open.as_raw_fd(), closed, -1].map(|fd| libc::pollfd {
            fd,
            events: libc::POLLIN,
            revents: 0,
        });
        // SAFETY: there are three entries, and no buffers.
        unsafe {
            assert_eq!(libc::poll(entries.as_mut_ptr(), 3, -1), 1);
            assert_eq!(libc::writev(open.as_raw_fd(), std::ptr::null(), 0), 0);
            assert_eq!(libc::readv(open.as_raw_fd(), std::ptr::null(), -1), -1);
        }
        assert_eq!(entries.map(|entry| entry.revents), [0, libc::POLLNVAL, 0]);
        println!("done");
    };
    assert_eq!(ended(program), r#"Ok(()), "done\n""#);
}
