//! Splits a write into the parts that reach the disk separately.

use std::ops::Range;

/// Most parts of a scattered write.
const PARTS: u64 = 8;

/// The sectors that a range of bytes touches.
fn sectors(bytes: &Range<u64>, sector: u64) -> Range<u64> {
    bytes.start / sector..bytes.end.div_ceil(sector)
}

/// A border of two sectors near the middle of a write, if it crosses one.
pub(super) fn middle(bytes: &Range<u64>, sector: u64) -> Option<u64> {
    let Range { start, end } = sectors(bytes, sector);
    (start + 1 < end).then(|| (start + end) / 2 * sector)
}

/// Splits a write of several sectors into eighths, and joins neighbours with the same bit in `mask`.
/// Returns each part with its bit. Both values occur.
pub(super) fn scattered(bytes: &Range<u64>, sector: u64, mask: u64) -> Vec<(Range<u64>, bool)> {
    let Range { start: first, end } = sectors(bytes, sector);
    let count = (end - first).min(PARTS);
    let all = (1 << count) - 1;
    let mask = if [0, all].contains(&(mask & all)) { 1 } else { mask };
    let border =
        |nth: u64| ((first + nth * (end - first) / count) * sector).clamp(bytes.start, bytes.end);
    let mut parts: Vec<(Range<u64>, bool)> = Vec::new();
    for nth in 0..count {
        let is_set = mask >> nth & 1 == 1;
        match parts.last_mut() {
            Some((part, was_set)) if *was_set == is_set => part.end = border(nth + 1),
            _ => parts.push((border(nth)..border(nth + 1), is_set)),
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_end_at_sectors_and_make_up_the_write() {
        assert_eq!(scattered(&(500..600), 512, 254), [(500..512, false), (512..600, true)]);
        assert_eq!(scattered(&(500..600), 512, 4), [(500..512, true), (512..600, false)]);
        let parts = [(0..1024, false), (1024..3072, true), (3072..8000, false)];
        assert_eq!(scattered(&(0..8000), 512, 0b110), parts);
        assert_eq!(
            [1..512, 0..513, 0..4096].map(|bytes| middle(&bytes, 512)),
            [None, Some(512), Some(2048)]
        );
    }
}
