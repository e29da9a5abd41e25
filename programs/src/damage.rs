//! Damages the files of a node before its program starts.

use std::path::{Path, PathBuf};

use stormglass_kernel::faults::{CUT_FILE, EMPTY_DISK, FLIPPED_BIT};
use stormglass_kernel::files::{Files, O_RDWR, S_IFDIR, S_IFREG, Stat};
use stormglass_kernel::{Kernel, Result};
use stormglass_machine::{Env, Machine, NodeId};

use crate::files::{bytes, file_type};

/// The end of a file, in the unit of a fault's position.
const END: u64 = 10_000;

type Entry = (Vec<u8>, Stat);

/// The name of the counter of runs that end with a file in a folder that faults may damage.
pub(crate) fn counter((node, folder): &(NodeId, PathBuf)) -> String {
    format!("damage_files finds a file in {} of node {}", folder.display(), node.0)
}

/// True if a fault could damage a file in this folder.
pub(crate) fn has_target(files: &mut Files, folder: &Path) -> bool {
    entries(files, folder).iter().any(is_filled)
}

/// The files and folders within a folder.
fn entries(files: &mut Files, folder: &Path) -> Vec<Entry> {
    let (mut all, inside) = (files.all(), inside(folder));
    all.retain(|(path, _)| path.starts_with(bytes(&inside)) && path != b"/");
    all
}

/// The absolute path of a folder, with a slash at its end.
fn inside(folder: &Path) -> PathBuf {
    PathBuf::from_iter(Path::new("/").join(folder).components()).join("")
}

fn is_filled((_, stat): &Entry) -> bool {
    file_type(stat) == S_IFREG && stat.length > 0
}

/// Asks for each fault of the files in a folder, and makes its damage durable. The node's output names it.
pub(crate) fn damage<M: Machine>(kernel: &mut Kernel, folder: &Path, env: &mut Env<'_, M>) {
    let all = kernel.files(|files| entries(files, folder));
    let filled = Vec::from_iter(all.iter().filter(|entry| is_filled(entry)));
    if filled.is_empty() {
        return;
    }
    let place = |[nth, position]: [u64; 2]| {
        let (path, stat) = filled[nth as usize % filled.len()];
        (&path[..], (stat.length * position / END) as i64)
    };
    let (flipped, cut) = (env.fault(&FLIPPED_BIT).map(place), env.fault(&CUT_FILE).map(place));
    let note = if env.fault(&EMPTY_DISK).is_some() {
        for (path, stat) in all.iter().rev() {
            let remove = if file_type(stat) == S_IFDIR { Files::rmdir } else { Files::unlink };
            // A folder stays if it has real files.
            let _ = kernel.files(|files| files.unchecked(|files| remove(files, path[..].into())));
        }
        format!("{} is emptied", inside(folder).display())
    } else if let Some((path, length)) = cut {
        kernel
            .files(|files| files.unchecked(|files| cut_off(files, path, length)))
            .expect("the file is regular");
        format!("{} is cut off at byte {length}", String::from_utf8_lossy(path))
    } else if let Some((path, at)) = flipped {
        kernel
            .files(|files| files.unchecked(|files| flip(files, path, at)))
            .expect("the file is regular");
        format!("a bit is flipped in byte {at} of {}", String::from_utf8_lossy(path))
    } else {
        return;
    };
    kernel.print(format!("stormglass: {note}\n").as_bytes());
    kernel.sync();
}

fn cut_off(files: &mut Files, path: &[u8], length: i64) -> Result<()> {
    let file = files.open(path.into(), O_RDWR, 0)?;
    files.ftruncate(file, length)?;
    files.close(file)
}

fn flip(files: &mut Files, path: &[u8], at: i64) -> Result<()> {
    let (file, mut byte) = (files.open(path.into(), O_RDWR, 0)?, [0]);
    files.pread(file, &mut byte, at)?;
    files.pwrite(file, &[byte[0] ^ 1], at)?;
    files.close(file)
}
