//! LMDB in a function. It reads through a map, and with `MDB_WRITEMAP` also writes through it.

use std::ffi::{CStr, c_char, c_int, c_uint, c_void};
use std::fs::{self, File};
use std::io;
use std::ptr::{null, null_mut};

use crate::numbers::{FILLING, Numbers, Store, assert_loses, numbers, server};
use crate::support::{assert_no_false_alarm, assert_repeats};

type Handle = *mut c_void;

#[repr(C)]
struct Value(usize, *const u8);

#[link(name = "lmdb")]
unsafe extern "C" {
    fn mdb_env_create(environment: &mut Handle) -> c_int;
    fn mdb_env_set_mapsize(environment: Handle, size: usize) -> c_int;
    fn mdb_env_open(environment: Handle, path: *const c_char, flags: c_uint, mode: c_uint)
    -> c_int;
    fn mdb_env_close(environment: Handle);
    fn mdb_txn_begin(environment: Handle, parent: Handle, flags: c_uint, new: &mut Handle)
    -> c_int;
    fn mdb_txn_commit(transaction: Handle) -> c_int;
    fn mdb_dbi_open(
        transaction: Handle,
        name: *const c_char,
        flags: c_uint,
        table: &mut c_uint,
    ) -> c_int;
    fn mdb_put(
        transaction: Handle,
        table: c_uint,
        key: &mut Value,
        data: &mut Value,
        flags: c_uint,
    ) -> c_int;
    fn mdb_cursor_open(transaction: Handle, table: c_uint, cursor: &mut Handle) -> c_int;
    fn mdb_cursor_get(
        cursor: Handle,
        key: &mut Value,
        data: &mut Value,
        operation: c_uint,
    ) -> c_int;
    fn mdb_cursor_close(cursor: Handle);
}

const MDB_NOSUBDIR: c_uint = 0x4000;
const MDB_RDONLY: c_uint = 0x2_0000;
const MDB_NOMETASYNC: c_uint = 0x4_0000;
const MDB_WRITEMAP: c_uint = 0x8_0000;
const MDB_NEXT: c_uint = 8;
const MDB_NOTFOUND: c_int = -30_798;

#[track_caller]
fn check(code: c_int) {
    assert!(code == 0, "{}", io::Error::from_raw_os_error(code));
}

struct Lmdb(Handle);

impl Lmdb {
    /// Opens the store. It gets its name once it is complete: LMDB does not sync a file that it creates.
    fn open(flags: c_uint) -> io::Result<Lmdb> {
        if !fs::exists("numbers")? {
            let _ = fs::remove_file("new");
            // SAFETY: nothing uses it afterwards.
            unsafe { mdb_env_close(Lmdb::at(c"new", flags).0) };
            File::open("new")?.sync_all()?;
            fs::rename("new", "numbers")?;
        }
        // The last process may have ended before its syncs.
        File::open(".")?.sync_all()?;
        File::open("numbers")?.sync_all()?;
        Ok(Lmdb::at(c"numbers", flags))
    }

    fn at(path: &CStr, flags: c_uint) -> Lmdb {
        let mut environment = null_mut();
        // SAFETY: each call gets the environment that the first one has created.
        unsafe {
            check(mdb_env_create(&mut environment));
            check(mdb_env_set_mapsize(environment, 10 << 30));
            check(mdb_env_open(environment, path.as_ptr(), flags | MDB_NOSUBDIR, 0o600));
        }
        Lmdb(environment)
    }

    /// Runs a transaction on the only table.
    fn transaction<T>(&mut self, flags: c_uint, work: impl FnOnce(Handle, c_uint) -> T) -> T {
        let (mut transaction, mut table) = (null_mut(), 0);
        // SAFETY: the environment is open, and the transaction is not used after its commit.
        unsafe {
            check(mdb_txn_begin(self.0, null_mut(), flags, &mut transaction));
            check(mdb_dbi_open(transaction, null(), 0, &mut table));
            let result = work(transaction, table);
            check(mdb_txn_commit(transaction));
            result
        }
    }
}

impl Store for Lmdb {
    fn keep(&mut self, number: u64) -> bool {
        let bytes = number.to_be_bytes();
        let [mut key, mut data] = [&bytes, FILLING].map(|bytes| Value(bytes.len(), bytes.as_ptr()));
        // SAFETY: the transaction is open, and both values are readable.
        self.transaction(0, |open, table| {
            check(unsafe { mdb_put(open, table, &mut key, &mut data, 0) })
        });
        true
    }

    fn read(&mut self) -> Option<Vec<u64>> {
        let (mut cursor, mut key, mut data) = (null_mut(), Value(0, null()), Value(0, null()));
        let mut numbers = Vec::new();
        // SAFETY: the transaction is open, and each key has eight bytes.
        self.transaction(MDB_RDONLY, |open, table| unsafe {
            check(mdb_cursor_open(open, table, &mut cursor));
            loop {
                match mdb_cursor_get(cursor, &mut key, &mut data, MDB_NEXT) {
                    MDB_NOTFOUND => break mdb_cursor_close(cursor),
                    code => check(code),
                }
                numbers.push(u64::from_be_bytes(key.1.cast::<[u8; 8]>().read()));
            }
        });
        Some(numbers)
    }
}

fn lmdb(flags: c_uint) -> Numbers {
    numbers("lmdb", server(move || Lmdb::open(flags).unwrap()))
}

#[test]
#[ignore = "slow"]
fn commits_are_kept() {
    assert_repeats(&lmdb(0), 4);
    assert_no_false_alarm(&lmdb(0), 100);
}

#[test]
#[ignore = "slow"]
fn commits_through_a_map_are_kept() {
    assert_repeats(&lmdb(MDB_WRITEMAP), 4);
    assert_no_false_alarm(&lmdb(MDB_WRITEMAP), 100);
}

#[test]
#[ignore = "slow"]
fn the_last_commit_is_lost_without_a_sync_of_its_root() {
    assert_loses(lmdb(MDB_NOMETASYNC));
}
