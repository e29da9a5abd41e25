//! Tests of `#[stormglass::test]`. Most bodies have a planted bug, which a second test turns on in another process.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![expect(clippy::disallowed_methods, reason = "nodes have the virtual clock")]

mod existing_tests;
mod guide;
mod hard_cases;

use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use stormglass::process::Host;
use stormglass::{Executable, Settings, host, inject_faults};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::time::{sleep, timeout};

const SECOND: Duration = Duration::from_secs(1);

fn has_bug(name: &str) -> bool {
    std::env::var("PLANTED_BUG").is_ok_and(|planted| planted == name)
}

/// Runs a test with these variables. Returns true if it passes, and its output.
fn run(test: &str, variables: &[(&str, &str)]) -> (bool, String) {
    let out = tempfile::tempdir().unwrap();
    let mut command = std::process::Command::new(std::env::current_exe().unwrap());
    command.args([test, "--exact", "--include-ignored", "--nocapture"]);
    command.env("STORMGLASS_OUT", out.path()).env("STORMGLASS_SHRINK_FOR", "10min");
    let output = command.envs(variables.iter().copied()).output().unwrap();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(text.contains("running 1 test"), "{text}");
    (output.status.success(), text)
}

#[track_caller]
fn assert_finds(test: &str, bug: &str, parts: &[&str]) {
    let (has_passed, output) = run(test, &[("PLANTED_BUG", bug)]);
    assert!(!has_passed && parts.iter().all(|part| output.contains(part)), "{output}");
}

#[stormglass::test(seeds = 0..4)]
async fn a_body_has_all_the_time_that_it_needs() -> Result<(), String> {
    let began = Instant::now();
    sleep(Duration::from_hours(24 * 30)).await;
    assert!(!has_bug("late panic"), "after {} days", began.elapsed().as_secs() / 86_400);
    if has_bug("hang") {
        let (_sender, receiver) = tokio::sync::oneshot::channel::<()>();
        receiver.await.unwrap();
    }
    if has_bug("error") { Err("no luck".to_owned()) } else { Ok(()) }
}

#[test]
#[ignore = "slow"]
fn a_late_panic_a_hang_and_an_error_fail() {
    let test = "a_body_has_all_the_time_that_it_needs";
    assert_finds(test, "late panic", &["after 30 days", "main.rs"]);
    assert_finds(test, "hang", &["programs end in time", "the main task waits for a channel"]);
    assert_finds(test, "error", &["Error: \"no luck\""]);
}

#[stormglass::test(seeds = 0..64)]
async fn a_task_sees_the_write_of_one_that_it_has_awaited() {
    let value = Arc::new(AtomicU64::new(0));
    let shared = value.clone();
    let writer = tokio::spawn(async move { shared.store(7, SeqCst) });
    let reader = tokio::spawn(async move {
        if has_bug("task order") {
            tokio::task::yield_now().await
        } else {
            writer.await.unwrap()
        }
        assert_eq!(value.load(SeqCst), 7, "read before the write");
    });
    reader.await.unwrap();
}

#[test]
#[ignore = "slow"]
fn a_task_that_assumes_an_order_fails() {
    let test = "a_task_sees_the_write_of_one_that_it_has_awaited";
    assert_finds(test, "task order", &["read before the write", "task 1: a 2-turn delay"]);
}

#[stormglass::test(start_paused = true, seeds = 0..4)]
async fn the_clock_of_tokio_can_be_paused() {
    let began = Instant::now();
    sleep(Duration::from_hours(1)).await;
    assert!(began.elapsed() < SECOND);
}

#[stormglass::test(flavor = "multi_thread", worker_threads = 2, seeds = 0..4)]
async fn a_runtime_can_have_workers() {
    assert_eq!(tokio::runtime::Handle::current().metrics().num_workers(), 2);
    tokio::task::block_in_place(|| ());
}

#[stormglass::test(seeds = 0..4)]
#[should_panic(expected = "on purpose")]
fn a_panic_can_be_expected() {
    assert!(!has_bug("other panic"), "by mistake");
    if has_bug("panic of a host") {
        host("other", async || assert!(!has_bug("panic of a host"), "a host, on purpose"));
    }
    assert!(has_bug("no panic"), "this is on purpose");
}

#[test]
#[ignore = "slow"]
fn only_the_expected_panic_passes() {
    assert_finds("a_panic_can_be_expected", "no panic", &["has not panicked"]);
    assert_finds("a_panic_can_be_expected", "other panic", &["by mistake"]);
    assert_finds("a_panic_can_be_expected", "panic of a host", &["]: a host, on purpose"]);
}

#[stormglass::test(seeds = 0..4)]
async fn a_panic_that_the_body_handles_is_part_of_the_test() {
    assert!(tokio::spawn(async { panic!("handled") }).await.unwrap_err().is_panic());
    assert!(!has_bug("later failure"), "the real failure");
}

#[test]
#[ignore = "slow"]
fn a_handled_panic_hides_no_later_failure() {
    let test = "a_panic_that_the_body_handles_is_part_of_the_test";
    assert_finds(test, "later failure", &["]: the real failure"]);
}

#[stormglass::test(seeds = 0..256)]
#[ignore = "slow"]
fn threads_add_up() {
    let sum = Mutex::new(0);
    let add = || match has_bug("lost update") {
        true => {
            let old = *sum.lock().unwrap();
            *sum.lock().unwrap() = old + 1;
        }
        false => *sum.lock().unwrap() += 1,
    };
    std::thread::scope(|scope| {
        (0..2).for_each(|_| _ = scope.spawn(|| (0..20).for_each(|_| add())))
    });
    assert_eq!(sum.into_inner().unwrap(), 40);
}

#[test]
#[ignore = "slow"]
fn a_lost_update_of_threads_is_found() {
    assert_finds("threads_add_up", "lost update", &["right: 40", "gives way"]);
}

#[stormglass::test(seeds = 0..32)]
async fn a_number_crosses_loopback() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut sender = TcpStream::connect(listener.local_addr()?).await?;
    let (mut receiver, mut bytes) = (listener.accept().await?.0, [0; 8]);
    sender.write_u64(7).await?;
    match has_bug("one read") {
        true => receiver.read(&mut bytes).await?,
        false => receiver.read_exact(&mut bytes).await?,
    };
    assert_eq!(u64::from_be_bytes(bytes), 7);
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_single_read_on_loopback_is_found_and_its_log_replays() {
    let (test, out) = ("a_number_crosses_loopback", tempfile::tempdir().unwrap());
    let planted = ("PLANTED_BUG", "one read");
    let (has_passed, output) =
        run(test, &[planted, ("STORMGLASS_OUT", out.path().to_str().unwrap())]);
    let readme = std::fs::read_to_string("README.md").unwrap();
    let shown = readme.lines().find(|it| it.contains("arrives in two parts")).unwrap();
    assert!(!has_passed && output.contains(shown), "{output}");
    let files = std::fs::read_dir(&out).unwrap().map(|entry| entry.unwrap().path());
    let log =
        files.into_iter().find(|file| file.extension().is_some_and(|it| it == "json")).unwrap();
    let replay = ("STORMGLASS_LOG", log.to_str().unwrap());
    let (has_passed, output) = run(test, &[planted, replay]);
    assert!(!has_passed && output.contains("right: 7"), "{output}");
    assert!(run(test, &[replay]).0);
}

/// Counts its connections in a file, and tells each the count.
async fn count() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        let count = std::fs::read("/count").unwrap_or_default().len() + 1;
        let file = std::fs::File::create("/next")?;
        file.set_len(count as u64)?;
        if !has_bug("no sync") {
            file.sync_all()?;
        }
        std::fs::rename("/next", "/count")?;
        if !has_bug("no sync") {
            std::fs::File::open("/")?.sync_all()?;
        }
        _ = stream.write_u64(count as u64).await;
    }
}

async fn ask(host: &str) -> io::Result<u64> {
    timeout(SECOND, async { TcpStream::connect((host, 80)).await?.read_u64().await }).await?
}

#[stormglass::test(seeds = 0..8)]
async fn a_host_crashes_and_restarts_with_its_files() -> io::Result<()> {
    let server = host("server", count);
    assert_eq!(ask("server").await?, 1);
    server.crash();
    sleep(60 * SECOND).await;
    assert_eq!(ask("server").await.unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
    server.restart();
    assert_eq!(ask("server").await?, 2);
    server.restart();
    assert_eq!(ask("server").await?, 3);
    server.lose_power();
    assert_eq!(ask("server").await.unwrap_err().kind(), io::ErrorKind::TimedOut);
    server.restart();
    assert!(ask("server").await? >= 4, "a count is lost");
    Ok(())
}

#[test]
#[ignore = "slow"]
fn only_a_power_failure_loses_unsynced_writes() {
    let test = "a_host_crashes_and_restarts_with_its_files";
    assert_finds(test, "no sync", &["a count is lost", "power failure"]);
}

#[stormglass::test(seeds = 0..8)]
async fn a_partition_delays_tcp_until_it_heals() -> io::Result<()> {
    let echo = host("echo", async || -> io::Result<()> {
        let (mut stream, _) = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
        let (mut reader, mut writer) = stream.split();
        tokio::io::copy(&mut reader, &mut writer).await.map(drop)
    });
    let mut stream = TcpStream::connect("echo:80").await?;
    echo.isolate();
    for number in 0..5 {
        stream.write_u8(number).await?;
        assert!(timeout(5 * SECOND, stream.read_u8()).await.is_err());
    }
    echo.heal();
    for number in 0..5 {
        assert_eq!(stream.read_u8().await?, number);
    }
    Ok(())
}

#[stormglass::test(seeds = 0..8)]
async fn a_partition_loses_exactly_the_datagrams_of_its_time_and_direction() -> io::Result<()> {
    let sum = Arc::new(AtomicU64::new(0));
    let seen = sum.clone();
    let sink = host("sink", move || {
        let seen = seen.clone();
        async move {
            let (socket, mut byte) = (UdpSocket::bind("0.0.0.0:9").await.unwrap(), [0]);
            while socket.recv(&mut byte).await.is_ok() {
                seen.fetch_add(byte[0].into(), SeqCst);
            }
        }
    });
    let socket = UdpSocket::bind("0.0.0.0:0").await?;
    socket.connect((sink.ip(), 9)).await?;
    socket.send(&[1]).await?;
    sink.partition(&Host::of_test());
    socket.send(&[2]).await?;
    sink.heal();
    sink.partition_one_way(&Host::of_test());
    socket.send(&[4]).await?;
    Host::of_test().partition_one_way(&sink);
    socket.send(&[8]).await?;
    sleep(SECOND).await;
    assert_eq!(sum.load(SeqCst), 1 + 4);
    Ok(())
}

#[stormglass::test(seeds = 0..2)]
async fn hosts_can_start_one_by_one() -> io::Result<()> {
    for name in (0..20).map(|nth| format!("node-{nth}")) {
        host(&name, count);
        assert_eq!(ask(&name).await?, 1);
    }
    host(if has_bug("equal names") { "node-3" } else { "last" }, async || {
        assert!(!has_bug("panic of a host"), "the host has failed");
    });
    sleep(SECOND).await;
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_panic_of_a_host_and_a_taken_name_fail() {
    assert_finds("hosts_can_start_one_by_one", "panic of a host", &["the host has failed"]);
    assert_finds("hosts_can_start_one_by_one", "equal names", &["two hosts are called \"node-3\""]);
}

#[stormglass::test(seeds = 0..64)]
#[ignore = "slow"]
async fn counts_grow_under_the_faults_of_a_seed() {
    host("server", count);
    sleep(3 * SECOND).await;
    let mut latest = ask("server").await.expect("no fault comes before the call");
    let mut compare = |count| {
        assert!(count > latest, "the count goes back from {latest} to {count}");
        latest = count;
    };
    let faults = inject_faults(5 * SECOND);
    while !faults.is_over() {
        if let Ok(count) = ask("server").await {
            compare(count);
        }
        sleep(SECOND / 5).await;
    }
    sleep(SECOND).await;
    compare(ask("server").await.expect("no fault comes after its time"));
}

#[test]
#[ignore = "slow"]
fn a_seed_finds_a_missing_sync() {
    assert_finds("counts_grow_under_the_faults_of_a_seed", "no sync", &["power failure"]);
}

#[stormglass::test(seeds = 0..4)]
#[ignore = "slow"]
async fn an_executable_can_be_a_host() -> io::Result<()> {
    let redis = Executable::new("redis-server").args(["--protected-mode", "no"]).ready_at(6379);
    let db = host("db", redis);
    for _ in 0..2 {
        db.ready().await;
        let mut stream = TcpStream::connect("db:6379").await?;
        stream.write_all(b"INCR n\r\n").await?;
        assert_eq!(stream.read_u32().await?.to_be_bytes(), *b":1\r\n");
        db.restart();
    }
    Ok(())
}

/// Its seeds share their warm-up. `check` compares their runs with runs from the start.
#[stormglass::test(seeds = 0..8)]
#[ignore = "slow"]
async fn an_executable_meets_the_faults_of_a_seed() -> io::Result<()> {
    let redis = Executable::new("redis-server").args(["--protected-mode", "no"]).ready_at(6379);
    let db = host("db", redis);
    let ping = async || {
        let mut stream = TcpStream::connect("db:6379").await?;
        stream.write_all(b"PING\r\n").await?;
        stream.read_u8().await
    };
    sleep(3 * SECOND).await;
    let faults = inject_faults(2 * SECOND);
    while !faults.is_over() {
        let answer = timeout(SECOND / 2, ping()).await;
        assert!(!has_bug("no retry") || matches!(answer, Ok(Ok(_))), "a ping has failed");
        sleep(SECOND / 10).await;
    }
    db.ready().await;
    assert_eq!(ping().await?, b'+');
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_failure_with_an_executable_is_shrunk() {
    let test = "an_executable_meets_the_faults_of_a_seed";
    assert_finds(test, "no retry", &["]: a ping has failed", "without it: passes"]);
}

#[stormglass::test(seeds = 0..2)]
fn a_blocking_function_can_be_a_host() -> io::Result<()> {
    static NAME: OnceLock<String> = OnceLock::new();
    let name = NAME.get_or_init(|| " you".to_owned());
    let main = move || {
        let listener = std::net::TcpListener::bind("0.0.0.0:80")?;
        let greeting = std::env::args().nth(1).unwrap_or_default() + name;
        listener.incoming().try_for_each(|it| io::Write::write_all(&mut it?, greeting.as_bytes()))
    };
    host("greeter", Executable::from_fn(main).arg("hello"));
    assert_eq!(io::read_to_string(std::net::TcpStream::connect("greeter:80")?)?, "hello you");
    Ok(())
}

#[stormglass::test(seeds = 0..2, with = |it| it.start_date(std::time::UNIX_EPOCH + 1_000 * SECOND))]
fn the_scenario_can_be_changed() {
    assert_eq!(std::time::UNIX_EPOCH.elapsed().unwrap().as_secs(), 1_000);
}

#[stormglass::test(seeds = 0..16, with = |it| it.settings(Settings { latency: SECOND / 10, ..Settings::default() }))]
async fn other_settings_bring_no_other_faults() -> io::Result<()> {
    host("server", count);
    for expected in 1..20 {
        let began = Instant::now();
        assert_eq!(ask("server").await?, expected);
        assert!(began.elapsed() >= SECOND / 5);
    }
    Ok(())
}

#[test]
#[should_panic(expected = "only within the body of a test")]
fn a_host_needs_the_attribute() {
    host("server", count);
}
