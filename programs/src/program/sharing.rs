//! The steps and the crashes of a node that shares volumes with others.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use stormglass_conversations::Undecoded;
use stormglass_kernel::files::{Change, Files};
use stormglass_kernel::internal::{Family, SharedVolumes};
use stormglass_kernel::{Action, Packet};
use stormglass_machine::{Effect, Env, Machine, NodeId};
use stormglass_simulator::Cluster;
use stormglass_symbols::internal::Polls;

use super::Program;
use crate::lookups::Lookups;
use crate::running::Running;
use crate::testing::board::Board;
use crate::wiretap::Wiretap;

/// The state of a run that all its programs share.
#[derive(Default)]
pub(crate) struct Shared {
    pub(crate) volumes: SharedVolumes,
    pub(crate) wiretap: Wiretap,
    pub(crate) lookups: Lookups,
    pub(crate) board: Board,
    /// The polls of each node's tasks, if their order varies.
    polls: Mutex<BTreeMap<NodeId, Polls>>,
}

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Connects it with the other nodes of its run, before its first step.
    pub(crate) fn join(&self, shared: &Shared) {
        if self.boot.layout.shares_volumes() {
            self.volumes.get_or_init(|| shared.volumes.clone());
        }
        if self.boot.is_directed {
            self.board.get_or_init(|| shared.board.clone());
        }
        if self.boot.families.has(Family::TASK_ORDER) {
            let mut polls = shared.polls.lock().unwrap_or_else(PoisonError::into_inner);
            self.polls.get_or_init(|| polls.entry(self.node()).or_default().clone());
        }
        self.places.tap.join(&shared.wiretap);
        if self.places.tap.is_always_on {
            shared.lookups.add(&self.boot.layout);
        }
    }

    /// Lets the run tell the lookups of real files after the warm-up from the earlier ones, before an input.
    #[inline]
    pub(crate) fn watch_lookups(&self, shared: &Shared) {
        if self.places.tap.is_always_on && self.elapsed.get() >= self.boot.warm_up {
            shared.lookups.watch();
        }
    }

    /// True if another node has one of its volumes.
    #[doc(hidden)]
    pub fn shares_volumes(&self) -> bool {
        self.boot.layout.shares_volumes()
    }

    /// Its files with the latest changes of other nodes, if it has started.
    pub(crate) fn current_files(&self) -> Option<Files> {
        let mut files = self.copy_files()?;
        self.volumes.get().inspect(|volumes| volumes.refresh(&mut files));
        Some(files)
    }

    #[inline]
    pub(super) fn borrow_volumes(&mut self, is_first: bool) {
        if let (Some(volumes), Some(running)) = (self.volumes.get(), &mut self.running) {
            let has_started = !is_first && !matches!(running, Running::Waiting(..));
            running.kernel().borrow_volumes(volumes, has_started);
        }
    }

    #[inline]
    pub(super) fn return_volumes<M: Machine>(&mut self, env: &mut Env<'_, M>) {
        let Some(volumes) = self.volumes.get() else { return };
        let runs = self.is_alive() && !matches!(self.running, Some(Running::Waiting(..)));
        if let Some(running) = &mut self.running {
            running.kernel().return_volumes(volumes, runs, &mut |point| env.fires(point));
        }
    }

    /// Leaves the volumes in a crash, which loses so many records. Returns the effects that stay undone.
    pub(super) fn leave_volumes<'e, M: Machine<Message = Packet, Record = Change>>(
        &mut self,
        undone: &'e [Effect<M>],
        lost: u32,
        env: &mut Env<'_, M>,
    ) -> &'e [Effect<M>] {
        let (Some(volumes), Some(running)) = (self.volumes.get(), &mut self.running) else {
            return undone;
        };
        let shared = undone.iter().filter(|it| matches!(it, Effect::Write(it) if it.is_shared()));
        if running.kernel().leave_volumes(volumes, shared.count(), lost) {
            return undone;
        }
        for effect in undone {
            match effect {
                Effect::Write(change) | Effect::Checkpoint(change) => env.write(change.clone()),
                Effect::Send { to, message } => env.send(*to, message.clone()),
                _ => {}
            }
        }
        env.flush();
        &[]
    }

    /// Lets the neighbours learn of a power failure, unlike the rest of the network.
    pub(super) fn notify_neighbours<M: Machine<Message = Packet>>(&mut self, env: &mut Env<'_, M>) {
        let (Some(_), Some(running)) = (self.volumes.get(), &mut self.running) else { return };
        running.kernel().kill();
        for action in running.kernel().actions() {
            if let Action::Send { to, packet } = action
                && packet.is_letter()
            {
                env.send(to, packet);
            }
        }
    }
}

/// The client and the server of each connection in a run whose messages have no meaning, with the reason.
pub fn undecoded_connections<M: Machine>(
    cluster: &Cluster<M>,
) -> Vec<((NodeId, NodeId), Undecoded)> {
    cluster.common::<Shared>().wiretap.undecoded()
}
