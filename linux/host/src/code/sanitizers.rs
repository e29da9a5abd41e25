//! Recognizes executables with sanitizers.

use stormglass_decoders::sanitizers::is_runtime;

use super::elf::Elf;

/// The symbols with which the runtimes start.
const SYMBOLS: [&str; 5] =
    ["__asan_init", "__tsan_init", "__msan_init", "__lsan_init", "__ubsan_handle_add_overflow"];

/// True if a sanitizer starts with a program. Its stack and libraries must then lie where the sanitizer expects them.
pub(crate) fn starts_with(elf: &Elf, environment: &[Vec<u8>]) -> bool {
    let preloaded = environment.iter().filter_map(|variable| variable.strip_prefix(b"LD_PRELOAD="));
    let has = |section: &[u8], separator: u8, items: &[&str]| {
        let content = elf.section(section).and_then(|it| elf.read(&it)).unwrap_or_default();
        content
            .split(|byte| *byte == separator)
            .any(|found| items.iter().any(|it| it.as_bytes() == found))
    };
    // Few other programs have that section, so their symbols are not read.
    elf.section(b".preinit_array").is_some()
        && [b".dynstr", b".strtab"].iter().any(|names| has(*names, 0, &SYMBOLS))
        || has(b".go.buildinfo", b'\n', &["build\t-race=true"])
        || preloaded.flat_map(|list| list.split(|byte| b": ".contains(byte))).any(is_runtime)
}
