//! The interface of the readers of all protocols.

use crate::framing::Lost;
use crate::message::Message;

/// Follows both directions of a connection in one protocol.
pub(crate) trait Reader: Send {
    fn read_request(&mut self, bytes: &[u8]) -> Result<Message, Lost>;

    fn read_reply(&mut self, bytes: &[u8]) -> Result<Message, Lost>;

    fn is_in_transaction(&self) -> bool;

    /// True if its server keeps records that no check reads.
    fn carries_records(&self) -> bool {
        false
    }

    /// False if stored logs know its messages by the words of their first bytes, like those of an unknown protocol.
    fn has_own_words(&self) -> bool {
        true
    }

    fn read(&mut self, bytes: &[u8], is_reply: bool) -> Result<Message, Lost> {
        if is_reply { self.read_reply(bytes) } else { self.read_request(bytes) }
    }
}
