//! The responses that clients have got to the commands of their sessions.

use std::collections::BTreeMap;

use stormglass_raft::{ClientId, LogIndex, Stamp};

use super::store::Answer;

/// The first response to each command. The list of a client is sorted by sequence number.
#[derive(Clone, Debug, Default)]
pub struct Answers(BTreeMap<ClientId, Vec<Numbered>>);

/// The sequence number of a command, with its index and response.
type Numbered = (u64, (LogIndex, Answer));

impl Answers {
    /// Records the response to a command, unless there is an earlier one, which it returns.
    pub fn add(
        &mut self,
        stamp: &Stamp,
        index: LogIndex,
        answer: &Answer,
    ) -> Option<&(LogIndex, Answer)> {
        let list = self.0.entry(stamp.client).or_default();
        // Nearly all responses are to the latest commands.
        let before = list.iter().rposition(|(sequence, _)| *sequence <= stamp.sequence);
        if let Some(position) = before.filter(|position| list[*position].0 == stamp.sequence) {
            return Some(&list[position].1);
        }
        let position = before.map_or(0, |position| position + 1);
        list.insert(position, (stamp.sequence, (index, answer.clone())));
        None
    }

    /// Drops the responses for all entries up to an index.
    pub fn forget(&mut self, upto: LogIndex) {
        self.0.retain(|_, list| {
            list.retain(|(_, (index, _))| *index > upto);
            !list.is_empty()
        });
    }
}
