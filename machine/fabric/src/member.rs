//! Identities of members.

use core::cmp::Ordering;

use serde::{Deserialize, Serialize};

use crate::hex;

/// The public ed25519 key that names a member of the fabric. In JSON a list of 32 numbers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MemberId(pub [u8; 32]);

/// The order of the bytes. Two comparisons of numbers are faster than a call of `memcmp`.
impl Ord for MemberId {
    #[inline]
    fn cmp(&self, other: &MemberId) -> Ordering {
        let half = |id: &MemberId, at: usize| u128::from_be_bytes(id.0.as_chunks().0[at]);
        (half(self, 0), half(self, 1)).cmp(&(half(other, 0), half(other, 1)))
    }
}

impl PartialOrd for MemberId {
    #[inline]
    fn partial_cmp(&self, other: &MemberId) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

hex::impl_fmt!(MemberId);
