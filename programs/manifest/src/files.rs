//! Copies the files of a node out of the run of a log.

use std::ffi::OsStr;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{OpenOptionsExt as _, symlink};
use std::path::{Path, PathBuf};

use stormglass_kernel::files::{Files, S_IFDIR, S_IFLNK, S_IFMT, S_IFREG};
use stormglass_machine::NodeId;
use stormglass_replay::internal::is_disk_full;
use stormglass_replay::{RawLog, Timeline};
use stormglass_simulator::{Cluster, Event, Watch};

use crate::error::{excerpt, remedy};
use crate::logs::Replay;
use crate::requests::Node;
use crate::scenario::Simulated;
use crate::{Error, Manifest};

/// Takes the files of a node after a number of inputs of all nodes.
struct Snapshot<'s> {
    scenario: &'s Simulated,
    node: NodeId,
    /// Number of inputs that are still to come.
    left: u64,
    files: Option<Files>,
}

impl Watch<Node> for Snapshot<'_> {
    fn event(&mut self, cluster: &Cluster<Node>, event: Event<'_, Node>) {
        let (Event::Input { node, .. } | Event::Crashed { node, .. }) = event else { return };
        // By now the disk has all changes of the step before, also those that waited for a flush.
        if node == self.node && self.left == 0 && self.files.is_none() {
            self.files = Some(self.scenario.files_of(cluster, node));
        }
        self.left = self.left.saturating_sub(matches!(event, Event::Input { .. }).into());
    }
}

impl Manifest {
    /// Copies the files of a node to a new folder, as they are after a step of a log's story, or at its end. `node`
    /// is a host name or a number. Returns the paths of the files in the node.
    ///
    /// # Errors
    ///
    /// If the log is invalid, there is no such node or step, or the folder cannot be created.
    pub fn copy_files(
        &self,
        log: &RawLog,
        node: &str,
        step: Option<usize>,
        into: &Path,
    ) -> Result<Vec<PathBuf>, Error> {
        let node = self.node_called(node)?;
        if fs::symlink_metadata(into).is_ok() {
            return Err(Error::new(into, None, "exists already; name a new folder with --into"));
        }
        let files = self.files_at(log, node, step)?;
        write_all_or_none(&files, into).map_err(|error| {
            let advice = match is_disk_full(&error) {
                true => "free some space",
                false => "name another folder with --into",
            };
            Error::new(into, None, format!("{error}; {advice}"))
        })
    }

    pub(crate) fn node_called(&self, name: &str) -> Result<NodeId, Error> {
        let hosts = self.hosts();
        let number = hosts.iter().position(|host| host == name).or_else(|| name.parse().ok());
        number.filter(|number| *number < hosts.len()).map(|it| NodeId(it as u32)).ok_or_else(|| {
            let remedy = remedy(name, &Vec::from_iter(hosts.iter().map(String::as_str)));
            Error::new(&self.file, None, format!("has no node `{}`; {remedy}", excerpt(name, 60)))
        })
    }

    fn files_at(&self, log: &RawLog, node: NodeId, step: Option<usize>) -> Result<Files, Error> {
        let scenario = &self.prepared(self.programs())?;
        let mut replay = Replay::new(scenario, log)?;
        let left = step.map_or(Ok(u64::MAX), |step| inputs_up_to(&replay.timeline, step));
        let left = left.map_err(|problem| Error::new(log.path(), None, problem))?;
        let mut snapshot = Snapshot { scenario, node, left, files: None };
        let end = replay.run(&mut snapshot);
        Ok(snapshot.files.unwrap_or_else(|| scenario.files_of(end, node)))
    }
}

/// Number of the inputs of all nodes up to a step.
fn inputs_up_to(timeline: &Timeline, step: usize) -> Result<u64, String> {
    timeline.check_step(step)?;
    Ok(timeline.inputs_up_to(step))
}

/// Writes a folder under another name, which it loses when it is complete.
fn write_all_or_none(files: &Files, into: &Path) -> io::Result<Vec<PathBuf>> {
    let partial = into.with_file_name(format!(".stormglass-files-{}", std::process::id()));
    let written = write(files, &partial).and_then(|all| fs::rename(&partial, into).map(|()| all));
    // The first error is the one to report.
    written.inspect_err(|_| _ = fs::remove_dir_all(&partial))
}

/// Writes files, folders and links. No path leads through a link, so nothing is written outside of `into`.
fn write(files: &Files, into: &Path) -> io::Result<Vec<PathBuf>> {
    let unreadable = |error: stormglass_kernel::Errno| io::Error::from_raw_os_error(error.0);
    let mut written = Vec::new();
    fs::create_dir_all(into)?;
    for (path, stat) in files.all() {
        let in_node = Path::new(OsStr::from_bytes(&path));
        let real = into.join(in_node.strip_prefix("/").expect("the path is absolute"));
        match stat.attributes.mode & S_IFMT {
            S_IFDIR if in_node != Path::new("/") => {
                fs::create_dir(real)?;
                continue;
            }
            S_IFREG => {
                let mode = stat.attributes.mode & 0o777 | 0o600;
                let mut file =
                    OpenOptions::new().write(true).create_new(true).mode(mode).open(real)?;
                file.write_all(&files.load((&path).into()).map_err(unreadable)?)?;
            }
            S_IFLNK => {
                let target = files.readlink((&path).into()).map_err(unreadable)?;
                symlink(OsStr::from_bytes(&target), real)?;
            }
            _ => continue,
        }
        written.push(in_node.to_owned());
    }
    Ok(written)
}
