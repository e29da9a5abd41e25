//! TCP connections of the simulation itself. They have no descriptor, so no process of the node sees them.

use std::net::SocketAddr;

use crate::descriptors::{Object, ObjectId};
use crate::{Errno, Kernel, Result};

/// A connection that belongs to no process. It is valid only in the kernel that has opened it.
#[derive(Debug)]
pub struct Dialed(ObjectId);

impl Dialed {
    /// Begins to connect.
    pub fn open(kernel: &mut Kernel, to: SocketAddr) -> Result<Dialed> {
        let id = kernel.descriptors.add(Object::Null);
        kernel.renew(id, None);
        match kernel.connect_stream(id, to) {
            Ok(()) | Err(Errno::EINPROGRESS) => Ok(Dialed(id)),
            Err(error) => {
                kernel.close_object(id);
                Err(error)
            }
        }
    }

    /// Writes without waiting. Returns the number of bytes that were taken.
    pub fn write(&self, kernel: &mut Kernel, bytes: &[u8]) -> Result<usize> {
        kernel.write_stream(self.0, bytes)
    }

    /// Reads without waiting. Returns the number of bytes; 0 is the end.
    pub fn read(&self, kernel: &mut Kernel, into: &mut [u8]) -> Result<usize> {
        kernel.read_stream(self.0, into, false)
    }

    /// Ends the connection.
    pub fn close(self, kernel: &mut Kernel) {
        kernel.close_object(self.0);
    }

    /// Gives up waiting for an answer. Ends the connection, unless the node [keeps](Dialed::keep_abandoned) it.
    pub fn abandon(self, kernel: &mut Kernel) {
        match &mut kernel.network.abandoned {
            Some(kept) => kept.push(self.0),
            None => self.close(kernel),
        }
    }

    /// Lets a node keep its abandoned connections, and ends those that the other side has answered or closed.
    pub fn keep_abandoned(kernel: &mut Kernel) {
        let mut kept = kernel.network.abandoned.take().unwrap_or_default();
        kept.retain(|id| {
            let is_silent = kernel.read_stream(*id, &mut [0], true) == Err(Errno::EAGAIN);
            if !is_silent {
                kernel.close_object(*id);
            }
            is_silent
        });
        kernel.network.abandoned = Some(kept);
    }
}
