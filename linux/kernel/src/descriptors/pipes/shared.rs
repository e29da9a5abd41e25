//! Named pipes in volumes that several nodes share. Each node has a copy of the pipe, which it updates for its step.

use std::collections::BTreeMap;
use std::iter;

use super::Pipe;
use super::state::{FOREIGN, SharedPipe};
use crate::Kernel;
use crate::descriptors::ObjectId;
use crate::descriptors::buffer::Buffer;
use crate::files::Ino;

impl Pipe {
    fn to_shared(&self) -> SharedPipe {
        let mut bytes = vec![0; self.buffer.len()];
        self.buffer.peek(&mut bytes);
        SharedPipe { bytes, size: self.size, opened: self.opened }
    }
}

impl Kernel {
    fn shared_pipes(&self) -> impl Iterator<Item = (Ino, &Pipe)> {
        self.pipes.iter().filter_map(|pipe| Some((pipe.inode.filter(|it| it.is_shared())?, pipe)))
    }

    /// The numbers of the node's own readers and writers.
    pub(crate) fn ends_of_shared_pipes(&self) -> BTreeMap<Ino, [usize; 2]> {
        let own = |ends: &[ObjectId]| ends.iter().filter(|end| **end != FOREIGN).count();
        let ends =
            self.shared_pipes().map(|(inode, it)| (inode, [own(&it.readers), own(&it.writers)]));
        ends.filter(|(_, ends)| *ends != [0; 2]).collect()
    }

    /// Takes the content of the open pipes and the ends of the neighbours, and wakes the own ends if those differ.
    pub(crate) fn borrow_pipes(&mut self, shared: &BTreeMap<Ino, SharedPipe>) {
        for &inode in shared.keys() {
            if self.files.is_named(inode) && self.pipes.iter().all(|it| it.inode != Some(inode)) {
                self.files.hold(inode);
                let place = self.add_pipe(Some(inode));
                self.pipes[place].readers.push(FOREIGN);
            }
        }
        for place in 0..self.pipes.len() {
            let pipe = &mut self.pipes[place];
            let Some(inode) = pipe.inode.filter(|it| it.is_shared()) else { continue };
            let mut differs = false;
            for (kind, ends) in [&mut pipe.readers, &mut pipe.writers].into_iter().enumerate() {
                let foreign = self.files.neighbours().iter().filter_map(|it| it.pipes.get(&inode));
                let count = foreign.map(|ends| ends[kind]).sum();
                differs |= ends.extract_if(.., |end| *end == FOREIGN).count() != count;
                ends.extend(iter::repeat_n(FOREIGN, count));
            }
            if let Some(new) = shared.get(&inode).filter(|new| **new != pipe.to_shared()) {
                (pipe.buffer, pipe.size, pipe.opened) = (Buffer::default(), new.size, new.opened);
                pipe.buffer.extend(&new.bytes);
                differs = true;
            }
            if pipe.first_end().is_none() {
                *pipe = Pipe::default();
                self.files.let_go(inode);
            } else if differs {
                self.wake_ends(place, |pipe| &pipe.readers);
                self.wake_ends(place, |pipe| &pipe.writers);
            }
        }
    }

    /// Hands the content back. Returns true if it has changed.
    pub(crate) fn return_pipes(&self, shared: &mut BTreeMap<Ino, SharedPipe>) -> bool {
        self.shared_pipes().fold(false, |differs, (inode, pipe)| {
            shared.insert(inode, pipe.to_shared()).as_ref() != shared.get(&inode) || differs
        })
    }

    /// Keeps the pipes that neighbours have open, for the node's next processes in the same step.
    pub(crate) fn continue_pipes(&mut self, former: &Kernel) {
        self.borrow_pipes(
            &former.shared_pipes().map(|(inode, it)| (inode, it.to_shared())).collect(),
        );
    }
}
