//! Recordings are untrusted input: each damage is an error that names the file, or only shortens the
//! recording.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_campaign::{Incident, Recordings};
use stormglass_incident::reader;
use stormglass_machine::driver::{Driver, Ring};
use stormglass_machine::{Env, Input, Machine, NodeId};
use stormglass_simulator::{Plain, ensure};

/// Adds a number to each request. Another build adds another one.
static ADDED: AtomicU64 = AtomicU64::new(1);

#[derive(Default, Serialize, Deserialize)]
struct Sum(u64);

impl Machine for Sum {
    type Message = u64;
    type Request = u64;
    type Response = u64;
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.0 = record;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { id, request } = input {
            assert!(request != 13, "13 brings bad luck");
            self.0 += request + ADDED.load(Ordering::Relaxed) * u64::from(request == 7);
            env.persist(self.0);
            env.respond(id, self.0);
        }
    }

    fn state(&self) -> &'static str {
        "Adding"
    }
}

fn sums() -> Plain<Sum> {
    Plain::new("sums", 1, |_| Sum(0)).ask(3, |rng| 14 + rng.below(15)).always(
        "sums are below 100",
        |world, node| {
            let sum = world.machine(node).0;
            ensure(sum < 100, || format!("{sum}"))
        },
    )
}

/// Records a node with these requests.
fn record(folder: &Path, requests: &[u64]) -> PathBuf {
    let (address, ring) = ("127.0.0.1:0".parse().expect("it is an address"), folder.join("ring"));
    let driver = Driver::bind(NodeId(0), address, folder.join("data")).expect("a port is free");
    let node = driver.start_recorded(Sum(0), Ring::new(&ring)).expect("the node starts");
    for request in requests {
        let response = node.handle().request(*request).expect("the node runs");
        // The machine may panic.
        let _ = response.recv_timeout(Duration::from_secs(60));
    }
    drop(node);
    ring
}

fn open(folder: &Path) -> Result<Box<dyn Incident>, String> {
    reader(|_| sums()).open(None, &[folder.to_owned()])
}

/// The file of a recording with a single one.
fn file(ring: &Path) -> PathBuf {
    let mut files = fs::read_dir(ring).expect("there is a recording");
    let file = files.next().expect("it has a file").expect("it can be listed").path();
    assert!(files.next().is_none());
    file
}

#[test]
#[ignore = "slow"]
fn a_damaged_recording_is_shorter_or_an_error() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let ring = record(folder.path(), &[1, 2, 3]);
    let file = file(&ring);
    let whole = fs::read(&file).expect("it can be read");
    let steps = |bytes: &[u8]| {
        fs::write(&file, bytes).expect("it can be written");
        match open(&ring) {
            Ok(incident) => Some(incident.replay().steps),
            Err(error) => {
                let named = error.contains(&file.display().to_string());
                assert!(named || error.contains("is empty"), "{error}");
                None
            }
        }
    };
    assert_eq!(steps(&whole), Some(4));
    let mut longest = 0;
    for length in 0..whole.len() {
        let read = steps(&whole[..length]).unwrap_or(0);
        assert!(read >= longest && read <= 4, "{read} steps of {length} bytes");
        longest = read;
    }
    for place in 0..whole.len() {
        let mut damaged = whole.clone();
        damaged[place] ^= 1 << (place % 8);
        assert!(steps(&damaged).unwrap_or(0) <= 4);
    }
}

#[test]
fn another_build_is_told_at_which_step_it_differs() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let ring = record(folder.path(), &[1, 2, 7, 3]);
    let replay = open(&ring).expect("it is whole").replay().clone();
    assert!(replay.diverges.is_none() && replay.steps == 5, "{replay:?}");
    ADDED.store(2, Ordering::Relaxed);
    let replay = open(&ring).expect("it is whole").replay().clone();
    ADDED.store(1, Ordering::Relaxed);
    let other = replay.diverges.expect("it adds another number");
    assert_eq!((other.node, other.step), (0, 4));
    assert!(other.input.ends_with(": 7") && other.effects[0] == "Write 12", "{other:?}");
}

#[test]
fn a_panic_and_a_violation_are_repeated() {
    for (requests, expected) in [([1, 13], "nothing panics"), ([50, 60], "sums are below 100")] {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        let incident = open(&record(folder.path(), &requests)).expect("it is whole");
        let signature = incident.replay().signature.clone().expect("a property is violated");
        assert!(signature.starts_with(expected), "{signature}");
        let log = folder.path().join("log.json");
        let budget = stormglass_shrinker::Budget::new(1_000);
        let (_, size) = incident.find_log(budget, &log).expect("it can be written");
        let size = size.expect("the simulated node fails as well");
        assert_eq!(size.after.deviations, if requests[1] == 13 { 1 } else { 2 });
        assert!(log.exists());
    }
}

#[test]
fn the_nodes_run_on_from_the_end_of_the_recording() {
    let violated = |recorded: u64| {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        let incident = open(&record(folder.path(), &[recorded])).expect("it is whole");
        assert_eq!(incident.replay().signature, None);
        (0..50).filter(|seed| incident.run_on(*seed).is_some()).count()
    };
    // Three requests of a seed add at most 84.
    assert_eq!(violated(1), 0);
    assert!(violated(80) > 25);
}

#[test]
fn missing_and_foreign_files_are_errors_with_advice() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let error = |path: &Path| open(path).err().expect("it cannot be read");
    let text = error(folder.path());
    assert!(text.contains("there is no recording"), "{text}");
    let text = error(&folder.path().join("nowhere"));
    assert!(text.contains("name the folder of a recording"), "{text}");
    let ring = record(folder.path(), &[1]);
    record(folder.path(), &[2]);
    record(folder.path(), &[3]);
    fs::remove_file(ring.join("node-0-000002.ring")).expect("it is there");
    let text = error(&ring);
    assert!(text.contains("is missing between"), "{text}");
    fs::write(ring.join("node-0-000002.ring"), "no recording").expect("it can be written");
    let text = error(&ring);
    assert!(text.contains("no valid header of a recording"), "{text}");
}
