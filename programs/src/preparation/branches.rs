//! Copies of the nodes of a study, which all begin from one snapshot. They use the snapshots of the executor's processes.

use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Signal, getpid, kill_process};
use stormglass_host::internal::end_visits;
use stormglass_symbols::internal::{Release, Side, end_copies, split};

use super::rehearsal::Rehearsal;

/// The copies run one after another, so they can share their channels.
const LANE: u32 = 1;

/// The result of [`Laboratory::branch`](super::Laboratory::branch).
pub enum Branch {
    /// This process is the copy.
    Copy(Outlet),
    /// The copy has ended with this result.
    Original(Vec<u8>),
}

/// The way from a copy back to its original.
pub struct Outlet {
    file: File,
    release: Release,
}

impl Outlet {
    /// Ends this process and its nodes, and lets the original continue with a result.
    pub fn finish(mut self, result: &[u8]) -> ! {
        let written = self.file.write_all(result);
        stormglass_host::end_all();
        if written.is_ok() {
            self.release.send();
        }
        // An exit would run the handlers of the process that this one is a copy of.
        let _ = kill_process(getpid(), Signal::KILL);
        std::process::abort()
    }
}

impl Rehearsal {
    pub(super) fn branch(&mut self) -> Result<Branch, String> {
        let problem = |error: std::io::Error| format!("the nodes cannot be copied: {error}");
        let file = memfd_create("result", MemfdFlags::CLOEXEC).map_err(|it| problem(it.into()))?;
        let mut file = File::from(file);
        if !std::mem::replace(&mut self.is_frozen, true) {
            self.running().for_each(|running| running.freeze());
        }
        end_visits();
        let side = split().map_err(problem)?;
        if let Side::Copy(release) = side {
            let outlet = Outlet { file, release };
            if !self.running().all(|running| running.thaw(LANE)) {
                outlet.finish(&[]);
            }
            return Ok(Branch::Copy(outlet));
        }
        end_copies();
        let mut result = Vec::new();
        file.rewind().and_then(|()| file.read_to_end(&mut result)).map_err(problem)?;
        match side {
            Side::Original if !result.is_empty() => Ok(Branch::Original(result)),
            Side::Original => {
                Err("this computer cannot copy the processes of the nodes".to_owned())
            }
            _ => Err("a copy of the nodes has died".to_owned()),
        }
    }
}
