//! Visible parts of the real disk.

use stormglass_kernel::Errno;
use stormglass_kernel::files::{Files, O_CREAT, O_RDONLY, O_RDWR};

use super::{at, rename, save};

fn real_path(files: &Files, path: &str) -> Option<String> {
    files.real_path(at(path)).map(|path| String::from_utf8(path).expect("a text"))
}

#[test]
fn paths_lead_out_of_the_tree() {
    let mut files = Files::new(&["/etc", "/home/me/project"]);
    files.symlink(b"home/me/project/data", at("link")).expect("it is new");
    assert_eq!(real_path(&files, "/etc/ssl/../hosts").as_deref(), Some("/etc/hosts"));
    assert_eq!(real_path(&files, "etc").as_deref(), Some("/etc"));
    assert_eq!(real_path(&files, "link/a").as_deref(), Some("/home/me/project/data/a"));
    for path in ["/etcetera", "/etc/../home", "home/me", "link/../../other"] {
        assert_eq!(real_path(&files, path), None, "{path}");
    }
    for folder in ["home", "home/me", "home/me/data"] {
        files.mkdir(at(folder), 0o755).expect("it is not outside");
    }
    assert!(real_path(&files, "home/me/data/../project").is_some());
}

#[test]
fn the_real_disk_is_read_only() {
    let mut files = Files::new(&["/etc"]);
    save(&mut files, "log", "text");
    assert_eq!(files.open(at("/etc/hosts"), O_RDONLY, 0), Err(Errno::EROFS));
    assert_eq!(files.open(at("/etc/new"), O_RDWR | O_CREAT, 0o644), Err(Errno::EROFS));
    assert_eq!(files.mkdir(at("/etc"), 0o755), Err(Errno::EROFS));
    assert_eq!(files.unlink(at("/etc/hosts")), Err(Errno::EROFS));
    assert_eq!(rename(&mut files, "log", "/etc/log"), Err(Errno::EROFS));
    assert_eq!(files.take_changes().len(), 2, "the file and its content");
}
