//! Collects the reports of sanitizers.
//!
//! Most sanitizers let the process go on, and a server never reaches the exit whose status would show their findings. So
//! a report is taken from the writes of a process that has their runtime, also from those to a file or a pipe.

use stormglass_decoders::sanitizers::Report;

use crate::process::Reports;
use crate::{Kernel, ThreadId};

impl Kernel {
    /// Notes whether the program of the running process has the runtime of a sanitizer.
    #[doc(hidden)]
    pub fn set_sanitized(&mut self, is_sanitized: bool) {
        self.process_mut().inherited.is_sanitized = is_sanitized;
    }

    /// Returns the oldest report that was not taken yet.
    #[doc(hidden)]
    #[inline]
    pub fn take_sanitizer_report(&mut self) -> Option<Report> {
        self.processes.reports.complete.pop_front()
    }

    /// Notes a write of a process that has a sanitizer.
    #[cold]
    pub(crate) fn note_sanitized_write(&mut self, descriptor: i32, bytes: &[u8]) {
        let Some(thread) = self.processes.thread else { return };
        if let Some(report) = Report::begun_by(bytes, &self.launch().executable) {
            self.end_report(thread);
            self.processes.reports.begun.insert(thread, (descriptor, report));
        }
        let begun = self.processes.reports.begun.get_mut(&thread).filter(|it| it.0 == descriptor);
        if begun.is_some_and(|(_, report)| report.add(bytes)) {
            self.end_report(thread);
        }
    }

    /// Completes the report that a thread has begun, if any.
    pub(super) fn end_report(&mut self, thread: ThreadId) {
        let Reports { begun, complete } = &mut self.processes.reports;
        complete.extend(begun.remove(&thread).map(|(_, report)| report));
    }
}
