//! `walk` in a pseudo-terminal. Each command is typed only after the answer to the one before has appeared.

#![cfg(target_os = "linux")]

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::Child;

use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};
use tempfile::tempdir;

use crate::logs;
use crate::process::example;

/// The user's side of a terminal in which `walk` runs.
struct Terminal {
    screen: BufReader<File>,
    walk: Child,
}

impl Terminal {
    fn open(log: &Path) -> Terminal {
        let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
        let user = openpt(flags).expect("there are pseudo-terminals");
        unlockpt(&user).expect("it is a new one");
        let program = || ioctl_tiocgptpeer(&user, flags).expect("it is unlocked");
        let mut command = example("counter");
        command.arg("walk").arg(log).stdin(program()).stdout(program()).stderr(program());
        let walk = command.spawn().expect("the example runs");
        let mut terminal = Terminal { screen: BufReader::new(user.into()), walk };
        assert!(terminal.read().contains("add a breakpoint"));
        terminal
    }

    /// Reads the screen up to the first line of the next step.
    fn read(&mut self) -> String {
        let mut text = String::new();
        let is_step = |line: &str| {
            let words = Vec::from_iter(line.split("  "));
            matches!(words[..], [number, time, _, ..] if number.parse::<u32>().is_ok() && time.ends_with('s'))
        };
        while !text.lines().any(is_step) {
            let count = self.screen.read_line(&mut text).unwrap_or(0);
            assert!(count > 0, "walk has ended after {text}");
        }
        text
    }

    /// Types a command, and checks that the answer has a text. Returns the number of the step.
    #[track_caller]
    fn enter(&mut self, command: &str, expected: &str) -> usize {
        write!(self.screen.get_mut(), "{command}\r").expect("the terminal is open");
        let answer = self.read();
        assert!(answer.contains(expected), "{expected:?} is missing in {answer}");
        let number = answer.lines().last().and_then(|line| line.split(' ').next()?.parse().ok());
        number.expect("a step begins with its number")
    }

    fn end_with(mut self, keys: &str) {
        self.screen.get_mut().write_all(keys.as_bytes()).expect("the terminal is open");
        assert!(self.walk.wait().expect("it ends").success());
    }
}

#[test]
fn a_walk_stops_at_states_and_properties_in_both_directions() {
    let folder = tempdir().expect("a folder");
    let mut terminal = Terminal::open(&logs::small(folder.path()));
    let dialogue = [
        ("", "node 1 [Fresh] starts", 2),
        // The terminal erases the wrong key.
        ("x\x7fp", "node 0 [Fresh] starts", 1),
        ("b Counting", "write b message KIND", 1),
        ("b state Count", "this run has Counting, Fresh", 1),
        ("b state counting", "breakpoints: state counting", 1),
        ("b property another", "this run has what was answered is kept", 1),
        ("b property what was answered is kept", "state counting; property what", 1),
        ("r", "stopped at state counting", 3),
        ("r", "stopped at property what was answered is kept", 5),
        ("r", "no further step has a breakpoint", 5),
        ("R", "stopped at state counting", 3),
        ("d", "is asked", 3),
        ("b", "no breakpoints", 3),
    ];
    for (command, answer, step) in dialogue {
        assert_eq!(terminal.enter(command, answer), step, "after {command:?}");
    }
    terminal.end_with("q\r");
}

#[test]
fn a_walk_stops_at_messages_and_ends_with_ctrl_d() {
    let folder = tempdir().expect("a folder");
    let mut terminal = Terminal::open(&logs::find(folder.path(), "tells-once", "1"));
    terminal.enter("b message u32", "this run has u64");
    terminal.enter("b message u64", "breakpoints: message u64");
    let first = terminal.enter("r", "receives from");
    assert!(terminal.enter("r", "receives from") > first);
    assert_eq!(terminal.enter("R", "stopped at message u64"), first);
    terminal.end_with("\x04");
}
