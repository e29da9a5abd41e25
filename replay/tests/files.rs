//! Permissions and links of written files.
#![cfg(unix)]

use std::os::unix::fs::PermissionsExt;

use stormglass_replay::internal::{Readers, WholeFiles};
use stormglass_replay::{LogError, write, write_whole};

use crate::common::empty_log;

#[test]
fn a_log_has_the_usual_permissions() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let (path, other) = (folder.path().join("log.json"), folder.path().join("other"));
    write(&path, &empty_log::<u64>()).expect("it can be written");
    std::fs::write(&other, "").expect("it can be written");
    let mode = |path| std::fs::metadata(path).expect("it is there").permissions().mode();
    assert_eq!(mode(&path), mode(&other));
}

#[test]
fn writing_to_a_link_changes_its_target() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let [below, link, chain, lost] =
        ["below", "link", "chain", "lost"].map(|name| folder.path().join(name));
    std::fs::create_dir(&below).expect("the folder can be written to");
    let file = below.join("file");
    std::fs::write(&file, "old").expect("the folder can be written to");
    for (to, from) in [("below/file", &link), ("link", &chain), ("nowhere", &lost)] {
        std::os::unix::fs::symlink(to, from).expect("links can be made");
    }
    for (path, text) in [(&link, "new"), (&chain, "newer")] {
        write_whole(path, text.as_bytes()).expect("it can be written");
        assert_eq!(std::fs::read_to_string(&file).expect("it is there"), text);
    }
    assert!(matches!(write_whole(&lost, b"new"), Err(LogError::LostLink { path }) if path == lost));
    assert!([&link, &chain, &lost].into_iter().all(|link| link.is_symlink()), "links remain links");
    let left = std::fs::read_dir(folder.path()).expect("it is there").count();
    assert_eq!(left, 4, "no temporary file remains");
}

#[test]
fn files_that_belong_together_are_all_written_or_none() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let [old, first, second] = ["old", "first", "second"].map(|name| folder.path().join(name));
    let write_all = || {
        let mut files = WholeFiles::default();
        files.replace(&old, b"new")?;
        files.create(&first, b"new", Readers::Owner)?;
        files.create(&second, b"new", Readers::All)?;
        files.commit()
    };
    let (read, mode) = (std::fs::read_to_string, std::fs::Permissions::from_mode);
    [&old, &second].iter().for_each(|it| std::fs::write(it, "old").expect("it can be written"));
    std::fs::set_permissions(&old, mode(0o640)).expect("it is our file");
    assert!(matches!(write_all(), Err(LogError::File { path, .. }) if path == second));
    assert_eq!(std::fs::read_dir(folder.path()).expect("it is there").count(), 2);
    assert!([&old, &second].into_iter().all(|it| read(it).is_ok_and(|text| text == "old")));
    std::fs::remove_file(&second).expect("it is there");
    write_all().expect("no file is in the way");
    assert!([&old, &first, &second].into_iter().all(|it| read(it).is_ok_and(|text| text == "new")));
    let modes =
        [&old, &first].map(|it| it.metadata().expect("it is there").permissions().mode() & 0o777);
    assert_eq!(modes, [0o640, 0o600]);
}
