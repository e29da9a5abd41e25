//! Habits of tests that were written for tokio's attribute. None of them may cause a false alarm.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Instant;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::task::yield_now;

use super::{SECOND, assert_finds, has_bug};

#[stormglass::test(seeds = 0..64)]
async fn a_yield_of_the_body_lets_all_ready_tasks_run() {
    let count = Arc::new(AtomicU64::new(0));
    for round in 1..=3 {
        for count in [count.clone(), count.clone()] {
            tokio::spawn(async move {
                tokio::spawn(async move {
                    // A low budget makes the task yield at one of these locks.
                    let lock = tokio::sync::Mutex::new(());
                    for _ in 0..3 {
                        drop(lock.lock().await);
                    }
                    count.fetch_add(1, SeqCst)
                });
            });
        }
        match has_bug("awaits another task") {
            true => tokio::spawn(async {}).await.unwrap(),
            false => yield_now().await,
        }
        assert_eq!(count.load(SeqCst), 2 * round, "a task has not run");
    }
}

#[test]
#[ignore = "slow"]
fn a_body_that_does_not_yield_overtakes_tasks() {
    let test = "existing_tests::a_yield_of_the_body_lets_all_ready_tasks_run";
    assert_finds(test, "awaits another task", &["a task has not run", "it takes  task "]);
}

#[stormglass::test(seeds = 0..64)]
async fn a_socket_wakes_the_body_after_all_ready_tasks() {
    let (mut near, mut far) = tokio::net::UnixStream::pair().unwrap();
    let count = Arc::new(AtomicU64::new(0));
    let shared = count.clone();
    tokio::spawn(async move {
        far.write_u8(1).await.unwrap();
        tokio::spawn(async move { shared.store(1, SeqCst) });
    });
    near.read_u8().await.unwrap();
    assert_eq!(count.load(SeqCst), 1);
}

#[stormglass::test(seeds = 0..2)]
fn a_short_duration_has_a_microsecond_and_a_poll_of_the_clock_lets_threads_run() {
    assert!(Instant::now().elapsed().as_micros() > 0);
    let (began, sleeper) =
        (Instant::now(), std::thread::spawn(|| std::thread::sleep(SECOND / 100)));
    while !sleeper.is_finished() {
        assert!(began.elapsed() < SECOND);
    }
}

#[stormglass::test(seeds = 0..64)]
async fn a_body_reads_a_file() {
    let file = tempfile::NamedTempFile::new().unwrap();
    if has_bug("missing feature") {
        rustix::fs::getxattr(file.path(), "user.a", &mut [0; 1]).unwrap();
    }
    if has_bug("two failures") {
        let has_run = Arc::new(AtomicU64::new(0));
        let shared = has_run.clone();
        tokio::spawn(async move { shared.store(1, SeqCst) });
        tokio::spawn(async {}).await.unwrap();
        assert_eq!(has_run.load(SeqCst), 1, "the rare one");
        panic!("the usual one");
    }
}

#[test]
#[ignore = "slow"]
fn a_message_names_missing_features_and_explains_the_most_frequent_failure() {
    let test = "existing_tests::a_body_reads_a_file";
    assert_finds(test, "missing feature", &["nodes lack (extended attributes: EOPNOTSUPP)"]);
    let parts = ["]: the usual one", "it takes  no fault", "Another failure, in "];
    assert_finds(test, "two failures", &parts);
}
