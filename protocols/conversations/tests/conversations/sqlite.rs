//! The commits among the system calls of the real SQLite.

use stormglass_conversations::sqlite::{Commits, FileChange, database_of};

/// Each line of the trace has a path, and then `removal`, `truncation LENGTH` or `write OFFSET LENGTH FIRST_BYTES`.
/// A line that begins with `*` commits. The comments have the statements.
#[test]
fn each_commit_is_one_change_of_a_file() {
    let mut commits = Commits::default();
    for (nth, line) in
        include_str!("sqlite.txt").lines().enumerate().filter(|it| !it.1.starts_with('#'))
    {
        let words = Vec::from_iter(line[1..].split_whitespace());
        let number = |nth: usize| words[nth].parse::<u64>().unwrap();
        let mut bytes = Vec::new();
        let change = match words[1] {
            "removal" => FileChange::Removal,
            "truncation" => FileChange::Truncation { length: number(2) },
            _ => {
                let pairs = (0..words[4].len()).step_by(2).map(|at| &words[4][at..at + 2]);
                bytes.extend(pairs.map(|pair| u8::from_str_radix(pair, 16).unwrap()));
                bytes.resize(number(3) as usize, 0);
                FileChange::Write { offset: number(2), bytes: &bytes }
            }
        };
        assert_eq!(
            commits.is_commit(words[0].as_bytes(), change),
            line.starts_with('*'),
            "line {}",
            nth + 1
        );
    }
}

#[test]
fn logs_and_journals_belong_to_their_database() {
    let paths = ["/a.db-wal", "/a.db-shm", "/a.db-journal", "/a.db", "/pg_wal"];
    assert_eq!(
        paths.map(|it| database_of(it.as_bytes()).is_some()),
        [true, true, true, false, false]
    );
}
