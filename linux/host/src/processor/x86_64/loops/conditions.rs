//! Traces the condition of a loop's exit back to its sources.

use iced_x86::{Instruction, Mnemonic, OpKind, Register};

/// Most instructions between a value and its use, and most steps from a condition to a source.
const FARTHEST: usize = 24;
const DEEPEST: u32 = 12;
/// Most bytes from the start of a structure on the stack to a field that other threads write.
const STRUCTURE: u64 = 64;

/// A place for a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Flags,
    /// A general register of any width, by its number.
    Register(usize),
    /// The base, the index and the displacement of an operand.
    Memory(Register, Register, u64),
}

const RAX: Place = Place::Register(0);
const RSP: Place = Place::Register(4);

/// The behaviour of a value from round to round. A result has the greatest one of its inputs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    Constant,
    /// Only another thread or a callee can change it.
    Polled,
    Changing,
}

/// `None` unless it is a general register.
fn place_of(register: Register) -> Option<Place> {
    let [low, high, stack, wide] =
        [Register::AL, Register::AH, Register::SPL, Register::AX].map(|it| it as usize);
    Some(Place::Register(match register as usize {
        number if (low..high).contains(&number) => number - low,
        number if (high..stack).contains(&number) => number - high,
        number if (stack..wide).contains(&number) => number - high,
        number if (wide..wide + 48).contains(&number) => (number - wide) % 16,
        _ => return None,
    }))
}

fn memory_of(instruction: &Instruction) -> Place {
    let displacement = instruction.memory_displacement64();
    Place::Memory(instruction.memory_base(), instruction.memory_index(), displacement)
}

fn operand(instruction: &Instruction, nth: u32) -> Option<Place> {
    match instruction.op_kind(nth) {
        _ if nth >= instruction.op_count() => None,
        OpKind::Register => place_of(instruction.op_register(nth)),
        OpKind::Memory => Some(memory_of(instruction)),
        _ => None,
    }
}

pub(super) fn writes_first_operand(instruction: &Instruction) -> bool {
    use Mnemonic::{Bt, Call, Cmp, Jmp, Nop, Push, Test};
    !matches!(instruction.mnemonic(), Cmp | Test | Bt | Push | Call | Jmp | Nop)
}

fn is_move(instruction: &Instruction) -> bool {
    use Mnemonic::{Lea, Mov, Movsx, Movsxd, Movzx};
    matches!(instruction.mnemonic(), Mov | Movzx | Movsx | Movsxd | Lea)
}

/// True if it turns flags into a value.
fn is_set(instruction: &Instruction) -> bool {
    use Mnemonic::{Seta, Setae, Setb, Setbe, Sete, Setg, Setge, Setl, Setle, Setne};
    let all = [Seta, Setae, Setb, Setbe, Sete, Setg, Setge, Setl, Setle, Setne];
    all.contains(&instruction.mnemonic())
}

/// True if it may change a place. This knows the usual instructions of conditions and counters.
fn writes(instruction: &Instruction, place: Place) -> bool {
    use Mnemonic::{Call, Cmpxchg, Div, Idiv, Mul, Nop, Pause, Xadd, Xchg};
    let (mnemonic, is_at) =
        (instruction.mnemonic(), |nth| operand(instruction, nth) == Some(place));
    match (place, mnemonic) {
        (Place::Flags, Nop | Pause | Xchg) => false,
        (Place::Flags, _) => {
            let jumps = instruction.op0_kind() == OpKind::NearBranch64 && mnemonic != Call;
            !is_move(instruction) && !is_set(instruction) && !jumps
        }
        // RAX, RCX, RDX, RSI, RDI, and R8 to R11.
        (Place::Register(number), Call) => matches!(number, 0..=2 | 6..=11),
        (Place::Register(number), Mul | Div | Idiv) => matches!(number, 0 | 2),
        (_, Cmpxchg) => place == RAX || is_at(0),
        (_, Xchg | Xadd) => is_at(0) || is_at(1),
        _ => is_at(0) && writes_first_operand(instruction),
    }
}

/// A loop in a function. An instruction is known by its index in the function.
pub(super) struct Body<'f> {
    all: &'f [Instruction],
    /// In ascending order.
    members: &'f [usize],
}

impl<'f> Body<'f> {
    pub(super) fn new(all: &'f [Instruction], members: &'f [usize]) -> Body<'f> {
        Body { all, members }
    }

    /// True if the condition of a branch stays the same until another thread or a callee changes memory.
    pub(super) fn is_polled(&self, branch: usize) -> bool {
        self.source(Place::Flags, branch, DEEPEST) == Source::Polled
    }

    /// The instructions of the loop that lead straight to one, the nearest first.
    fn before(&self, user: usize) -> impl Iterator<Item = usize> {
        (0..user).rev().take(FARTHEST).take_while(move |index| {
            let instruction = &self.all[*index];
            self.members.binary_search(index).is_ok()
                && (falls_through(instruction)
                    || instruction.near_branch_target() == instruction.next_ip())
        })
    }

    /// The place from which the base of an operand in memory has just been loaded.
    fn pointer(&self, place: Place, user: usize) -> Option<Place> {
        let Place::Memory(base, ..) = place else { return None };
        let base = place_of(base)?;
        let writer = &self.all[self.before(user).find(|index| writes(&self.all[*index], base))?];
        operand(writer, 1).filter(|_| is_move(writer))
    }

    /// The source of the value that a place has before an instruction.
    fn source(&self, place: Place, user: usize, depth: u32) -> Source {
        let Some(depth) = depth.checked_sub(1) else { return Source::Changing };
        // A register may point to several variables in one round.
        let pointer = self.pointer(place, user);
        let changes = |index: &usize| {
            writes(&self.all[*index], place) && self.pointer(place, *index) == pointer
        };
        if let Some(writer) = self.before(user).find(changes) {
            return self.result(writer, depth);
        }
        if self.members.iter().any(changes) {
            return Source::Changing;
        }
        let Place::Memory(base, _, displacement) = place else { return Source::Constant };
        let own =
            if self.is_private(base, displacement) { Source::Constant } else { Source::Polled };
        own.max(self.address(place, user, depth))
    }

    /// The source of the address of an operand in memory.
    fn address(&self, place: Place, user: usize, depth: u32) -> Source {
        let Place::Memory(base, index, _) = place else { return Source::Constant };
        let registers = [base, index].into_iter().filter_map(place_of);
        registers.map(|it| self.source(it, user, depth)).max().unwrap_or(Source::Constant)
    }

    /// The source of the value and the flags that an instruction produces.
    fn result(&self, index: usize, depth: u32) -> Source {
        use Mnemonic::{
            Add, And, Bt, Cmp, Cmpxchg, Lea, Not, Or, Sar, Shl, Shr, Sub, Test, Xchg, Xor,
        };
        let instruction = &self.all[index];
        let of = |place| self.source(place, index, depth);
        let is_register =
            |nth| nth < instruction.op_count() && instruction.op_kind(nth) == OpKind::Register;
        let input = |nth| match operand(instruction, nth) {
            // A function of Go begins again after its stack has grown, which is no wait.
            Some(RSP) => Source::Changing,
            Some(place) => of(place),
            None if is_register(nth) => Source::Changing,
            None => Source::Constant,
        };
        let address = || self.address(memory_of(instruction), index, depth);
        match instruction.mnemonic() {
            Lea if instruction.memory_base() == Register::RSP => Source::Changing,
            Lea => address(),
            _ if is_move(instruction) => input(1),
            _ if is_set(instruction) => of(Place::Flags),
            // These try to take a lock. A loop that only repeats an update has another expected value each time.
            Xchg if instruction.op0_kind() == OpKind::Memory => address().max(Source::Polled),
            Cmpxchg => address().max(of(RAX)).max(Source::Polled),
            Xor if operand(instruction, 0) == operand(instruction, 1) => Source::Constant,
            Cmp | Test | Bt | And | Or | Xor | Not | Add | Sub | Shl | Shr | Sar => {
                input(0).max(input(1))
            }
            _ => Source::Changing,
        }
    }

    /// True for a variable on the stack whose address the function does not take.
    fn is_private(&self, base: Register, displacement: u64) -> bool {
        let copies_stack_pointer =
            |it: &&Instruction| it.mnemonic() == Mnemonic::Mov && operand(it, 1) == Some(RSP);
        let mut copies = self.all.iter().filter(copies_stack_pointer).map(|it| it.op0_register());
        let is_taken = |it: &Instruction| {
            it.mnemonic() == Mnemonic::Lea
                && it.memory_base() == base
                && displacement.wrapping_sub(it.memory_displacement64()) < STRUCTURE
        };
        let is_private = match base {
            Register::RSP => displacement >= STRUCTURE || copies.all(|it| it == Register::RBP),
            Register::RBP => copies.any(|it| it == Register::RBP),
            _ => false,
        };
        is_private && !self.all.iter().any(is_taken)
    }
}

/// True if the next instruction in memory may run after it.
pub(super) fn falls_through(instruction: &Instruction) -> bool {
    use Mnemonic::{Hlt, Int3, Jmp, Ret, Ud2};
    !matches!(instruction.mnemonic(), Jmp | Ret | Ud2 | Int3 | Hlt)
}
