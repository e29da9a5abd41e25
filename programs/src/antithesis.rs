//! The surroundings that a container of a set-up for Antithesis expects.

use std::path::PathBuf;

use stormglass_host::internal::STOP_FAULTS;
use stormglass_kernel::files::Layout;
use stormglass_kernel::internal::ReachedEdges;

use crate::{Executable, Program};

const OUTPUT: &str = "/.antithesis/output";
const STOPPER: &str = "/.antithesis/stop_faults";

/// The folder of the native library, which a small image may lack.
const LIBRARIES: &[u8] = b"/usr/lib";

impl Executable {
    /// Makes its node a part of such a set-up. The warm-up lasts until any node reports that the set-up is complete.
    #[doc(hidden)]
    pub fn of_antithesis(mut self) -> Self {
        self.is_of_antithesis = true;
        self.env("ANTITHESIS_OUTPUT_DIR", OUTPUT)
            .env("ANTITHESIS_STOP_FAULTS", STOPPER)
            .env("ANTITHESIS_FAULT_CONTROL", STOPPER)
    }

    /// The paths of its node at which it has real files or folders, each with the real path.
    #[doc(hidden)]
    pub fn real_sources(&self) -> Vec<(PathBuf, PathBuf)> {
        let root = self.root.iter().map(|real| ("/".into(), real.clone()));
        let binds = self.disks.binds().map(|(path, real)| (path.into(), real.into()));
        root.chain(self.mounts.iter().cloned()).chain(binds).collect()
    }

    /// Adds the files that the variables of such a node name.
    pub(crate) fn give_antithesis(&self, layout: Layout) -> Result<Layout, String> {
        if !self.is_of_antithesis {
            return Ok(layout);
        }
        let has_libraries = layout.files().stat(LIBRARIES.into(), true).is_ok();
        let layout = if has_libraries { Ok(layout) } else { layout.folder(LIBRARIES) };
        layout
            .and_then(|it| {
                it.public_folder(format!("{OUTPUT}/sdk.jsonl").as_bytes(), b"/dev/sdk.jsonl")
            })
            .and_then(|layout| layout.file(STOPPER, STOP_FAULTS, 0o755))
            .map_err(|error| format!("{OUTPUT} cannot be created on the node: {error}"))
    }
}

#[doc(hidden)]
impl<Q, A> Program<Q, A> {
    /// True if it has reported `setup_complete` since its start.
    pub fn has_completed_set_up(&self) -> bool {
        self.output.has_completed_set_up
    }

    /// The edges that its instrumented programs have reported in the last step.
    pub fn edges(&self) -> &ReachedEdges {
        &self.output.edges
    }
}
