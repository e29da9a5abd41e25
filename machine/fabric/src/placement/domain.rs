use alloc::vec::Vec;

use stormglass_machine::flawed_by;

use super::choice::Choice;
use super::{NodeFacts, Shortage, Unplaceable};
use crate::bug::Planted;

/// A failure domain: members that fail together.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Domain {
    pub(super) kind: DomainKind,
    pub(crate) planted: Planted,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum DomainKind {
    Zone,
    Rack,
}

impl Domain {
    pub(crate) fn name(self, facts: &NodeFacts) -> Option<&str> {
        match self.kind {
            DomainKind::Zone => facts.zone.as_deref(),
            DomainKind::Rack => facts.rack.as_deref(),
        }
    }

    /// Number of known domains among these nodes.
    pub(super) fn distinct<'a>(self, nodes: impl Iterator<Item = &'a NodeFacts>) -> u32 {
        let mut names: Vec<_> = nodes.filter_map(|facts| self.name(facts)).collect();
        names.sort_unstable();
        names.dedup();
        names.len() as u32
    }

    /// Number of replicas in the domain of a member. Members without a domain count as one.
    fn count(self, choice: &Choice<'_>, at: usize) -> usize {
        let name = self.name(choice.facts(at));
        let inside = choice.all().filter(|other| self.name(choice.facts(*other)) == name);
        inside.map(|other| choice.count(other)).sum()
    }

    /// Number of domains with a replica.
    #[flawed_by(UnknownZoneCounts)]
    pub(crate) fn covered(self, choice: &Choice<'_>) -> u32 {
        let used = choice.all().filter(|at| choice.count(*at) > 0);
        self.distinct(used.map(|at| choice.facts(at)))
    }

    /// The member for the next replica: in the domain with the fewest, the member with the fewest.
    /// Members without a domain qualify only with `unknown`, and come after others with as few.
    /// With `fresh`, only domains without a replica qualify.
    #[flawed_by(UnknownZoneCounts)]
    pub(crate) fn best(self, choice: &Choice<'_>, unknown: bool, fresh: bool) -> Option<usize> {
        let usable = choice.with_room().filter(|at| {
            (unknown || self.name(choice.facts(*at)).is_some())
                && (!fresh || self.count(choice, *at) == 0)
        });
        usable.min_by_key(|at| {
            let facts = choice.facts(*at);
            let name = self.name(facts);
            let domain = (self.count(choice, *at), name.is_none(), name);
            (domain, choice.count(*at), facts.load, facts.id)
        })
    }

    /// A member with a replica that can be moved without emptying its domain: first members without
    /// a domain, then the domain with the most replicas.
    pub(super) fn most_crowded(self, choice: &Choice<'_>) -> Option<usize> {
        let crowded = choice.all().filter(|at| {
            let is_unknown = self.name(choice.facts(*at)).is_none();
            choice.count(*at) > 0 && (is_unknown || self.count(choice, *at) > 1)
        });
        crowded.max_by_key(|at| {
            let facts = choice.facts(*at);
            let name = self.name(facts);
            (name.is_none(), self.count(choice, *at), name, choice.count(*at), facts.id)
        })
    }

    /// The error for a lack of domains.
    pub(super) fn shortage(self, choice: &Choice<'_>, needed: u32) -> Unplaceable {
        let reason = match self.kind {
            DomainKind::Zone => Shortage::Zones,
            DomainKind::Rack => Shortage::Racks,
        };
        let used = choice.all().filter(|at| choice.count(*at) > 0);
        let available = self.distinct(used.chain(choice.with_room()).map(|at| choice.facts(at)));
        Unplaceable { reason, needed, available }
    }
}
