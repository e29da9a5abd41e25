//! Values that survive a crash, each in a file.

use std::fs::{self, File};
use std::io::{self, Write as _};

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The place of a node's durable state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Medium {
    Memory,
    Files,
    /// The planted bug: only the folder is synced.
    UnsyncedFiles,
}

impl Medium {
    /// Replaces a value atomically.
    pub fn save(self, name: &str, value: &impl Serialize) {
        if self != Medium::Memory
            && let Err(error) = self.replace(name, value)
        {
            // A panic would end only this task, and the node would continue without its storage.
            eprintln!("cannot save {name}: {error}");
            std::process::exit(1);
        }
    }

    fn replace(self, name: &str, value: &impl Serialize) -> io::Result<()> {
        let mut file = File::create("new")?;
        file.write_all(&serde_json::to_vec(value)?)?;
        if self != Medium::UnsyncedFiles {
            file.sync_all()?;
        }
        fs::rename("new", name)?;
        File::open(".")?.sync_all()
    }
}

/// Reads a value, or returns the default if none was saved.
pub fn load<T: DeserializeOwned + Default>(name: &str) -> T {
    let Ok(bytes) = fs::read(name) else { return T::default() };
    serde_json::from_slice(&bytes).unwrap_or_else(|_| panic!("a saved file is damaged"))
}
