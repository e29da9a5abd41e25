//! Notes what threads do while another one is preempted. Only the runs that explain a failure ask for that.
//!
//! The notes come from the passes of [places](super::preemption). The kernel cannot read a stack, so the code that runs
//! the threads [adds](Kernel::add_stack) those.

mod state;

use std::mem::take;

pub(crate) use self::state::ThreadNotes;
pub use self::state::{Deed, Note, Stack};
use super::preemption::PreemptionPoint;
use crate::{Kernel, ThreadId};

/// Most passes that are noted after one preemption.
const MOST_PASSES: u32 = 24;

#[doc(hidden)]
impl Kernel {
    /// Notes from now on what threads do around each preemption. The run stays the same.
    pub fn note_threads(&mut self) {
        self.thread_notes.get_or_insert_default();
    }

    /// True after [`note_threads`](Kernel::note_threads).
    #[inline]
    pub fn notes_threads(&self) -> bool {
        self.thread_notes.is_some()
    }

    /// Notes a pass, if a thread is preempted.
    #[inline]
    pub(crate) fn note_pass(&mut self, thread: ThreadId, place: PreemptionPoint, is_due: bool) {
        if self.notes_threads() && !self.has_ended(thread) && !self.threads[thread].is_helper {
            self.add_pass(thread, place, is_due);
        }
    }

    #[cold]
    fn add_pass(&mut self, thread: ThreadId, place: PreemptionPoint, is_due: bool) {
        self.note_wait();
        let Some(state) = &mut self.thread_notes else { return };
        let (is_wanted, continues) = (!state.preempted.is_empty(), state.preempted.remove(&thread));
        let begins_turn = state.running.replace(thread) != Some(thread);
        if continues {
            state.passes = 0;
            self.push_note(thread, Deed::Continues);
        }
        let deed = match place.call() {
            _ if is_due => {
                return self.thread_notes.iter_mut().for_each(|it| it.ask_for_stack(thread, true));
            }
            None => Deed::Passes(place),
            Some((call, false)) => Deed::Calls(call),
            Some((call, true)) if begins_turn && !continues => {
                Deed::Wakes(call, self.threads.woken(thread))
            }
            Some(_) => return,
        };
        if is_wanted {
            self.note_deed(thread, deed);
        }
    }

    fn note_deed(&mut self, thread: ThreadId, deed: Deed) {
        let Some(state) = &mut self.thread_notes else { return };
        state.passes = state.passes.saturating_add(1);
        if state.passes <= MOST_PASSES {
            state.calling = matches!(deed, Deed::Calls(_)).then_some(thread);
            state.ask_for_stack(thread, false);
            self.push_note(thread, deed);
        } else if state.passes == MOST_PASSES + 1 {
            self.push_note(thread, Deed::Omitted);
        }
    }

    /// Corrects the note of a call in which its thread waits.
    fn note_wait(&mut self) {
        let Some(state) = &mut self.thread_notes else { return };
        if state.calling.take().is_some_and(|thread| self.threads[thread].waits.is_some())
            && let Some(note) = state.notes.last_mut()
            && let Deed::Calls(call) = note.deed
        {
            note.deed = Deed::Waits(call);
        }
    }

    fn push_note(&mut self, id: ThreadId, deed: Deed) {
        let thread = &self.threads[id];
        let name = String::from_utf8_lossy(&thread.name).trim_end_matches('\0').to_owned();
        let note = Note { thread: thread.tid, name, deed, stack: Stack::default() };
        if let Some(state) = &mut self.thread_notes {
            state.notes.push(note);
        }
    }

    /// Notes the end of the thread that has just run, if it has ended.
    pub fn note_end(&mut self, thread: ThreadId) {
        let (process, has_ended) = (self.threads[thread].process, self.has_ended(thread));
        let Some(state) = self.thread_notes.as_mut().filter(|_| has_ended) else { return };
        let (is_wanted, continues) = (!state.preempted.is_empty(), state.preempted.remove(&thread));
        let (is_last, has_room) =
            (self.processes[process].threads.is_empty(), state.passes <= MOST_PASSES);
        let ends_process = is_last && (state.processes.contains(&process) || is_wanted && has_room);
        state.calling = None;
        if ends_process {
            // The place of a crash is worth a stack beyond the limit.
            state.unwound = Some((thread, false));
            state.preempted.retain(|other| self.threads[*other].process != process);
        }
        if continues {
            self.push_note(thread, Deed::Continues);
        }
        if ends_process {
            self.push_note(thread, Deed::EndsProcess);
        } else if is_wanted && has_room {
            self.push_note(thread, Deed::Ends);
        }
    }

    /// Notes the preemption that has just begun. Returns the stack of its thread.
    pub fn note_preemption(&mut self, thread: ThreadId) -> Option<&Stack> {
        self.thread_notes.as_ref()?;
        self.push_note(thread, Deed::Stops);
        let state = self.thread_notes.as_mut()?;
        state.preempted.insert(thread);
        state.processes.insert(self.threads[thread].process);
        (state.passes, state.calling) = (0, None);
        let note = state.notes.last_mut()?;
        note.stack = take(&mut state.due);
        Some(&note.stack)
    }

    /// True if the last pass or end of a thread needs its [stack](Kernel::add_stack).
    #[inline]
    pub fn wants_stack(&self, thread: ThreadId) -> bool {
        self.thread_notes.as_ref().is_some_and(|it| it.unwound.is_some_and(|(id, _)| id == thread))
    }

    /// Adds the stack that it [wants](Kernel::wants_stack).
    pub fn add_stack(&mut self, stack: Stack) {
        let Some(state) = &mut self.thread_notes else { return };
        match (state.unwound.take(), state.notes.last_mut()) {
            (Some((_, true)), _) => state.due = stack,
            (Some(_), Some(note)) => note.stack = stack,
            _ => {}
        }
    }

    /// The address at which the C library keeps the id of a thread, or 0.
    pub fn address_of_tid(&self, thread: ThreadId) -> u64 {
        self.threads[thread].clear_tid
    }

    /// Takes the notes, after all threads wait.
    pub fn take_thread_notes(&mut self) -> Vec<Note> {
        self.note_wait();
        let Some(state) = &mut self.thread_notes else { return Vec::new() };
        (state.running, state.unwound) = (None, None);
        take(&mut state.notes)
    }
}
