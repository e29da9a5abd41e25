//! Sorting for code that is generic over models. A call of `sort` there would be compiled again for each model.

/// The positions of the keys, from the smallest key to the largest. Equal keys keep their order.
pub(crate) fn order_by(keys: impl Iterator<Item = u64>) -> Vec<usize> {
    sorted(keys.zip(0..).collect())
}

#[inline(never)]
fn sorted(mut keys: Vec<(u64, usize)>) -> Vec<usize> {
    keys.sort_unstable();
    keys.into_iter().map(|(_, position)| position).collect()
}
