//! Kills single workers of a server, as Linux does when memory is short.

use std::time::Duration;

use super::{Process, ProcessId};
use crate::Kernel;
use crate::descriptors::Object;
use crate::faults::subjects::Fires;
use crate::internal::Family;

const SIGKILL: i32 = 9;

/// The time in which processes may end because a worker was killed. A parent may poll, and then stop its other workers.
const AFTERMATH: Duration = Duration::from_secs(10);

#[doc(hidden)]
impl Kernel {
    /// The processes that run the executable of their parent, if one of the two has a TCP socket.
    ///
    /// That leaves out the commands and subshells of scripts, and a server below a shell: no supervisor replaces those.
    fn workers(&self) -> impl Iterator<Item = ProcessId> + Clone {
        let has_socket = |id| {
            let mut objects = self.descriptors_of(id).entries().map(|(_, entry)| entry.object);
            objects.any(|it| {
                matches!(self.descriptors.get(it).object, Object::Stream(_) | Object::Listener(_))
            })
        };
        self.processes.listed.iter().copied().filter(move |id| {
            let Process { parent, inherited, has_ended, .. } = &self.processes[*id];
            parent.is_some_and(|parent| {
                !has_ended
                    && inherited.command.is_none()
                    && inherited.launch.executable
                        == self.processes[parent].inherited.launch.executable
                    && (has_socket(parent) || has_socket(*id))
            })
        })
    }

    /// True if a fault can kill a worker.
    #[inline]
    pub fn has_workers(&self) -> bool {
        self.allows(Family::KILLED_WORKER) && self.workers().next().is_some()
    }

    /// Asks for [`KILLED_WORKER`](crate::faults::KILLED_WORKER), and returns true if it occurs. `cause` names the
    /// occasion. The numbers of the workers begin at the one that runs next, so 0 is the receiver of a packet.
    #[inline]
    pub fn decide_kill(&mut self, cause: &'static str, fires: &mut Fires<'_>) -> bool {
        if !self.has_workers() {
            return false;
        }
        let subject = self.subject(cause);
        let Some([number, ..]) = self.ask(Family::KILLED_WORKER, subject, fires) else {
            return false;
        };
        let next = self.threads.next().map(|thread| self.process_of(thread));
        let first = self.workers().position(|it| Some(it) == next).unwrap_or(0);
        let victim = self.workers().cycle().nth(first + number as usize);
        self.processes.victim = victim;
        true
    }

    /// Carries out that fault. Returns false if there is none.
    #[inline]
    pub fn kill_worker(&mut self) -> bool {
        let Some(victim) = self.processes.victim.take() else { return false };
        self.processes.lost_worker = Some(self.time());
        self.end_process(victim, SIGKILL);
        true
    }

    /// True if an exit may follow from that fault.
    pub fn has_lost_worker(&self) -> bool {
        self.processes.lost_worker.is_some_and(|at| self.time().since(at) <= AFTERMATH)
    }
}
