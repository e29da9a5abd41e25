//! RocksDB with its background threads, in a function and in an executable. It writes addresses and numbers of
//! `std::random_device` to its files.

use std::ffi::{CStr, c_char, c_void};
use std::fs::{self, File};
use std::ptr::null;

use stormglass_simulator::{Faults, Settings};

use crate::numbers::{FILLING, Numbers, Store, assert_loses, numbers, server};
use crate::python;
use crate::support::{assert_no_false_alarm, assert_repeats};

type Handle = *mut c_void;
type Error = *const c_char;

#[link(name = "rocksdb")]
unsafe extern "C" {
    fn rocksdb_options_create() -> Handle;
    fn rocksdb_options_set_create_if_missing(options: Handle, creates: bool);
    fn rocksdb_options_set_write_buffer_size(options: Handle, size: usize);
    fn rocksdb_options_set_db_log_dir(options: Handle, path: *const c_char);
    fn rocksdb_open(options: Handle, path: *const c_char, error: &mut Error) -> Handle;
    fn rocksdb_writeoptions_create() -> Handle;
    fn rocksdb_writeoptions_set_sync(options: Handle, syncs: bool);
    fn rocksdb_put(
        database: Handle,
        options: Handle,
        key: *const u8,
        key_length: usize,
        value: *const u8,
        value_length: usize,
        error: &mut Error,
    );
    fn rocksdb_readoptions_create() -> Handle;
    fn rocksdb_create_iterator(database: Handle, options: Handle) -> Handle;
    fn rocksdb_iter_seek_to_first(iterator: Handle);
    fn rocksdb_iter_valid(iterator: Handle) -> bool;
    fn rocksdb_iter_key(iterator: Handle, length: &mut usize) -> *const [u8; 8];
    fn rocksdb_iter_next(iterator: Handle);
    fn rocksdb_iter_get_error(iterator: Handle, error: &mut Error);
    fn rocksdb_iter_destroy(iterator: Handle);
}

/// Makes a call, and panics with its error.
#[track_caller]
fn checked<T>(call: impl FnOnce(&mut Error) -> T) -> T {
    let mut error = null();
    let result = call(&mut error);
    // SAFETY: an error is a text.
    assert!(error.is_null(), "{:?}", unsafe { CStr::from_ptr(error) });
    result
}

struct RocksDb {
    database: Handle,
    writing: Handle,
    reading: Handle,
}

impl RocksDb {
    fn open(syncs: bool, text_log: &CStr) -> RocksDb {
        fs::create_dir_all("numbers").and_then(|()| File::open(".")?.sync_all()).unwrap();
        // SAFETY: each call gets options of its kind.
        unsafe {
            let (options, writing) = (rocksdb_options_create(), rocksdb_writeoptions_create());
            rocksdb_options_set_create_if_missing(options, true);
            // The smallest one, so that runs flush it.
            rocksdb_options_set_write_buffer_size(options, 64 << 10);
            rocksdb_options_set_db_log_dir(options, text_log.as_ptr());
            rocksdb_writeoptions_set_sync(writing, syncs);
            let database = checked(|error| rocksdb_open(options, c"numbers".as_ptr(), error));
            RocksDb { database, writing, reading: rocksdb_readoptions_create() }
        }
    }
}

impl Store for RocksDb {
    fn keep(&mut self, number: u64) -> bool {
        let (key, value) = (number.to_be_bytes(), FILLING.repeat(8));
        // SAFETY: the database is open, and the lengths are right.
        checked(|error| unsafe {
            rocksdb_put(
                self.database,
                self.writing,
                key.as_ptr(),
                8,
                value.as_ptr(),
                value.len(),
                error,
            );
        });
        true
    }

    fn read(&mut self) -> Option<Vec<u64>> {
        let mut numbers = Vec::new();
        // SAFETY: the database is open, and each key has eight bytes.
        unsafe {
            let iterator = rocksdb_create_iterator(self.database, self.reading);
            rocksdb_iter_seek_to_first(iterator);
            while rocksdb_iter_valid(iterator) {
                numbers.push(u64::from_be_bytes(*rocksdb_iter_key(iterator, &mut 0)));
                rocksdb_iter_next(iterator);
            }
            checked(|error| rocksdb_iter_get_error(iterator, error));
            rocksdb_iter_destroy(iterator);
        }
        Some(numbers)
    }
}

/// The folder for its text log: the default one, and one that is not on the disk. Debian's build of 7.8 fails an
/// assertion if the disk fills up under that log: <https://github.com/facebook/rocksdb/pull/11314>.
const BESIDE_DATA: &CStr = c"";
const IN_MEMORY: &CStr = c"/dev/shm";

fn rocksdb(syncs: bool, text_log: &'static CStr) -> Numbers {
    numbers("rocksdb", server(move || RocksDb::open(syncs, text_log)))
}

#[test]
#[ignore = "slow"]
fn its_runs_repeat_with_addresses_in_its_text_log() {
    let settings =
        Settings { faults: Faults { full_disk: false, ..Faults::ALL }, ..Settings::default() };
    let rocksdb = rocksdb(true, BESIDE_DATA).settings(settings);
    assert_repeats(&rocksdb, 4);
    assert_no_false_alarm(&rocksdb, 10);
}

#[test]
#[ignore = "slow"]
fn synchronous_writes_are_kept() {
    assert_no_false_alarm(&rocksdb(true, IN_MEMORY), 40);
}

#[test]
#[ignore = "slow"]
fn writes_without_syncs_are_lost() {
    assert_loses(rocksdb(false, IN_MEMORY));
}

const SCRIPT: &str = r#"
import ctypes, os, sys
from ctypes import byref, c_char_p, c_size_t, c_void_p

Failure = OSError
library = ctypes.CDLL("librocksdb.so")

def call(name, *arguments):
    function = library["rocksdb_" + name]
    function.restype = c_void_p
    return c_void_p(function(*arguments))

def checked(name, *arguments):
    error = c_char_p()
    result = call(name, *arguments, byref(error))
    if error.value:
        sys.exit(error.value.decode())
    return result

def answer(line):
    if line.strip():
        key, value = b"%8d" % int(line), b"x" * 12000
        checked("put", db, writing, key, c_size_t(len(key)), value, c_size_t(len(value)))
        return [int(line)]
    iterator, numbers = call("create_iterator", db, reading), []
    call("iter_seek_to_first", iterator)
    while library.rocksdb_iter_valid(iterator) & 1:
        numbers.append(int(ctypes.string_at(call("iter_key", iterator, byref(c_size_t())), 8)))
        call("iter_next", iterator)
    checked("iter_get_error", iterator)
    call("iter_destroy", iterator)
    return numbers

os.makedirs("numbers", exist_ok=True)
os.fsync(os.open(".", os.O_RDONLY))
options, writing, reading = (call(kind + "options_create") for kind in ["", "write", "read"])
call("options_set_create_if_missing", options, 1)
call("options_set_write_buffer_size", options, c_size_t(64 << 10))
call("options_set_db_log_dir", options, b"/dev/shm")
call("writeoptions_set_sync", writing, 1)
db = checked("open", options, b"numbers")
"#;

#[test]
#[ignore = "slow"]
fn an_executable_keeps_synchronous_writes() {
    let rocksdb = numbers("python-rocksdb", python::server(SCRIPT));
    assert_repeats(&rocksdb, 2);
    assert_no_false_alarm(&rocksdb, 4);
}
