//! The identity and the features of a node's processors, for the auxiliary vector and `/proc/cpuinfo`.
//!
//! Each is one core of ARMv8.2, with AES and atomic instructions. It lacks random numbers, SVE and pointer authentication,
//! and does not offer to read its identification registers.

use std::arch::is_aarch64_feature_detected as has;

/// The register `MIDR_EL1` of a Neoverse N1, revision r3p1.
pub const SIGNATURE: u32 = 0x413f_d0c1;
pub(crate) const CLOCK_SOURCE: &str = "arch_sys_counter";

/// The features that the computer also has, by their bits in `AT_HWCAP`, with the names that Linux gives them.
fn present() -> impl Iterator<Item = (u32, &'static str)> {
    let all = [
        (0, "fp", true),
        (1, "asimd", true),
        (3, "aes", has!("aes")),
        (4, "pmull", has!("pmull")),
        (5, "sha1", has!("sha2")),
        (6, "sha2", has!("sha2")),
        (7, "crc32", has!("crc")),
        (8, "atomics", has!("lse")),
        (9, "fphp", has!("fp16")),
        (10, "asimdhp", has!("fp16")),
        (12, "asimdrdm", has!("rdm")),
        (15, "lrcpc", has!("rcpc")),
        (16, "dcpop", has!("dpb")),
        (20, "asimddp", has!("dotprod")),
    ];
    all.into_iter().filter_map(|(bit, name, is_present)| is_present.then_some((bit, name)))
}

/// `AT_HWCAP` and `AT_HWCAP2`, without the features that the computer lacks.
pub fn features() -> [u64; 2] {
    [present().map(|(bit, _)| 1_u64 << bit).sum(), 0]
}

/// The entry of a processor in `/proc/cpuinfo`.
pub(crate) fn describe(number: u32) -> String {
    let features = Vec::from_iter(present().map(|(_, name)| name)).join(" ");
    let [implementer, variant] = [SIGNATURE >> 24, SIGNATURE >> 20 & 0xf];
    let [part, revision] = [SIGNATURE >> 4 & 0xfff, SIGNATURE & 0xf];
    format!(
        "processor\t: {number}\nBogoMIPS\t: 2000.00\nFeatures\t: {features}\nCPU implementer\t: {implementer:#04x}\n\
         CPU architecture: 8\nCPU variant\t: {variant:#x}\nCPU part\t: {part:#05x}\nCPU revision\t: {revision}\n\n"
    )
}
