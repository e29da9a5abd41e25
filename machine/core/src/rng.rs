use core::convert::Infallible;
use core::fmt;
use core::ops::RangeInclusive;

use rand_chacha::rand_core::TryRng;
#[cfg(not(debug_assertions))]
use rand_chacha::{
    ChaCha8Rng,
    rand_core::{Rng as _, SeedableRng as _},
};

#[cfg(debug_assertions)]
use crate::chacha::ChaCha8Rng;

/// A seeded random number generator: one ChaCha8 stream.
///
/// A seed, a purpose and an index identify a stream. So an additional draw in one place does not
/// change the numbers elsewhere. The same stream gives the same numbers on every platform.
///
/// All methods use integers only. `Rng` also implements the generator traits of `rand`, so that it
/// works with the distributions of that crate.
#[derive(Clone)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(from = "SavedRng", into = "SavedRng")
)]
pub struct Rng {
    stream: ChaCha8Rng,
    /// Selects the preferred numbers during [`Rng::focused`]. Otherwise 0.
    focus: u64,
}

/// The bounds below which a [focused](Rng::focused) generator prefers few numbers. Smaller ones choose between
/// kinds. Programs may rely on numbers of larger ranges to differ.
const FOCUSED: RangeInclusive<u64> = 5..=1 << 16;

/// The serialised form of a generator.
#[cfg(feature = "serde")]
#[derive(serde::Serialize, serde::Deserialize)]
struct SavedRng {
    /// Identifies the stream.
    key: [u8; 32],
    /// Position in the stream. More than 2^64 numbers are never drawn.
    position: u64,
}

#[cfg(feature = "serde")]
impl From<Rng> for SavedRng {
    fn from(rng: Rng) -> SavedRng {
        SavedRng { key: rng.stream.get_seed(), position: rng.position() as u64 }
    }
}

#[cfg(feature = "serde")]
impl From<SavedRng> for Rng {
    fn from(SavedRng { key, position }: SavedRng) -> Rng {
        let mut rng = ChaCha8Rng::from_seed(key);
        rng.set_word_pos(position.into());
        Rng { stream: rng, focus: 0 }
    }
}

impl Rng {
    /// Creates the stream number `index` for a purpose, in a run with this seed.
    ///
    /// # Panics
    ///
    /// If the purpose is longer than 16 bytes.
    pub fn new(seed: u64, purpose: &str, index: u64) -> Rng {
        assert!(purpose.len() <= 16, "a purpose has at most 16 bytes: {purpose:?}");
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        key[8..16].copy_from_slice(&index.to_le_bytes());
        key[16..16 + purpose.len()].copy_from_slice(purpose.as_bytes());
        Rng { stream: ChaCha8Rng::from_seed(key), focus: 0 }
    }

    /// Calls a function for which [`below`](Rng::below) mostly returns one of at most four numbers, such as the
    /// hot keys of a workload. `focus` selects them. Every number stays possible.
    #[doc(hidden)]
    pub fn focused<T>(&mut self, focus: u64, draw: impl FnOnce(&mut Rng) -> T) -> T {
        self.focus = focus;
        let drawn = draw(self);
        self.focus = 0;
        drawn
    }

    #[cold]
    fn next_focused(&mut self) -> u64 {
        let any = self.next_u64();
        if any.is_multiple_of(8) {
            return any;
        }
        let nth = (any >> 3) % (1 + self.focus % 4);
        self.focus.wrapping_add(nth.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// Position in the stream. Two generators of the same stream draw the same numbers from the
    /// same position on.
    pub fn position(&self) -> u128 {
        self.stream.get_word_pos()
    }

    /// Draws a 32-bit number.
    #[inline]
    pub fn next_u32(&mut self) -> u32 {
        self.stream.next_u32()
    }

    /// Draws a 64-bit number.
    #[inline]
    pub fn next_u64(&mut self) -> u64 {
        self.stream.next_u64()
    }

    /// Draws a number below `bound`.
    ///
    /// It is the high half of the product of `bound` and a 64-bit number (Lemire 2019, without the
    /// rejection step; the bias is below `bound` / 2^64).
    ///
    /// # Panics
    ///
    /// If `bound` is zero.
    #[inline]
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(bound > 0, "no number is below zero");
        let is_focused = FOCUSED.contains(&bound) && self.focus != 0;
        let drawn = if is_focused { self.next_focused() } else { self.next_u64() };
        ((u128::from(drawn) * u128::from(bound)) >> 64) as u64
    }

    /// Draws a number from an inclusive range.
    ///
    /// # Panics
    ///
    /// If the range is empty.
    #[inline]
    pub fn within(&mut self, range: RangeInclusive<u64>) -> u64 {
        let (low, high) = range.into_inner();
        assert!(low <= high, "the range {low}..={high} is empty");
        match (high - low).checked_add(1) {
            Some(width) => low + self.below(width),
            None => self.next_u64(),
        }
    }

    /// Returns true with a probability of `times` in a million.
    #[inline]
    pub fn per_million(&mut self, times: u32) -> bool {
        ((u64::from(self.next_u32()) * 1_000_000) >> 32) < u64::from(times)
    }

    /// Picks one of the items.
    ///
    /// # Panics
    ///
    /// If there are no items.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len() as u64) as usize]
    }

    /// Shuffles the items (Fisher and Yates).
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for last in (1..items.len()).rev() {
            items.swap(last, self.below(last as u64 + 1) as usize);
        }
    }
}

/// Stories show the states of machines, so this is the same in all builds.
impl fmt::Debug for Rng {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Rng").field("position", &self.position()).finish_non_exhaustive()
    }
}

impl TryRng for Rng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok(self.stream.next_u32())
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.stream.next_u64())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        self.stream.fill_bytes(bytes);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Other numbers would change the meaning of every reported seed.
    #[test]
    fn known_values_never_change() {
        let mut rng = Rng::new(7, "network", 0);
        assert_eq!([rng.next_u64(), rng.next_u64()], KNOWN);
        assert_eq!(rng.below(1_000), KNOWN_BELOW);
    }

    const KNOWN: [u64; 2] = [457_952_866_420_602_400, 15_519_945_275_215_863_046];
    const KNOWN_BELOW: u64 = 977;

    #[test]
    fn streams_differ_by_seed_purpose_and_index() {
        let first = |seed, purpose, index| Rng::new(seed, purpose, index).next_u64();
        let all = [first(1, "a", 0), first(2, "a", 0), first(1, "b", 0), first(1, "a", 1)];
        for (position, one) in all.iter().enumerate() {
            assert!(!all[..position].contains(one));
        }
    }

    #[test]
    fn generators_at_the_same_position_draw_the_same_numbers() {
        let (mut one, mut other) = (Rng::new(1, "a", 0), Rng::new(1, "a", 0));
        assert_eq!(one.position(), 0);
        assert_eq!(one.next_u64() as u32, other.next_u32());
        assert_ne!(one.position(), other.position());
        other.next_u32();
        assert_eq!(one.position(), other.position());
        assert_eq!(one.next_u64(), other.next_u64());
    }

    #[cfg(feature = "serde")]
    #[test]
    fn a_serialised_generator_continues_its_stream() {
        let mut rng = Rng::new(1, "a", 0);
        for draws in 0..70 {
            let mut copy = Rng::from(SavedRng::from(rng.clone()));
            assert_eq!(copy.next_u64(), rng.clone().next_u64(), "after {draws} numbers");
            rng.next_u32();
        }
    }

    #[test]
    fn draws_cover_their_range_and_stay_in_it() {
        let mut rng = Rng::new(1, "bounds", 0);
        let mut seen = [false; 3];
        for _ in 0..100 {
            seen[rng.within(4..=6) as usize - 4] = true;
            assert!(!rng.per_million(0));
            assert!(rng.per_million(1_000_000));
        }
        assert_eq!(seen, [true; 3]);
        assert_eq!(rng.within(u64::MAX..=u64::MAX), u64::MAX);
        rng.within(0..=u64::MAX);
    }
}
