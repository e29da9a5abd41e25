//! Compares a page at rest with those of the reference runs.

use std::collections::BTreeSet;

use stormglass_findings::Flaw;
use stormglass_flows::Sign;

use crate::status::{DENIED, INTERNAL_ERROR, NOT_FOUND};

pub type Signs = BTreeSet<Sign>;

fn status(signs: &Signs) -> Option<u16> {
    if let Sign::Status(status) = signs.first()? { Some(*status) } else { None }
}

fn is_text(sign: &&Sign) -> bool {
    matches!(sign, Sign::Text(_))
}

/// The change that some writes make to a page in all their reference runs.
pub struct PageChange {
    /// The page has none before if it needs a value of the writes.
    before: Option<u16>,
    pub after: u16,
    /// The signs that the writes bring, and the texts that stay beside them.
    new: Signs,
    /// The signs that they take away.
    old: Signs,
}

impl PageChange {
    /// `None` if a reference run has an error. A page `is_shared` if it lists the items of others.
    pub fn of(before: Option<&Signs>, after: &[&Signs], is_shared: bool) -> Option<PageChange> {
        if after.iter().any(|signs| status(signs) >= Some(INTERNAL_ERROR)) {
            return None;
        }
        let (first, earlier) = (*after.first()?, before.cloned().unwrap_or_default());
        let always = after.iter().fold(first.clone(), |all, signs| &all & signs);
        let ever = Signs::from_iter(after.iter().copied().flatten().cloned());
        let (mut new, mut old) = (&always - &earlier, &earlier - &ever);
        let (before, after) = (status(&earlier), status(first)?);
        if is_shared {
            let is_own = |sign: &Sign| {
                is_text(&sign) || *sign == Sign::Status(after) && DENIED.contains(&after)
            };
            new.retain(is_own);
            old.retain(|sign| is_text(&sign));
        }
        // A page that the writes do not change may come from a cache, which expires later.
        if !new.is_empty() {
            new.extend(always.iter().filter(is_text).cloned());
        }
        // The items of others may push an item off a list.
        if is_shared && old.is_empty() {
            new.clear();
        }
        Some(PageChange { before, after, new, old })
    }

    /// True if the page exists before the writes, and shows their result.
    pub fn is_visible(&self) -> bool {
        self.before.is_some() && self.brings_news()
    }

    pub fn brings_news(&self) -> bool {
        !self.new.is_empty()
    }

    pub fn brings_text(&self) -> bool {
        self.new.iter().any(|sign| is_text(&sign))
    }

    /// The flaw of a page, with the sign that it has or lacks. Unless it `is_written`, the writes may have had any effect.
    pub fn flaw(&self, signs: &Signs, is_written: bool) -> Option<(Flaw, Sign)> {
        let found = status(signs)?;
        if found == INTERNAL_ERROR && (is_written || self.before.is_some()) {
            return Some((Flaw::Broken, Sign::Status(found)));
        }
        let is_as_before = self.before == Some(found) && (found < 300 || found == NOT_FOUND);
        // Any other status means that the session has ended.
        if !is_written || self.new.is_subset(signs) || found != self.after && !is_as_before {
            return None;
        }
        if DENIED.contains(&self.after) && self.before.is_some_and(|it| it < 300) {
            return is_as_before.then_some((Flaw::Access, Sign::Status(found)));
        }
        match self.old.intersection(signs).next() {
            Some(stale) => Some((Flaw::Stale, stale.clone())),
            None => Some((Flaw::Lost, self.new.difference(signs).find(is_text)?.clone())),
        }
    }
}
