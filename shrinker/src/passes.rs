//! The passes, from coarse to fine, and the loop that repeats them until none makes progress.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::Item;
use crate::adaptive::find_integer;
use crate::list::List;
use crate::next::{Apply, Next};
use crate::search::{Ended, Search};

/// Maximum number of pairs to remove in one pass: all pairs of 23 items, or the nearest neighbours
/// of a longer list. More pairs would cost more than all other passes together and find little,
/// since items that cancel each other are mostly close to each other.
const MAX_PAIRS: usize = 256;

/// Maximum number of simplification steps in one stride. A step costs time even though it costs no
/// attempt, and an item may have an endless sequence of simpler versions.
const MAX_STRIDE: usize = 65_536;

/// Repeated simplification of one item.
struct Steps {
    place: usize,
    /// Index into [`Item::simpler`].
    choice: usize,
    count: usize,
}

pub(crate) struct Passes<'a, T> {
    pub(crate) search: Search<'a, T>,
    /// Number of improvements when the list was found to be 1-minimal. Any further improvement
    /// gives another list.
    minimal_at: Option<u64>,
}

impl<'a, T: Item> Passes<'a, T> {
    pub(crate) fn new(search: Search<'a, T>) -> Passes<'a, T> {
        Passes { search, minimal_at: None }
    }

    /// The best list is known to be 1-minimal.
    pub(crate) fn is_minimal(&self) -> bool {
        self.minimal_at == Some(self.search.improvements())
    }

    pub(crate) fn run(&mut self) -> Result<(), Ended> {
        loop {
            let before = self.search.improvements();
            self.remove_everything()?;
            self.remove_groups()?;
            self.remove_chunks()?;
            self.remove_each_chunk(1)?;
            self.move_together()?;
            self.simplify_each()?;
            if self.search.improvements() > before {
                continue;
            }
            // The last passes have tried every single removal and simplification of this very list.
            self.minimal_at = Some(before);
            self.remove_pairs()?;
            if self.search.improvements() == before {
                return Ok(());
            }
        }
    }

    fn remove_everything(&mut self) -> Result<(), Ended> {
        let everything = self.search.best().places.clone();
        self.search.without(&everything, Next::NOTHING).map(drop)
    }

    /// Removes items that share a label. Groups of one are left to the chunks of one.
    fn remove_groups(&mut self) -> Result<(), Ended> {
        let list = self.search.best();
        let mut groups: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
        let mut labels = Vec::new();
        for (item, &place) in list.items.iter().zip(&list.places) {
            labels.clear();
            item.labels(&mut labels);
            for &label in &labels {
                groups.entry(label).or_default().push(place);
            }
        }
        let mut groups: Vec<Vec<usize>> = groups.into_values().collect();
        groups.retain(|group| group.len() > 1);
        groups.sort_by_key(|group| Reverse(group.len()));
        self.remove_each(&groups)
    }

    fn remove_chunks(&mut self) -> Result<(), Ended> {
        let mut size = self.search.best().places.len() / 2;
        while size > 1 {
            self.remove_each_chunk(size)?;
            size = (size / 2).min(self.search.best().places.len() / 2);
        }
        Ok(())
    }

    /// Starts at the end of the list.
    fn remove_each_chunk(&mut self, size: usize) -> Result<(), Ended> {
        let places = &self.search.best().places;
        let chunks: Vec<Vec<usize>> = places.chunks(size).rev().map(<[usize]>::to_vec).collect();
        self.remove_each(&chunks)
    }

    /// Tries to remove each of these sets of places. After a success it removes several at once.
    fn remove_each(&mut self, sets: &[Vec<usize>]) -> Result<(), Ended> {
        let mut start = 0;
        while start < sets.len() {
            let removed = find_integer(sets.len() - start, |count| {
                let mut places = sets[start..start + count].concat();
                places.sort_unstable();
                self.search.without(&places, Next::Removals(&sets[start + count..]))
            })?;
            // The set after the last removed one was tried as well and must stay.
            start += removed + 1;
        }
        Ok(())
    }

    /// Moves each moment earlier together with everything that follows, the earliest moment first.
    fn move_together(&mut self) -> Result<(), Ended> {
        let list = self.search.best();
        let times = list.items.iter().map(Item::at).zip(list.places.iter().copied());
        let mut moments: Vec<_> = times.filter_map(|(at, place)| Some((at?, place))).collect();
        moments.sort_unstable();
        moments.dedup_by_key(|(at, _)| *at);
        let places: Vec<usize> = moments.into_iter().map(|(_, place)| place).collect();
        for first in 0..places.len() {
            while self.simplify(&places[first..], List::with_all_that_follows)?.is_some() {}
        }
        Ok(())
    }

    fn simplify_each(&mut self) -> Result<(), Ended> {
        let mut taken = Vec::new();
        let places = self.search.best().places.clone();
        for first in 0..places.len() {
            while let Some(steps) = self.simplify(&places[first..], List::with_simpler)? {
                taken.push(steps);
            }
        }
        self.repeat_all(&taken)
    }

    /// Takes the first simplification that works for the item from the first of these places, and
    /// repeats it as often as it works. `None` if none works.
    fn simplify(&mut self, places: &[usize], apply: Apply<T>) -> Result<Option<Steps>, Ended> {
        let (list, place) = (self.search.best(), places[0]);
        let Some(index) = list.index_of(place) else {
            return Ok(None);
        };
        for (choice, simpler) in list.items[index].simpler().into_iter().enumerate() {
            let edit = apply(self.search.best(), place, simpler);
            if self.search.with(edit, Next::Simplifications { apply, places, tried: choice + 1 })? {
                let count = 1 + self.repeat_step(places, choice, apply)?;
                return Ok(Some(Steps { place, choice, count }));
            }
        }
        Ok(None)
    }

    /// Repeats one choice of simplification, several steps per attempt. Returns the number of
    /// steps.
    fn repeat_step(
        &mut self,
        places: &[usize],
        choice: usize,
        apply: Apply<T>,
    ) -> Result<usize, Ended> {
        let (place, mut taken) = (places[0], 0);
        find_integer(MAX_STRIDE, |count| {
            let list = self.search.best();
            let Some(index) = list.index_of(place) else {
                return Ok(false);
            };
            let steps = Steps { place, choice, count: count - taken };
            let Some(simpler) = walk(list.items[index].clone(), &steps) else {
                return Ok(false);
            };
            let edit = apply(list, place, simpler);
            let works =
                self.search.with(edit, Next::Simplifications { apply, places, tried: 0 })?;
            if works {
                taken = count;
            }
            Ok(works)
        })
    }

    /// Repeats all these steps together, as often as that works. Without it, two items that each
    /// allow the other only a small step would shrink by one such step in each round.
    fn repeat_all(&mut self, steps: &[Steps]) -> Result<(), Ended> {
        if steps.len() < 2 {
            // The steps of a single item were repeated when they were taken.
            return Ok(());
        }
        let longest = steps.iter().map(|steps| steps.count).sum::<usize>();
        let mut taken = 0;
        find_integer(MAX_STRIDE / longest, |times| {
            let list = self.search.best();
            let of_one_item = steps.chunk_by(|one, next| one.place == next.place);
            let walked = of_one_item.map(|steps| {
                let place = steps[0].place;
                let start = list.items[list.index_of(place)?].clone();
                let mut all = (taken..times).flat_map(|_| steps);
                Some((place, all.try_fold(start, walk)?))
            });
            let Some(simpler) = walked.collect::<Option<Vec<_>>>() else {
                return Ok(false);
            };
            let works = self.search.with(list.with_each_simpler(simpler), Next::NOTHING)?;
            if works {
                taken = times;
            }
            Ok(works)
        })
        .map(drop)
    }

    /// Removes two items at once, the nearest pairs first.
    fn remove_pairs(&mut self) -> Result<(), Ended> {
        let places = self.search.best().places.clone();
        let pairs: Vec<Vec<usize>> = (1..places.len())
            .flat_map(|distance| places.iter().zip(&places[distance..]).rev())
            .map(|(&one, &other)| vec![one, other])
            .take(MAX_PAIRS)
            .collect();
        for (nth, pair) in pairs.iter().enumerate() {
            self.search.without(pair, Next::Removals(&pairs[nth + 1..]))?;
        }
        Ok(())
    }
}

/// Applies the steps to an item. `None` if its simpler versions end before, or if it skips none.
fn walk<T: Item>(item: T, steps: &Steps) -> Option<T> {
    let next =
        |item: T| item.simpler().into_iter().nth(steps.choice).filter(|_| !item.is_stepwise());
    (0..steps.count).try_fold(item, |item, _| next(item))
}
