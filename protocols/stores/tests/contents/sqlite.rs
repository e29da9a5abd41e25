use std::fs;
use std::process::Command;

use stormglass_stores::{Contents, Counted, Error, is_sqlite, read_sqlite};

use crate::support::{SEEDS, damaged, print, run};

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<_> = text.lines().collect();
    lines.sort_unstable();
    lines
}

#[test]
#[ignore = "slow"]
fn files_are_read_as_sqlite_reads_them() {
    let directory = tempfile::tempdir().unwrap();
    run(Command::new("python3").args(["-c", include_str!("sqlite.py")]).current_dir(&directory));
    let file = |name: &str| fs::read(directory.path().join(name)).unwrap_or_default();
    let files =
        |name: &str| ["db", "db-wal", "db-journal"].map(|end| file(&format!("{name}.{end}")));
    let read = |[database, wal, journal]: &[Vec<u8>; 3]| {
        read_sqlite(database, Some(wal), Some(journal), &Counted::new())
    };

    let modes = ["journal", "unflushed", "wal", "large"];
    let names = modes.iter().flat_map(|mode| [format!("{mode}-committed"), format!("{mode}-open")]);
    for name in names.chain(["first-open".into()]) {
        let expected = String::from_utf8(file(&format!("{name}.txt"))).unwrap();
        assert_eq!(sorted(&print(&read(&files(&name)).unwrap())), sorted(&expected), "{name}");
    }
    for name in ["journal-open", "unflushed-open", "wal-open"] {
        let files = files(name);
        assert!(is_sqlite(&files[0][..16]));
        assert_ne!(
            read_sqlite(&files[0], None, None, &Counted::new()),
            read(&files),
            "{name} needs its second file"
        );
        let is_rejected = |seed: &u64| {
            let mut files = files.clone();
            let index = if seed.is_multiple_of(2) {
                0
            } else if files[1].is_empty() {
                2
            } else {
                1
            };
            files[index] = damaged(&files[index], *seed);
            read(&files).is_err()
        };
        assert!((0..SEEDS / 2).filter(is_rejected).count() > 0);
    }

    // The root of a table is its own last child.
    let [mut looping, ..] = files("journal-committed");
    assert_eq!(looping[512], 5);
    looping[520..524].copy_from_slice(&2_u32.to_be_bytes());
    assert_eq!(
        read_sqlite(&looping, None, None, &Counted::new()),
        Err(Error::Broken("a page is used twice"))
    );

    let read = |name| read_sqlite(&file(name), None, None, &Counted::new());
    assert!(matches!(read("utf16"), Err(Error::Unsupported(_))));
    let Contents { tables, counts, unread, .. } = read("unread").unwrap();
    assert_eq!(Vec::from_iter(unread), ["computed"]);
    assert_eq!(
        (tables.len(), counts),
        (0, [("search".into(), 2)].into()),
        "shadow tables are left out"
    );
    assert_eq!(read("many"), Err(Error::LargeTable("t".into())));
    let counted = read_sqlite(&file("many"), None, None, &["t".into()].into());
    assert_eq!(counted.unwrap().counts["t"], 250_001);
}

#[test]
fn an_empty_file_is_an_empty_database_and_other_files_are_none() {
    assert_eq!(read_sqlite(&[], None, None, &Counted::new()), Ok(Contents::default()));
    for other in [&b"SQLite format 3\0"[..], &[7; 5000]] {
        assert!(matches!(read_sqlite(other, None, None, &Counted::new()), Err(Error::Broken(_))));
    }
}
