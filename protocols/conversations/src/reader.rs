//! The interface of the readers of all protocols.

use crate::framing::Lost;
use crate::message::Message;

/// Follows both directions of a connection in one protocol.
pub(crate) trait Reader: Send {
    fn read_request(&mut self, bytes: &[u8]) -> Result<Message, Lost>;

    fn read_reply(&mut self, bytes: &[u8]) -> Result<Message, Lost>;

    fn is_in_transaction(&self) -> bool;

    fn read(&mut self, bytes: &[u8], is_reply: bool) -> Result<Message, Lost> {
        if is_reply { self.read_reply(bytes) } else { self.read_request(bytes) }
    }
}
