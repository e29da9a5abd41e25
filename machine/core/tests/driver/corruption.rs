//! Two nodes with a network that flips bits.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;

use stormglass_machine::NodeId;

use crate::cluster::{self, DEADLINE, bind};
use crate::echo::{Echo, Request};

const HELLO_BYTES: usize = 24;
/// A greeting behind three numbers of four bytes.
const FRAME_BYTES: usize = 12 + 11;

/// Collects the warnings.
struct Log(Mutex<Vec<String>>);

static LOG: Log = Log(Mutex::new(Vec::new()));

impl log::Log for Log {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        self.0.lock().expect("nothing panics here").push(record.args().to_string());
    }

    fn flush(&self) {}
}

/// Forwards `length` bytes, and flips a bit of the one at `corrupted`.
fn forward(mut from: &TcpStream, mut to: &TcpStream, length: usize, corrupted: Option<usize>) {
    let mut bytes = vec![0; length];
    from.read_exact(&mut bytes).expect("the bytes arrive");
    if let Some(byte) = corrupted {
        bytes[byte] ^= 0x10;
    }
    to.write_all(&bytes).expect("the other side reads");
}

#[test]
#[ignore = "slow"]
fn a_corrupted_byte_closes_its_connection_and_the_sender_reconnects() {
    log::set_logger(&LOG).expect("there is no other logger");
    log::set_max_level(log::LevelFilter::Warn);
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let network = TcpListener::bind("127.0.0.1:0").expect("loopback has a free port");
    let (sender, receiver) = (bind(&folder, 0), bind(&folder, 1));
    let from = sender.address().expect("it has an address");
    let to = receiver.address().expect("it has an address");
    let between = network.local_addr().expect("it has an address");
    let receiver = receiver.peers([(NodeId(0), from)]).start(Echo::default());
    let receiver = receiver.expect("the node starts");
    let sender = sender.peers([(NodeId(1), between)]).start(Echo::default());
    let sender = sender.expect("the node starts");
    sender.handle().request(Request::Greet(2)).expect("the node runs");

    let connect = |corrupted: Option<usize>| {
        let (sending, _) = network.accept().expect("the sender connects");
        sending.set_read_timeout(Some(DEADLINE)).expect("a timeout can be set");
        let receiving = cluster::connect(to);
        forward(&sending, &receiving, HELLO_BYTES, corrupted.filter(|byte| *byte < HELLO_BYTES));
        forward(&receiving, &sending, HELLO_BYTES, None);
        let in_frame = corrupted.map(|byte| byte.checked_sub(HELLO_BYTES));
        if in_frame != Some(None) {
            forward(&sending, &receiving, FRAME_BYTES, in_frame.flatten());
        }
        (sending, receiving)
    };
    // Alternates between hello and frame, since the sender waits longer after each failed hello in
    // a row.
    let alternating = (0..HELLO_BYTES).flat_map(|byte| [byte, HELLO_BYTES + byte]);
    for byte in alternating.filter(|byte| *byte < HELLO_BYTES + FRAME_BYTES) {
        let (_sending, mut receiving) = connect(Some(byte));
        let rest = receiving.read(&mut [0]).expect("the connection is closed in order");
        assert_eq!(rest, 0, "byte {byte}");
    }
    let traffic = receiver.handle().traffic();
    assert_eq!((traffic.refused, traffic.received), ((HELLO_BYTES + FRAME_BYTES) as u64, 0));

    let _connection = connect(None);
    let arrived = receiver.handle().wait_until(DEADLINE, |echo| echo.received == [1]);
    assert_eq!(arrived, Ok(true));
    let log = LOG.0.lock().expect("nothing panics here");
    let reason = "node 1 closes the connection from node 0: a message has a wrong checksum";
    assert_eq!(log.iter().filter(|line| *line == reason).count(), FRAME_BYTES, "{log:?}");
}
