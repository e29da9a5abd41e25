//! The stacks of Python and JavaScript.

use std::time::Duration;

use stormglass_host::{End, Processes};
use stormglass_kernel::files::Layout;

use crate::node::{finish, nodejs, output, start, step};

fn python(code: &str) -> Processes {
    start(&Layout::system(), 0, &["/usr/bin/python3", "-uc", code]).unwrap()
}

fn node(code: &str) -> Processes {
    start(&Layout::system().visible(nodejs()), 0, &[&nodejs(), "-e", code]).unwrap()
}

/// Runs until the program has printed, and has begun its long wait.
fn run_until_printed(processes: &mut Processes) {
    let mut has_printed = false;
    loop {
        processes.run().unwrap();
        let kernel = processes.kernel();
        has_printed |= !kernel.take_printed().is_empty();
        if has_printed && kernel.deadline() > Some(kernel.now() + Duration::from_millis(500)) {
            return;
        }
        step(processes);
    }
}

fn place_of_loop(mut processes: Processes) -> String {
    run_until_printed(&mut processes);
    processes.limit_computation(Duration::from_millis(300));
    match finish(&mut processes) {
        (End::Loops { place, .. }, _) => place,
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn an_endless_loop_of_python_has_its_frames() {
    let code = "import threading, time
def spin(count):
    while count: count += len(str(count))
def serve(): print('ready'); time.sleep(1); spin(1)
";
    for call in ["serve()", "threading.Thread(target=serve).start()"] {
        let place = place_of_loop(python(&format!("{code}{call}")));
        assert!(place.starts_with("spin (<string>:3) ← serve (<string>:4) ← "), "{place}");
    }
}

#[test]
#[ignore = "slow"]
fn an_endless_loop_of_javascript_has_its_frames() {
    let place = place_of_loop(node(
        "function spin() { for (globalThis.count = 1; count; count++); }
        function serve() { spin() }
        console.log('ready'); setTimeout(() => serve(), 1000)",
    ));
    assert!(
        place.starts_with("spin ([eval]:1:") && place.contains("← serve ([eval]:2:"),
        "{place}"
    );
}

#[test]
#[ignore = "slow"]
fn waiting_threads_and_tasks_have_their_frames_and_continue() {
    let mut processes = python(
        "import asyncio, threading, time
def nap(): time.sleep(5)
async def fetch(): await asyncio.sleep(5)
async def handle(): await fetch()
async def main():
    task = asyncio.create_task(handle(), name='handler')
    await asyncio.sleep(1); print('ready'); await task; print('done')
threading.Thread(target=nap).start()
asyncio.run(main())",
    );
    run_until_printed(&mut processes);
    let stacks = processes.interpreted_stacks();
    let (_, task) =
        stacks.iter().find(|it| it.0 == "the task handler waits").expect("it is listed");
    assert_eq!(task[1..], ["fetch (<string>:3)", "handle (<string>:4)"]);
    assert!(stacks.iter().any(|it| it.1[0] == "nap (<string>:2)"), "{stacks:?}");
    assert_eq!(output(processes), "done\n");
}

#[test]
#[ignore = "slow"]
fn a_blocked_event_loop_has_its_frames_and_continues() {
    let mut processes = node(
        "function block() { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000) }
        setTimeout(() => { console.log('ready'); block(); console.log('done') }, 1000)",
    );
    run_until_printed(&mut processes);
    let stacks = processes.interpreted_stacks();
    assert!(stacks[0].1.iter().any(|it| it.starts_with("block ([eval]:1:")), "{stacks:?}");
    assert_eq!(output(processes), "done\n");
}
