//! Child processes of the simulation.

use std::io::Write;
use std::os::unix::process::ExitStatusExt as _;
use std::sync::{Mutex, mpsc};
use std::thread;

use crate::{FORKING, forked};

#[test]
fn a_child_has_a_copy_of_the_memory_and_its_changes_are_gone() {
    let mut value = 1;
    let (ended, text) = forked(|out| {
        value += 1;
        write!(out, "{value}").unwrap();
    });
    assert!(ended.success());
    assert_eq!((text.as_str(), value), ("2", 1));
}

#[test]
fn a_child_that_aborts_ends_with_its_signal() {
    let (ended, text) = forked(|_| std::process::abort());
    assert_eq!((ended.signal(), text.as_str()), (Some(6), ""));
}

/// The output of a child that is forked while another thread holds a lock.
fn with_held_lock(child: fn(&Mutex<&str>, &mut dyn Write)) -> String {
    let (lock, mut text) = (&Mutex::new("before"), String::new());
    let ((locked, is_locked), (release, is_released)) = (mpsc::channel(), mpsc::channel());
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut held = lock.lock().unwrap();
            locked.send(()).unwrap();
            is_released.recv().unwrap();
            *held = "after";
        });
        is_locked.recv().unwrap();
        let _alone = FORKING.lock();
        let ended = stormglass_symbols::fork(&mut |out| child(lock, out), &mut |from| {
            release.send(()).unwrap();
            from.read_to_string(&mut text).unwrap();
        });
        assert!(ended.unwrap().success());
    });
    text
}

#[test]
fn a_child_that_has_inherited_a_held_lock_begins_again() {
    let text = with_held_lock(|lock, out| {
        out.write_all(b"once, ").unwrap();
        out.write_all(lock.lock().unwrap().as_bytes()).unwrap();
    });
    assert_eq!(text, "once, after");
}

#[test]
fn a_child_begins_again_if_its_own_child_needs_the_lock() {
    let text = with_held_lock(|lock, out| {
        let ended = stormglass_symbols::fork(&mut |_| drop(lock.lock()), &mut |_| {});
        write!(out, "{}", ended.unwrap()).unwrap();
    });
    assert_eq!(text, "exit status: 0");
}
