//! Printed lines and gdb, for a state machine in a test.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::process::Stdio;

use stormglass_campaign::check;
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Plain, ensure};

use crate::support::{Subject, is_subject};

#[derive(Default)]
struct Counter {
    seen: BTreeSet<u64>,
    twice: bool,
}

impl Machine for Counter {
    type Message = u64;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Counting"
    }

    #[inline(never)]
    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        match input {
            Input::Start if env.node() == NodeId(0) => println!("MARK start"),
            Input::Request { request, .. } if env.node() == NodeId(0) => {
                env.send(NodeId(1), request)
            }
            Input::Message { message, .. } => {
                eprintln!("\x1b[32mMARK\x1b[0m message <{}>", self.seen.len());
                self.twice |= !self.seen.insert(message);
            }
            _ => {}
        }
    }
}

fn check_counters() {
    let counters = Plain::new("printing", 2, |_| Counter::default())
        .ask_numbered(3, |number, _| number)
        .always("each number comes once", |world, node| {
            ensure(!world.machine(node).twice, || "one came twice".to_owned())
        });
    check(&counters, 0..60);
}

#[test]
#[ignore = "slow"]
fn the_lines_of_the_failing_run_appear_once_with_node_and_time() {
    if is_subject() {
        return check_counters();
    }
    let subject =
        Subject::new("debugging::the_lines_of_the_failing_run_appear_once_with_node_and_time");
    let first = subject.fails(&[]);
    let log = subject.log();
    for text in [first, subject.fails(&[]), subject.fails(&[("STORMGLASS_LOG", &log)])] {
        let marked = Vec::from_iter(text.lines().filter(|line| line.contains("MARK")));
        let ends =
            ["1  node 0  MARK start", "node 1  MARK message <0>", "node 1  MARK message <1>"];
        assert_eq!(marked.len(), ends.len(), "{text}");
        assert!(marked.iter().zip(ends).all(|(line, end)| line.ends_with(end)), "{text}");
        assert!(marked[0].trim_start().starts_with('0'), "{text}");
    }
    let page = std::fs::read_to_string(log.replace(".json", ".html")).unwrap();
    assert!(page.contains("[log: MARK message &lt;1&gt;]"));
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn gdb_stops_at_a_step_of_a_machine() {
    if is_subject() {
        return check_counters();
    }
    let subject = Subject::new("debugging::gdb_stops_at_a_step_of_a_machine");
    assert!(subject.fails(&[]).contains("In gdb:\n    STORMGLASS_DEBUG="));
    let log = ("STORMGLASS_DEBUG", &*subject.log());
    let session = |step| {
        let mut command = subject.command(&[log, ("STORMGLASS_STEP", step)]);
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut gdb = command.spawn().unwrap();
        gdb.stdin.take().unwrap().write_all(b"echo STOPPED\\n\ncontinue\n").unwrap();
        let output = gdb.wait_with_output().unwrap();
        [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    };
    let [out, errors] = session("");
    assert!(errors.contains("node 1 receives from 0") && out.contains("#0 "), "{out}{errors}");
    assert!(out.find("MARK start").unwrap() < out.find("STOPPED").unwrap(), "{out}");
    let [out, errors] = session("1");
    assert!(errors.contains("gdb stops in step 1 at "), "{errors}");
    assert!(out.find("STOPPED").unwrap() < out.find("MARK start").unwrap(), "{out}");
    let innermost = out.lines().find(|line| line.starts_with("#0 ")).unwrap();
    assert!(
        innermost.contains(if cfg!(debug_assertions) { "step" } else { "at_event_of_run" }),
        "{out}"
    );

    let refused = |more| subject.fails(&[log, more]);
    assert!(refused(("PATH", "/nowhere")).contains("gdb is not in PATH; install it"));
    assert!(refused(("STORMGLASS_STEP", "999")).contains("has no step 999; name one from 1 to "));
    assert!(refused(("STORMGLASS_STEP", "x")).contains("is no step; write a number"));
}
