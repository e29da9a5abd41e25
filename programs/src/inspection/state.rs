//! The facts that a node collects for those who inspect it.

use std::cell::Cell;
use std::sync::{Arc, Mutex, PoisonError};

use stormglass_decoders::secrets::masked;
use stormglass_kernel::Kernel;
use stormglass_kernel::internal::{DatedFile, DescribedFileCall};
use stormglass_machine::{NodeId, Sites, Time};
use stormglass_simulator::internal::{
    Activity, AtBreakpoint, Breakpoint, FileAccess, FileCall, Unsynced,
};

use crate::output::lines_of;
use crate::preemption::notes::{Stops, has_few_preemptions};
use crate::running::Running;

/// The wishes of an observer of a node, and their results.
#[derive(Default)]
pub(crate) struct Inspection {
    pub(crate) notes_activity: Cell<bool>,
    /// The part that the observer has not taken.
    pub(super) activity: Cell<Activity>,
    /// The progress of the current step after each of its calls on files.
    progress: Vec<[usize; 2]>,
    pub(crate) stops: Stops,
    pub(super) pause: Cell<Option<AtBreakpoint>>,
    /// The positions of the actions of the next input whose stacks the observer wants.
    pub(super) asked: Cell<Vec<usize>>,
    /// The observer shares this, since a crash drops the program before the observer learns of it.
    pub(super) unsynced: Arc<Mutex<Unsynced>>,
    /// If the observer leaves a list here, it gets the ends of all waits and timers.
    pub(crate) deadlines: Cell<Option<Vec<Time>>>,
    /// The same for the zones and certificates that programs open.
    pub(crate) dated_files: Cell<Option<Vec<DatedFile>>>,
}

impl Inspection {
    /// Passes the wishes on, before threads run.
    #[inline]
    pub(crate) fn prepare(&mut self, running: &mut Running) {
        if self.notes_activity.get() {
            running.kernel().note_file_calls();
            if let Running::Executable(processes) = running {
                self.asked.take().into_iter().for_each(|it| processes.ask_for_callers(it));
            }
        }
        if self.dated_files.get_mut().is_some() {
            running.kernel().note_dated_files();
        }
        match running {
            Running::Function(process) if let Some(pause) = self.pause.take() => {
                let (id, files) = (std::process::id(), Vec::new());
                process.before_it_runs(move |address| {
                    pause(Breakpoint { process: id, address, files })
                });
            }
            Running::Executable(processes) if let Some(pause) = self.pause.take() => processes
                .before_it_runs(|process, address, files| {
                    pause(Breakpoint { process, address, files })
                }),
            _ => {}
        }
    }

    /// Lets the kernel note its threads, if an observer could tell of them.
    #[inline]
    pub(crate) fn watch_threads(&self, kernel: &mut Kernel, node: NodeId, sites: &Sites) {
        if self.notes_activity.get() && !kernel.notes_threads() && has_few_preemptions(node, sites)
        {
            kernel.note_threads();
        }
    }

    /// Takes the results, after threads have run.
    #[inline]
    pub(crate) fn collect(&mut self, running: &mut Running) {
        if self.notes_activity.get() {
            for call in running.kernel().take_file_calls() {
                let DescribedFileCall { sends, progress, texts, is_read, error } = call;
                let access = match error {
                    Some(_) => FileAccess::Failure,
                    None if is_read => FileAccess::Read,
                    None => FileAccess::Change,
                };
                let call = FileCall { sends, later: [0; 2], texts, access };
                self.activity.get_mut().file_calls.push(call);
                self.progress.push(progress);
            }
            if running.kernel().notes_threads() {
                self.activity.get_mut().threads.extend(self.stops.take_notes(running.kernel()));
            }
        }
        if let Some(deadlines) = self.deadlines.get_mut() {
            deadlines.extend(running.kernel().deadlines());
        }
        if let Some(files) = self.dated_files.get_mut() {
            files.extend(running.kernel().take_dated_files());
        }
    }

    /// Places the calls on files among the actions of the step, after its write-back.
    #[inline]
    pub(crate) fn end_step(&mut self, running: &mut Running) {
        if self.notes_activity.get() {
            let calls = self.activity.get_mut().file_calls.iter_mut().rev();
            for (call, progress) in calls.zip(self.progress.drain(..).rev()) {
                call.later = progress.map(|it| running.kernel().actions_after(it));
            }
        }
    }

    /// Notes the files that a power failure may damage, if so many records and packets of the last step are undone.
    pub(crate) fn note_unsynced(&self, kernel: &Kernel, records: usize, packets: usize) {
        if self.notes_activity.get() {
            let [cached, all] = kernel.unsynced_files(records + packets);
            *self.unsynced.lock().unwrap_or_else(PoisonError::into_inner) =
                Unsynced { cached, records: all.into_iter().skip(records).collect() };
        }
    }

    /// Notes output of the current step.
    pub(crate) fn add_printed(&mut self, printed: &str) {
        if self.notes_activity.get() {
            self.activity.get_mut().printed.extend(lines_of(&masked(printed)));
        }
    }
}
