//! The part of the protocol that belongs to ARM64.

use super::CHANNEL;

/// The smallest piece of code that can be replaced.
pub type Unit = [u8; 4];

/// The `si_arch` of `SVC`.
pub const ARCHITECTURE: u32 = 0xc000_00b7;

/// Address of the page in which a single instruction runs. Zeros follow it, which trap.
pub const STEP: u64 = CHANNEL + 0x10_0000;

/// The registers of a thread.
#[derive(Clone)]
#[repr(C, align(16))]
pub struct Registers {
    /// FPSR, FPCR and V0 to V31, as in `fpsimd_context`.
    pub vectors: [u8; VECTORS],
    /// P0 to P15 and FFR of SVE. Its vectors have 128 bits, so they are V0 to V31.
    pub predicates: [u8; PREDICATES],
    /// X0 to X30, SP, PC and PSTATE, as in `mcontext_t`.
    pub general: [u64; 34],
    /// `TPIDR_EL0`, the address of the thread-local storage.
    pub storage: u64,
}

pub const VECTORS: usize = 8 + 32 * 16;
pub const PREDICATES: usize = 17 * 2;

/// Indices of [`Registers::general`].
pub const FP: usize = 29;
pub const LR: usize = 30;
pub const SP: usize = 31;
pub const PC: usize = 32;
pub const FLAGS: usize = 33;
/// The registers with the number, the result and the arguments of a system call.
pub const NUMBER: usize = 8;
pub const RESULT: usize = 0;
pub const ARGUMENTS: [usize; 6] = [0, 1, 2, 3, 4, 5];

/// The flags that a program can change: N, Z, C and V.
pub const PROGRAM_FLAGS: u64 = 0xf000_0000;

/// No other code enters the stub.
#[repr(C)]
pub struct Gates;

/// The start of `ucontext_t`, before its records.
#[repr(C, align(16))]
pub struct Context {
    pub flags: u64,
    pub link: u64,
    /// The alternate stack.
    pub stack: [u64; 3],
    pub mask: u64,
    pub unused: [u64; 16],
    pub fault_address: u64,
    pub general: [u64; 34],
}

/// The used part of a signal frame. Linux reserves [`MOST_RECORDS`] bytes for the records.
#[repr(C)]
pub struct Frame {
    pub info: [u8; 128],
    pub context: Context,
    pub records: [u8; RECORDS],
}

pub const MOST_RECORDS: usize = 4096;
/// Size of the records for the vectors, the syndrome of a fault and SVE, with their end.
pub const RECORDS: usize = 8 + VECTORS + 16 + SVE_SIZE + 16;

/// The numbers by which records begin. Their sizes follow.
const FPSIMD: u32 = 0x4650_8001;
const SYNDROME: u32 = 0x4553_5201;
const SVE: u32 = 0x5356_4501;
/// The record of SVE has the length of vectors, their content, and at this offset the predicates.
const SVE_PREDICATES: usize = 16 + 32 * 16;
const SVE_SIZE: usize = (SVE_PREDICATES + PREDICATES).next_multiple_of(16);

/// The record of a kind, with its header.
fn record(mut records: &[u8], kind: u32) -> Option<&[u8]> {
    loop {
        let header = u64::from_le_bytes(*records.first_chunk()?);
        let (first, rest) = records.split_at_checked((header >> 32) as usize)?;
        if header as u32 == kind || first.is_empty() {
            return (!first.is_empty()).then_some(first);
        }
        records = rest;
    }
}

/// The register `ESR_EL1` of a fault, or 0.
pub fn syndrome(records: &[u8]) -> u64 {
    let bytes = record(records, SYNDROME).and_then(|it| it.last_chunk());
    bytes.map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

impl Registers {
    /// Takes the vectors and predicates from the records of a signal frame. `None` if those are invalid.
    pub fn read_records(&mut self, records: &[u8]) -> Option<()> {
        self.vectors = *record(records, FPSIMD)?.get(8..)?.first_chunk()?;
        let predicates =
            record(records, SVE).and_then(|it| it.get(SVE_PREDICATES..)?.first_chunk());
        self.predicates = predicates.copied().unwrap_or([0; PREDICATES]);
        Some(())
    }

    /// The records of a signal frame. Linux starts SVE with cleared predicates, so those need none.
    pub fn records(&self, syndrome: u64) -> [u8; RECORDS] {
        let (mut records, mut end) = ([0; RECORDS], 0);
        let mut add = |kind: u32, size: usize, parts: &[&[u8]]| {
            let header = (u64::from(kind) | (size as u64) << 32).to_le_bytes();
            let mut at = end;
            for part in [&header[..]].iter().chain(parts) {
                records[at..][..part.len()].copy_from_slice(part);
                at += part.len();
            }
            end += size;
        };
        add(FPSIMD, 8 + VECTORS, &[&self.vectors]);
        if syndrome != 0 {
            add(SYNDROME, 16, &[&syndrome.to_le_bytes()]);
        }
        if self.predicates.iter().any(|byte| *byte != 0) {
            add(SVE, SVE_SIZE, &[&16_u64.to_le_bytes(), &self.vectors[8..], &self.predicates]);
        }
        records
    }
}
