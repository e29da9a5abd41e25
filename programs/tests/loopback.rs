//! The faults of connections within a node.
#![allow(clippy::disallowed_methods, reason = "the programs run in virtual time")]

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::path::Path;
use std::thread;
use std::time::Instant;

use stormglass_campaign::{Options, campaign};
use stormglass_machine::{FaultFamily, FaultSwitch, NodeId};
use stormglass_process::faults::*;
use stormglass_process::{Programs, publish};
use stormglass_simulator::{Faults, Settings, ensure};

use crate::bugs::{Finished, ms};
use crate::calls::story;
use crate::{assert_contains, search, test_name, with};

const FAMILIES: [FaultSwitch; 5] =
    [SPLIT_SEGMENT.on(), SHORT_READ.on(), SLOW_SEGMENT.on(), SMALL_BUFFERS.on(), SHORT_WRITE.on()];

/// One node that repeats a round, and must finish.
fn rounds(round: fn()) -> Programs {
    let main = move |_| async move {
        (0..8).for_each(|_| round());
        publish(Finished);
        std::future::pending::<()>().await
    };
    Programs::new("loopback", 1, main)
        .settings(Settings { storm: ms(2_000), calm: ms(1_000), ..with(Faults::NONE) })
        .finally("it ends its rounds", |world| {
            ensure(world.machine(NodeId(0)).published::<Finished>().is_some(), || "it is stuck")
        })
}

fn with_all_families(round: fn()) -> Programs {
    FAMILIES.into_iter().fold(rounds(round), Programs::switch)
}

fn connected() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    (client, listener.accept().unwrap().0)
}

fn message(length: usize) -> Vec<u8> {
    Vec::from_iter((0..length).map(|position| (position % 251) as u8))
}

/// Checks that one fault of the family fails a wrong round, and only with the option.
#[track_caller]
fn assert_found<const N: usize>(family: FaultFamily<N>, words: &str, round: fn()) {
    assert_contains(&story(family, rounds(round).loopback(true)), &[words]);
    assert_eq!(search(&rounds(round).switch(family.on()), 10), []);
    let switched_off = rounds(round).loopback(true).switch(family.on()).switch(family.off());
    assert_eq!(search(&switched_off, 10), []);
}

#[test]
fn a_single_read_misses_the_end_of_a_large_message() {
    let round = || {
        let (mut client, mut server) = connected();
        client.write_all(&message(20_000)).unwrap();
        assert_eq!(server.read(&mut [0; 20_000]).unwrap(), 20_000);
    };
    assert_found(SPLIT_SEGMENT, "data on loopback: arrives in two parts", round);
    assert_found(SHORT_READ, "data on loopback: arrives in 4096-byte parts", round);
    assert_found(SLOW_SEGMENT, "data on loopback: the last 1 % arrive 1 ms later", round);
}

#[test]
fn a_large_write_that_does_not_block_is_cut_short() {
    fn write<const LENGTH: usize>() {
        let (mut client, _server) = connected();
        client.set_nonblocking(true).unwrap();
        assert_eq!(client.write(&message(LENGTH)).unwrap(), LENGTH);
    }
    assert_found(SHORT_WRITE, "data on loopback: a write is short by up to 1 %", write::<20_000>);
    assert_found(SMALL_BUFFERS, "data on loopback: the socket buffers have 1/4", write::<70_000>);
}

#[test]
fn a_small_write_takes_a_few_milliseconds() {
    assert_found(SLOW_SEGMENT, "a small write on loopback: the last 100 % arrive 1 ms", || {
        let ((mut client, _server), start) = (connected(), Instant::now());
        (0..4).for_each(|_| client.write_all(b"ping").unwrap());
        assert!(start.elapsed() < ms(1));
    });
}

#[test]
fn a_reader_runs_within_a_large_write_to_a_unix_socket() {
    let round = || {
        let (mut writer, mut reader) = UnixStream::pair().unwrap();
        let reading = thread::spawn(move || (reader.read(&mut vec![0; 50_000]).unwrap(), reader));
        writer.write_all(&message(50_000)).unwrap();
        assert_eq!(reading.join().unwrap().0, 50_000);
    };
    assert_found(SPLIT_SEGMENT, "data on a Unix socket: arrives in two parts", round);
    assert_found(SLOW_SEGMENT, "data on a Unix socket: the last 1 % arrive 1 ms later", round);
}

#[test]
fn small_writes_and_datagrams_have_arrived_whole_when_their_calls_return() {
    let round = || {
        let (mut client, mut server) = connected();
        let mut bytes = vec![0; 100_000];
        [&client, &server].iter().for_each(|side| side.set_nonblocking(true).unwrap());
        for length in [1, 4_096, 4_096, 100] {
            let start = Instant::now();
            assert_eq!(client.write(&message(length)).unwrap(), length);
            assert_eq!(server.read(&mut bytes).unwrap(), length);
            assert!(start.elapsed() < ms(6));
        }
        let (mut writer, mut reader) = UnixStream::pair().unwrap();
        let reading = thread::spawn(move || reader.read(&mut vec![0; 50_000]).unwrap());
        writer.write_all(&message(32_768)).unwrap();
        assert_eq!(reading.join().unwrap(), 32_768);
        let (sender, receiver) = UnixDatagram::pair().unwrap();
        sender.send(&message(60_000)).unwrap();
        assert_eq!(receiver.recv(&mut bytes).unwrap(), 60_000);
    };
    assert_eq!(search(&with_all_families(round).loopback(true), 40), []);
}

#[test]
fn data_keeps_its_order_and_precedes_the_end_and_the_reset() {
    let round = || {
        let sent = message(65_536);
        for is_reset in [false, true] {
            let (mut client, mut server) = connected();
            sent.chunks(21_000).for_each(|part| client.write_all(part).unwrap());
            if is_reset {
                // A close with unread data resets the connection.
                server.write_all(b"unread").unwrap();
                drop(client);
            } else {
                client.shutdown(Shutdown::Write).unwrap();
            }
            let mut received = Vec::new();
            let error = server.read_to_end(&mut received).err().map(|error| error.kind());
            assert_eq!(error, is_reset.then_some(ErrorKind::ConnectionReset));
            assert!(received == sent);
        }
        let (mut writer, mut reader) = UnixStream::pair().unwrap();
        let writing = thread::spawn(move || writer.write_all(&message(300_000)).unwrap());
        let mut received = Vec::new();
        reader.read_to_end(&mut received).unwrap();
        assert!(writing.join().is_ok() && received == message(300_000));
    };
    assert_eq!(search(&with_all_families(round).loopback(true), 40), []);
}

#[test]
fn the_gap_names_the_option_and_ends_with_it() {
    let remedies = |is_on| {
        let only_server_writes = || {
            let (_client, mut server) = connected();
            server.write_all(b"hello").unwrap();
        };
        let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test_name().replace(':', "-"));
        let programs = with_all_families(only_server_writes).loopback(is_on);
        let report = campaign(&programs, &Options { out, ..Options::new(0..2) });
        let gaps = report.scope().gaps.into_iter();
        gaps.filter(|gap| gap.text.contains("TCP connections within"))
            .map(|gap| format!("{gap:?}"))
            .collect::<String>()
    };
    assert_contains(&remedies(false), &["faults.loopback = true"]);
    assert_eq!(remedies(true), "");
}
