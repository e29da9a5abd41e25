//! Child processes of the simulation.

use std::os::unix::process::ExitStatusExt as _;

use crate::forked;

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
