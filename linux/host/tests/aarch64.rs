//! The decoder for ARM64, which runs on any processor.

#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../src/processor/aarch64/encoding.rs"]
mod encoding;
#[path = "../src/processor/aarch64/sites.rs"]
mod sites;

use self::encoding::Word;

/// The positions of the pauses, plain sites and atomic sites of a function. The function after it synchronizes.
fn sites(words: &[u32]) -> [Vec<u64>; 3] {
    let (code, start) = (Vec::from_iter(words.iter().flat_map(|it| it.to_le_bytes())), 0x1000);
    let [found @ .., _] = sites::sites_in(&code, start, 0x2100, &[start + code.len() as u64], &[]);
    found.map(|class| class.iter().map(|(address, _)| (address - start) / 4).collect())
}

#[test]
fn sites_are_shared_accesses_and_preparations_of_calls() {
    let words = [
        0xa9bf_7bfd, // stp x29, x30, [sp, -16]!
        0xf940_0020, // ldr x0, [x1]
        0xb000_0002, // adrp x2, 0x2000
        0xf940_0443, // ldr x3, [x2, 8]
        0xf901_0043, // str x3, [x2, 0x200]
        0xd53b_d044, // mrs x4, tpidr_el0
        0xf940_0085, // ldr x5, [x4]
        0xb8e0_0020, // ldaddal w0, w0, [x1]
        0x889f_fc20, // stlr w0, [x1]
        0xd503_3fdf, // isb
        0xaa03_03e0, // mov x0, x3
        0xd63f_00a0, // blr x5
        0x5280_0020, // mov w0, 1
        0x9400_0001, // bl, to the next function
    ];
    assert_eq!(sites(&words), [vec![9], vec![1, 4, 10], vec![7, 8, 12]]);
}

#[test]
fn no_site_lies_in_an_exclusive_loop_or_in_data() {
    let words = [
        0x5280_0022, // mov w2, 1
        0x885f_fc01, // 1: ldaxr w1, [x0]
        0xb940_0064, // ldr w4, [x3]
        0x0b02_0021, // add w1, w1, w2
        0x8805_fc01, // stlxr w5, w1, [x0]
        0x35ff_ff85, // cbnz w5, 1b
        0xd63f_00c0, // blr x6
        0x5280_0022, // 2: mov w2, 1
        0x885f_fc01, // ldaxr w1, [x0]
        0x8805_fc02, // stlxr w5, w2, [x0]
        0x35ff_ffa5, // cbnz w5, 2b
        0x1800_0060, // ldr w0, 3f
        0x1000_0061, // adr x1, 4f
        0xd65f_03c0, // ret
        0xf940_0020, // 3: a constant
        0xf940_0020, // 4: a table
    ];
    assert_eq!(sites(&words), [vec![], vec![], vec![0]]);
}

#[test]
fn an_exclusive_access_becomes_an_ordinary_one() {
    let pairs = [
        (0x885f_7c01, 0x88df_fc01), // ldxr w1, [x0]
        (0x0805_7c01, 0x089f_fc01), // stxrb w5, w1, [x0]
        (0xc87f_0440, 0xa940_0440), // ldxp x0, x1, [x2]
        (0x8823_0440, 0x2900_0440), // stxp w3, w0, w1, [x2]
    ];
    for (exclusive, ordinary) in pairs {
        assert_eq!(Word(exclusive).without_exclusion().0, ordinary, "{exclusive:x}");
    }
}
