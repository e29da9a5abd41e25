use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::words::file_name;

/// A file that stands beside the logs of a test while its runs are made in the test's own process.
///
/// If a step overflows the stack or aborts, the file stays. Then the next run of the test uses worker
/// processes first, and reports the step.
pub(crate) struct Running {
    file: PathBuf,
    /// The process of an earlier run has died.
    pub(crate) has_died: bool,
    is_kept: AtomicBool,
}

impl Running {
    pub(crate) fn begin(scenario: &str, test: &str, folder: &Path) -> Running {
        let file = folder.join(format!("{}.running", file_name(scenario, None, test)));
        let has_died = file.exists();
        // Without the file, the next run does not know; no test fails for that.
        let _ = std::fs::create_dir_all(folder).and_then(|()| File::create(&file));
        Running { file, has_died, is_kept: AtomicBool::new(false) }
    }

    /// Keeps the file when this is dropped: the step that was found would end the next process, too.
    pub(crate) fn keep(&self) {
        self.is_kept.store(true, Ordering::Relaxed);
    }

    pub(crate) fn remove(&self) {
        let _ = std::fs::remove_file(&self.file);
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if !*self.is_kept.get_mut() {
            self.remove();
        }
    }
}
