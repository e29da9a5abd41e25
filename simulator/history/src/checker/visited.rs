//! The visited configurations of a search.

use foldhash::fast::FixedState;
use hashbrown::HashMap;

/// The part in which two configurations must agree to be compared. They then differ only in the
/// number of used calls of unknown outcome.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Group {
    /// See `Configuration::frontier`.
    pub(crate) frontier: u32,
    /// Number of the set of slots whose calls are placed although their completion comes after the
    /// frontier.
    pub(crate) ahead: u32,
    /// Number of the state.
    pub(crate) state: u32,
}

/// Approximate size of a configuration, for the memory bound: its part of the table and its list
/// entry.
pub(crate) const CONFIGURATION_BYTES: u64 = 32;

/// Compares the used calls of another configuration with those of a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dominance {
    /// The other uses no more calls of any class.
    Dominates,
    /// The other uses at least as many calls of each class, and more of some.
    Dominated,
    /// The other uses more calls of one class and fewer of another.
    Incomparable,
}

/// The end of a list.
const NONE: u32 = u32::MAX;

/// The visited configurations, without those that another one dominates.
pub(crate) struct Visited {
    /// Index of the first entry of each group.
    lists: HashMap<Group, u32, FixedState>,
    /// Entries of linked lists: the number of the used counts, and the index of the next entry.
    entries: Vec<(u32, u32)>,
}

impl Visited {
    pub(crate) fn new() -> Self {
        Visited { lists: HashMap::default(), entries: Vec::new() }
    }

    /// Adds a configuration and removes those that it dominates. Returns false if an earlier one
    /// dominates it.
    ///
    /// The dominating configuration moves to the front of its list, since it often dominates the
    /// next one as well. `compare` gets the number of the other's counts.
    pub(crate) fn add<E>(
        &mut self,
        group: Group,
        used: u32,
        mut compare: impl FnMut(u32) -> Result<Dominance, E>,
    ) -> Result<bool, E> {
        let first = self.lists.get(&group).copied().unwrap_or(NONE);
        let (mut previous, mut at) = (NONE, first);
        let mut head = first;
        while at != NONE {
            let (other, next) = self.entries[at as usize];
            match compare(other)? {
                Dominance::Dominates => {
                    self.entries[at as usize].0 = self.entries[head as usize].0;
                    self.entries[head as usize].0 = other;
                    self.lists.insert(group, head);
                    return Ok(false);
                }
                Dominance::Dominated if previous == NONE => head = next,
                Dominance::Dominated => self.entries[previous as usize].1 = next,
                Dominance::Incomparable => previous = at,
            }
            at = next;
        }
        self.lists.insert(group, self.entries.len() as u32);
        self.entries.push((used, head));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds a configuration with two classes. The digits of `used` are the numbers of used calls.
    fn add(visited: &mut Visited, state: u32, used: u32) -> bool {
        let group = Group { frontier: 1, ahead: 0, state };
        let digits = |used: u32| (used / 10, used % 10);
        let added = visited.add(group, used, |other| {
            let ((a, b), (c, d)) = (digits(other), digits(used));
            Ok::<_, ()>(match (a <= c && b <= d, a >= c && b >= d) {
                (true, _) => Dominance::Dominates,
                (false, true) => Dominance::Dominated,
                (false, false) => Dominance::Incomparable,
            })
        });
        added.expect("the comparison does not fail")
    }

    #[test]
    fn dominated_configurations_are_not_added() {
        let mut visited = Visited::new();
        assert!(add(&mut visited, 7, 55));
        assert!(!add(&mut visited, 7, 55));
        assert!(!add(&mut visited, 7, 56));
        assert!(add(&mut visited, 8, 56));
        assert!(add(&mut visited, 7, 46));
        assert!(add(&mut visited, 7, 64));
        for dominated in [55, 56, 46, 47, 64, 99] {
            assert!(!add(&mut visited, 7, dominated), "{dominated}");
        }
    }

    #[test]
    fn adding_a_configuration_removes_those_that_it_dominates() {
        for order in [[19, 55, 91], [55, 19, 91], [19, 91, 55]] {
            let mut visited = Visited::new();
            assert!(order.into_iter().all(|used| add(&mut visited, 7, used)));
            assert!(add(&mut visited, 7, 44));
            let length = std::iter::successors(visited.lists.values().next(), |&&at| {
                Some(&visited.entries[at as usize].1).filter(|&&next| next != NONE)
            });
            assert_eq!(length.count(), 3, "{order:?}");
            assert!([19, 91, 44, 55].into_iter().all(|used| !add(&mut visited, 7, used)));
            assert!(add(&mut visited, 7, 28));
        }
    }
}
