//! The work of a node's operating system when the node crashes.

use std::time::Duration;

use stormglass_kernel::files::Change;
use stormglass_kernel::{Action, Packet};
use stormglass_machine::{Effect, Env, Machine, Time};

use super::Program;

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Closes the connections of a killed node, and leaves its page cache to the next start.
    pub(super) fn clean_up<M: Machine<Message = Packet, Record = Change>>(
        &mut self,
        undone: &[Effect<M>],
        env: &mut Env<'_, M>,
    ) {
        let undone = self.leave_volumes(undone, 0, env);
        let Some(running) = &mut self.running else { return };
        let kernel = running.kernel();
        // A step that has failed by a known defect has left its actions.
        for action in kernel.actions() {
            match action {
                Action::Send { to, packet } => env.send(to, packet),
                Action::Write(change) => env.write(change),
                Action::Flush => {}
            }
        }
        for effect in undone.iter().rev() {
            if let Effect::Send { to, message } = effect
                && !message.is_letter()
            {
                kernel.take_back(*to, message);
            }
        }
        let mut undone_actions = 0;
        for effect in undone {
            match effect {
                Effect::Write(change) | Effect::Checkpoint(change)
                    if kernel.has_stored_to_files() =>
                {
                    env.write(change.clone());
                }
                Effect::Write(_) | Effect::Checkpoint(_) | Effect::Send { .. } => {
                    undone_actions += 1
                }
                _ => {}
            }
        }
        if let Some(cache) = kernel.page_cache(undone_actions) {
            env.write(cache);
        }
        kernel.kill();
        for action in kernel.actions() {
            if let Action::Send { to, packet } = action {
                env.send(to, packet);
            }
        }
    }

    /// The true time since the start of the run, for a time of the node's clock between two steps.
    pub(super) fn elapsed_at(&self, now: Time) -> Duration {
        self.elapsed.get() + now.since(self.stepped_at)
    }

    /// Lets the disks reach the time of a crash, which is given on the node's clock.
    pub(super) fn age_disks(&mut self, now: Time) {
        let elapsed = self.elapsed_at(now);
        self.running.iter_mut().for_each(|it| it.kernel().set_disk_time(elapsed, false));
    }

    /// See [`Machine::written_back`].
    pub(super) fn expired_changes<M: Machine>(
        &mut self,
        undone: &[Effect<M>],
        now: Time,
    ) -> Option<(usize, Vec<Change>)> {
        self.age_disks(now);
        let is_record = |it: &&Effect<M>| matches!(it, Effect::Write(_) | Effect::Checkpoint(_));
        let records = undone.iter().filter(is_record).count();
        let packets = undone.iter().filter(|it| matches!(it, Effect::Send { .. })).count();
        let kernel = self.running.as_mut()?.kernel();
        self.inspection.note_unsynced(kernel, records, packets);
        let (recent, changes) = kernel.written_back(records + packets);
        Some((recent.saturating_sub(records), changes))
    }
}
