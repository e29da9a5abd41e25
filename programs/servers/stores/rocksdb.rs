//! RocksDB in a function, with its background threads.

use std::ffi::{CStr, c_char, c_void};
use std::fs::{self, File};
use std::hash::{BuildHasher as _, RandomState};
use std::ptr::null;

use crate::numbers::{FILLING, Numbers, Store, assert_loses, numbers, server};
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

/// Replaces `std::random_device` of libstdc++, which asks the processor. RocksDB writes such numbers to its files.
#[unsafe(export_name = "_ZNSt13random_device9_M_getvalEv")]
extern "C" fn random_device(_: Handle) -> u32 {
    RandomState::new().hash_one(()) as u32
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
    fn open(syncs: bool) -> RocksDb {
        fs::create_dir_all("numbers").and_then(|()| File::open(".")?.sync_all()).unwrap();
        // SAFETY: each call gets options of its kind.
        unsafe {
            let (options, writing) = (rocksdb_options_create(), rocksdb_writeoptions_create());
            rocksdb_options_set_create_if_missing(options, true);
            // The smallest one, so that runs flush it.
            rocksdb_options_set_write_buffer_size(options, 64 << 10);
            // Its text log has addresses, which differ between runs. This folder is not on the disk.
            rocksdb_options_set_db_log_dir(options, c"/dev/shm".as_ptr());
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

fn rocksdb(syncs: bool) -> Numbers {
    numbers("rocksdb", server(move || RocksDb::open(syncs)))
}

#[test]
#[ignore = "slow"]
fn synchronous_writes_are_kept() {
    assert_repeats(&rocksdb(true), 4);
    assert_no_false_alarm(&rocksdb(true), 50);
}

#[test]
#[ignore = "slow"]
fn writes_without_syncs_are_lost() {
    assert_loses(rocksdb(false));
}
