//! A candidate list and the edits that lead to the next one.

use crate::Item;
use crate::fingerprint::Fingerprint;

/// The items, and for each its fingerprint and its place in the initial list.
///
/// An item keeps its place while its index changes. Places are always ascending.
pub(crate) struct List<T> {
    pub(crate) items: Vec<T>,
    pub(crate) places: Vec<usize>,
    pub(crate) fingerprints: Vec<Fingerprint>,
}

pub(crate) enum Edit<T> {
    /// Removes all items except those at these ascending indices.
    Keep(Vec<usize>),
    /// Replaces the items at these indices.
    Replace(Vec<(usize, T)>),
}

impl<T: Item> List<T> {
    pub(crate) fn new(items: Vec<T>) -> List<T> {
        let places = (0..items.len()).collect();
        let fingerprints = items.iter().map(Fingerprint::new).collect();
        List { items, places, fingerprints }
    }

    /// Current index of the item from this place, unless it was removed.
    pub(crate) fn index_of(&self, place: usize) -> Option<usize> {
        self.places.binary_search(&place).ok()
    }

    /// Removes the items from these ascending places. `None` if all were removed before.
    pub(crate) fn without(&self, places: &[usize]) -> Option<Edit<T>> {
        let kept: Vec<usize> = (0..self.places.len())
            .filter(|&index| places.binary_search(&self.places[index]).is_err())
            .collect();
        (kept.len() < self.places.len()).then_some(Edit::Keep(kept))
    }

    /// Replaces the item from this place by a simpler one. `None` if it was removed before.
    pub(crate) fn with_simpler(&self, place: usize, item: T) -> Option<Edit<T>> {
        self.with_each_simpler(vec![(place, item)])
    }

    /// Replaces the items from these places by simpler ones. `None` if one of them was removed
    /// before.
    pub(crate) fn with_each_simpler(&self, items: Vec<(usize, T)>) -> Option<Edit<T>> {
        let at_index = |(place, item)| Some((self.index_of(place)?, item));
        let replaced = items.into_iter().map(at_index).collect::<Option<Vec<_>>>()?;
        assert!(
            replaced.iter().all(|(at, item)| Fingerprint::new(item) != self.fingerprints[*at]),
            "the simpler versions of an item must not lead back to it: shrinking would never end"
        );
        Some(Edit::Replace(replaced))
    }

    /// Moves the item from this place to the earlier time of its simpler version, and all items
    /// that do not happen before it by the same amount. `None` if no other item would move, or if
    /// the item was removed before.
    pub(crate) fn with_all_that_follows(&self, place: usize, simpler: T) -> Option<Edit<T>> {
        let at = self.items[self.index_of(place)?].at()?;
        let by = at.checked_sub(simpler.at()?).filter(|by| *by > 0)?;
        let follows = |item: &T| item.at().filter(|other| *other >= at);
        let moved: Vec<_> = (0..)
            .zip(&self.items)
            .filter_map(|(index, item)| Some((index, item.moved_to(follows(item)? - by))))
            .collect();
        (moved.len() > 1).then_some(Edit::Replace(moved))
    }

    /// Fingerprint of the edited list. Clones no items, since most edits of the last round were
    /// tried before.
    pub(crate) fn fingerprint_after(&self, edit: &Edit<T>) -> Fingerprint {
        let mut fingerprints = self.fingerprints.clone();
        match edit {
            Edit::Keep(indices) => fingerprints = select(&fingerprints, indices),
            Edit::Replace(others) => {
                others
                    .iter()
                    .for_each(|(index, item)| fingerprints[*index] = Fingerprint::new(item));
            }
        }
        Fingerprint::new(&fingerprints)
    }

    pub(crate) fn after(&self, edit: Edit<T>) -> List<T> {
        match edit {
            Edit::Keep(indices) => List {
                items: select(&self.items, &indices),
                places: select(&self.places, &indices),
                fingerprints: select(&self.fingerprints, &indices),
            },
            Edit::Replace(others) => {
                let mut items = self.items.clone();
                let mut fingerprints = self.fingerprints.clone();
                for (index, item) in others {
                    fingerprints[index] = Fingerprint::new(&item);
                    items[index] = item;
                }
                List { items, places: self.places.clone(), fingerprints }
            }
        }
    }

    pub(crate) fn into_items(self) -> Vec<T> {
        let List { items, places, fingerprints } = self;
        assert!(places.is_sorted_by(|one, next| one < next), "the order of the items is kept");
        assert_eq!(items.len(), places.len(), "each item has a place");
        assert_eq!(items.len(), fingerprints.len(), "each item has a fingerprint");
        items
    }
}

fn select<A: Clone>(all: &[A], indices: &[usize]) -> Vec<A> {
    indices.iter().map(|&index| all[index].clone()).collect()
}
