//! Replaces a file atomically. After a restart it is missing or whole.

use std::io::{ErrorKind, Write as _};

use atomicwrites::{AllowOverwrite, AtomicFile};
use users::rounds;

fn main() {
    match std::fs::read("/settings") {
        Ok(bytes) => assert!(bytes.len() == 1000 && bytes == [bytes[0]; 1000], "the file is torn"),
        Err(error) => assert_eq!(error.kind(), ErrorKind::NotFound),
    }
    let mut version = 0;
    rounds(|| {
        version += 1;
        let file = AtomicFile::new("/settings", AllowOverwrite);
        file.write(|file| file.write_all(&[version; 1000])).unwrap();
    })
}
