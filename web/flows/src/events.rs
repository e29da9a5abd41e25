//! Recognises the requests that promise to take effect once, however often they arrive.

use crate::step::Step;
use crate::template::{Place, Slot};
use crate::words::{is_id_key, letters};

/// The headers in which Standard Webhooks, CloudEvents and the large providers carry the id of an event.
const HEADERS: [&str; 6] =
    ["webhookid", "svixid", "ceid", "xgithubdelivery", "xshopifywebhookid", "xshopifyeventid"];

/// The reason why a repetition of a request must have no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Once {
    /// It has an idempotency key.
    Keyed,
    /// It is an event, which a provider may deliver twice, late and out of order.
    Event,
}

/// True for a header with the id of an event, and for the id in an envelope with a type such as `invoice.paid`.
pub(crate) fn is_event_id(slot: &Slot, step: &Step) -> bool {
    let is_type = |it: &Slot| {
        ["type", "event", "eventtype"].contains(&&*letters(&it.key))
            && it.value.contains('.')
            && it.value.chars().all(|it| it.is_ascii_alphabetic() || "._".contains(it))
    };
    match slot.place {
        Place::Header => HEADERS.contains(&&*letters(&slot.key)),
        Place::Body => {
            ["id", "eventid"].contains(&&*letters(&slot.key)) && step.body.slots().any(is_type)
        }
        _ => false,
    }
}

impl Step {
    /// The slot with its idempotency key or the id of its event. Each replay has another value there.
    pub(crate) fn unique_key(&self) -> Option<(Once, &Slot)> {
        let varied = || self.slots().filter(|it| it.is_fresh());
        let key = varied()
            .find(|it| letters(&it.key).ends_with("idempotencykey"))
            .map(|it| (Once::Keyed, it));
        varied().find(|it| is_event_id(it, self)).map(|it| (Once::Event, it)).or(key)
    }

    /// The reason why it must take effect once, if it has one.
    pub fn once(&self) -> Option<Once> {
        match self.is_event.or(self.signature.is_some().then_some(true)) {
            Some(is_event) => is_event.then_some(Once::Event),
            None => Some(self.unique_key().filter(|_| !self.is_read())?.0),
        }
    }

    /// True if its body has the next number or a later time than that of another step, so that a receiver can order both.
    pub fn is_newer_than(&self, other: &Step) -> bool {
        let is_ordinal = |it: &&Slot| {
            it.value.starts_with(|it: char| it.is_ascii_digit())
                && !is_id_key(it.name())
                && it.is_constant()
        };
        self.body.slots().filter(is_ordinal).any(|new| {
            let mut olds = other.body.slots().filter(is_ordinal).filter(|it| it.key == new.key);
            // A time has at least ten characters, and a sequence rises by 1. Other numbers are amounts.
            olds.any(|old| match (old.value.parse::<u32>(), new.value.parse::<u64>()) {
                _ if old.value.len() >= 10 => old.value < new.value,
                (Ok(old), Ok(new)) => u64::from(old) + 1 == new,
                _ => false,
            })
        })
    }
}
