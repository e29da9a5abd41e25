//! The verdict and the time of each check.
#![expect(clippy::disallowed_methods, reason = "it reports real time")]

use std::sync::Mutex;
use std::time::Instant;

use crate::Result;

pub struct Summary {
    began: Instant,
    rows: Mutex<Vec<Row>>,
}

struct Row {
    name: String,
    seconds: u64,
    has_passed: bool,
}

impl Summary {
    pub fn new() -> Summary {
        Summary { began: Instant::now(), rows: Mutex::default() }
    }

    /// Runs a check, and returns its verdict.
    pub fn time(&self, name: &str, check: impl FnOnce() -> Result<bool>) -> Result<bool> {
        let began = Instant::now();
        let has_passed = check()?;
        let row = Row { name: name.into(), seconds: began.elapsed().as_secs(), has_passed };
        self.rows.lock().expect("no thread has panicked").push(row);
        Ok(has_passed)
    }

    /// Prints the table, and returns whether all checks have passed.
    pub fn print(self) -> bool {
        let mut rows = self.rows.into_inner().expect("no thread has panicked");
        let has_passed = rows.iter().all(|row| row.has_passed);
        rows.push(Row {
            name: "in all".into(),
            seconds: self.began.elapsed().as_secs(),
            has_passed,
        });
        println!();
        for Row { name, seconds, has_passed } in rows {
            println!("{seconds:5} s  {}  {name}", if has_passed { "passed" } else { "FAILED" });
        }
        has_passed
    }
}
