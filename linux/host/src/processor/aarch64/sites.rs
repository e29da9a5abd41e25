//! Finds the [sites](crate::code::sites) of a function.
//!
//! No site lies in a loop around an exclusive load and store. Its trap would make the store fail each time, and the
//! real computer decides how often such a loop repeats. The instruction before the loop stands for it.

use std::collections::BTreeSet;

use super::encoding::{Condition, Kind, SP_OR_ZERO, Word};

const FRAME_POINTER: usize = 29;
const LINK: usize = 30;
/// `MRS X0, TPIDR_EL0`.
const READ_STORAGE: u32 = 0xd53b_d040;
/// Most bytes from an exclusive load to its store.
const EXCLUSIVE: u64 = 128;

/// The value of a register, as far as the instructions just before show it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Value {
    Unknown,
    Page(u64),
    /// An address on the stack, or in thread-local storage.
    Private,
}

/// The addresses and lengths of the pauses, plain sites and atomic sites of a function. A call of a `synchronizing`
/// function counts as atomic. The last list is empty, since only functions on x86-64 need the calls through slots.
pub(crate) fn sites_in(
    code: &[u8],
    start: u64,
    statics: u64,
    synchronizing: &[u64],
    _operands: &[u64],
) -> [Vec<(u64, u8)>; 4] {
    let words = code.as_chunks().0.iter().map(|bytes| Word(u32::from_le_bytes(*bytes)));
    let all = Vec::from_iter((start..).step_by(4).zip(words).map(|(at, it)| (at, it, it.kind())));
    let (targets, data) = targets_and_data(&all);
    let [mut pauses, mut plain, mut atomic] = [Vec::new(), Vec::new(), Vec::new()];
    let (mut values, mut before, mut exclusive_end) = ([Value::Unknown; 32], None, 0);
    for &(address, word, kind) in all.iter().filter(|(address, ..)| !data.contains(address)) {
        let site = (address >= exclusive_end).then_some((address, 4));
        match kind {
            Kind::Branch { links: true, distance, .. }
                if synchronizing.binary_search(&address.wrapping_add_signed(distance)).is_ok() =>
            {
                atomic.extend(before.take())
            }
            Kind::Branch { links: true, .. } | Kind::BranchToRegister { links: true, .. } => {
                plain.extend(before.take())
            }
            Kind::LoadExclusive => {
                atomic.extend(before.take().filter(|_| targets.contains(&address)));
                exclusive_end = address.saturating_add(EXCLUSIVE);
            }
            Kind::StoreExclusive | Kind::ClearExclusive => (before, exclusive_end) = (None, 0),
            Kind::Branch { .. } | Kind::BranchToRegister { .. } => before = None,
            Kind::Pause => pauses.extend(site),
            Kind::Atomic => atomic.extend(site),
            Kind::Access if may_be_shared(word, &values, statics) => plain.extend(site),
            Kind::Arithmetic | Kind::Address { .. } | Kind::Access => before = site,
            _ => {}
        }
        follow(&mut values, address, word, kind);
    }
    [pauses, plain, atomic, Vec::new()]
}

/// The targets of a function's branches, and the addresses of the words in it that may be data.
fn targets_and_data(all: &[(u64, Word, Kind)]) -> (BTreeSet<u64>, BTreeSet<u64>) {
    let (mut targets, mut data) = (BTreeSet::new(), BTreeSet::new());
    // The other addresses within a function are those of its `switch`, or follow a call in Go.
    let has_switch = all.iter().any(
        |(.., kind)| matches!(kind, Kind::BranchToRegister { register, links: false } if *register != LINK),
    );
    let mut first_table = all.len();
    for &(address, _, kind) in all {
        match kind {
            Kind::Branch { distance, .. } => {
                _ = targets.insert(address.wrapping_add_signed(distance))
            }
            Kind::Literal { distance, size, .. } => {
                let first = address.wrapping_add_signed(distance);
                data.extend((0..size as u64).step_by(4).map(|offset| first.wrapping_add(offset)));
            }
            Kind::Address { distance, is_page: false } if !has_switch => {
                let index =
                    address.wrapping_add_signed(distance).wrapping_sub(all[0].0) as usize / 4;
                let before = index.checked_sub(1).and_then(|it| all.get(it));
                if before
                    .is_some_and(|(.., kind)| !matches!(kind, Kind::Branch { links: true, .. }))
                {
                    first_table = first_table.min(index);
                }
            }
            _ => {}
        }
    }
    data.extend(all[first_table..].iter().map(|(address, ..)| address));
    (targets, data)
}

/// Notes the effect of an instruction on the registers.
fn follow(values: &mut [Value; 32], address: u64, word: Word, kind: Kind) {
    let is_private = |register| is_private(values, register);
    values[word.target()] = match kind {
        Kind::Address { distance, is_page: true } => {
            Value::Page((address & !0xfff).wrapping_add_signed(distance))
        }
        // `ADD` or `SUB` with a constant.
        Kind::Arithmetic if word.bits(23, 7) == 0b010_0010 && is_private(word.base()) => {
            Value::Private
        }
        Kind::Other if word.0 & !0x1f == READ_STORAGE => Value::Private,
        Kind::Branch { condition: Condition::Always, .. } | Kind::BranchToRegister { .. } => {
            return *values = [Value::Unknown; 32];
        }
        Kind::Branch { .. } => return,
        Kind::Access if word.keeps_target() => return,
        _ => Value::Unknown,
    };
}

fn is_private(values: &[Value; 32], register: usize) -> bool {
    matches!(register, SP_OR_ZERO | FRAME_POINTER) || values[register] == Value::Private
}

/// True for an access to memory, except for the stack, constants and thread-local storage.
fn may_be_shared(word: Word, values: &[Value; 32], statics: u64) -> bool {
    match values[word.base()] {
        _ if is_private(values, word.base()) => false,
        Value::Page(page) => page.wrapping_add(word.offset().unwrap_or(0)) >= statics,
        _ => true,
    }
}
