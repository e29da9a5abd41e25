//! The part of a node in deploys and failovers: it replaces an earlier start, takes over a disk, and learns which nodes
//! have left their shared names.

use stormglass_kernel::files::Files;
use stormglass_machine::{NodeId, Time};

use super::Program;
use super::orders::{Disk, Replacement, Server, Task, TaskResult};
use crate::running::Running;
use crate::startup::Progress;
use crate::stop::Stop;

#[doc(hidden)]
impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Sets the nodes to which shared names do not lead, for its next step.
    pub fn withdraw(&self, nodes: impl Iterator<Item = NodeId>) {
        self.operated.withdrawn.borrow_mut().get_or_insert_default().splice(.., nodes);
    }

    /// Its files with all changes so far, as a start after a kill would find them.
    pub fn copy_disk(&self) -> Option<Disk> {
        Some(Disk(self.boot.layout.clone().prepared(&self.copy_files()?)))
    }

    /// Sets the files for a start under [`Server::LosesDisk`].
    pub fn give_disk(&self, disk: Disk) {
        self.operated.given_disk.set(Some(disk));
    }

    pub(super) fn files_of_new_disk(&self) -> Files {
        match self.operated.given_disk.take() {
            Some(Disk(given)) => self.boot.layout.clone().prepared(&given.files()).files(),
            None => self.boot.layout.files(),
        }
    }

    pub(super) fn begin_replacement(&mut self, replacement: Replacement) {
        self.operated.replacement = Some(replacement);
        self.startup().skip_dependencies();
        // A release that cannot start would otherwise cost a hundred starts.
        self.restarts.backs_off = true;
        self.ends.borrow_mut().rules.restarts |= replacement.retries && self.startup().runs_once;
    }

    /// Answers the task of a replacement if the node is ready, or has had all its time.
    pub(super) fn report_readiness(&mut self, order: Replacement, task: Task, now: Time) {
        let has_begun = matches!(self.running, Some(Running::Executable(_)));
        if has_begun && self.startup().progress() == Progress::Ready {
            (self.restarts.backs_off, self.operated.deadline) = (false, None);
            self.answer(task.request, TaskResult::Succeeded(b"ready"));
        } else if order.left.is_zero() {
            let missing = match self.startup().has_conditions() {
                true => self.missing_condition().0,
                false => "has not started".to_owned(),
            };
            self.answer(
                task.request,
                TaskResult::Failed(format!("{missing}; {}", self.condition())),
            );
        } else {
            self.operated.deadline.get_or_insert(now + order.left);
        }
    }

    /// Follows the orders after the first process has ended for good.
    pub(super) fn answer_after_exit(&mut self, server: Server, task: Task) {
        match server {
            Server::Drains { .. } => self.stop = Stop::Done,
            Server::Replaces(_) if self.startup().progress() == Progress::Ready => {
                self.answer(task.request, TaskResult::Succeeded(b"finished"))
            }
            Server::Replaces(_) => {
                let problem = format!("has not got ready; {}", self.condition());
                self.answer(task.request, TaskResult::Failed(problem))
            }
            _ => self.answer(task.request, TaskResult::Skipped),
        }
    }
}
