//! The stream of `rand_chacha::ChaCha8Rng`, for builds with debug assertions.
//!
//! Those are mostly not optimised, and then each vector instruction of that crate is a chain of calls.

/// Number of words of a block.
const WORDS: usize = 16;

#[derive(Clone)]
pub(crate) struct ChaCha8Rng {
    seed: [u8; 32],
    /// Number of the words that were drawn.
    position: u64,
    /// The block of the last of them.
    block: [u32; WORDS],
}

impl ChaCha8Rng {
    pub(crate) fn from_seed(seed: [u8; 32]) -> Self {
        ChaCha8Rng { seed, position: 0, block: [0; WORDS] }
    }

    #[cfg(feature = "serde")]
    pub(crate) fn get_seed(&self) -> [u8; 32] {
        self.seed
    }

    pub(crate) fn get_word_pos(&self) -> u128 {
        self.position.into()
    }

    #[cfg(feature = "serde")]
    pub(crate) fn set_word_pos(&mut self, position: u128) {
        self.position = position as u64;
        self.fill_block();
    }

    #[inline]
    pub(crate) fn next_u32(&mut self) -> u32 {
        let nth = self.position as usize % WORDS;
        if nth == 0 {
            self.fill_block();
        }
        self.position = self.position.wrapping_add(1);
        self.block[nth]
    }

    #[inline]
    pub(crate) fn next_u64(&mut self) -> u64 {
        u64::from(self.next_u32()) | u64::from(self.next_u32()) << 32
    }

    pub(crate) fn fill_bytes(&mut self, bytes: &mut [u8]) {
        for part in bytes.chunks_mut(4) {
            part.copy_from_slice(&self.next_u32().to_le_bytes()[..part.len()]);
        }
    }

    fn fill_block(&mut self) {
        let mut bytes = [0; 4 * WORDS];
        bytes[..16].copy_from_slice(b"expand 32-byte k");
        bytes[16..48].copy_from_slice(&self.seed);
        bytes[48..56].copy_from_slice(&(self.position / WORDS as u64).to_le_bytes());
        let (words, _) = bytes.as_chunks();
        let start: [u32; WORDS] = core::array::from_fn(|nth| u32::from_le_bytes(words[nth]));
        let mut block = start;
        for _ in 0..4 {
            quarter_round(&mut block, 0, 4, 8, 12);
            quarter_round(&mut block, 1, 5, 9, 13);
            quarter_round(&mut block, 2, 6, 10, 14);
            quarter_round(&mut block, 3, 7, 11, 15);
            quarter_round(&mut block, 0, 5, 10, 15);
            quarter_round(&mut block, 1, 6, 11, 12);
            quarter_round(&mut block, 2, 7, 8, 13);
            quarter_round(&mut block, 3, 4, 9, 14);
        }
        self.block = core::array::from_fn(|nth| block[nth].wrapping_add(start[nth]));
    }
}

#[inline(always)]
fn quarter_round(block: &mut [u32; WORDS], a: usize, b: usize, c: usize, d: usize) {
    block[a] = block[a].wrapping_add(block[b]);
    block[d] = (block[d] ^ block[a]).rotate_left(16);
    block[c] = block[c].wrapping_add(block[d]);
    block[b] = (block[b] ^ block[c]).rotate_left(12);
    block[a] = block[a].wrapping_add(block[b]);
    block[d] = (block[d] ^ block[a]).rotate_left(8);
    block[c] = block[c].wrapping_add(block[d]);
    block[b] = (block[b] ^ block[c]).rotate_left(7);
}

#[cfg(test)]
mod tests {
    use rand_chacha::rand_core::{Rng as _, SeedableRng as _};

    use super::*;

    #[test]
    fn any_mix_of_draws_equals_that_of_the_library() {
        let seed = core::array::from_fn(|nth| 7 * nth as u8);
        let mut own = ChaCha8Rng::from_seed(seed);
        let mut library = rand_chacha::ChaCha8Rng::from_seed(seed);
        for length in 0..300 {
            assert_eq!(own.next_u32(), library.next_u32());
            assert_eq!(own.next_u64(), library.next_u64());
            let [mut ours, mut theirs] = [[0; 300]; 2];
            own.fill_bytes(&mut ours[..length]);
            library.fill_bytes(&mut theirs[..length]);
            assert_eq!((ours, own.get_word_pos()), (theirs, library.get_word_pos()));
        }
    }
}
