//! A stop after an error of the disk is judged by the program's behaviour, and never by its words.
#![allow(clippy::disallowed_methods, reason = "the programs run in virtual time")]

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::exit;

use stormglass_process::faults::{FAILING_SYNC, FULL_DISK};
use stormglass_process::{Executable, Programs};
use stormglass_simulator::{Faults, Settings};
use tokio::io::AsyncWriteExt as _;

use crate::ends::{cases, counted, failure};
use crate::executables::nodes;
use crate::{assert_contains, sleep, with};

const EXCUSED: &str = "caused by a disk error";

/// A supervised or an unsupervised program that appends to a file, and passes an error to `stop`.
fn appending(restarts: bool, stop: fn(io::Error)) -> Programs {
    let append = || {
        let mut file = File::create("log")?;
        for _ in 0..20 {
            file.write_all(b"record").and_then(|()| file.sync_all())?;
            sleep(400);
        }
        Ok(())
    };
    let main = move || {
        append().unwrap_or_else(stop);
        sleep(999_000);
    };
    nodes(1, Executable::from_fn(main).restart(restarts))
        .settings(with(Faults::NONE))
        .switch(FAILING_SYNC.on())
}

fn work(milliseconds: u64) {
    for _ in 0..milliseconds / 50 {
        fs::write("other", "record").unwrap();
        sleep(50);
    }
}

fn serve(milliseconds: u64) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    for _ in 0..milliseconds / 250 {
        let _client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        listener.accept().unwrap();
        sleep(250);
    }
}

#[test]
#[ignore = "slow"]
fn a_stop_soon_after_the_error_is_shown_in_any_wording_and_under_all_faults() {
    let stops: [fn(io::Error); 4] = [
        |_| {
            sleep(1000);
            drop(fs::remove_file("log"));
            sleep(1000);
            std::thread::spawn(|| panic!("giving up"));
        },
        |_| panic!("giving up"),
        |_| {
            sleep(400);
            panic!("giving up")
        },
        |_| {
            eprintln!("giving up");
            sleep(2000);
            drop(fs::write("state", "stopped"));
            exit(1)
        },
    ];
    for stop in stops {
        let programs = appending(false, stop).settings(Settings::default());
        assert_contains(&counted(&programs, 60), &[EXCUSED, "giving up"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_program_that_has_gone_on_has_no_excuse() {
    let stops: [fn(io::Error); 6] = [
        |error| {
            work(400);
            std::thread::spawn(move || panic!("{error}"));
        },
        |_| {
            serve(1000);
            exit(1)
        },
        |error| {
            sleep(1000);
            panic!("{error}")
        },
        |error| {
            work(200);
            panic!("{error}")
        },
        |error| {
            work(1000);
            eprintln!("{error}");
            exit(1)
        },
        |error| {
            sleep(11_000);
            eprintln!("{error}");
            exit(1)
        },
    ];
    for stop in stops {
        let programs = appending(false, stop);
        assert_contains(&failure(&programs, 20), &["[EIO]", "`.allow_late_disk_stops()`"]);
        assert_contains(&counted(&programs.allow_late_disk_stops(), 20), &[EXCUSED]);
    }
}

#[test]
fn a_restart_is_no_survival() {
    let programs = appending(true, |_| exit(1)).must_survive_disk_errors();
    assert_contains(&failure(&programs, 20), &["`.must_survive_disk_errors()` forbids"]);
}

/// A file of tokio reports the error of a write with the next one.
#[test]
#[ignore = "slow"]
fn the_error_of_a_background_thread_may_surface_later() {
    let main = async |_| {
        let mut file = tokio::fs::File::create("log").await.unwrap();
        loop {
            file.write_all(&[0; 4096]).await.unwrap();
            serve(1000);
        }
    };
    let programs = Programs::new("deferred", 1, main).settings(with(Faults::NONE));
    assert_contains(&counted(&programs.switch(FULL_DISK.on()), 30), &[EXCUSED]);
}

#[test]
#[ignore = "slow"]
fn an_executable_may_abort_at_once_but_never_has_a_fault_of_memory() {
    let folder = tempfile::tempdir().unwrap();
    let case = cases(&folder);
    let node = |name| nodes(1, case(name)).switch(FAILING_SYNC.on());
    let expected = ["disk error [SIGABRT of program]", "disk error [exit of", "log: Input/output"];
    assert_contains(&counted(&node("disk: worker aborts"), 20), &expected);
    assert_contains(&failure(&node("disk: aborts later"), 20), &["[SIGABRT of program]"]);
    for name in ["disk: faults", "disk: handler exits"] {
        assert_contains(&failure(&node(name).allow_late_disk_stops(), 20), &["SIGSEGV"]);
    }
}
