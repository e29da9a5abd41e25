//! Volumes that several nodes mount, as containers on one computer do.
//!
//! Only one node runs at a time. So a kernel takes the shared files and the [`Claims`] of its neighbours when its step
//! begins, works on them as on its own, and hands them back when the step ends. That is coherent, and no call waits for
//! another node, which might be paused or down. A [`Letter`] wakes the neighbours that must react.
//!
//! Each [`Operation`] also leaves one record among the effects of its node. So the run hash covers it, and a crash can
//! fall between two of them; see [`crashes`].

mod claims;
mod crashes;
mod state;

use std::collections::BTreeMap;
use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use stormglass_machine::{NodeId, Time};

pub(crate) use self::claims::Claims;
pub(crate) use self::state::{Operation, Sharing};
use super::ids::VolumeId;
use super::inodes::Inodes;
use super::watches::Notice;
use super::{Change, Edit, Files, Ino, Tree};
use crate::descriptors::pipes::SharedPipe;
use crate::disk::order::Scope;
use crate::disk::shared::SharedDisk;
use crate::faults::subjects::Fires;
use crate::internal::Reason;
use crate::network::local::Letter;
use crate::{Action, CrashModel, Kernel};

/// The shared volumes of one run. Clones refer to the same ones.
#[derive(Clone, Default)]
pub struct SharedVolumes(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    volumes: BTreeMap<VolumeId, Volume>,
    /// The nodes whose processes run.
    members: BTreeMap<NodeId, Member>,
    /// The named pipes that are open.
    pipes: BTreeMap<Ino, SharedPipe>,
    /// Number of the connections between nodes so far.
    connections: u32,
    /// The latest cookie of inotify.
    renames: u32,
    /// The node of the latest step.
    latest: Option<NodeId>,
    /// The operations of that step, each with the actions that the disk has yet to carry out for it.
    unsettled: Vec<(VolumeId, Operation, Vec<Action>)>,
}

struct Volume {
    /// The files as programs read them.
    current: Inodes,
    /// The same before the latest step.
    previous: Inodes,
    disk: SharedDisk,
}

struct Member {
    claims: Arc<Claims>,
    /// The events for its watches that it has not taken yet.
    notices: Vec<Notice>,
}

impl SharedVolumes {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Brings the shared volumes in a copy of a node's files up to date.
    pub fn refresh(&self, files: &mut Files) {
        for (id, volume) in &self.state().volumes {
            files.tree.volumes.entry(*id).and_modify(|own| own.clone_from(&volume.current));
        }
    }
}

impl Volume {
    /// Creates a volume in which all files are durable.
    fn new(id: VolumeId, current: Inodes, model: CrashModel) -> Volume {
        let files = Files { tree: Tree::of_volume(id, &current), ..Files::new(&[]) };
        Volume { previous: current.clone(), current, disk: SharedDisk::new(files, model) }
    }
}

impl State {
    fn volume(&mut self, id: VolumeId) -> &mut Volume {
        self.volumes.get_mut(&id).expect("the first step of a node adds its volumes")
    }

    /// Makes the latest step final.
    fn settle(&mut self) {
        for (id, _, actions) in mem::take(&mut self.unsettled) {
            actions.into_iter().for_each(|action| self.volume(id).disk.carry_out(action));
        }
    }

    /// Shows a node the others that mount one of its volumes.
    fn introduce(&self, node: NodeId, files: &mut Files) {
        let is_neighbour = |it: &&Arc<Claims>| {
            it.node != node && it.volumes.iter().any(|id| files.tree.volumes.contains_key(id))
        };
        let sharing = files.sharing.get_or_insert_default();
        sharing.neighbours.clear();
        sharing
            .neighbours
            .extend(self.members.values().map(|it| &it.claims).filter(is_neighbour).cloned());
        sharing.connections = self.connections;
    }

    fn forget_closed_pipes(&mut self) {
        let members = self.members.values();
        self.pipes.retain(|inode, _| members.clone().any(|it| it.claims.pipes.contains_key(inode)));
    }
}

impl Tree {
    fn of_volume(id: VolumeId, inodes: &Inodes) -> Tree {
        let mut tree = Tree::new();
        tree.volumes.insert(id, inodes.clone());
        tree
    }

    pub(super) fn shared_volumes(&self) -> impl Iterator<Item = VolumeId> {
        self.volumes.keys().copied().filter(|id| id.root().is_shared())
    }
}

impl Change {
    /// True for the record of an operation on a shared volume.
    #[doc(hidden)]
    #[inline]
    pub fn is_shared(&self) -> bool {
        self.as_edit().is_some_and(|edit| edit.subject().is_shared())
    }

    /// True for the record of such an operation that is no edit.
    pub(super) fn is_placeholder(&self) -> bool {
        matches!(self.as_edit(), Some(Edit::SetLength { inode, .. })
            if inode.volume().is_some_and(|id| id.root() == *inode))
    }
}

impl Files {
    /// The claims of the running nodes with which it shares a volume.
    #[inline]
    pub(crate) fn neighbours(&self) -> &[Arc<Claims>] {
        self.sharing.as_ref().map_or(&[], |sharing| &sharing.neighbours)
    }

    /// The volume of an inode, if its changes concern other nodes.
    #[inline]
    pub(crate) fn shared_volume_of(&self, inode: Ino) -> Option<VolumeId> {
        self.sharing.as_ref()?;
        inode.volume().filter(|_| inode.is_shared())
    }

    /// Notes an operation, and adds its record to the changes.
    pub(crate) fn share(&mut self, id: VolumeId, operation: Operation) {
        let Some(sharing) = &mut self.sharing else { return };
        self.changes.push(match &operation {
            Operation::Change(edit @ Change::Edit { .. }) => edit.clone(),
            _ => Change::Edit {
                time: Time::ZERO,
                edit: Edit::SetLength { inode: id.root(), length: 0 },
            },
        });
        self.changed += 1;
        sharing.operations.push((id, operation));
    }

    /// Syncs the shared volumes that a scope concerns.
    pub(crate) fn sync_shared(&mut self, scope: Scope) {
        let ids = match scope {
            Scope::File(inode) | Scope::Folder(inode) => {
                Vec::from_iter(self.shared_volume_of(inode))
            }
            Scope::Names | Scope::All => self.tree.shared_volumes().collect(),
        };
        ids.into_iter().for_each(|id| self.share(id, Operation::Sync(scope)));
    }

    /// Keeps only the first changes that are not taken yet, before a checkpoint.
    pub(super) fn forget_changes(&mut self, kept: usize) {
        let shared = self.changes.drain(kept..).filter(Change::is_shared).count();
        self.sharing.iter_mut().for_each(|it| it.operations.truncate(it.operations.len() - shared));
    }

    /// Records the whole disk on which an inode lies.
    pub(super) fn record_checkpoint_of(&mut self, inode: Ino) {
        let Some(id) = self.shared_volume_of(inode) else { return self.record_checkpoint() };
        // Otherwise `chown -R` would keep one tree for each real file that it copies.
        let last = self.sharing.iter_mut().flat_map(|it| &mut it.operations).rfind(|(_, it)| {
            !matches!(it, Operation::Change(Change::Edit { edit: Edit::SetAttributes { .. }, .. }))
        });
        if let Some((other, last @ Operation::Change(Change::Checkpoint(_)))) = last
            && *other == id
        {
            *last = Operation::Irrevocable;
        }
        let tree = Tree::of_volume(id, self.tree.device(inode));
        self.share(id, Operation::Change(Change::Checkpoint(tree.into())));
    }

    /// Continues the step of the node's former processes.
    pub(crate) fn continue_sharing(&mut self, former: &mut Files) {
        let Some(sharing) = former.sharing.take() else { return };
        self.watches.borrow(&sharing.neighbours);
        (self.sharing, self.watches.renames) = (Some(sharing), former.watches.renames);
        let volumes = former.tree.shared_volumes().map(|id| (id, former.tree.volumes[&id].clone()));
        self.tree.volumes.extend(volumes);
        Vec::from_iter(self.tree.unnamed()).into_iter().for_each(|inode| self.remove_unused(inode));
    }
}

#[doc(hidden)]
impl Kernel {
    /// Takes the shared volumes for a step. `has_started` is false before the first process.
    pub fn borrow_volumes(&mut self, shared: &SharedVolumes, has_started: bool) {
        let (state, node, model) = (&mut *shared.state(), self.node(), self.crash_model());
        state.settle();
        state.latest = Some(node);
        state.introduce(node, &mut self.files);
        let files = &mut self.files;
        let before = files.has_mapped().then(|| files.tree.clone());
        for (id, own) in files.tree.volumes.iter_mut().filter(|(id, _)| id.root().is_shared()) {
            let volume =
                state.volumes.entry(*id).or_insert_with(|| Volume::new(*id, own.clone(), model));
            volume.previous.clone_from(&volume.current);
            own.clone_from(&volume.current);
        }
        before.iter().for_each(|before| files.update_shared_pages(before));
        files.follow_copies();
        files.watches.renames = state.renames;
        files.sharing.iter().for_each(|sharing| files.watches.borrow(&sharing.neighbours));
        if let Some(member) = state.members.get_mut(&node) {
            member.notices.drain(..).for_each(|notice| files.watches.receive(notice));
        }
        self.deliver_notices();
        self.borrow_pipes(&state.pipes);
        self.close_stale_proxies();
        if !has_started {
            self.enter_working_folder();
        }
    }

    /// Hands them back before the [write-back](Kernel::write_back). A node that does not run gives up its claims.
    pub fn return_volumes(&mut self, shared: &SharedVolumes, runs: bool, fires: &mut Fires<'_>) {
        let (state, node) = (&mut *shared.state(), self.node());
        let has_stored = self.files(Files::collect_shared);
        let claims = runs.then(|| self.claims());
        let former = state.members.remove(&node).map(|member| member.claims);
        let (old, new) = (former.as_deref(), claims.as_ref());
        let has_piped = self.return_pipes(&mut state.pipes)
            || !old.iter().flat_map(|it| &it.pipes).eq(new.iter().flat_map(|it| &it.pipes));
        let has_unlocked = old.is_some_and(|old| {
            old.locks.iter().any(|(inode, it)| new.and_then(|new| new.locks.get(inode)) != Some(it))
        });
        let has_woken = self.wake_neighbours(state, has_unlocked, has_piped);
        let first = self.files.tree.shared_volumes().next();
        if let Some(id) = first.filter(|_| has_stored || has_woken) {
            self.files(|files| files.share(id, Operation::Irrevocable));
        }
        let member = |claims| (node, Member { claims: Arc::new(claims), notices: Vec::new() });
        state.members.extend(claims.map(member));
        state.forget_closed_pipes();

        let Some(sharing) = &mut self.files.sharing else { return };
        (state.connections, state.renames) = (sharing.connections, self.files.watches.renames);
        for (id, operation) in mem::take(&mut sharing.operations) {
            let disk = &mut state.volume(id).disk;
            disk.set_time(self.write_back.time);
            let actions = match &operation {
                Operation::Change(change) => disk.write(change.clone(), &self.files, fires),
                Operation::Sync(scope) => disk.sync(*scope, &self.files),
                Operation::Irrevocable => Vec::new(),
            };
            state.unsettled.push((id, operation, actions));
        }
        for id in self.files.tree.shared_volumes() {
            state.volume(id).current.clone_from(&self.files.tree.volumes[&id]);
        }
    }

    /// Returns true if a neighbour learns of the step through a watch or a pipe.
    fn wake_neighbours(&mut self, state: &mut State, has_unlocked: bool, has_piped: bool) -> bool {
        let mut has_woken = false;
        for nth in 0..self.files.neighbours().len() {
            let node = self.files.neighbours()[nth].node;
            let Some((member, sharing)) =
                state.members.get_mut(&node).zip(self.files.sharing.as_mut())
            else {
                continue;
            };
            let known = member.notices.len();
            member.notices.extend(sharing.notices.extract_if(.., |it| it.node() == Some(node)));
            if member.notices.len() > known || has_piped && !member.claims.pipes.is_empty() {
                self.post(node, 0, Letter::Changed);
                has_woken = true;
            }
            if has_unlocked && member.claims.waits_for_lock {
                self.post(node, 0, Letter::Unlocked);
            }
        }
        has_woken
    }
}

impl Kernel {
    fn claims(&self) -> Claims {
        let files = &self.files;
        let open = files.open.values().map(|open| &open.handle);
        let handles = open.chain(files.processes().map(|process| &process.working_folder));
        let used = handles.map(|handle| handle.inode()).chain(files.held.iter().copied());
        let locks = files.locks.iter().filter(|(inode, _)| inode.is_shared());
        Claims {
            node: self.node(),
            volumes: files.tree.shared_volumes().collect(),
            used: used.filter(|inode| inode.is_shared()).collect(),
            locks: locks.map(|(inode, locks)| (*inode, locks.clone())).collect(),
            waits_for_lock: self.threads.waiting_for(Reason::FileLock).next().is_some(),
            watches: files.watches.lend(self.node()),
            mapped: files.mapped.keys().copied().filter(|inode| inode.is_shared()).collect(),
            sockets: self.shared_sockets(),
            pipes: self.ends_of_shared_pipes(),
        }
    }
}
