//! Child processes of the simulation.

use stormglass_symbols::fork;

#[test]
fn a_child_has_a_copy_of_the_memory_and_its_changes_are_gone() {
    let mut value = 1;
    let mut read = String::new();
    let ended = fork(
        &mut |out| {
            value += 1;
            write!(out, "{value}").unwrap();
        },
        &mut |from| {
            from.read_to_string(&mut read).unwrap();
        },
    );
    assert!(ended.unwrap().success());
    assert_eq!((read.as_str(), value), ("2", 1));
}

#[test]
fn a_child_that_aborts_ends_with_its_signal() {
    use std::os::unix::process::ExitStatusExt as _;
    let ended = fork(&mut |_| std::process::abort(), &mut |from| {
        assert_eq!(from.read(&mut [0]).unwrap(), 0);
    });
    assert_eq!(ended.unwrap().signal(), Some(6));
}
