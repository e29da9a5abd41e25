//! A message is late, lost, duplicated or corrupted.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal, span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity, Sent};
use crate::decisions::simpler::{fewer, shorter, smaller};
use crate::decisions::span;
use crate::internal::Names;
use crate::world::network::FIRST_RETRANSMISSION;

pub(super) const ENTRY: Entry = Entry {
    families: &[
        Family {
            name: "delay",
            what: "A message takes longer than the base latency, so later ones overtake it.",
            parameters: "from, to, kind, nth; delay",
            dull: "0 s",
            only_finds: "a register that treats the last write to arrive as the newest",
            switch: |faults, on| faults.delay = on,
        },
        Family {
            name: "drop",
            what: "A message is lost.",
            parameters: "from, to, kind, nth",
            dull: "not lost",
            only_finds: "a sender that never retries",
            switch: |faults, on| faults.drop = on,
        },
        Family {
            name: "duplicate",
            what: "A message arrives twice.",
            parameters: "from, to, kind, nth; delay of the copy",
            dull: "no copy",
            only_finds: "a counter that counts a message twice",
            switch: |faults, on| faults.duplicate = on,
        },
        Family {
            name: "corrupt",
            what: "A message is corrupted. By default a checksum detects this and the message is \
                   dropped; `MachineInfo::corrupt` delivers a changed one instead.",
            parameters: "from, to, kind, nth; seed of the corruption",
            dull: "not corrupted",
            only_finds: "a receiver that trusts every message that it can parse",
            switch: |faults, on| faults.corrupt = on,
        },
    ],
    drawn: Drawn::Otherwise,
    recorded: |change| match *change {
        Change::Message { from, to, kind, nth, fate } => {
            let kind = kind.to_owned();
            Some(Deviation::Message(MessageFault { from, to, kind, nth, fate }))
        }
        _ => None,
    },
    candidates,
};

/// A message does not simply arrive after the base latency.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MessageFault {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The kind of message.
    pub kind: String,
    /// Number of the message among those of this kind on this link, from 0.
    pub nth: u32,
    /// Its outcome.
    pub fate: Fate,
}

/// The outcome of a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Fate {
    /// It arrives after the base latency.
    #[default]
    Dull,
    /// It arrives later than that, and may be overtaken.
    Delayed {
        /// Additional latency.
        #[serde(with = "span")]
        by: Duration,
    },
    /// It never arrives.
    Dropped,
    /// It arrives, and a copy of it arrives later.
    Duplicated {
        /// Additional latency of the copy.
        #[serde(with = "span")]
        by: Duration,
    },
    /// Garbage arrives in its place, or nothing: see
    /// [`MachineInfo::corrupt`](crate::MachineInfo::corrupt).
    Corrupted {
        /// The number from which the garbage is made.
        value: u64,
    },
}

impl Fate {
    /// The same outcome with at most this delay. A message without a delay is not affected.
    #[inline]
    pub(crate) fn at_most(self, most: Duration) -> Fate {
        match self {
            Fate::Delayed { by } if by.min(most).is_zero() => Fate::Dull,
            Fate::Delayed { by } => Fate::Delayed { by: by.min(most) },
            Fate::Duplicated { by } => Fate::Duplicated { by: by.min(most) },
            Fate::Dull | Fate::Dropped | Fate::Corrupted { .. } => self,
        }
    }

    /// The outcome of a message that is retransmitted until it arrives.
    pub(crate) fn if_retransmitted(self) -> Fate {
        match self {
            Fate::Dropped | Fate::Corrupted { .. } => Fate::Delayed { by: FIRST_RETRANSMISSION },
            Fate::Duplicated { .. } => Fate::Dull,
            Fate::Dull | Fate::Delayed { .. } => self,
        }
    }

    /// The outcome in words, after the message.
    pub(super) fn in_words(self) -> String {
        match self {
            Fate::Dull => "arrives".to_owned(),
            Fate::Delayed { by } => format!("is delayed by {}", span_in_words(by)),
            Fate::Dropped => "is lost".to_owned(),
            Fate::Duplicated { by } => format!("comes again {} later", span_in_words(by)),
            Fate::Corrupted { .. } => "is corrupted".to_owned(),
        }
    }
}

impl Fault for MessageFault {
    fn onset(&self) -> Onset<'_> {
        let MessageFault { from, to, ref kind, nth, fate } = *self;
        Onset::Event(Change::Message { from, to, kind, nth, fate })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { name: Some(&mut self.kind), nth: Some(&mut self.nth), ..Fields::default() }
    }

    /// A lost message is simpler than a late one, and an earlier one than a later one.
    fn simpler(&self) -> Vec<Self> {
        let with = |fate| MessageFault { fate, ..self.clone() };
        let mut simpler: Vec<_> = match self.fate {
            Fate::Dull | Fate::Dropped => Vec::new(),
            Fate::Delayed { by } => {
                let late = shorter(by).filter(|by| !by.is_zero()).map(|by| Fate::Delayed { by });
                std::iter::once(Fate::Dropped).chain(late).map(with).collect()
            }
            Fate::Duplicated { by } => {
                shorter(by).map(|by| with(Fate::Duplicated { by })).collect()
            }
            Fate::Corrupted { value } => {
                let plainer = smaller(value).map(|value| Fate::Corrupted { value });
                std::iter::once(Fate::Dropped).chain(plainer).map(with).collect()
            }
        };
        simpler.extend(fewer(self.nth).map(|nth| MessageFault { nth, ..self.clone() }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
        size.fate(self.fate);
    }

    fn words(&self, names: &Names) -> Words {
        let MessageFault { from, to, kind, nth, fate } = self;
        let (nth, fate) = (ordinal(*nth), fate.in_words());
        let [from, to] = [from, to].map(|node| names.short(*node));
        Words::Change(format!("the {nth} {kind} from {from} to {to} {fate}"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Message(&Sent { at, from, to, kind, nth, is_retransmitted, .. }) = place
    else {
        return;
    };
    let faults = &list.settings.faults;
    // A copy of a retransmitted message is ignored, and a corrupted one is as good as lost.
    let (corrupt, duplicate) =
        (faults.corrupt && !is_retransmitted, faults.duplicate && !is_retransmitted);
    let add = |list: &mut Listing<'_>, allowed, fate| {
        if allowed {
            let kind = kind.to_owned();
            list.add(Deviation::Message(MessageFault { from, to, kind, nth, fate }));
        }
    };
    add(list, faults.drop, Fate::Dropped);
    add(list, corrupt, Fate::Corrupted { value: 0 });
    add(list, duplicate, Fate::Duplicated { by: Duration::ZERO });
    for by in list.delays_at(to, at + list.settings.latency) {
        add(list, faults.delay, Fate::Delayed { by });
        add(list, duplicate, Fate::Duplicated { by });
    }
}
