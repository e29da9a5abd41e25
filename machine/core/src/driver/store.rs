//! The data file: an append-only log of durable records.
//!
//! The next flush reports a failed write, and a failed flush can be retried. A retry rewrites all
//! data since the last successful flush: the operating system may have dropped data that it could
//! not write, and would report success for a flush alone.
//!
//! For the same reason a start rewrites the records that it has read, see [`make_durable`].

use alloc::vec::Vec;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::format::{FRAME_BYTES, HEADER_BYTES, check_header, encode_frame, frame_at, header};
use self::location::{Location, file_error};
use self::recovery::{make_durable, restore};
use super::flush::flush;
use super::{DriverError, codec};
use crate::{Machine, NodeId};

mod format;
mod location;
mod recovery;
#[cfg(test)]
mod tests;

pub use self::recovery::Recovery;

/// The intact records in the content of a data file, oldest first. Skips those of another type.
pub fn records<R: DeserializeOwned>(content: &[u8]) -> Vec<R> {
    let (mut records, mut offset) = (Vec::new(), HEADER_BYTES);
    while offset < content.len() {
        let Some(frame) = frame_at(content, offset) else {
            offset += 1;
            continue;
        };
        records.extend(codec::decode(frame.encoding).ok());
        offset += FRAME_BYTES + frame.encoding.len();
    }
    records
}

/// Maximum number of unflushed bytes. Beyond it the store flushes by itself.
const MAX_UNFLUSHED: usize = 16 << 20;

/// The data file of a running node.
#[derive(Debug)]
pub struct Store {
    location: Location,
    node: NodeId,
    file: File,
    /// `file` belongs to a checkpoint that has not replaced the data file yet.
    must_rename: bool,
    length: u64,
    /// Number of bytes of `file` that are known to be durable.
    durable: u64,
    recovery: Recovery,
    /// The data written since the last flush.
    unflushed: Vec<u8>,
    /// The next flush must rewrite `unflushed`: it is unknown how much of it has reached the file,
    /// and whether `file` is the right one.
    must_rewrite: bool,
    /// The error of a failed write, which the next flush reports.
    failure: Option<DriverError>,
}

impl Store {
    /// Opens or creates the data file of `node` and restores its records into the machine, oldest
    /// first.
    pub fn open<M>(path: &Path, node: NodeId, machine: &mut M) -> Result<Store, DriverError>
    where
        M: Machine<Record: DeserializeOwned>,
    {
        let mut location = Location::lock(path)?;
        match location.open()? {
            Some(file) => Store::recover(location, node, file, machine),
            None => Store::create(location, node),
        }
    }

    fn create(location: Location, node: NodeId) -> Result<Store, DriverError> {
        let file = location.create_next()?;
        let mut store = Store::new(location, node, file, 0);
        store.must_rename = true;
        store.append(&header(node, HEADER_BYTES as u64));
        store.flush()?;
        Ok(store)
    }

    fn recover<M>(
        location: Location,
        node: NodeId,
        mut file: File,
        machine: &mut M,
    ) -> Result<Store, DriverError>
    where
        M: Machine<Record: DeserializeOwned>,
    {
        let path = &location.named;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).map_err(file_error("read", path))?;
        let durable = check_header(path, node, &bytes)?;
        let (intact, mut recovery) = restore(path, &bytes, durable, machine)?;
        let length = intact.last().map_or(0, |last| last.end);
        recovery.torn_bytes = (bytes.len() - length) as u64;
        flush(machine, || {
            make_durable(&mut file, &bytes, &intact).map_err(file_error("repair", path))?;
            // The last process may have crashed right after a checkpoint renamed the file.
            location.sync_folder()
        })?;
        location.remove_next()?;
        Ok(Store { recovery, ..Store::new(location, node, file, length as u64) })
    }

    /// Creates a store for a file with `length` durable bytes.
    fn new(location: Location, node: NodeId, file: File, length: u64) -> Store {
        Store {
            location,
            node,
            file,
            must_rename: false,
            length,
            durable: length,
            recovery: Recovery::default(),
            unflushed: Vec::new(),
            must_rewrite: false,
            failure: None,
        }
    }

    pub fn recovery(&self) -> Recovery {
        self.recovery
    }

    /// The content of the data file, with the records that are not durable yet.
    pub fn content(&self) -> io::Result<Vec<u8>> {
        let next = self.must_rename.then(|| self.location.next());
        fs::read(next.as_deref().unwrap_or(&self.location.named))
    }

    /// Writes a record, which the next flush makes durable.
    pub fn write<R: Serialize>(&mut self, record: &R) -> Result<(), DriverError> {
        self.append(&encode_frame(record, self.length, self.durable)?);
        // An early flush does no harm and limits the memory.
        if self.unflushed.len() > MAX_UNFLUSHED { self.flush() } else { Ok(()) }
    }

    /// Starts a new file with this record. The next flush replaces the data file with it and the
    /// records written after it.
    pub fn checkpoint<R: Serialize>(&mut self, record: &R) -> Result<(), DriverError> {
        let frame = encode_frame(record, HEADER_BYTES as u64, 0)?;
        self.must_rename = true;
        self.length = 0;
        self.durable = 0;
        self.unflushed.clear();
        // Earlier failures concern the old file.
        (self.must_rewrite, self.failure) = (false, None);
        if let Err(error) = self.create_next() {
            self.fail(error);
        }
        // The file is renamed only after it is durable up to the end of this record.
        self.append(&header(self.node, (HEADER_BYTES + frame.len()) as u64));
        self.append(&frame);
        Ok(())
    }

    fn create_next(&mut self) -> Result<(), DriverError> {
        self.file = self.location.create_next()?;
        Ok(())
    }

    /// Makes all written data durable. After an error the data is kept, and the flush can be
    /// retried.
    pub fn flush(&mut self) -> Result<(), DriverError> {
        if let Some(error) = self.failure.take() {
            return Err(error);
        }
        if let Err(error) = self.rewrite().and_then(|()| self.sync()) {
            self.must_rewrite = true;
            return Err(error);
        }
        self.durable = self.length;
        // `clear` would keep the memory of a long checkpoint.
        self.unflushed = Vec::new();
        Ok(())
    }

    /// Rewrites all data since the last flush if it may be missing in the file.
    fn rewrite(&mut self) -> Result<(), DriverError> {
        if !self.must_rewrite {
            return Ok(());
        }
        if self.must_rename {
            self.create_next()?;
        }
        let write = |file: &mut File| {
            file.set_len(self.durable)?;
            file.seek(SeekFrom::Start(self.durable))?;
            file.write_all(&self.unflushed)
        };
        write(&mut self.file).map_err(file_error("write", &self.location.named))?;
        self.must_rewrite = false;
        Ok(())
    }

    fn sync(&mut self) -> Result<(), DriverError> {
        if self.must_rename {
            self.file.sync_all().map_err(file_error("flush", &self.location.next()))?;
            self.location.replace()?;
            self.must_rename = false;
        } else if self.durable < self.length {
            self.file.sync_data().map_err(file_error("flush", &self.location.named))?;
        }
        Ok(())
    }

    fn append(&mut self, bytes: &[u8]) {
        self.unflushed.extend_from_slice(bytes);
        self.length += bytes.len() as u64;
        if self.must_rewrite {
            return;
        }
        if let Err(error) = self.file.write_all(bytes) {
            self.fail(file_error("write", &self.location.named)(error));
        }
    }

    fn fail(&mut self, error: DriverError) {
        self.must_rewrite = true;
        self.failure = Some(error);
    }
}
