//! The order of async tasks, their waits in summaries, and wake-ups between nodes.

#[path = "../src/tasks/idle.rs"]
mod idle;

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_machine::NodeId;
use stormglass_process::faults::TASK_ORDER;
use stormglass_process::{Executable, Node, Programs};
use stormglass_simulator::{Deviation, Faults, SiteFires, World, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot};
use tokio::task::{spawn, spawn_blocking, spawn_local, yield_now};
use tokio::time::{Instant, sleep};

use crate::debugging::told;
use crate::ends::{counted, failure};
use crate::{any_fails, assert_contains, each_seed, search, with};

const SECOND: Duration = Duration::from_secs(1);

/// One node whose only fault is the order of its tasks.
fn ordered<F: Future<Output = ()> + 'static>(main: fn(Node) -> F) -> Programs {
    Programs::new("order", 1, main).settings(with(Faults::NONE)).switch(TASK_ORDER.on())
}

async fn write(flag: Arc<AtomicBool>) {
    flag.store(true, Relaxed);
}

/// Assumes that the writer needs no longer than a yield.
async fn read(flag: Arc<AtomicBool>) {
    yield_now().await;
    assert!(flag.load(Relaxed), "read before the write");
}

async fn race_of_tasks(_: Node) {
    let flag = Arc::default();
    spawn(write(Arc::clone(&flag)));
    spawn(read(flag));
}

#[test]
fn a_race_of_tasks_is_found_shrunk_and_told() {
    let out = tempfile::tempdir().unwrap();
    let options = Options { out: out.path().into(), ..Options::new(0..40) };
    // The shrinker must remove the crashes before the delay.
    let programs = ordered(race_of_tasks).settings(with(Faults::ALL));
    let report = campaign(&programs, &options).to_string();
    assert_contains(&report, &["read before the write", "task 1: a 2-turn delay"]);
    assert!(!report.contains("task 2: ") && !report.contains("crashes"), "{report}");
    assert!(!any_fails(&ordered(race_of_tasks).switch(TASK_ORDER.off()), 40));
}

#[test]
fn local_tasks_the_main_task_and_other_runtimes_have_other_orders() {
    let local = ordered(|_| async {
        let flag = Arc::default();
        spawn_local(write(Arc::clone(&flag)));
        spawn_local(read(flag));
    });
    let overtaking_main = ordered(|_| async {
        let flag = Arc::default();
        spawn(write(Arc::clone(&flag)));
        read(flag).await;
    });
    let overtaken_main = ordered(|_| async {
        let (flag, (sender, receiver)) = (Arc::<AtomicBool>::default(), oneshot::channel());
        let shared = flag.clone();
        spawn(async move {
            sender.send(()).unwrap();
            yield_now().await;
            read(shared).await;
        });
        receiver.await.unwrap();
        write(flag).await;
    });
    let own_runtime = |_| {
        Executable::from_fn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            let flag = Arc::default();
            runtime.spawn(write(Arc::clone(&flag)));
            runtime.block_on(read(flag));
        })
    };
    let own_runtime = Programs::executables("order", 1, own_runtime).must_end("node");
    let own_runtime = own_runtime.settings(with(Faults::NONE)).switch(TASK_ORDER.on());
    for programs in [local, overtaking_main, overtaken_main, own_runtime] {
        assert_contains(&failure(&programs, 60), &["read before the write"]);
        assert!(!any_fails(&programs.switch(TASK_ORDER.off()), 3));
    }
}

/// Two tasks use a channel between their read and their write. It has room, so no order of tasks loses an update.
async fn split_update(_: Node) {
    let (number, (events, _receiver)) = (Arc::new(AtomicU32::new(0)), mpsc::channel(4));
    let add = async |number: Arc<AtomicU32>, events: mpsc::Sender<&str>| {
        events.send("begins").await.unwrap();
        let read = number.load(Relaxed);
        events.send("has read").await.unwrap();
        number.store(read + 1, Relaxed);
    };
    for task in [(); 2].map(|()| spawn(add(number.clone(), events.clone()))) {
        task.await.unwrap();
    }
    assert_eq!(number.load(Relaxed), 2, "an update is lost");
}

/// A future takes any second poll as the sign that its flag is set.
async fn credulous(_: Node) {
    let (flag, (sender, mut receiver)) = (Arc::<AtomicBool>::default(), oneshot::channel::<()>());
    let (shared, mut has_waited) = (flag.clone(), false);
    let waiter = spawn(std::future::poll_fn(move |context| {
        if std::mem::replace(&mut has_waited, true) {
            assert!(shared.load(Relaxed), "woken without the flag");
            return std::task::Poll::Ready(());
        }
        std::pin::Pin::new(&mut receiver).poll(context).map(drop)
    }));
    sleep(SECOND).await;
    write(flag).await;
    drop(sender);
    waiter.await.unwrap();
}

fn assert_found_and_told(programs: impl Fn() -> Programs, site: &str, parts: [&str; 2]) {
    assert_contains(&failure(&programs(), 200), &parts[..1]);
    assert!(!any_fails(&programs().switch(TASK_ORDER.off()), 3));
    let fault = Deviation::Site(SiteFires { node: NodeId(0), site: site.to_owned(), nth: 0 });
    assert_contains(&told(&programs(), vec![fault]), &parts);
}

#[test]
fn a_low_budget_switches_tasks_at_a_channel_that_has_room() {
    let site = "task 1: a poll has a budget of only {1} operations";
    let parts = ["an update is lost", "its 2nd operation or an earlier one returns Pending"];
    assert_found_and_told(|| ordered(split_update), site, parts);
}

#[test]
fn a_task_is_polled_without_a_wake_up() {
    let site = "task 1: a poll is repeated without a wake-up";
    let parts = ["woken without the flag", "polled again without a wake-up"];
    assert_found_and_told(|| ordered(credulous), site, parts);
}

/// Each of its tasks passes ten numbers to the main task. One is aborted, and one blocks.
async fn correct(_: Node) {
    let (began, (sender, mut receiver)) = (Instant::now(), mpsc::channel(1));
    for task in 0..4 {
        let sender = sender.clone();
        let send = async move {
            for _ in 0..10 {
                sender.send(1).await.unwrap();
            }
        };
        drop(if task < 2 { spawn(send) } else { spawn_local(send) });
    }
    drop(sender);
    let mut sum = 0;
    while let Some(number) = receiver.recv().await {
        sum += number;
    }
    let endless = spawn(async {
        loop {
            yield_now().await;
        }
    });
    yield_now().await;
    endless.abort();
    assert!(endless.await.unwrap_err().is_cancelled());
    assert_eq!(spawn_blocking(move || sum).await.unwrap(), 40);
    assert!(began.elapsed() < Duration::from_millis(100), "{:?}", began.elapsed());
}

#[test]
fn correct_tasks_end_at_once_in_each_order() {
    let programs = ordered(correct).must_end("node");
    assert_eq!(search(&programs, 40), []);
    assert_eq!(search(&programs.worker_threads(2), 20), []);
}

#[test]
fn the_faults_of_each_start_are_replayed() {
    let chatter = async |_| {
        loop {
            let tasks = [0, 1, 2].map(|task| spawn(async move { println!("{task}") }));
            for task in tasks {
                task.await.unwrap();
            }
            sleep(SECOND).await;
        }
    };
    let programs = Programs::new("chatter", 2, chatter).switch(TASK_ORDER.on());
    let programs = programs.finally_published("none passes", |_| ensure(false, || "it fails"));
    let runs = each_seed(&programs, 30, |world, seed| {
        let recorded = world.record(seed);
        (recorded.outcome, recorded.deviations)
    });
    let mut seen = [false; 3];
    for (seed, (outcome, deviations)) in (0..).zip(runs) {
        let listed = format!("{deviations:?}");
        for (seen, fault) in seen.iter_mut().zip(["-turn delay", "a budget", "a wake-up"]) {
            *seen |= listed.contains("Crash") && listed.contains(fault);
        }
        let replay = || World::new(&programs).replay(seed, &deviations, u64::MAX).outcome;
        assert_eq!(crate::forked(seed, replay), outcome, "seed {seed}");
    }
    assert_eq!(seen, [true; 3]);
}

#[test]
fn a_story_numbers_the_delayed_task() {
    let site = "task 1: a {5}-turn delay lets other tasks run first".to_owned();
    let delay = Deviation::Site(SiteFires { node: NodeId(0), site, nth: 0 });
    let text = told(&ordered(race_of_tasks), vec![delay]);
    assert_contains(&text, &["task 1 ", "begins only after up to 5 turns of other tasks"]);
}

#[test]
fn one_order_is_a_gap_unless_the_test_chooses_it() {
    let gap = "only one order of the tasks of node";
    let several = || Programs::new("several", 1, async |_| spawn(async {}).await.unwrap());
    assert_contains(&counted(&several(), 1), &[gap, "TASK_ORDER.on()"]);
    let alone = Programs::new("alone", 1, async |_| ());
    for programs in [several().switch(TASK_ORDER.on()), several().switch(TASK_ORDER.off()), alone] {
        assert!(!counted(&programs, 1).contains("tasks of node"));
    }
}

/// This function and the future of the lock keep their frames in an optimised build.
#[inline(never)]
fn poll_lock<T>(
    lock: std::pin::Pin<&mut dyn Future<Output = T>>,
    context: &mut std::task::Context<'_>,
) {
    std::hint::black_box(std::hint::black_box(lock).poll(context).is_ready());
}

#[test]
fn the_summary_of_a_hang_has_the_wait_of_each_task() {
    let main = async |_| {
        let lock = Arc::new(tokio::sync::Mutex::new(()));
        let _held = lock.lock().await;
        for lock in [(); 3].map(|()| lock.clone()) {
            spawn(async move {
                let mut locking = std::pin::pin!(lock.lock());
                std::future::poll_fn(|context| {
                    poll_lock(locking.as_mut(), context);
                    std::task::Poll::<()>::Pending
                })
                .await;
            });
        }
        spawn_local(sleep(Duration::from_hours(1)));
        spawn(async {}).await.unwrap();
        let (_sender, receiver) = oneshot::channel::<()>();
        receiver.await.unwrap();
    };
    let programs = Programs::new("hang", 1, main).settings(with(Faults::NONE)).must_end("node");
    let text = told(&programs, Vec::new());
    let parts = [
        "the main task waits for a channel",
        "3 tasks wait for a lock: programs::tasks::poll_lock",
        "task 1 waits for a timer",
    ];
    assert_contains(&text, &parts);
    assert!(!text.contains("block_on") && !text.contains("task 5"), "{text}");
}

#[test]
fn a_missing_wake_up_is_named() {
    let main = async |_| {
        let mut is_first = true;
        std::future::poll_fn(|_| match std::mem::take(&mut is_first) {
            true => std::task::Poll::Pending,
            false => std::task::Poll::Ready(()),
        })
        .await;
    };
    let programs = Programs::new("lost", 1, main).settings(with(Faults::NONE)).must_end("node");
    assert_contains(&told(&programs, Vec::new()), &["the main task ends when polled again"]);
}

/// Both sides write a megabyte. With `reads_meanwhile`, they read the other's at the same time, and otherwise afterwards.
fn exchange(reads_meanwhile: bool) -> Programs {
    let main = move |node: Node| async move {
        let mut stream = if node.index() == 0 {
            TcpListener::bind("0.0.0.0:80").await.unwrap().accept().await.unwrap().0
        } else {
            sleep(SECOND).await;
            TcpStream::connect("node-0:80").await.unwrap()
        };
        let ((mut reader, mut writer), mut read) = (stream.split(), vec![0; 1 << 20]);
        let (write, read) = (writer.write_all(&[1; 1 << 20]), reader.read_exact(&mut read));
        let (written, read) =
            if reads_meanwhile { tokio::join!(write, read) } else { (write.await, read.await) };
        written.and(read).unwrap();
        sleep(SECOND).await;
    };
    Programs::new("exchange", 2, main).settings(with(Faults::NONE)).must_end("node")
}

#[test]
fn the_summary_names_full_send_buffers() {
    let text = told(&exchange(false), Vec::new());
    let parts = [
        "both send buffers of the connection from node 1 to node 0 (port 80) are full",
        "node 0: the main task waits for room in the full send buffer of a socket",
        "node 1: the main task waits for room in the full send buffer of a socket",
    ];
    assert_contains(&text, &parts);
    let summary = text.split("ends as").next().unwrap();
    assert!(!summary.contains("probe of"), "{text}");
    assert_eq!(search(&exchange(true), 1), []);
}

#[test]
fn a_channel_between_nodes_is_not_simulated() {
    for is_spawned in [false, true] {
        let slot = Arc::new(Mutex::new(None));
        let main = move |node: Node| {
            let slot = slot.clone();
            async move {
                if node.index() == 0 {
                    let (sender, receiver) = oneshot::channel();
                    *slot.lock().unwrap() = Some(sender);
                    if is_spawned { drop(spawn(receiver)) } else { receiver.await.unwrap() }
                } else {
                    sleep(SECOND).await;
                    slot.lock().unwrap().take().unwrap().send(()).unwrap();
                }
            }
        };
        let programs = Programs::new("shared", 2, main).settings(with(Faults::NONE));
        let parts = ["a wake-up of another node's task is not simulated", "through sockets"];
        assert_contains(&failure(&programs, 1), &parts);
    }
}

#[test]
fn a_worker_that_waits_through_parking_lot_is_idle() {
    let worker = [
        "parking_lot_core::parking_lot::park",
        "lock_api::condvar::Condvar<C>::wait",
        "wait at lock_api-0.4.14/src/condvar.rs:1",
        "tokio::runtime::scheduler::multi_thread::park::Parker::park",
    ];
    let mut stack = Vec::from(worker.map(String::from));
    assert!(idle::is_idle(&stack));
    stack.insert(3, "shop::pay".to_owned());
    assert!(!idle::is_idle(&stack));
}
