//! Detects debuggers, under which a step may take any time. Only on Linux, by `/proc`.

use std::path::Path;

const PROC: &str = "/proc";

/// True if a debugger is attached to this process.
pub(crate) fn is_attached() -> bool {
    status(&Path::new(PROC).join("self")).is_some_and(|status| status.is_traced)
}

/// True if a debugger is attached to this process or to one of its descendants. A debugger that follows a child
/// detaches from the parent.
pub(crate) fn is_attached_here_or_below() -> bool {
    is_attached_below(Path::new(PROC), std::process::id())
}

/// Limit of the ancestors of a process that are read: they may change meanwhile.
const MOST_ANCESTORS: usize = 32;

fn is_attached_below(proc: &Path, root: u32) -> bool {
    let status_of = |id: u32| status(&proc.join(id.to_string()));
    let folders = std::fs::read_dir(proc).into_iter().flatten().flatten();
    let ids = folders.filter_map(|folder| folder.file_name().to_str()?.parse().ok());
    ids.filter(|id| status_of(*id).is_some_and(|status| status.is_traced)).any(|traced| {
        let ancestors = std::iter::successors(Some(traced), |id| Some(status_of(*id)?.parent));
        ancestors.take(MOST_ANCESTORS).any(|id| id == root)
    })
}

struct Status {
    parent: u32,
    is_traced: bool,
}

/// Reads the folder of a process.
fn status(folder: &Path) -> Option<Status> {
    let bytes = std::fs::read(folder.join("status")).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let field = |name| text.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    Some(Status { parent: field("PPid:")?, is_traced: field("TracerPid:")? != 0 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_debugger_counts_for_its_process_and_all_ancestors() {
        let proc = tempfile::tempdir().expect("there is room for a folder");
        for (id, parent, tracer) in [(1, 0, 0), (10, 1, 0), (11, 10, 0), (12, 11, 7), (20, 1, 0)] {
            let folder = proc.path().join(id.to_string());
            let status =
                format!("Name:\ttest\nPid:\t{id}\nPPid:\t{parent}\nTracerPid:\t{tracer}\n");
            std::fs::create_dir(&folder).expect("there is room for a folder");
            std::fs::write(folder.join("status"), status).expect("there is room for a file");
        }
        let attached = [10, 11, 12, 20].map(|id| is_attached_below(proc.path(), id));
        assert_eq!(attached, [true, true, true, false]);
        assert!(!is_attached_below(&proc.path().join("missing"), 10));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn the_status_of_a_real_process_is_read() {
        let own = status(&Path::new(PROC).join("self")).expect("it has both fields");
        assert_eq!(own.parent, std::os::unix::process::parent_id());
    }
}
