//! The lines of Python code at which threads can be preempted, and their names.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_machine::internal::{hash_of_name, mix};

/// Identifies a line on all computers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LineName {
    /// The path of its file, from the node's working folder or from a folder of installed packages.
    pub file: String,
    /// Its number, from 1 on.
    pub number: u32,
}

/// A line that a thread has reached.
#[derive(Clone, Debug)]
pub struct Line {
    /// Its name.
    pub name: LineName,
    /// The function around it.
    pub function: String,
}

/// The lines that the runs of this process have reached.
fn reached() -> MutexGuard<'static, BTreeMap<PreemptionPoint, Line>> {
    static REACHED: Mutex<BTreeMap<PreemptionPoint, Line>> = Mutex::new(BTreeMap::new());
    REACHED.lock().unwrap_or_else(PoisonError::into_inner)
}

impl LineName {
    /// The place with this name.
    pub fn place(&self) -> PreemptionPoint {
        PreemptionPoint::line(mix(hash_of_name(&self.file) ^ mix(self.number.into())))
    }
}

impl Line {
    /// The line of a place, if a run of this process has reached it.
    pub fn at(place: PreemptionPoint) -> Option<Line> {
        reached().get(&place).cloned()
    }

    /// Remembers a line of a file, as the interpreter names it. Returns its place.
    pub(super) fn reach(file: &str, number: u32, function: &str, folder: &str) -> PreemptionPoint {
        let file = match file.rsplit_once("-packages/") {
            Some((_, installed)) => installed,
            None => {
                Path::new(file).strip_prefix(folder).ok().and_then(Path::to_str).unwrap_or(file)
            }
        };
        let name = LineName { file: escaped(file), number };
        let place = name.place();
        reached().insert(place, Line { name, function: escaped(function) });
        place
    }
}

/// True for a module of the standard library. `package` is the file `__init__.py` of one of its packages.
pub(super) fn is_standard(file: &str, package: &str) -> bool {
    let library = Path::new(package).ancestors().nth(2);
    let inside = library.and_then(|library| Path::new(file).strip_prefix(library).ok());
    // No import reaches a folder such as `site-packages` from there.
    let is_module = |path: &Path| {
        let folder = path.parent().and_then(|folders| folders.iter().next());
        folder.is_none_or(|name| !name.as_encoded_bytes().contains(&b'-'))
    };
    inside.is_some_and(is_module) || file.starts_with("<frozen ")
}

/// A name in a log is one line, in which braces stand for numbers.
fn escaped(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        if character.is_control() || matches!(character, '{' | '}') {
            let _ = write!(escaped, "%{:02X}", u32::from(character));
        } else {
            escaped.push(character);
        }
    }
    escaped
}
