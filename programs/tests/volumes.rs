//! Functions that share a volume. The tests of manifests cover executables.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::net::{UnixListener, UnixStream};

use stormglass_campaign::check;
use stormglass_process::{Executable, Volume};
use stormglass_simulator::Faults;

use crate::bugs::ms;
use crate::executables::nodes;
use crate::{sleep, with};

fn ping() -> io::Result<()> {
    let mut stream = UnixStream::connect("/shared/socket")?;
    stream.set_read_timeout(Some(ms(5)))?;
    loop {
        stream.write_all(b"!")?;
        stream.read_exact(&mut [0])?;
        sleep(100);
    }
}

/// The node with the lock answers the other one, which takes over after a crash.
fn lead_or_follow() {
    let lock = File::create("/shared/lock").unwrap();
    while lock.try_lock().is_err() {
        let error = ping().unwrap_err().kind();
        assert!(![io::ErrorKind::WouldBlock, io::ErrorKind::ConnectionRefused].contains(&error));
    }
    assert!(UnixStream::connect("/shared/socket").is_err());
    fs::remove_file("/shared/socket").ok();
    for mut stream in UnixListener::bind("/shared/socket").unwrap().incoming().flatten() {
        while stream.read_exact(&mut [0]).and_then(|()| stream.write_all(b"!")).is_ok() {}
    }
}

#[test]
#[ignore = "slow"]
fn a_socket_ignores_partitions_and_ends_with_its_node() {
    let program = Executable::from_fn(lead_or_follow).volume("/shared", Volume::named("shared"));
    let faults =
        Faults { crash: true, lose_unflushed: true, cut: true, delay: true, ..Faults::NONE };
    check(&nodes(2, program).settings(with(faults)), 0..20);
}
