//! Starts with intact, torn, damaged and foreign data files.

use std::fs;
use std::path::Path;

use stormglass_machine::NodeId;
use stormglass_machine::driver::{Driver, DriverError, MAX_ENCODED_BYTES};

use crate::cluster::{Cluster, DEADLINE, ask};
use crate::echo::{Echo, Request};

/// The files were written by the first release.
#[test]
fn files_of_version_1_can_still_be_opened() {
    let records: (&[u8], &[u64]) = (include_bytes!("version-1/records.data"), &[3, 1, 2, 70_000]);
    let checkpoint: (&[u8], &[u64]) = (include_bytes!("version-1/checkpoint.data"), &[4, 5, 9]);
    for (file, values) in [records, checkpoint] {
        let cluster = Cluster::new(4);
        fs::write(cluster.data(3), file).expect("the file can be written");
        assert_eq!(cluster.restored(3), values);
        assert_eq!(fs::read(cluster.data(3)).expect("the file can be read"), file);
    }
}

#[test]
fn durable_records_are_restored_in_order() {
    let cluster = Cluster::written(&[3, 1, 2]);
    let node = cluster.start(0);
    assert_eq!(node.recovery().records, 3);
    assert_eq!(node.recovery().torn_bytes, 0);
    ask(&node, Request::Persist(9));
    drop(node);
    assert_eq!(cluster.restored(0), [3, 1, 2, 9]);
}

#[test]
fn a_checkpoint_replaces_all_earlier_records() {
    let cluster = Cluster::written(&[3, 1, 2]);
    let node = cluster.start(0);
    let long = fs::metadata(cluster.data(0)).expect("the file exists").len();
    ask(&node, Request::Checkpoint);
    ask(&node, Request::Persist(4));
    node.stop().expect("the node stops cleanly");
    assert!(fs::metadata(cluster.data(0)).expect("the file exists").len() < long);

    let node = cluster.start(0);
    assert_eq!(node.recovery().records, 2, "the checkpoint and the record after it");
    assert_eq!(node.stop().expect("the node stops cleanly").values, [6, 4]);
}

#[test]
#[ignore = "slow"]
fn a_torn_record_is_removed_at_every_length() {
    let cluster = Cluster::written(&[3, 1]);
    let short = fs::read(cluster.data(0)).expect("the file can be read");
    let node = cluster.start(0);
    ask(&node, Request::Persist(2));
    drop(node);
    let long = fs::read(cluster.data(0)).expect("the file can be read");
    for length in short.len()..long.len() {
        fs::write(cluster.data(0), &long[..length]).expect("the file can be written");
        let node = cluster.start(0);
        assert_eq!(node.recovery().torn_bytes, (length - short.len()) as u64);
        assert_eq!(node.stop().expect("the node stops cleanly").values, [3, 1]);
        assert_eq!(fs::read(cluster.data(0)).expect("the file can be read"), short);
    }
}

/// A crash may keep a later page and lose an earlier one if neither was flushed.
#[test]
fn a_hole_in_unflushed_records_is_a_torn_tail() {
    let cluster = Cluster::written(&[3]);
    let durable = fs::read(cluster.data(0)).expect("the file can be read").len();
    let node = cluster.start(0);
    ask(&node, Request::Write(1));
    ask(&node, Request::Write(2));
    drop(node);
    let mut bytes = fs::read(cluster.data(0)).expect("the file can be read");
    let middle = (durable + bytes.len()) / 2;
    bytes[durable..middle].fill(0);
    fs::write(cluster.data(0), &bytes).expect("the file can be written");
    assert_eq!(cluster.restored(0), [3]);
}

/// Damages each byte of a record that a later record confirms as durable.
#[test]
fn damage_in_the_middle_is_an_error_that_names_file_and_offset() {
    let cluster = Cluster::written(&[]);
    let first = fs::read(cluster.data(0)).expect("the file can be read").len();
    let node = cluster.start(0);
    ask(&node, Request::Persist(3));
    let second = fs::read(cluster.data(0)).expect("the file can be read").len();
    ask(&node, Request::Persist(1));
    drop(node);
    let whole = fs::read(cluster.data(0)).expect("the file can be read");
    for damaged in first..second {
        let mut bytes = whole.clone();
        bytes[damaged] ^= 0x10;
        fs::write(cluster.data(0), &bytes).expect("the file can be written");
        let error = cluster.error(0);
        assert!(
            matches!(&error, DriverError::Corrupt { path, offset }
                if *path == cluster.data(0) && *offset == first as u64),
            "byte {damaged}: {error}"
        );
        assert!(error.to_string().contains(&format!("damaged at byte {first}")), "{error}");
        let unchanged = fs::read(cluster.data(0)).expect("the file can be read") == bytes;
        assert!(unchanged, "the refused start has changed the file");
    }
}

/// A checkpoint is durable before its file is renamed, so a crash cannot have torn it.
#[test]
fn a_truncated_checkpoint_is_damage_even_at_the_end_of_the_file() {
    let cluster = Cluster::written(&[3]);
    let node = cluster.start(0);
    ask(&node, Request::Checkpoint);
    drop(node);
    let bytes = fs::read(cluster.data(0)).expect("the file can be read");
    fs::write(cluster.data(0), &bytes[..bytes.len() - 1]).expect("the file can be written");
    let error = cluster.error(0);
    assert!(matches!(error, DriverError::Corrupt { .. }), "{error}");
}

/// A folder takes the name of the next checkpoint's file, which makes the flush fail.
#[test]
fn after_a_failed_flush_the_machine_chooses_between_stop_and_retry() {
    let cluster = Cluster::written(&[3]);
    let obstacle = cluster.data(0).with_added_extension("next");
    let node = cluster.start(0);
    fs::create_dir(&obstacle).expect("a folder can be created");
    let response = node.handle().request(Request::Checkpoint).expect("the node runs");
    assert!(response.recv_timeout(DEADLINE).is_err(), "effects after the flush never happen");
    let error = node.stop().err().expect("the node has ended");
    assert!(matches!(error, DriverError::File { action: "create", .. }), "{error}");
    fs::remove_dir(&obstacle).expect("it can be removed");

    let node = cluster.start(0);
    ask(&node, Request::RetryFlushes);
    fs::create_dir(&obstacle).expect("a folder can be created");
    let response = node.handle().request(Request::Checkpoint).expect("the node runs");
    let pause = std::time::Duration::from_millis(50);
    assert!(response.recv_timeout(pause).is_err(), "effects after the flush wait for it");
    fs::remove_dir(&obstacle).expect("it can be removed");
    response.recv_timeout(DEADLINE).expect("the flush succeeds in the end");
    let echo = node.stop().expect("the node stops cleanly");
    assert!(echo.retries > Some(0), "the machine was not asked about a retry");
    assert_eq!(cluster.restored(0), [3]);
}

#[test]
fn a_foreign_or_invalid_file_is_refused() {
    let cluster = Cluster::written(&[3]);
    let whole = fs::read(cluster.data(0)).expect("the file can be read");
    let with = |change: &dyn Fn(&mut Vec<u8>)| {
        let mut bytes = whole.clone();
        change(&mut bytes);
        fs::write(cluster.data(0), &bytes).expect("the file can be written");
        cluster.error(0)
    };
    let error = with(&|bytes| bytes.clear());
    assert!(matches!(error, DriverError::NotData { .. }), "{error}");
    let error = with(&|bytes| bytes[0] ^= 1);
    assert!(matches!(error, DriverError::NotData { .. }), "{error}");
    let error = with(&|bytes| bytes[8] = 99);
    assert!(matches!(error, DriverError::Version { found: 99, .. }), "{error}");
    let error = with(&|bytes| bytes[20] ^= 1);
    assert!(matches!(error, DriverError::NotData { .. }), "{error}");

    let other = Cluster::new(2);
    fs::write(other.data(1), &whole).expect("the file can be written");
    let error = other.error(1);
    assert!(
        matches!(error, DriverError::OtherNode { found: NodeId(0), expected: NodeId(1), .. }),
        "{error}"
    );
}

#[test]
fn a_locked_or_missing_file_and_a_used_port_are_refused() {
    let cluster = Cluster::new(1);
    let node = cluster.start(0);
    let error = cluster.error(0);
    assert!(matches!(error, DriverError::Locked { .. }), "{error}");
    node.stop().expect("the node stops cleanly");
    cluster.start(0).stop().expect("the lock is gone");

    let open = |data: &Path| {
        let address = "127.0.0.1:0".parse().expect("it is an address");
        let driver = Driver::bind(NodeId(0), address, data).expect("loopback has a free port");
        driver.start(Echo::default()).err().expect("the node does not start")
    };
    let error = open(&cluster.folder.path().join("missing").join("data"));
    assert!(matches!(error, DriverError::NoDirectory { .. }), "{error}");
    let occupied = cluster.folder.path().join("occupied");
    fs::create_dir(&occupied).expect("a folder can be created");
    let error = open(&occupied);
    assert!(matches!(error, DriverError::File { .. }), "{error}");

    let taken = Driver::bind(NodeId(0), cluster.address(0), cluster.data(0));
    let error = taken.expect_err("the port is taken");
    assert!(matches!(error, DriverError::Listen { .. }), "{error}");
}

/// A checkpoint is a single record with the whole state of a machine.
#[test]
#[ignore = "slow"]
fn a_checkpoint_may_be_longer_than_a_message() {
    let cluster = Cluster::new(1);
    let node = cluster.start(0);
    ask(&node, Request::CheckpointText(2 * MAX_ENCODED_BYTES));
    ask(&node, Request::Persist(1));
    node.stop().expect("the node stops cleanly");
    assert_eq!(cluster.restored(0), [2 * MAX_ENCODED_BYTES as u64, 1]);
}
