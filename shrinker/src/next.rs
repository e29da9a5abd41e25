//! The edits that a pass tries next if its current attempt is rejected.

use crate::Item;
use crate::list::{Edit, List};

/// Turns a simpler version of the item from a place into an edit: replaces this item alone, or moves
/// everything that follows it as well.
pub(crate) type Apply<T> = fn(&List<T>, usize, T) -> Option<Edit<T>>;

/// The rest of a pass.
pub(crate) enum Next<'n, T> {
    /// Removes each of these sets of places.
    Removals(&'n [Vec<usize>]),
    /// Tries each simpler version of the items from these places, without the first `tried` ones.
    Simplifications { apply: Apply<T>, places: &'n [usize], tried: usize },
}

impl<'n, T: Item> Next<'n, T> {
    pub(crate) const NOTHING: Self = Next::Removals(&[]);

    /// The edits of a list, in the order of the pass.
    pub(crate) fn edits(self, list: &'n List<T>) -> Box<dyn Iterator<Item = Edit<T>> + 'n> {
        match self {
            Next::Removals(sets) => Box::new(sets.iter().filter_map(|set| list.without(set))),
            Next::Simplifications { apply, places, tried } => {
                let versions = places.iter().flat_map(|&place| {
                    let simpler = list.index_of(place).map(|index| list.items[index].simpler());
                    simpler.into_iter().flatten().map(move |item| (place, item))
                });
                let edit = move |(place, item)| apply(list, place, item);
                Box::new(versions.skip(tried).filter_map(edit))
            }
        }
    }
}
