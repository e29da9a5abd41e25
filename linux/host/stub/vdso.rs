//! The vDSO: a shared library of one page, whose clocks read the channel.
//!
//! It lies outside the stub's code, so its system calls trap like those of the program.

/// Defines the vDSO of a processor. The code has the labels of `clock_gettime`, `gettimeofday` and a third function,
/// and `.Lend` after them. The version of the symbols comes with its ELF hash.
macro_rules! vdso {
    (machine: $machine:literal, version: $version:literal $hash:literal, symbols: $prefix:literal $third:literal, $code:literal) => {
        core::arch::global_asm!(
            concat!(r#"
    .pushsection .vdso, "ax"
.Lstart:
    // The ELF header of a shared library.
    .byte 0x7f, 0x45, 0x4c, 0x46, 2, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0
    .short 3, {machine}
    .long 1
    .quad 0, .Lsegments - .Lstart, 0
    .long 0
    .short 64, 56, 2, 64, 0, 0
.Lsegments:
    // PT_LOAD and PT_DYNAMIC. The C library would change a writable table, which Go reads after it.
    .long 1, 5
    .quad 0, 0, 0, .Lend - .Lstart, .Lend - .Lstart, 4096
    .long 2, 4
    .quad .Ldynamic - .Lstart, .Ldynamic - .Lstart, .Ldynamic - .Lstart, 160, 160, 8
.Ldynamic:
    // DT_HASH, DT_STRTAB, DT_SYMTAB, DT_STRSZ, DT_SYMENT and DT_SONAME.
    .quad 4, .Lhash - .Lstart, 5, .Lnames - .Lstart, 6, .Lsymbols - .Lstart
    .quad 10, .Lnames_end - .Lnames, 11, 24, 14, .Lname - .Lnames
    // DT_VERSYM, DT_VERDEF, DT_VERDEFNUM and DT_NULL.
    .quad 0x6ffffff0, .Lsymbol_versions - .Lstart, 0x6ffffffc, .Lversions - .Lstart, 0x6ffffffd, 2, 0, 0
    .org {symbols}
.Lsymbols:
    .quad 0, 0, 0
    .irp function, clock_gettime, gettimeofday, "#, $third, r#"
    .long .Lname_\function - .Lnames
    .byte 0x12, 0
    .short 1
    .quad .L\function - .Lstart, 0
    .endr
.Lhash:
    // One bucket, whose chain has all symbols.
    .long 1, 4, 1, 0, 2, 3, 0
.Lversions:
    // The library itself, and the version of its symbols. Each has the ELF hash of its name.
    .short 1, 1, 1, 1
    .long 0x0deebfa1, 20, 28, .Lname - .Lnames, 0
    .short 1, 0, 2, 1
    .long {version}, 20, 0, .Lversion - .Lnames, 0
.Lsymbol_versions:
    .short 0, 2, 2, 2
.Lnames:
    .byte 0
.Lname: .asciz "linux-vdso.so.1"
.Lversion: .asciz ""#, $version, r#""
    .irp function, clock_gettime, gettimeofday, "#, $third, r#"
.Lname_\function: .asciz ""#, $prefix, r#"\function"
    .endr
.Lnames_end:
            "#),
            $code,
            ".popsection",
            machine = const $machine,
            version = const $hash,
            symbols = const crate::protocol::VDSO_SYMBOLS - crate::protocol::VDSO,
            clocks = const crate::protocol::CHANNEL + core::mem::offset_of!(crate::protocol::Channel, message.clocks) as u64,
            wall = const core::mem::offset_of!(crate::protocol::Clocks, wall),
            readings = const core::mem::offset_of!(crate::protocol::Clocks, readings),
            streak = const core::mem::offset_of!(crate::protocol::Clocks, streak),
            free_readings = const crate::protocol::FREE_READINGS,
            reading = const crate::protocol::READING,
            unlocks = const crate::protocol::CHANNEL + core::mem::offset_of!(crate::protocol::Channel, message.unlocks) as u64,
            function = const core::mem::offset_of!(crate::protocol::Unlocks, function),
            counted_unlock = const crate::protocol::COUNTED_UNLOCK - crate::protocol::VDSO,
            end_of_turn = const crate::protocol::END_OF_TURN - crate::protocol::VDSO,
        );
    };
}
pub(crate) use vdso;
