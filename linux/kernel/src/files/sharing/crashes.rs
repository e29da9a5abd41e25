//! The effect of a node's crash on its shared volumes.
//!
//! A running neighbour proves that the computer has power. So a volume loses unsynced data only with the last node that
//! runs on it; before that, a power failure is a kill for the volume.
//!
//! A crash may cut the last step of the node. Its later operations are taken back if no neighbour can know of them.
//! Otherwise the crash comes after the step, since the node's other effects must fit those operations.

use super::{Operation, SharedVolumes, State, Volume};
use crate::files::ids::VolumeId;
use crate::files::{Change, Tree};
use crate::{Action, Kernel};

impl Kernel {
    /// Gives up the claims of a node that crashes, before it is [killed](Kernel::kill). The last `undone`
    /// [shared](Change::is_shared) records of its step have not happened. A power failure takes `lost` records.
    ///
    /// Returns false if all effects of the step must still happen.
    #[doc(hidden)]
    pub fn leave_volumes(&mut self, shared: &SharedVolumes, undone: usize, lost: u32) -> bool {
        let (state, node) = (&mut *shared.state(), self.node());
        let loses_power = state.members.remove(&node).is_some() && lost > 0;
        state.introduce(node, &mut self.files);
        state.forget_closed_pipes();
        let (own, neighbours) = (&self.files.tree, self.files.neighbours());
        let is_off = |id| loses_power && !neighbours.iter().any(|it| it.volumes.contains(&id));
        let is_final =
            state.unsettled.iter().any(|(_, it, _)| matches!(it, Operation::Irrevocable));
        let can_cut =
            state.latest.take() == Some(node) && (!is_final || own.shared_volumes().all(is_off));
        let done = state.unsettled.len().saturating_sub(if can_cut { undone } else { 0 });
        let cut = state.unsettled.split_off(done);
        let is_cut = |id| cut.iter().any(|(other, ..)| *other == id);
        own.shared_volumes().filter(|id| is_cut(*id)).for_each(|id| state.repeat_step(id));
        state.settle();
        for id in own.shared_volumes() {
            let volume = state.volume(id);
            let actions = cut.iter().filter(|it| it.0 == id).flat_map(|it| &it.2);
            let undone = actions.filter(|action| **action != Action::Flush).count();
            volume.disk.set_time(self.write_back.time);
            let mut tree = match is_off(id).then(|| volume.disk.lose_power(lost, undone)).flatten()
            {
                Some(files) => files.tree.clone(),
                None => Tree::of_volume(id, &volume.current),
            };
            let unused =
                tree.unnamed().filter(|inode| !neighbours.iter().any(|it| it.used.contains(inode)));
            Vec::from_iter(unused).into_iter().for_each(|inode| tree.remove(inode));
            volume.current.clone_from(&tree.volumes[&id]);
            // The page cache has seen the operations that were cut. A kernel may write all of it at any time.
            if is_off(id) || is_cut(id) {
                *volume = Volume::new(id, volume.current.clone(), self.crash_model());
            }
        }
        can_cut || undone == 0
    }
}

impl State {
    /// Lets a volume have only the unsettled operations of the latest step.
    fn repeat_step(&mut self, id: VolumeId) {
        let mut tree = Tree::of_volume(id, &self.volume(id).previous);
        for (_, operation, _) in self.unsettled.iter().filter(|(other, ..)| *other == id) {
            match operation {
                Operation::Change(Change::Edit { time, edit }) => _ = tree.apply(edit, *time),
                Operation::Change(Change::Checkpoint(whole)) => tree = Tree::clone(whole),
                Operation::Sync(_) | Operation::Irrevocable => {}
            }
        }
        self.volume(id).current.clone_from(&tree.volumes[&id]);
    }
}
