//! The faults of single calls and of their timing. Each has a planted bug that no other fault finds.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::ToSocketAddrs as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use stormglass_campaign::{Options, campaign};
use stormglass_machine::{FaultFamily, NodeId};
use stormglass_process::faults::*;
use stormglass_process::{Executable, Node, Programs};
use stormglass_replay::{RawLog, Verdict, replay};
use stormglass_simulator::{Faults, Settings, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::Instant;

use crate::bugs::{Finished, cancelled_read, ms, pair, repeat, short_header};
use crate::executables::compile;
use crate::{assert_contains, each_seed, search, test_name, with};

fn settings(faults: Faults) -> Settings {
    Settings { storm: ms(2_000), calm: ms(8_000), ..with(faults) }
}

async fn drain(stream: io::Result<TcpStream>) -> io::Result<()> {
    tokio::io::copy(&mut stream?, &mut tokio::io::sink()).await.map(drop)
}

/// The story of the first failure with only this family, shrunk to one deviation.
#[track_caller]
pub(crate) fn story<const N: usize>(family: FaultFamily<N>, programs: Programs) -> String {
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test_name().replace(':', "-"));
    let options = Options { out, fail_fast: true, ..Options::new(0..200) };
    let programs = programs.settings(settings(Faults::NONE)).switch(family.on());
    let report = campaign(&programs, &options);
    let [found] = &report.failures[..] else { panic!("{report}") };
    let log = RawLog::open(found.log.as_ref().unwrap()).unwrap().read(&programs).unwrap();
    assert_eq!(
        (log.deviations.len(), replay(&programs, &log).verdict),
        (1, Verdict::Exact),
        "{report}"
    );
    Vec::from_iter(found.story.iter().map(|line| line.trim())).join(" ")
}

/// Checks a program with and without its bug. The story must have these words.
#[track_caller]
fn assert_only<const N: usize, F: Future<Output = ()> + 'static>(
    family: FaultFamily<N>,
    words: &str,
    main: fn(Node, bool) -> F,
) {
    // An assertion right after an error of the disk would otherwise count as a deliberate stop.
    let program = |has_bug| {
        Programs::new("calls", 2, move |node| main(node, has_bug)).must_survive_disk_errors()
    };
    assert_contains(&story(family, program(true)), &[words]);

    let others = program(true).settings(settings(Faults::ALL)).switch(family.off());
    assert_eq!(search(&others, 20), []);

    let repaired = program(false).settings(settings(Faults::NONE)).switch(family.on());
    let repaired = repaired.finally("it ends its rounds", |world| {
        ensure(world.machine(NodeId(0)).published::<Finished>().is_some(), || "it is stuck")
    });
    assert_eq!(search(&repaired, 40), []);
}

#[test]
#[ignore = "slow"]
fn a_short_write_cuts_a_message_off() {
    assert_only(SHORT_WRITE, "port 80: a write is short by up to 1 %", |node, has_bug| {
        let client = async move |mut stream: TcpStream| {
            assert_eq!(stream.write(&[0; 2_000]).await?, 2_000, "Linux takes so few bytes");
            match has_bug {
                true => stream.write(&[0; 1_000]).await.map(drop),
                false => stream.write_all(&[0; 1_000]).await,
            }
        };
        pair(node, client, async |stream| {
            let length = stream?.read_to_end(&mut Vec::new()).await?;
            assert!([0, 2_000, 3_000].contains(&length), "a message is cut off");
            Ok(())
        })
    });
}

#[test]
#[ignore = "slow"]
fn small_buffers_fill_up() {
    assert_only(SMALL_BUFFERS, "connect to 80: the socket buffers have 1/4", |node, has_bug| {
        let client = async move |mut stream: TcpStream| {
            if !has_bug {
                return stream.write_all(&vec![0; 100_000]).await;
            }
            let written = stream.into_std()?.write_all(&vec![0; 100_000]);
            assert!(!written.is_err_and(|error| error.kind() == ErrorKind::WouldBlock));
            Ok(())
        };
        pair(node, client, drain)
    });
}

#[test]
#[ignore = "slow"]
fn a_short_read_divides_a_header() {
    assert_only(SHORT_READ, "to 80: arrives in 1-byte parts", short_header);
}

#[test]
#[ignore = "slow"]
fn a_slow_segment_lets_select_cancel_read_exact() {
    assert_only(SLOW_SEGMENT, "to 80: the last 1 % arrive", cancelled_read);
}

#[test]
#[ignore = "slow"]
fn a_late_program_finds_a_connection_and_its_end_at_once() {
    assert_only(LATE_WAKE, "accept from 80: the program wakes", |node, has_bug| {
        let client = async move |stream: TcpStream| {
            let first = stream.into_std()?.peek(&mut [0]);
            assert!(!has_bug || !matches!(first, Ok(0)), "closed before the first read");
            Ok(())
        };
        pair(node, client, async |_| Ok(()))
    });
}

#[test]
#[ignore = "slow"]
fn a_read_with_a_timeout_is_interrupted_without_a_handler() {
    assert_only(INTERRUPTED_WAIT, "recvfrom: the wait fails with EINTR", |node, has_bug| {
        let client = async move |stream: TcpStream| {
            let mut stream = stream.into_std()?;
            stream.set_nonblocking(false)?;
            // Without a timeout, Linux restarts the call.
            stream.set_read_timeout(has_bug.then_some(ms(500)))?;
            let read = stream.read(&mut [0]);
            assert!(!read.is_err_and(|error| error.kind() == ErrorKind::Interrupted));
            Ok(())
        };
        pair(node, client, async |_| Ok(()))
    });
}

#[test]
#[ignore = "slow"]
fn a_lease_ends_during_a_slow_lookup() {
    assert_only(SLOW_LOOKUP, "a name lookup takes 50 ms", |_, has_bug| {
        let peer = if has_bug { "node-1:80" } else { "10.0.0.2:80" };
        repeat(async move |_| {
            "node-1:80".to_socket_addrs()?;
            let checked = Instant::now();
            peer.to_socket_addrs()?;
            assert!(checked.elapsed() < ms(50), "the lease is over");
            Ok(())
        })
    });
}

#[test]
#[ignore = "slow"]
fn a_lookup_fails() {
    assert_only(FAILING_LOOKUP, "a name lookup fails", |_, has_bug| {
        repeat(async move |_| {
            "localhost:80".to_socket_addrs().unwrap();
            let found = "node-1:80".to_socket_addrs();
            assert!(!has_bug || found.is_ok(), "the peer is given up");
            Ok(())
        })
    });
}

#[test]
#[ignore = "slow"]
fn an_error_of_accept_ends_a_server() {
    for (family, words) in [
        (NO_DESCRIPTOR, "port 80: accept fails with EMFILE"),
        (ABORTED_ACCEPT, "port 80: accept fails with ECONNABORTED"),
    ] {
        assert_only(family, words, |node, has_bug| {
            let client = async |mut stream: TcpStream| stream.read_u8().await.map(drop);
            pair(node, client, move |stream| async move {
                assert!(!has_bug || stream.is_ok(), "the server ends");
                stream?.write_u8(0).await
            })
        });
    }
}

#[test]
#[ignore = "slow"]
fn an_ignored_error_of_a_file_loses_a_number() {
    for (family, words) in [
        (FAILING_READ, "/log-#: a read fails with EIO"),
        (FAILING_WRITE, "/log-#: a write fails with EIO"),
    ] {
        assert_only(family, words, |_, has_bug| {
            let check = move |result: io::Result<()>| if has_bug { Ok(()) } else { result };
            repeat(async move |number| {
                fs::write("log-17", [0])?;
                let (file, mut read) =
                    (File::options().read(true).write(true).open("log-17")?, [0]);
                check(file.write_all_at(&[number], 0))?;
                check(file.read_exact_at(&mut read, 0))?;
                assert!(read == [number], "the number is lost");
                Ok(())
            })
        });
    }
}

#[test]
#[ignore = "slow"]
fn an_ignored_error_of_a_truncation_is_found() {
    assert_only(FAILING_TRUNCATION, "/log: a truncation fails with EIO", |_, has_bug| {
        repeat(async move |number| {
            fs::write("log", [number])?;
            let result = File::options().write(true).open("log")?.set_len(0);
            if !has_bug {
                result?;
            }
            assert!(fs::metadata("log")?.len() == 0, "the old record is still there");
            Ok(())
        })
    });
}

#[test]
#[ignore = "slow"]
fn a_program_may_stop_for_a_failed_read() {
    let program = || {
        let main = |_| repeat(async |_| fs::write("a", "a").map(|()| drop(fs::read("a").unwrap())));
        Programs::new("stops", 1, main).settings(settings(Faults::NONE)).switch(FAILING_READ.on())
    };
    assert_eq!(search(&program(), 20), []);
    assert_ne!(search(&program().must_survive_disk_errors(), 20), []);
}

/// Exits with a status for each kind of error.
const CALLER: &str = r#"
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <sys/epoll.h>
#include <unistd.h>
int main(void) {
    int set = epoll_create(1), file = open("data", O_RDWR | O_CREAT, 0600);
    struct addrinfo *found;
    struct epoll_event event;
    for (;;) {
        if (getaddrinfo("node-0", 0, 0, &found) == EAI_AGAIN) return 11;
        if (epoll_wait(set, &event, 1, 200) < 0 && errno == EINTR) return 12;
        if (read(file, &event, 1) < 0 && errno == EIO) return 13;
    }
}"#;

#[test]
#[ignore = "slow"]
fn an_executable_meets_the_errors_of_calls() {
    let folder = tempfile::tempdir().unwrap();
    let caller = Executable::new(compile(folder.path(), CALLER, &[]));
    for (family, status) in [(FAILING_LOOKUP, 11), (INTERRUPTED_WAIT, 12), (FAILING_READ, 13)] {
        let caller = caller.clone();
        let programs = Programs::executables("caller", 1, move |_| caller.clone())
            .settings(Settings { calm: ms(100), ..settings(Faults::NONE) })
            .switch(family.on())
            .must_survive_disk_errors();
        let mut failures = each_seed(&programs, 200, |world, seed| world.search(seed).failure);
        let failure = failures.find_map(|failure| failure).expect("the fault occurs");
        assert_contains(&failure.violation.detail, &[&format!("status {status}")]);
    }
}
