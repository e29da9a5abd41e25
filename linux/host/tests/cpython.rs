//! CPython's own tests of the operating system, as a node.

use std::process::Command;

use crate::node::{output, shell};

/// The tests that fail. `docs/internals/system-calls.md` has the reasons.
const EXCEPTIONS: [&str; 3] = ["test_fcntl_64_bit", "test_can_interrupt_tight_loops", "*UDPLITE*"];

fn assert_pass(modules: &str) {
    let found = Command::new("/usr/bin/python3").args(["-c", "import test.test_pty"]).status();
    assert!(
        found.is_ok_and(|it| it.success()),
        "install the package libpython3.N-testsuite for /usr/bin/python3"
    );
    let ignored = EXCEPTIONS.map(|name| format!(" --ignore '{name}'")).concat();
    let modules = String::from_iter(modules.split(' ').map(|name| format!(" test_{name}")));
    // Some tests try each possible descriptor.
    output(shell(&format!(
        "ulimit -n 2048; /usr/bin/python3 -m test --verbose3{ignored}{modules}"
    )));
}

#[test]
#[ignore = "needs the tests of Python"]
fn the_tests_of_cpython_pass() {
    assert_pass(
        "epoll fcntl fileio fork1 glob grp mmap openpty os pathlib poll popen posix pty pwd resource select shutil \
         socket stat tempfile thread threading_local threadsignals time wait3 wait4",
    );
}

#[test]
#[ignore = "slow"]
fn the_long_tests_of_cpython_pass() {
    assert_pass("asyncio queue selectors signal subprocess threading");
}
