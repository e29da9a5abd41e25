//! Reads the files of recordings.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use stormglass_machine::NodeId;
use stormglass_machine::driver::ring::{EXTENSION, Header};

/// A longer file is refused. The driver writes no longer ones, unless the state of a machine has
/// gigabytes.
const LONGEST: u64 = 8 << 30;

/// A file of a recording.
pub struct Segment {
    pub path: PathBuf,
    number: u64,
    /// The header and the entries.
    bytes: Vec<u8>,
}

impl Segment {
    /// The bytes of the entries.
    pub fn entries(&self) -> &[u8] {
        Header::read(&self.bytes).map_or(&[], |(_, entries)| entries)
    }
}

/// Reads all segments in these folders. Returns those of each node, the oldest first.
pub fn read(folders: &[PathBuf]) -> Result<BTreeMap<NodeId, Vec<Segment>>, String> {
    let mut nodes = BTreeMap::<_, Vec<Segment>>::new();
    for folder in folders {
        let paths = files(folder)?;
        if paths.is_empty() {
            return Err(format!(
                "{}: there is no recording; name the folder that `Ring::new` has got",
                folder.display()
            ));
        }
        for path in paths {
            let (header, segment) = open(path)?;
            nodes.entry(header.node).or_default().push(segment);
        }
    }
    for (node, segments) in &mut nodes {
        segments.sort_by_key(|segment| segment.number);
        check_order(*node, segments)?;
    }
    Ok(nodes)
}

fn files(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let failed = |error: std::io::Error| {
        format!("{}: {error}; name the folder of a recording", folder.display())
    };
    let mut paths = Vec::new();
    for file in fs::read_dir(folder).map_err(failed)? {
        let path = file.map_err(failed)?.path();
        if path.extension().is_some_and(|extension| extension == EXTENSION) {
            paths.push(path);
        }
    }
    Ok(paths)
}

fn open(path: PathBuf) -> Result<(Header, Segment), String> {
    let shown = path.display();
    let mut bytes = Vec::new();
    let read =
        fs::File::open(&path).and_then(|file| file.take(LONGEST + 1).read_to_end(&mut bytes));
    read.map_err(|error| format!("{shown}: {error}; check its permissions"))?;
    if bytes.len() as u64 > LONGEST {
        return Err(format!("{shown}: it has more than {} GiB; remove it", LONGEST >> 30));
    }
    let header = Header::read(&bytes).map(|(header, _)| header);
    let header = header.map_err(|error| format!("{shown}: {error}; or remove the file"))?;
    Ok((header, Segment { number: header.number, path, bytes }))
}

fn check_order(node: NodeId, segments: &[Segment]) -> Result<(), String> {
    for pair in segments.windows(2) {
        let [one, next] = pair else { unreachable!("windows of two") };
        let (before, after) = (one.path.display(), next.path.display());
        if one.number == next.number {
            return Err(format!("{before} and {after} are the same part of node {node}; name one"));
        }
        if one.number + 1 != next.number {
            return Err(format!(
                "a file of node {node} is missing between {before} and {after}; copy it as well, or \
                 remove the files up to {before}"
            ));
        }
    }
    Ok(())
}
