//! Finds the changes of a project's files. It polls, since the mounts of containers often pass no notifications.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use stormglass_campaign::Stopwatch;

/// The least pause between two scans.
const PAUSE: Duration = Duration::from_millis(200);
/// A pause is so many times as long as a scan, so that a large project leaves the cores to the campaign.
const PAUSE_PER_SCAN: u32 = 10;

/// The length and the time of each file below a directory.
pub(super) struct Stamps(BTreeMap<PathBuf, (u64, Option<SystemTime>)>);

impl Stamps {
    /// Follows links only to files.
    pub(super) fn of(root: &Path, skips: &dyn Fn(&Path) -> bool) -> Stamps {
        let (mut stamps, mut directories) = (BTreeMap::new(), vec![root.to_owned()]);
        while let Some(directory) = directories.pop() {
            let entries = fs::read_dir(directory).into_iter().flatten().flatten();
            for entry in entries.filter(|it| !skips(&it.path())) {
                if entry.file_type().is_ok_and(|it| it.is_dir()) {
                    directories.push(entry.path());
                } else if let Some(file) = entry.path().metadata().ok().filter(|it| it.is_file()) {
                    stamps.insert(entry.path(), (file.len(), file.modified().ok()));
                }
            }
        }
        Stamps(stamps)
    }

    /// The files that are new, changed or gone.
    pub(super) fn differences(&self, earlier: &Stamps) -> Vec<PathBuf> {
        let changed = self.0.iter().filter(|(file, stamp)| earlier.0.get(*file) != Some(stamp));
        let gone = earlier.0.iter().filter(|(file, _)| !self.0.contains_key(*file));
        changed.chain(gone).map(|(file, _)| file.clone()).collect()
    }
}

/// The files in the directory of a manifest.
pub(super) struct Project {
    root: PathBuf,
    /// The paths to which the command itself writes.
    outputs: Vec<PathBuf>,
    stamps: Stamps,
    pause: Duration,
}

impl Project {
    /// Returns nothing if `out` is that directory.
    pub(super) fn of(manifest: &Path, out: &Path) -> Option<Project> {
        let root = Path::new(".").join(manifest).with_file_name(".");
        let mut outputs = vec![out.to_owned(), "/dev/stdout".into(), "/dev/stderr".into()];
        outputs.extend(std::env::var_os("STORMGLASS_CACHE").map(PathBuf::from));
        let root = root.canonicalize().unwrap_or(root);
        let mut project = Project { root, outputs, stamps: Stamps(BTreeMap::new()), pause: PAUSE };
        project.scan();
        (out.canonicalize().ok().as_ref() != Some(&project.root)).then_some(project)
    }

    /// Pauses, and returns a file that has changed. It then pauses once more, since an editor saves in several steps.
    pub(super) fn poll(&mut self) -> Option<PathBuf> {
        std::thread::park_timeout(self.pause);
        let changed = self.scan()?;
        std::thread::park_timeout(PAUSE);
        self.scan();
        Some(changed.strip_prefix(&self.root).unwrap_or(&changed).to_owned())
    }

    fn scan(&mut self) -> Option<PathBuf> {
        let watch = Stopwatch::start();
        let outputs = Vec::from_iter(self.outputs.iter().filter_map(|it| it.canonicalize().ok()));
        let skips = |path: &Path| outputs.iter().any(|it| it == path) || is_not_edited(path);
        let earlier = std::mem::replace(&mut self.stamps, Stamps::of(&self.root, &skips));
        self.pause = PAUSE.max(watch.elapsed() * PAUSE_PER_SCAN);
        self.stamps.differences(&earlier).pop()
    }
}

/// True for installed packages, logs, and the hidden files of editors and other tools.
fn is_not_edited(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with('.') && !name.starts_with(".env")
        || ["node_modules", "site-packages", "__pycache__"].contains(&&*name)
        || ["~", "#", ".log"].iter().any(|end| name.ends_with(end))
}
