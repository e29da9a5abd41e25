//! Recordings of nodes.

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};

use serde::ser::Error as _;
use serde::{Deserialize, Serialize, Serializer};
use stormglass_machine::driver::ring::{Entry, Header, State, decode, digest, entries, records};
use stormglass_machine::driver::{DriverError, Ring, Running};
use stormglass_machine::{Effect, Env, Input, Machine, NodeId, Time};
use tempfile::TempDir;

use crate::cluster::{DEADLINE, bind};

/// Adds up all requests, and panics at zero.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
struct Sum(u64);

impl Machine for Sum {
    type Message = u64;
    type Request = u64;
    type Response = u64;
    type Timer = u8;
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.0 = record;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { id, request } = input {
            assert!(request > 0, "nothing is to be added");
            self.0 += request + env.rng().below(10);
            env.persist(self.0);
            env.respond(id, self.0);
        }
    }

    fn state(&self) -> &'static str {
        "Adding"
    }
}

fn start(folder: &TempDir, ring: Ring) -> Result<Running<Sum>, DriverError> {
    bind(folder, 4).start_recorded(Sum::default(), ring)
}

fn add(node: &Running<Sum>, request: u64) -> Option<u64> {
    node.handle().request(request).expect("the node runs").recv_timeout(DEADLINE).ok()
}

/// The content of all segments, the oldest first.
fn segments(folder: &Path) -> Vec<Vec<u8>> {
    let files = fs::read_dir(folder).expect("there is a recording");
    let mut paths: Vec<_> = files.map(|file| file.expect("it can be listed").path()).collect();
    paths.sort();
    paths.iter().map(|path| fs::read(path).expect("it can be read")).collect()
}

/// The entries of a segment of node 4, all of which must be whole.
fn read(segment: &[u8]) -> Vec<Entry<'_>> {
    let (header, bytes) = Header::read(segment).expect("it is a segment");
    assert_eq!(header.node, NodeId(4));
    let (entries, torn) = entries(bytes);
    assert_eq!(torn, 0);
    entries
}

fn state(entry: Entry<'_>) -> State<Sum, Vec<(u8, Time)>> {
    let Entry::State(encoding) = entry else { panic!("it begins with {entry:?}") };
    decode(encoding).expect("it has this type")
}

#[test]
fn a_recording_suffices_to_repeat_every_step() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let ring = folder.path().join("ring");
    let mut sums = Vec::new();
    for _ in 0..2 {
        let node = start(&folder, Ring::new(&ring)).expect("the node starts");
        sums.extend((1..4).map(|request| add(&node, request).expect("the node responds")));
        node.stop().expect("the node stops cleanly");
    }
    let mut repeated = Vec::new();
    for segment in segments(&ring) {
        let entries = read(&segment);
        let State { mut machine, mut rng, starts, .. } = state(entries[0]);
        assert!(starts);
        let Entry::Disk(disk) = entries[1] else { panic!("the data file is not in {entries:?}") };
        assert_eq!(records::<u64>(disk).last().copied().unwrap_or(0), machine.0);
        assert_eq!(entries.last(), Some(&Entry::Stopped));
        for pair in entries.windows(2) {
            let (Entry::Input { now, wall, encoding }, Entry::Stepped(expected)) =
                (pair[0], pair[1])
            else {
                continue;
            };
            let input = decode(encoding).expect("it has this type");
            let mut effects = Vec::new();
            machine.step(input, &mut Env::new(NodeId(4), now, wall, &mut rng, &mut effects));
            assert_eq!(digest(&effects[..]), expected);
            repeated.extend(effects.into_iter().filter_map(|effect| match effect {
                Effect::Respond { response, .. } => Some(response),
                _ => None,
            }));
        }
    }
    assert_eq!(repeated, sums);
}

#[test]
fn the_last_entry_of_a_node_that_panicked_is_the_input() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let node = start(&folder, Ring::new(folder.path().join("ring"))).expect("it starts");
    add(&node, 1).expect("the node responds");
    assert_eq!(add(&node, 0), None);
    drop(node);
    let segments = segments(&folder.path().join("ring"));
    let entries = read(&segments[0]);
    let Some(Entry::Input { encoding, .. }) = entries.last() else { panic!("{entries:?}") };
    let input: Input<Sum> = decode(encoding).expect("it has this type");
    assert!(matches!(input, Input::Request { request: 0, .. }), "{input:?}");
}

#[test]
#[ignore = "slow"]
fn every_segment_begins_with_the_state_of_the_machine() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let ring = folder.path().join("ring");
    let node = start(&folder, Ring::new(&ring).bytes(120_000)).expect("the node starts");
    let sums: Vec<_> = (1..500).map(|request| add(&node, request)).collect();
    node.stop().expect("the node stops cleanly");
    let segments = segments(&ring);
    assert!(segments.len() > 1);
    for (nth, segment) in segments.iter().enumerate() {
        let State { machine, starts, .. } = state(read(segment)[0]);
        assert_eq!(starts, nth == 0);
        assert!(starts || sums.contains(&Some(machine.0)));
    }
}

#[test]
fn a_folder_that_cannot_be_created_is_an_error() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    fs::write(folder.path().join("file"), "no folder").expect("it can be written");
    let error = start(&folder, Ring::new(folder.path().join("file/ring"))).err();
    let error = error.expect("the node does not start").to_string();
    assert!(error.starts_with("cannot create the recording"), "{error}");
}

/// Number of attempts to serialise a [`Secret`].
static ATTEMPTS: AtomicU32 = AtomicU32::new(0);

/// A machine that cannot be serialised.
struct Secret;

impl Serialize for Secret {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        ATTEMPTS.fetch_add(1, Ordering::Relaxed);
        Err(S::Error::custom("it is a secret"))
    }
}

impl Machine for Secret {
    type Message = ();
    type Request = u64;
    type Response = u64;
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { id, request } = input {
            env.respond(id, request);
        }
    }

    fn state(&self) -> &'static str {
        "Hiding"
    }
}

#[test]
fn a_node_runs_on_if_its_state_cannot_be_recorded() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let ring = Ring::new(folder.path().join("ring"));
    let node = bind(&folder, 4).start_recorded(Secret, ring).expect("the node starts");
    for request in 0..5 {
        let response = node.handle().request(request).expect("the node runs");
        assert_eq!(response.recv_timeout(DEADLINE), Ok(request));
    }
    node.stop().expect("the node stops cleanly");
    assert_eq!(ATTEMPTS.load(Ordering::Relaxed), 1, "after an error nothing is recorded");
}
