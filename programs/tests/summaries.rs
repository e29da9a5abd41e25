//! The order of calls on files and of packets in a summary.

use std::fs::File;
use std::io::Write as _;
use std::net::{TcpListener, TcpStream, UdpSocket};

use stormglass_machine::{FaultFamily, NodeId};
use stormglass_process::faults::{EARLY_LENGTH, FAILING_SYNC, LATE_NAME, LATE_WRITE};
use stormglass_process::{Programs, publish};
use stormglass_simulator::{Deviation, Faults, SiteFires, ensure};

use crate::debugging::told;
use crate::{sleep, with};

/// Runs a function on node 0 with the first fault of a family. One line must have these parts in their order.
#[track_caller]
fn assert_order(main: fn(), family: FaultFamily, parts: &[&str]) {
    let programs = Programs::new("order", 2, move |node| async move {
        let _listener = TcpListener::bind("0.0.0.0:80").unwrap();
        sleep(if node.id() == 0 { 10 } else { 1000 });
        main();
        publish(true);
    });
    let programs = programs.settings(with(Faults::NONE)).switch(family.on());
    let programs = programs
        .always_published("none ends", |all| ensure(all.all::<bool>().count() == 0, || "one has"));
    let fault = SiteFires { node: NodeId(0), site: family.name().to_owned(), nth: 0 };
    let text = told(&programs, vec![Deviation::Site(fault)]);
    let has_all = |line| parts.iter().try_fold(line, |rest: &str, it| Some(rest.split_once(it)?.1));
    assert!(text.lines().find_map(has_all).is_some(), "{}:\n{text}", family.name());
}

fn send(text: &str) {
    UdpSocket::bind("0.0.0.0:0").unwrap().send_to(text.as_bytes(), "10.0.0.2:7000").unwrap();
}

#[test]
fn a_summary_keeps_the_order_of_calls() {
    let main = || {
        let mut file = File::create("log").unwrap();
        file.write_all(&[0; 100]).unwrap();
        send("one");
        file.write_all(&[0; 200]).unwrap();
        let _ = file.sync_all();
        send("two");
        std::fs::remove_file("log").unwrap();
    };
    let parts = ["creates", "writes 100", "one", "writes 200", "syncs /log", "two", "removes"];
    for family in [FAILING_SYNC, LATE_WRITE, LATE_NAME, EARLY_LENGTH] {
        assert_order(main, family, &parts);
    }
}

#[test]
fn the_answer_to_a_failed_sync_joins_no_earlier_segment() {
    let main = || {
        let (file, stream) = (File::create("log").unwrap(), TcpStream::connect("10.0.0.2:80"));
        let mut stream = stream.unwrap();
        stream.write_all(b"begun").unwrap();
        file.sync_all().unwrap_err();
        stream.write_all(b"sorry").unwrap();
    };
    assert_order(main, FAILING_SYNC, &["begun", "fails with EIO", "sorry"]);
}
