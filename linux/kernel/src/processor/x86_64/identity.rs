//! The identity and the features of a node's processors, for `CPUID` and `/proc/cpuinfo`.
//!
//! Each is one core of level x86-64-v3, with AES and without random numbers.

use std::arch::x86_64::__cpuid_count;

use crate::processor::BRAND;

/// Family 23, model 1, stepping 2.
pub const SIGNATURE: u32 = 0x0080_0f12;
pub(crate) const CLOCK_SOURCE: &str = "kvm-clock";

/// The features by their bits in the words of [`features`], with the names that Linux gives them.
#[rustfmt::skip]
const FEATURES: [&[(u32, &str)]; 5] = [
    &[
        (0, "fpu"), (1, "vme"), (2, "de"), (3, "pse"), (4, "tsc"), (5, "msr"), (6, "pae"), (7, "mce"), (8, "cx8"),
        (9, "apic"), (11, "sep"), (12, "mtrr"), (13, "pge"), (14, "mca"), (15, "cmov"), (16, "pat"), (17, "pse36"),
        (19, "clflush"), (23, "mmx"), (24, "fxsr"), (25, "sse"), (26, "sse2"),
    ],
    &[(11, "syscall"), (20, "nx"), (27, "rdtscp"), (29, "lm")],
    &[
        (0, "pni"), (1, "pclmulqdq"), (9, "ssse3"), (12, "fma"), (13, "cx16"), (19, "sse4_1"), (20, "sse4_2"),
        (22, "movbe"), (23, "popcnt"), (25, "aes"), (26, "xsave"), (27, "osxsave"), (28, "avx"), (29, "f16c"),
    ],
    &[(0, "lahf_lm"), (5, "abm")],
    &[(3, "bmi1"), (5, "avx2"), (8, "bmi2")],
];

/// EDX of the leaves 1 and 0x80000001, their ECX, and EBX of leaf 7, without the features that the computer lacks.
pub fn features() -> [u32; 5] {
    let [basic, extended, structured] = [1, 0x8000_0001, 7].map(|leaf| __cpuid_count(leaf, 0));
    let real = [u32::MAX, u32::MAX, basic.ecx, extended.ecx, structured.ebx];
    std::array::from_fn(|word| FEATURES[word].iter().map(|(bit, _)| real[word] & 1 << bit).sum())
}

/// The entry of a processor in `/proc/cpuinfo`.
pub(crate) fn describe(number: u32) -> String {
    let present = FEATURES.into_iter().zip(features()).flat_map(|(all, word)| {
        all.iter().filter(move |(bit, _)| word >> bit & 1 == 1).map(|(_, name)| *name)
    });
    let flags = Vec::from_iter(present).join(" ");
    format!(
        "processor\t: {number}\nvendor_id\t: AuthenticAMD\ncpu family\t: 23\nmodel\t\t: 1\nmodel name\t: {BRAND}\n\
         stepping\t: 2\ncpu MHz\t\t: 1000.000\ncache size\t: 512 KB\nphysical id\t: {number}\nsiblings\t: 1\n\
         core id\t\t: 0\ncpu cores\t: 1\nflags\t\t: {flags}\nbogomips\t: 2000.00\nclflush size\t: 64\n\
         cache_alignment\t: 64\naddress sizes\t: 48 bits physical, 48 bits virtual\n\n"
    )
}
