//! Finds the loops of a function that may wait for another thread.

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind, Register};

use super::branch::{Branch, LONG_JUMP};
use super::conditions::{Body, falls_through, writes_first_operand};

/// The instructions of a function. `None` if it contains data.
fn decode(code: &[u8], start: u64) -> Option<Vec<Instruction>> {
    let all = Decoder::with_ip(64, code, start, DecoderOptions::NONE).into_iter();
    all.map(|instruction| (!instruction.is_invalid()).then_some(instruction)).collect()
}

/// The target of a direct jump.
fn target_of(instruction: &Instruction) -> Option<u64> {
    let jumps =
        instruction.op0_kind() == OpKind::NearBranch64 && instruction.mnemonic() != Mnemonic::Call;
    jumps.then(|| instruction.near_branch_target())
}

fn jumps_back(instruction: &Instruction) -> bool {
    target_of(instruction).is_some_and(|target| target <= instruction.ip())
}

/// The address that it names, which may be that of a function or of a function's slot.
fn reference(instruction: &Instruction) -> Option<u64> {
    match instruction.op0_kind() {
        OpKind::NearBranch64 => Some(instruction.near_branch_target()),
        _ => instruction.is_ip_rel_memory_operand().then(|| instruction.ip_rel_memory_address()),
    }
}

/// A function without a loop.
pub(crate) struct Getter {
    /// It reads a static variable, calls nothing, and writes only to its stack.
    pub(crate) reads_static: bool,
    /// The addresses that it names.
    pub(crate) callees: Vec<u64>,
}

/// Examines a function. `statics` is the lowest address of a variable.
pub(crate) fn getter(code: &[u8], start: u64, statics: u64) -> Option<Getter> {
    let all = decode(code, start)?;
    let is_inside = |it: &Instruction| target_of(it).is_some_and(|target| target >= start);
    all.iter().all(|it| !jumps_back(it) || !is_inside(it)).then_some(())?;
    let has_effect = |it: &Instruction| {
        let is_on_stack = matches!(it.memory_base(), Register::RSP | Register::RBP);
        it.mnemonic() == Mnemonic::Call
            || it.op0_kind() == OpKind::Memory && writes_first_operand(it) && !is_on_stack
    };
    let reads_static = |it: &Instruction| {
        it.mnemonic() != Mnemonic::Lea
            && it.is_ip_rel_memory_operand()
            && it.ip_rel_memory_address() >= statics
            && falls_through(it)
    };
    Some(Getter {
        reads_static: all.iter().any(reads_static) && !all.iter().any(has_effect),
        callees: all.iter().filter_map(reference).collect(),
    })
}

/// The encoded branches of a function's loops that may wait. `polls` is true for a callee that looks at shared memory.
pub(crate) fn branches_in(code: &[u8], start: u64, polls: &dyn Fn(u64) -> bool) -> Vec<u8> {
    let all = decode(code, start).filter(|all| all.iter().any(jumps_back));
    let Some(graph) = all.as_deref().map(Graph::of) else { return Vec::new() };
    let mut branches = Vec::new();
    for last in (0..graph.all.len()).filter(|index| jumps_back(&graph.all[*index])) {
        let Some(members) = graph.members(last) else { continue };
        let is_member = |index: usize| members.binary_search(&index).is_ok();
        let leaves = |index: &usize| {
            let is_conditional =
                target_of(&graph.all[*index]).is_some() && falls_through(&graph.all[*index]);
            is_conditional && graph.successors(*index).filter(|next| is_member(*next)).count() < 2
        };
        let exits = Vec::from_iter(members.iter().copied().filter(leaves));
        let (body, own) =
            (Body::new(graph.all, &members), members.iter().map(|it| &graph.all[*it]));
        let may_wait = exits.iter().any(|exit| body.is_polled(*exit))
            || own.clone().filter_map(reference).any(polls);
        if may_wait && own.clone().all(|it| it.mnemonic() != Mnemonic::Syscall) {
            // The first ones are most likely to run in each round.
            let calls =
                members.iter().copied().filter(|it| graph.all[*it].mnemonic() == Mnemonic::Call);
            let polling = calls.clone().filter(|it| reference(&graph.all[*it]).is_some_and(polls));
            let mut choices = [last].into_iter().chain(exits).chain(polling).chain(calls);
            branches.extend(choices.find_map(|index| graph.branch(index, code)));
        }
    }
    branches.sort_by_key(|branch| branch.address);
    branches.dedup_by_key(|branch| branch.address);
    branches.into_iter().flat_map(Branch::encode).collect()
}

/// The control flow of a function. An instruction is known by its index.
struct Graph<'f> {
    all: &'f [Instruction],
    /// For each instruction, the one to which it jumps, and those that jump to it.
    targets: Vec<Option<usize>>,
    sources: Vec<Vec<usize>>,
    /// A jump through a table may lead to any instruction.
    has_unknown_targets: bool,
}

impl Graph<'_> {
    fn of(all: &[Instruction]) -> Graph<'_> {
        let index_of = |address| all.binary_search_by_key(&address, Instruction::ip).ok();
        let targets = Vec::from_iter(all.iter().map(|it| target_of(it).and_then(index_of)));
        let mut sources = vec![Vec::new(); all.len()];
        for (source, target) in targets.iter().enumerate() {
            target.iter().for_each(|target| sources[*target].push(source));
        }
        let is_indirect =
            |it: &Instruction| it.mnemonic() == Mnemonic::Jmp && reference(it).is_none();
        Graph { all, targets, sources, has_unknown_targets: all.iter().any(is_indirect) }
    }

    fn successors(&self, index: usize) -> impl Iterator<Item = usize> {
        let continues = falls_through(&self.all[index]) && index + 1 < self.all.len();
        continues.then_some(index + 1).into_iter().chain(self.targets[index])
    }

    fn predecessors(&self, index: usize) -> impl Iterator<Item = usize> {
        let previous = index.checked_sub(1).filter(|it| falls_through(&self.all[*it]));
        previous.into_iter().chain(self.sources[index].iter().copied())
    }

    /// Marks the instructions that some steps reach from one instruction, without going on from another.
    fn reach<I>(&self, from: usize, end: usize, step: impl Fn(usize) -> I) -> Vec<bool>
    where
        I: Iterator<Item = usize>,
    {
        let (mut is_reached, mut open) = (vec![false; self.all.len()], vec![from]);
        while let Some(index) = open.pop() {
            if !std::mem::replace(&mut is_reached[index], true) && index != end {
                open.extend(step(index));
            }
        }
        is_reached
    }

    /// The instructions of the loop that a backward jump closes, in ascending order. `None` if it closes none.
    fn members(&self, last: usize) -> Option<Vec<usize>> {
        let first = self.targets[last]?;
        let after_first = self.reach(first, last, |index| self.successors(index));
        after_first[last].then_some(())?;
        let before_last = self.reach(last, first, |index| self.predecessors(index));
        Some((0..self.all.len()).filter(|it| after_first[*it] && before_last[*it]).collect())
    }

    /// The branch at an index, if it and the instructions before it have room for a long jump.
    fn branch(&self, index: usize, code: &[u8]) -> Option<Branch> {
        use Mnemonic::{Call, Cpuid, Endbr64, Nop, Rdpid, Rdrand, Rdseed};
        let (branch, mut first) = (&self.all[index], index);
        while branch.next_ip() - self.all[first].ip() < LONG_JUMP as u64 {
            // No code may enter the middle of the jump. A handler of exceptions may begin after padding.
            let is_entered = self.has_unknown_targets || !self.sources[first].is_empty();
            first = first.checked_sub(1).filter(|_| !is_entered)?;
            let added = &self.all[first];
            let is_fixed =
                matches!(added.mnemonic(), Call | Nop | Endbr64 | Cpuid | Rdpid | Rdrand | Rdseed);
            (!is_fixed && falls_through(added) && target_of(added).is_none()).then_some(())?;
        }
        let bytes = &code[(branch.ip() - self.all[0].ip()) as usize..];
        Branch::new(branch.ip(), bytes, (branch.ip() - self.all[first].ip()) as u8)
    }
}
