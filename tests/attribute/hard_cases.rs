//! Bugs that need a full buffer, or a switch of threads late in a run.

use std::io;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Condvar, Mutex};
use std::task::Poll;

use stormglass::Programs;
use stormglass::process::faults::{HOLD_AT_CALL, THREAD_ORDER};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::{assert_finds, has_bug, run};

#[stormglass::test(seeds = 0..32)]
async fn a_document_crosses_loopback() -> io::Result<()> {
    const LENGTH: usize = 100_000;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut sender = TcpStream::connect(listener.local_addr()?).await?;
    let mut receiver = listener.accept().await?.0;
    let document = vec![7; LENGTH];
    let read = async move { receiver.read_to_end(&mut Vec::new()).await };
    let received = if has_bug("reads too late") {
        sender.write_all(&document).await?;
        drop(sender);
        read.await?
    } else {
        let reader = tokio::spawn(read);
        match has_bug("one write") {
            true => _ = sender.write(&document[..LENGTH / 10]).await?,
            false => sender.write_all(&document[..LENGTH / 10]).await?,
        }
        sender.write_all(&document[LENGTH / 10..]).await?;
        drop(sender);
        reader.await??
    };
    assert_eq!(received, LENGTH);
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_short_write_and_a_full_buffer_are_found() {
    let test = "hard_cases::a_document_crosses_loopback";
    assert_finds(test, "one write", &["a write is short"]);
    assert_finds(test, "reads too late", &["programs end in time", "the socket buffers"]);
}

/// A counter at which a thread waits.
#[derive(Default)]
struct Turns {
    count: Mutex<u32>,
    changed: Condvar,
}

impl Turns {
    fn add(&self) {
        *self.count.lock().unwrap() += 1;
        self.changed.notify_all();
    }

    fn wait_for(&self, count: u32) {
        drop(self.changed.wait_while(self.count.lock().unwrap(), |it| *it < count));
    }
}

#[stormglass::test(seeds = 0..64)]
#[ignore = "slow"]
fn a_receiver_misses_no_last_message() {
    let (turns, loses_message) = (Turns::default(), has_bug("two looks"));
    let (message, is_closed) = (Mutex::new(None), Mutex::new(false));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for round in 0..10 {
                turns.add();
                turns.wait_for(2 * round + 2);
            }
            *message.lock().unwrap() = Some(7);
            *is_closed.lock().unwrap() = true;
        });
        for round in 0..10 {
            turns.wait_for(2 * round + 1);
            turns.add();
        }
        let was_closed = !loses_message && *is_closed.lock().unwrap();
        let received = *message.lock().unwrap();
        let is_over = was_closed || loses_message && *is_closed.lock().unwrap();
        assert!(received.is_some() || !is_over, "the last message is lost");
    });
}

#[test]
#[ignore = "slow"]
fn a_narrow_race_at_the_end_of_a_run_is_found_and_its_log_replays() {
    let (test, out) =
        ("hard_cases::a_receiver_misses_no_last_message", tempfile::tempdir().unwrap());
    let planted = ("PLANTED_BUG", "two looks");
    let (has_passed, output) =
        run(test, &[planted, ("STORMGLASS_OUT", out.path().to_str().unwrap())]);
    assert!(!has_passed && output.contains("the last message is lost"), "{output}");
    let (_, command) = output.split_once("STORMGLASS_LOG=").unwrap();
    let (log, _) = command.split_once(' ').unwrap();
    let (has_passed, output) = run(test, &[planted, ("STORMGLASS_LOG", log)]);
    assert!(!has_passed && output.contains("the last message is lost"), "{output}");
}

#[stormglass::test(seeds = 0..10)]
async fn a_name_is_looked_up() {
    tokio::net::lookup_host("localhost:80").await.unwrap().next().unwrap();
    if has_bug("thread") {
        std::thread::spawn(|| ()).join().unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn only_threads_of_the_program_bring_a_sweep() {
    for (work, is_swept) in [("none", false), ("thread", true)] {
        let (has_passed, output) = run("hard_cases::a_name_is_looked_up", &[("PLANTED_BUG", work)]);
        assert!(has_passed && output.contains("sweep:") == is_swept, "{work}: {output}");
    }
}

fn only_switches(programs: Programs) -> Programs {
    programs.switch(THREAD_ORDER.off()).switch(HOLD_AT_CALL.off())
}

/// The task wakes itself until the flag is set, so its worker makes no other calls than readings of the clock.
#[stormglass::test(flavor = "multi_thread", worker_threads = 2, seeds = 0..16, with = only_switches)]
#[ignore = "slow"]
async fn a_task_that_spins_soon_lets_a_preempted_thread_continue() {
    let (is_set, polls) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU32::new(0)));
    let (seen, counted) = (is_set.clone(), polls.clone());
    let spinner = tokio::spawn(std::future::poll_fn(move |context| {
        counted.fetch_add(1, SeqCst);
        context.waker().wake_by_ref();
        if seen.load(SeqCst) { Poll::Ready(()) } else { Poll::Pending }
    }));
    is_set.store(true, SeqCst);
    spinner.await.unwrap();
    // A thread makes 10,000 readings before its usual pause, and a worker has about 30 polls for each.
    assert!(polls.load(SeqCst) < 250_000, "{polls:?} polls");
}

/// A request is queued after its receiver has drained the channel, and the caller's sender keeps it alive.
#[stormglass::test(flavor = "multi_thread", worker_threads = 2, seeds = 0..64)]
#[ignore = "slow"]
async fn a_call_ends_with_its_server() {
    let (sender, receiver) = tokio::sync::mpsc::unbounded_channel();
    tokio::spawn(async move { drop(receiver) });
    let (reply, answer) = tokio::sync::oneshot::channel::<()>();
    _ = sender.send(reply);
    if !has_bug("keeps its sender") {
        drop(sender);
    }
    answer.await.unwrap_err();
}

#[test]
#[ignore = "slow"]
fn the_sweep_switches_threads_within_a_channel_of_tokio() {
    let test = "hard_cases::a_call_ends_with_its_server";
    let parts = ["end in time", "tokio::sync::mpsc::", "swept run", "STORMGLASS_SEEDS=0..64 cargo"];
    let (has_passed, output) = run(test, &[("PLANTED_BUG", "keeps its sender")]);
    assert!(!has_passed && parts.iter().all(|part| output.contains(part)), "{output}");
    assert!(!output.contains("only needs more time"), "{output}");
    let (has_passed, output) = run(test, &[]);
    assert!(has_passed && output.contains("threads were switched at "), "{output}");
}
