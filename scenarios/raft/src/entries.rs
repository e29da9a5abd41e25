//! All entries of all logs by index and term, except for the beginning of very long runs.

use std::collections::BTreeMap;

use stormglass_raft::{Entry, LogIndex, Payload, Term};

use super::store::Command;

/// An entry and the term of its predecessor.
#[derive(Clone, Debug)]
pub struct Known {
    pub term: Term,
    pub payload: Payload<Command>,
    /// Term of the predecessor.
    pub before: Term,
}

/// The entries at each index. Most indices have only one.
#[derive(Clone, Debug, Default)]
pub struct Entries {
    /// Index of the first place.
    first: LogIndex,
    /// The entry that was seen first at each index.
    places: Vec<Option<Known>>,
    others: BTreeMap<(LogIndex, Term), Known>,
}

impl Entries {
    /// The entry with this index and term, if any log has had one.
    #[inline]
    pub fn get(&self, index: LogIndex, term: Term) -> Option<&Known> {
        let known = self.places.get(index.checked_sub(self.first)? as usize)?.as_ref()?;
        if known.term == term { Some(known) } else { self.others.get(&(index, term)) }
    }

    /// Adds an entry whose predecessor has the term `before`. Returns false if another log has a
    /// different entry with the same index and term.
    #[inline]
    pub fn add(&mut self, index: LogIndex, entry: &Entry<Command>, before: Term) -> bool {
        if let Some(known) = self.get(index, entry.term) {
            return known.before == before && known.payload == entry.payload;
        }
        self.insert(index, Known { term: entry.term, payload: entry.payload.clone(), before });
        true
    }

    fn insert(&mut self, index: LogIndex, known: Known) {
        let Some(position) = index.checked_sub(self.first) else { return };
        let position = position as usize;
        if self.places.len() <= position {
            self.places.resize_with(position + 1, || None);
        }
        match &mut self.places[position] {
            place @ None => *place = Some(known),
            Some(_) => _ = self.others.insert((index, known.term), known),
        }
    }

    /// Drops all entries up to an index.
    pub fn forget(&mut self, upto: LogIndex) {
        let places = (upto + 1).saturating_sub(self.first) as usize;
        self.places.drain(..places.min(self.places.len()));
        self.others.retain(|(index, _), _| *index > upto);
        self.first = self.first.max(upto + 1);
    }
}
