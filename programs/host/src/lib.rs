//! Runs unmodified Linux executables on a simulated operating system.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod end;

use std::path::Path;

pub use end::{End, Error};
use stormglass_kernel::Kernel;

/// The processes of one node. Dropping it kills and reaps their real processes.
pub struct Processes {
    kernel: Kernel,
}

impl Processes {
    /// Loads the executable of the kernel's launch. Its first instruction runs in [`run`](Self::run).
    pub fn start(kernel: Kernel) -> Result<Processes, Error> {
        Ok(Processes { kernel })
    }

    /// The operating system of the node.
    pub fn kernel(&mut self) -> &mut Kernel {
        &mut self.kernel
    }

    /// Runs the threads of all processes until each of them waits.
    pub fn run(&mut self) -> Result<(), End> {
        Err(Error("executables cannot be loaded yet".to_owned()).into())
    }

    /// The real paths of all executables and libraries that were mapped, in alphabetical order.
    pub fn loaded(&self) -> impl Iterator<Item = &Path> {
        std::iter::empty()
    }

    /// Passes each further system call and signal to `print`, as a line like those of `strace`.
    pub fn trace_calls(&mut self, _print: impl FnMut(&str) + 'static) {}
}
