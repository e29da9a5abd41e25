//! Changes restore the tree.

use std::time::Duration;

use stormglass_kernel::files::{Change, Edit};
use stormglass_machine::{Rng, Time};

use super::dump::dump;
use super::operations::{Operation, SLOTS};
use super::{at, create, empty, load, rename, save};

#[test]
fn every_prefix_of_the_changes_restores_the_tree_of_that_time() {
    for seed in 0..50 {
        let mut rng = Rng::new(seed, "files", 0);
        let (mut files, mut open, mut restored) = (empty(), [None; SLOTS], empty());
        for step in 0..200 {
            files.set_time(Time::ZERO + Duration::from_secs(step));
            let operation = Operation::draw(&mut rng);
            let _ = operation.run(&mut files, &mut open);
            files.take_changes().iter().for_each(|change| restored.restore(change));
            assert!(dump(&files) == dump(&restored), "seed {seed}, step {step}: {operation:?}");
        }
    }
}

#[test]
fn replacing_a_file_is_one_change() {
    let mut files = empty();
    save(&mut files, "new", "new");
    save(&mut files, "old", "old");
    let before = files.take_changes();
    rename(&mut files, "new", "old").expect("it exists");
    let changes = files.take_changes();
    assert_eq!(changes.len(), 1);
    let mut restored = empty();
    before.iter().for_each(|change| restored.restore(change));
    assert_eq!(load(&mut restored, "old").as_deref(), Ok("old"));
    restored.restore(&changes[0]);
    assert_eq!(load(&mut restored, "old").as_deref(), Ok("new"));
    assert_eq!(restored.free(), files.free());
}

#[test]
fn a_file_without_a_name_makes_no_changes() {
    let mut files = empty();
    let file = create(&mut files, "log");
    files.unlink(at("log")).expect("it exists");
    let before = files.changed();
    files.write(file, b"text").expect("there is space");
    assert_eq!(files.changed(), before);
}

#[test]
fn a_checkpoint_replaces_changes_that_outweigh_the_tree() {
    let mut files = empty();
    let file = create(&mut files, "log");
    let mut changes = Vec::new();
    for _ in 0..1_000 {
        files.pwrite(file, &[1; 4_096], 0).expect("there is space");
        changes.append(&mut files.take_changes());
    }
    let last = changes.iter().rposition(|change| matches!(change, Change::Checkpoint(_)));
    let last = last.expect("there is a checkpoint");
    assert!(changes.len() - last < 300);
    let mut restored = empty();
    changes[last..].iter().for_each(|change| restored.restore(change));
    assert!(dump(&files) == dump(&restored));
    assert_eq!(files.free(), restored.free());
}

#[test]
fn changes_are_printed_briefly() {
    let mut files = empty();
    save(&mut files, "log", "text");
    let changes = files.take_changes();
    let text = |change: &Change| format!("{change:?}");
    assert!(text(&changes[0]).starts_with("Create { folder: Ino(2), name: \"log\""));
    assert_eq!(text(&changes[1]), "Write { inode: Ino(3), at: 0, data: \"text\" }");
    assert!(matches!(&changes[1], Change::Edit { edit: Edit::Write { .. }, .. }));
}
