//! Programs that make system calls without the C library.

use std::cell::RefCell;
use std::rc::Rc;

use rustix::fs::{CWD, Mode, OFlags};
use stormglass_machine::Time;
use stormglass_symbols::{Ended, simulates_direct_calls};

use crate::start;

fn run(program: impl FnOnce() + 'static) -> Result<(), Ended> {
    let mut process = start(program);
    process.kernel().begin_step(Time::ZERO, Time::ZERO);
    process.run()
}

#[test]
fn they_get_to_the_simulated_system() {
    assert!(simulates_direct_calls());
    let seen = Rc::new(RefCell::new(None));
    let inside = seen.clone();
    run(move || {
        let flags = OFlags::CREATE | OFlags::RDWR;
        let file = rustix::fs::openat(CWD, "file", flags, Mode::RWXU).unwrap();
        rustix::io::write(&file, b"text").unwrap();
        let missing = rustix::fs::stat("/missing").map(|stat| stat.st_size);
        let length = rustix::fs::stat("/file").unwrap().st_size;
        inside.replace(Some((std::fs::read_to_string("/file").unwrap(), missing, length)));
    })
    .unwrap();
    let seen = seen.take().unwrap();
    assert_eq!(seen, ("text".to_owned(), Err(rustix::io::Errno::NOENT), 4));
}

#[inline(never)]
#[allow(unsafe_code, reason = "makes a system call")]
fn execute_nothing() {
    // SAFETY: the call gets no addresses, and fails on a real system.
    let result = unsafe { libc::syscall(libc::SYS_execve, 0, 0, 0) };
    // A tail call would leave no frame of this function.
    std::hint::black_box(result);
}

#[test]
fn one_that_is_not_simulated_ends_the_program_with_its_name_and_its_caller() {
    let ended = run(execute_nothing);
    let Err(Ended::Escaped { call, caller }) = ended else { panic!("{ended:?}") };
    assert_eq!(call, "execve");
    // Without debug information it is the name of the function.
    assert!(caller.contains("tests/direct.rs") || caller.contains("execute_nothing"), "{caller}");
}
