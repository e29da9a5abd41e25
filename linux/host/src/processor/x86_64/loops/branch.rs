//! The branch at which a loop counts its passes, and the code of its counter.

use std::mem::offset_of;

use iced_x86::{Decoder, DecoderOptions};
use stormglass_kernel::calls::Memory;

use crate::processor::code::BREAKPOINT;
use crate::protocol::{CHANNEL, Channel, FLAGS, RIP, RSP, Registers};

/// Number of bytes of `JMP` with a wide distance.
pub(super) const LONG_JUMP: usize = 5;
/// Number of bytes of the longest branch.
const LONGEST: usize = 6;

/// A direct jump or a call.
#[derive(Clone, Copy)]
pub(crate) struct Branch {
    pub(super) address: u64,
    code: [u8; LONGEST],
    length: u8,
    kind: Kind,
    distance: i32,
    /// Number of bytes of the instructions before it that a jump to its counter replaces, too.
    lead: u8,
}

#[derive(Clone, Copy)]
enum Kind {
    Jump,
    /// It has the low bits of the opcode.
    Conditional(u8),
    Call,
    /// Its target is the slot with the address of the function.
    CallBySlot,
}

impl Branch {
    /// Reads the branch with which some bytes begin.
    pub(super) fn new(address: u64, bytes: &[u8], lead: u8) -> Option<Branch> {
        let (short, wide) = (|byte: u8| i32::from(byte as i8), i32::from_le_bytes);
        let (length, kind, distance) = match *bytes {
            [opcode @ 0x70..=0x7f, a, ..] => (2, Kind::Conditional(opcode & 15), short(a)),
            [0xeb, a, ..] => (2, Kind::Jump, short(a)),
            [0xe9, a, b, c, d, ..] => (5, Kind::Jump, wide([a, b, c, d])),
            [0xe8, a, b, c, d, ..] => (5, Kind::Call, wide([a, b, c, d])),
            [0xff, 0x15, a, b, c, d, ..] => (6, Kind::CallBySlot, wide([a, b, c, d])),
            [0x0f, opcode @ 0x80..=0x8f, a, b, c, d, ..] => {
                (6, Kind::Conditional(opcode & 15), wide([a, b, c, d]))
            }
            _ => return None,
        };
        let mut code = [0; LONGEST];
        code[..length].copy_from_slice(&bytes[..length]);
        let branch = Branch { address, code, length: length as u8, kind, distance, lead };
        (usize::from(lead) + length >= LONG_JUMP).then_some(branch)
    }

    pub(super) fn encode(self) -> Vec<u8> {
        [&self.address.to_le_bytes()[..], &self.code, &[self.lead]].concat()
    }

    /// Reads the result of [`encode`](Branch::encode), for a file that is relocated by `base`.
    pub(super) fn decode(bytes: &[u8; 8 + LONGEST + 1], base: u64) -> Option<Branch> {
        let (address, rest) = bytes.split_first_chunk()?;
        Branch::new(base.wrapping_add(u64::from_le_bytes(*address)), rest, rest[LONGEST])
    }

    pub(super) fn first_byte(self) -> u8 {
        self.code[0]
    }

    /// The address of the first instruction that its counter replaces.
    pub(super) fn window(self) -> u64 {
        self.address - u64::from(self.lead)
    }

    pub(super) fn end(self) -> u64 {
        self.address + u64::from(self.length)
    }

    fn target(self) -> u64 {
        self.end().wrapping_add_signed(self.distance.into())
    }

    /// Carries it out. `None` if it would fault, and has changed no register.
    pub(super) fn emulate(self, registers: &mut Registers, memory: &mut dyn Memory) -> Option<()> {
        let general = &mut registers.general;
        let next = match self.kind {
            Kind::Conditional(condition) if !holds(condition, general[FLAGS]) => self.end(),
            Kind::CallBySlot => memory.get(self.target()).ok()?,
            _ => self.target(),
        };
        if matches!(self.kind, Kind::Call | Kind::CallBySlot) {
            let top = general[RSP].wrapping_sub(8);
            memory.write(top, &self.end().to_le_bytes()).ok()?;
            general[RSP] = top;
        }
        general[RIP] = next;
        Some(())
    }

    /// The instructions that do the same at any address. Each lacks the distance to its target.
    fn far_form(self) -> Vec<(Vec<u8>, u64)> {
        let [a, b, c, d, e, f, g, h] = self.end().to_le_bytes();
        // A callee must see the usual return address: PUSH its low half, and MOV its high half.
        let push = [0x68, a, b, c, d, 0xc7, 0x44, 0x24, 0x04, e, f, g, h];
        match self.kind {
            Kind::Jump => vec![(vec![0xe9], self.target())],
            Kind::Conditional(condition) => {
                vec![(vec![0x0f, 0x80 | condition], self.target()), (vec![0xe9], self.end())]
            }
            Kind::Call => vec![([&push[..], &[0xe9]].concat(), self.target())],
            Kind::CallBySlot => vec![([&push[..], &[0xff, 0x25]].concat(), self.target())],
        }
    }
}

/// True if the flags meet the condition of a jump.
fn holds(condition: u8, flags: u64) -> bool {
    let [carry, parity, zero, sign, overflow] = [0, 2, 6, 7, 11].map(|at| flags >> at & 1 == 1);
    let is_less = sign != overflow;
    let tests = [overflow, carry, zero, carry || zero, sign, parity, is_less, is_less || zero];
    // The lowest bit negates the test.
    tests[usize::from(condition / 2)] != (condition % 2 == 1)
}

/// A copy of a branch and its lead that counts the passes, and traps at the last one of a slice.
#[derive(Clone)]
pub(crate) struct Counter {
    pub(super) branch: Branch,
    /// The jump to it, and the bytes that this replaces.
    pub(super) entry: [u8; LONG_JUMP],
    pub(super) replaced: [u8; LONG_JUMP],
    /// The position of its trap.
    trap: u64,
}

/// The distance from the end of an instruction to an address.
fn distance(end: u64, to: u64) -> Option<[u8; 4]> {
    i32::try_from(to.wrapping_sub(end) as i64).ok().map(i32::to_le_bytes)
}

/// Moves instructions to another address. `None` if one of them has a breakpoint.
fn moved(code: &[u8], from: u64, to: u64) -> Option<Vec<u8>> {
    let mut decoder = Decoder::with_ip(64, code, from, DecoderOptions::NONE);
    let mut copy = code.to_vec();
    while decoder.can_decode() {
        let instruction = Some(decoder.decode()).filter(|it| !it.is_invalid())?;
        if instruction.is_ip_rel_memory_operand() {
            let offset = (instruction.ip() - from) as usize;
            let field = offset + decoder.get_constant_offsets(&instruction).displacement_offset();
            let end = to + (offset + instruction.len()) as u64;
            let displacement = distance(end, instruction.ip_rel_memory_address())?;
            copy[field..][..4].copy_from_slice(&displacement);
        }
    }
    Some(copy)
}

impl Counter {
    /// Creates one for an address, with its code. `present` has the bytes of the lead and the branch.
    pub(super) fn new(branch: Branch, present: &[u8], address: u64) -> Option<(Counter, Vec<u8>)> {
        const SWAP: [u8; 2] = [0x48, 0x91];
        let field = |offset: usize| (CHANNEL + offset as u64).to_le_bytes();
        let left = field(offset_of!(Channel, message.passes.left));
        let saved = field(offset_of!(Channel, message.passes.saved));
        let load = |from: [u8; 8]| [&[0x48, 0xa1][..], &from].concat();
        let store = |to: [u8; 8]| [&[0x48, 0xa3][..], &to].concat();
        let mut code = moved(&present[..branch.lead.into()], branch.window(), address)?;
        // These change neither the flags nor the stack: RAX is saved, loaded, lowered by LEA, and tested by JRCXZ.
        code.extend([&store(saved)[..], &load(left), &[0x48, 0x8d, 0x40, 0xff], &SWAP].concat());
        code.extend([0xe3, 0]);
        let after_test = code.len();
        code.extend([&SWAP[..], &store(left), &load(saved)].concat());
        for (opcode, target) in branch.far_form() {
            code.extend(opcode);
            code.extend(distance(address + code.len() as u64 + 4, target)?);
        }
        code[after_test - 1] = (code.len() - after_test) as u8;
        code.extend([&SWAP[..], &load(saved), &BREAKPOINT].concat());
        let [a, b, c, d] = distance(branch.window() + LONG_JUMP as u64, address)?;
        let (entry, replaced) = ([0xe9, a, b, c, d], *present.first_chunk()?);
        Some((Counter { branch, entry, replaced, trap: code.len() as u64 - 1 }, code))
    }

    /// The address in the loop for which a position in its code stands. `None` while it counts.
    pub(super) fn original(&self, position: u64) -> Option<u64> {
        match position {
            _ if position == self.trap => Some(self.branch.address),
            _ => (position <= self.branch.lead.into()).then(|| self.branch.window() + position),
        }
    }
}
