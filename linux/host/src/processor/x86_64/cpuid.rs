//! The answers of `CPUID`.

use std::sync::LazyLock;

use stormglass_kernel::internal::{BRAND, SIGNATURE, features};

use crate::protocol::VECTORS;

const VENDOR: [u32; 3] =
    [u32::from_le_bytes(*b"Auth"), u32::from_le_bytes(*b"cAMD"), u32::from_le_bytes(*b"enti")];

static FEATURES: LazyLock<[u32; 5]> = LazyLock::new(features);

/// EAX, EBX, ECX and EDX after `CPUID`.
pub(super) fn cpuid(leaf: u32, subleaf: u32) -> [u32; 4] {
    let [basic_edx, extended_edx, basic, extended, structured] = *FEATURES;
    let [b, c, d] = VENDOR;
    match (leaf, subleaf) {
        (0, _) => [0xd, b, c, d],
        (1, _) => [SIGNATURE, 0x0001_0800, basic, basic_edx],
        (7, 0) => [0, structured, 0, 0],
        // XSAVE also stores the registers that only the host has, so programs must reserve room for them.
        (0xd, 0) => [7, VECTORS as u32, VECTORS as u32, 0],
        (0xd, 2) => [256, 576, 0, 0],
        (0xd, 5) => [64, 1088, 0, 0],
        (0xd, 6) => [512, 1152, 0, 0],
        (0xd, 7) => [1024, 1664, 0, 0],
        (0x8000_0000, _) => [0x8000_001d, b, c, d],
        (0x8000_0001, _) => [SIGNATURE, 0, extended, extended_edx],
        (0x8000_0002..=0x8000_0004, _) => {
            let mut brand = [0; 48];
            brand[..BRAND.len()].copy_from_slice(BRAND.as_bytes());
            let (words, _) = brand[16 * (leaf - 0x8000_0002) as usize..].as_chunks();
            std::array::from_fn(|index| u32::from_le_bytes(words[index]))
        }
        // Caches of 32 KB, 512 KB and 8 MB with lines of 64 bytes, in the old and the new format.
        (0x8000_0005, _) => [0, 0, 0x2008_0140, 0x2008_0140],
        (0x8000_0006, _) => [0, 0, 0x0200_6140, 0x0040_8140],
        (0x8000_001d, 0) => [0x121, 0x01c0_003f, 63, 0],
        (0x8000_001d, 1) => [0x122, 0x01c0_003f, 63, 0],
        (0x8000_001d, 2) => [0x143, 0x01c0_003f, 1023, 0],
        (0x8000_001d, 3) => [0x163, 0x03c0_003f, 8191, 0],
        // Addresses have 48 bits.
        (0x8000_0008, _) => [0x3030, 0, 0, 0],
        _ => [0; 4],
    }
}
