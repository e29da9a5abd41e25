//! Lists of folders: `opendir` and `readdir`.

use std::collections::BTreeMap;

use libc::{DIR, O_CLOEXEC, O_DIRECTORY, O_RDONLY, c_char, c_int, dirent64};
use stormglass_kernel::Result;
use stormglass_kernel::files::Entry;

use crate::calls::{ask, owns, returned_int, symbols};
use crate::files::{on_file, open64};
use crate::paths::returned_pointer;
use crate::process::{is_simulated, with};

/// The folders that a process lists, by the address that it has instead of a `DIR`.
pub(crate) type Lists = BTreeMap<usize, Box<List>>;

/// The entries of a folder, as they were when it was opened.
pub(crate) struct List {
    descriptor: c_int,
    entries: Vec<Entry>,
    next: usize,
    /// The entry that the program has read last.
    entry: dirent64,
}

/// Lists a folder that is open, or lists it again.
fn entries_of(descriptor: c_int) -> Result<Vec<Entry>> {
    on_file(descriptor, |files, folder| files.list(folder))
}

fn open_list(descriptor: c_int) -> Result<*mut DIR> {
    let entries = entries_of(descriptor)?;
    // SAFETY: it consists of numbers.
    let entry = unsafe { std::mem::zeroed() };
    let mut list = Box::new(List { descriptor, entries, next: 0, entry });
    let address = &raw mut *list;
    with(|state| state.lists.insert(address as usize, list));
    Ok(address.cast())
}

/// Gives the list behind an address to a function. Nothing if it is that of a real `DIR`.
fn on_list<T>(folder: *mut DIR, work: impl FnOnce(&mut List) -> T) -> Option<T> {
    with(|state| state.lists.get_mut(&(folder as usize)).map(|list| work(list))).flatten()
}

fn is_list(folder: *mut DIR) -> bool {
    is_simulated() && on_list(folder, |_| ()).is_some()
}

impl List {
    /// The next entry, or null at the end.
    fn read(&mut self) -> *mut dirent64 {
        let Some(Entry { name, inode, file_type }) = self.entries.get(self.next) else {
            return std::ptr::null_mut();
        };
        self.next += 1;
        self.entry.d_ino = inode.0;
        self.entry.d_off = self.next as i64;
        self.entry.d_reclen = size_of::<dirent64>() as u16;
        // The type as in a mode, without permissions.
        self.entry.d_type = (file_type >> 12) as u8;
        let terminated = name.iter().copied().chain([0]);
        for (to, byte) in self.entry.d_name.iter_mut().zip(terminated) {
            *to = byte as c_char;
        }
        &raw mut self.entry
    }
}

symbols! {
    fn opendir(path: *const c_char) -> *mut DIR, if is_simulated() => {
        // SAFETY: the program passes a path.
        let descriptor = unsafe { open64(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0) };
        if descriptor < 0 {
            return std::ptr::null_mut();
        }
        // SAFETY: the descriptor has just been opened.
        unsafe { fdopendir(descriptor) }
    }

    fn fdopendir(descriptor: c_int) -> *mut DIR, if owns(descriptor) => {
        returned_pointer(open_list(descriptor))
    }

    fn readdir(folder: *mut DIR) -> *mut dirent64, if is_list(folder) => {
        on_list(folder, List::read).unwrap_or(std::ptr::null_mut())
    }

    fn readdir64(folder: *mut DIR) -> *mut dirent64, if is_list(folder) => {
        on_list(folder, List::read).unwrap_or(std::ptr::null_mut())
    }

    fn rewinddir(folder: *mut DIR) -> (), if is_list(folder) => {
        let descriptor = on_list(folder, |list| list.descriptor).unwrap_or(-1);
        let entries = entries_of(descriptor).unwrap_or_default();
        on_list(folder, |list| (list.entries, list.next) = (entries, 0));
    }

    fn dirfd(folder: *mut DIR) -> c_int, if is_list(folder) => {
        on_list(folder, |list| list.descriptor).unwrap_or(-1)
    }

    fn closedir(folder: *mut DIR) -> c_int, if is_list(folder) => {
        let list = with(|state| state.lists.remove(&(folder as usize))).flatten();
        let descriptor = list.map_or(-1, |list| list.descriptor);
        returned_int(ask(|kernel| kernel.close(descriptor)))
    }
}
