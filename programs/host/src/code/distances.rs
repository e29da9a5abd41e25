//! Recognises relative addresses in machine code without decoding it.

/// True if these bytes of x86-64 can precede the distance of a call, a jump or the load of an address. In a large executable,
/// other bytes often equal the distance to some function by chance.
pub(crate) fn precedes_distance(bytes: [u8; 2]) -> bool {
    /// The bits of a ModRM byte that select the operand in memory, and their value if it is relative to the instruction.
    const OPERAND: u8 = 0xc7;
    const RELATIVE: u8 = 0x05;
    match bytes {
        // `call`, `jmp` and a conditional jump.
        [_, 0xe8 | 0xe9] | [0x0f, 0x80..=0x8f] => true,
        // `mov`, `lea`, and `call` or `jmp` through a pointer.
        [0x8b | 0x8d | 0xff, operands] => operands & OPERAND == RELATIVE,
        _ => false,
    }
}
