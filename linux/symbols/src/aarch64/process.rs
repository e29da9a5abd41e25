//! The processes of functions, which fail at their start.

use std::any::Any;

use stormglass_kernel::Kernel;
use stormglass_kernel::files::Files;
use stormglass_machine::FaultFamily;
use stormglass_machine::internal::Point;

use crate::ends::{Ended, Panic};
use crate::tasks::list::{Tasks, WaitingTask};

const REFUSAL: &str = "functions as nodes run only on x86-64, and this computer has an ARM processor. Build the \
    program as an executable, and start it with `Executable::new`";

/// A program that cannot [run](Process::run) on this processor.
pub struct Process(Box<Kernel>, Tasks);

/// Does nothing outside of a function that is a node.
pub fn publish<T: Any>(_: T) {}

/// Always `None` outside of a function that is a node.
pub fn fault<const N: usize>(_: &FaultFamily<N>) -> Option<[u64; N]> {
    None
}

/// Always `None` outside of a function that is a node.
pub fn last_published<T: Any + Clone>() -> Option<T> {
    None
}

/// Calls the function.
pub fn uninterrupted<T>(work: impl FnOnce() -> T) -> T {
    work()
}

/// Always false outside of a function that is a node.
pub fn is_stopping() -> bool {
    false
}

#[allow(missing_docs, reason = "x86-64 has the same methods, and describes them")]
impl Process {
    pub fn new(kernel: Kernel, _: impl FnOnce() + 'static) -> Process {
        Process(kernel.into(), Tasks::default())
    }

    /// # Errors
    ///
    /// Always.
    pub fn run(&mut self) -> Result<(), Ended> {
        Err(Ended::Panicked(Panic { place: "start".to_owned(), message: REFUSAL.to_owned() }))
    }

    pub fn kernel(&mut self) -> &mut Kernel {
        &mut self.0
    }

    pub fn peek_kernel(&self) -> &Kernel {
        &self.0
    }

    pub fn copy_files(&self) -> Files {
        self.0.copy_files()
    }

    pub fn take_printed(&mut self) -> String {
        self.0.take_printed()
    }

    pub fn published<T: Any>(&self) -> Option<&T> {
        None
    }

    pub fn stacks(&self) -> Vec<(String, Vec<String>)> {
        Vec::new()
    }

    #[doc(hidden)]
    pub fn tasks(&mut self) -> &mut Tasks {
        &mut self.1
    }

    #[doc(hidden)]
    pub fn has_several_tasks(&self) -> bool {
        false
    }

    #[doc(hidden)]
    pub fn resolving_threads(&self) -> usize {
        0
    }

    #[doc(hidden)]
    pub fn end_with_waiting_tasks(&self) -> Vec<WaitingTask> {
        Vec::new()
    }

    pub fn tolerate_panics(&mut self, _: impl FnMut(&Panic, &Kernel) -> bool + 'static) {}

    pub fn call(&mut self, _: impl FnOnce() + 'static) {}

    #[doc(hidden)]
    pub fn has_own_statics(&self) -> bool {
        false
    }

    #[doc(hidden)]
    pub fn decide_fault(&mut self, _: impl FnOnce(&Point) -> Option<[u64; 4]>) -> bool {
        false
    }

    #[doc(hidden)]
    pub fn before_it_runs(&mut self, _: impl FnOnce(u64) + 'static) {}
}
