//! The whole content of a file system, to compare it.

use std::collections::BTreeMap;

use stormglass_kernel::files::{Files, O_RDONLY, S_IFDIR, S_IFLNK, S_IFMT, Stat};

use super::at;

/// The files below the root folder by their paths, each with its content or target.
pub fn dump(files: &Files) -> BTreeMap<String, (Stat, Vec<u8>)> {
    let (mut files, mut all) = (files.clone(), BTreeMap::new());
    let mut paths = vec!["/".to_owned()];
    while let Some(path) = paths.pop() {
        let stat = files.stat(at(&path), false).expect("it was listed");
        let content = match stat.attributes.mode & S_IFMT {
            S_IFDIR => {
                let folder = files.open(at(&path), O_RDONLY, 0).expect("it was listed");
                let entries = files.list(folder).expect("it is a folder");
                let names = entries[2..].iter().map(|entry| str::from_utf8(&entry.name));
                let parent = path.trim_end_matches('/');
                paths.extend(names.map(|name| format!("{parent}/{}", name.expect("a text"))));
                Vec::new()
            }
            S_IFLNK => files.readlink(at(&path)).expect("it is a link").to_vec(),
            _ => files.load(at(&path)).expect("it can be read"),
        };
        all.insert(path, (stat, content));
    }
    all
}
