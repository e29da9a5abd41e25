//! Finds the [sites](crate::code::sites) of a function.

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind, Register};

/// The addresses and lengths of the pauses, plain sites and atomic sites of a function. None if it contains data. A call
/// of a `synchronizing` function counts as atomic. The last list repeats the sites whose call has one of the `operands`,
/// which are addresses of functions or of their slots.
pub(crate) fn sites_in(
    code: &[u8],
    start: u64,
    statics: u64,
    synchronizing: &[u64],
    operands: &[u64],
) -> [Vec<(u64, u8)>; 4] {
    let mut decoder = Decoder::with_ip(64, code, start, DecoderOptions::NONE);
    let (mut instruction, mut before_call) = (Instruction::default(), None);
    let [mut pauses, mut plain, mut atomic] = [Vec::new(), Vec::new(), Vec::new()];
    let (mut repeated, mut loaded_slot) = (Vec::new(), 0);
    while decoder.can_decode() {
        decoder.decode_out(&mut instruction);
        let site = (instruction.ip(), instruction.len() as u8);
        match instruction.mnemonic() {
            Mnemonic::INVALID => return Default::default(),
            Mnemonic::Call => {
                let target = match instruction.is_ip_rel_memory_operand() {
                    true => instruction.ip_rel_memory_address(),
                    false => instruction.near_branch_target(),
                };
                let operand = if target == 0 { std::mem::take(&mut loaded_slot) } else { target };
                if operands.binary_search(&operand).is_ok() {
                    repeated.extend(before_call);
                }
                match synchronizing.binary_search(&target) {
                    Ok(_) => atomic.extend(before_call.take()),
                    Err(_) => plain.extend(before_call.take()),
                }
            }
            Mnemonic::Jmp | Mnemonic::Ret => before_call = None,
            Mnemonic::Nop | Mnemonic::Ud0 | Mnemonic::Ud1 => {}
            Mnemonic::Pause => pauses.push(site),
            Mnemonic::Lea => before_call = Some(site),
            _ if instruction.has_lock_prefix() => atomic.push(site),
            Mnemonic::Xchg if may_be_shared(&instruction, statics) => atomic.push(site),
            _ if may_be_shared(&instruction, statics) => plain.push(site),
            // Unoptimised code loads the target of a call into a register.
            Mnemonic::Mov if instruction.is_ip_rel_memory_operand() => {
                (before_call, loaded_slot) = (Some(site), instruction.ip_rel_memory_address());
            }
            Mnemonic::Mov | Mnemonic::Movzx | Mnemonic::Xor => before_call = Some(site),
            _ => {}
        }
    }
    [pauses, plain, atomic, repeated]
}

/// True if an instruction accesses memory, except for the stack, constants and thread-local storage.
fn may_be_shared(instruction: &Instruction, statics: u64) -> bool {
    let has_memory = instruction.op0_kind() == OpKind::Memory
        || instruction.op1_kind() == OpKind::Memory
        || instruction.op2_kind() == OpKind::Memory;
    has_memory
        && instruction.segment_prefix() == Register::None
        && match instruction.memory_base() {
            Register::RSP => false,
            Register::RIP => instruction.memory_displacement64() >= statics,
            _ => true,
        }
}
