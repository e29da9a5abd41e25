//! SQLite in WAL mode, in a function. It maps its index of the log.

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::ptr::null_mut;

use crate::numbers::{FILLING, KEPT, Numbers, Store, numbers, server};
use crate::support::{assert_found, assert_no_false_alarm, assert_repeats};

type OnRow = extern "C" fn(&mut Vec<u64>, c_int, &*const c_char, *const c_void) -> c_int;

#[link(name = "sqlite3")]
unsafe extern "C" {
    fn sqlite3_open(path: *const c_char, database: &mut *mut c_void) -> c_int;
    fn sqlite3_errstr(code: c_int) -> *const c_char;
    fn sqlite3_exec(
        database: *mut c_void,
        statements: *const c_char,
        on_row: OnRow,
        numbers: *mut c_void,
        error: *mut c_void,
    ) -> c_int;
}

const SQLITE_IOERR: c_int = 10;
const SQLITE_FULL: c_int = 13;

extern "C" fn on_row(
    numbers: &mut Vec<u64>,
    _: c_int,
    first: &*const c_char,
    _: *const c_void,
) -> c_int {
    // SAFETY: the first column of each row is a text.
    let text = unsafe { CStr::from_ptr(*first) };
    numbers.extend(text.to_string_lossy().parse::<u64>());
    0
}

struct Sqlite(*mut c_void);

impl Sqlite {
    fn open(synchronous: &str) -> Sqlite {
        let mut sqlite = Sqlite(null_mut());
        // SAFETY: the path ends with a zero.
        assert_eq!(unsafe { sqlite3_open(c"numbers.db".as_ptr(), &mut sqlite.0) }, 0);
        let statements = format!(
            "pragma journal_mode = wal;
             create table if not exists numbers (number integer primary key, filling);
             pragma wal_autocheckpoint = 10; pragma mmap_size = 1000000; pragma synchronous = {synchronous}"
        );
        sqlite.run(statements).unwrap();
        sqlite
    }

    /// Returns the numbers in the first column, or an error of the disk.
    fn run(&mut self, statements: String) -> Result<Vec<u64>, &'static CStr> {
        let (text, mut numbers) = (CString::new(statements).unwrap(), Vec::<u64>::new());
        // SAFETY: the database is open, `on_row` gets its list, and descriptions of errors are constants.
        let (code, error) = unsafe {
            let code =
                sqlite3_exec(self.0, text.as_ptr(), on_row, (&raw mut numbers).cast(), null_mut());
            (code, CStr::from_ptr(sqlite3_errstr(code)))
        };
        assert!([0, SQLITE_IOERR, SQLITE_FULL].contains(&code), "{error:?}");
        if code == 0 { Ok(numbers) } else { Err(error) }
    }
}

impl Store for Sqlite {
    fn keep(&mut self, number: u64) -> bool {
        self.run(format!("replace into numbers values ({number}, zeroblob({}))", FILLING.len()))
            .is_ok()
    }

    fn read(&mut self) -> Option<Vec<u64>> {
        self.run("select number from numbers".to_owned()).ok()
    }
}

fn sqlite(synchronous: &'static str) -> Numbers {
    numbers("sqlite", server(move || Sqlite::open(synchronous)))
}

#[test]
#[ignore = "slow"]
fn synchronous_commits_are_kept() {
    assert_repeats(&sqlite("full"), 4);
    assert_no_false_alarm(&sqlite("full"), 100);
}

#[test]
#[ignore = "slow"]
fn commits_without_syncs_are_lost() {
    assert_found(&sqlite("normal"), KEPT, 5);
}
