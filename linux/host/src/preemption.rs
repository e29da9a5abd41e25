//! Preempts the threads of executables, at calls and at breakpoints.
//!
//! A search has other breakpoints than its replay. So one at which nothing happens leaves no trace in the run.

use libc::{PROT_EXEC, SIGILL, SIGSYS};
use stormglass_kernel::calls::Memory;
use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_machine::internal::mix;

use crate::End;
use crate::interpreters::tracing::is_request;
use crate::memory::{PAGE, Space};
use crate::processes::{Next, Processes, Stop};
use crate::processor::registers::{DWARF, FRAME_POINTER};
use crate::processor::steps::{Stepper, enter_clock};
use crate::protocol::{PC, SP, Trap};
use crate::thread::{Thread, Watch};

/// The stacks of threads and goroutines lie at multiples of this, so equal callers have equal remainders.
const STACK_ALIGNMENT: u64 = 2048;
/// Number of the readings of clocks between two system calls that count as different callers.
const READINGS: u64 = 3;
/// Number of the frames that tell the callers of a clock apart. The first two belong to the library that reads it.
const FRAMES: usize = 3;

fn depth_of(thread: &Thread) -> u64 {
    thread.registers.general[SP] % STACK_ALIGNMENT
}

/// Tells the callers of an instruction apart. An interpreter reads clocks at one depth, so its readings in a row differ by their numbers.
fn caller_of(thread: &Thread, place: PreemptionPoint) -> u64 {
    if place != PreemptionPoint::CLOCK {
        return depth_of(thread);
    }
    caller_on_other_stack(thread)
        .unwrap_or_else(|| thread.streak.min(READINGS) * STACK_ALIGNMENT + depth_of(thread))
}

/// A digest of the latest return addresses, if the frame pointer leads to another stack. Go reads its clocks on the stack of
/// its scheduler, where all callers have one depth.
fn caller_on_other_stack(thread: &Thread) -> Option<u64> {
    let (space, registers) = (&mut *thread.space.borrow_mut(), &thread.registers.general);
    let (mut frame, mut digest) = (registers[DWARF[FRAME_POINTER]], 0);
    (frame.wrapping_sub(registers[SP]) > PAGE).then_some(())?;
    for _ in 0..FRAMES {
        space.regions.at(frame)?;
        let [outer, back]: [u64; 2] = <dyn Memory>::get(space, frame).ok()?;
        space.regions.at(back).filter(|it| it.protection & PROT_EXEC != 0)?;
        (frame, digest) = (outer, mix(digest ^ back));
    }
    Some(digest)
}

impl Processes {
    /// Passes the place before or after a call. Returns true if the thread waits there.
    pub(crate) fn is_preempted_at_call(
        &mut self,
        thread: &Thread,
        call: u64,
        is_after: bool,
    ) -> bool {
        let due = self.kernel.pass_call(thread.id, call, is_after, depth_of(thread));
        self.offer_stack(thread);
        due.map(|preemption| self.kernel.preempt(preemption, Vec::new())).is_some()
            || is_after && self.kernel.yields_to_priority(thread.id)
    }

    /// Runs the code of a thread, across the breakpoints at which it is not preempted.
    pub(crate) fn advance(&mut self, thread: &mut Thread) -> Result<Stop, End> {
        if let Some(choose) = self.kernel.breakpoints() {
            thread.space.borrow_mut().plant(choose);
            thread.space.borrow_mut().count_lines();
            if self.kernel.surveys() {
                thread.space.borrow_mut().resume_breakpoints(thread.id, &self.kernel);
            }
        }
        if self.kernel.traps_clocks() {
            thread.space.borrow_mut().plant_clocks();
        }
        loop {
            self.offer_stack(thread);
            if let Some(trap) = self.leave_breakpoint(thread)? {
                return Ok(Stop::Trapped(trap));
            }
            let trap = self.execute(thread)?;
            if let Some(argument) = thread.argument.take() {
                argument.conclude(&mut thread.space.borrow_mut(), &mut self.kernel);
            }
            let Some(trap) = trap else { return Ok(Stop::Spins) };
            if is_request(&thread.registers) && trap.signal == SIGSYS {
                match self.answer_tracer(thread) {
                    Some(Next::Runs) => continue,
                    Some(Next::Stops) => return Ok(Stop::Preempted),
                    None => {}
                }
            }
            let address = thread.registers.general[PC];
            if trap.signal != SIGILL {
                return Ok(Stop::Trapped(trap));
            }
            let Some(place) = thread.space.borrow().breakpoint_at(address) else {
                match thread.space.borrow_mut().restore_copy(address) {
                    Some(()) => continue,
                    None => return Ok(Stop::Trapped(trap)),
                }
            };
            thread.breakpoint = Some(address);
            self.trapped_readings += u64::from(place == PreemptionPoint::CLOCK);
            if place == PreemptionPoint::PAUSE {
                if self.kernel.is_preempted_in_code() {
                    self.kernel.give_way(thread.id);
                    return Ok(Stop::Preempted);
                }
                thread.space.borrow_mut().remove_breakpoint(address);
            } else if let Some(preemption) =
                self.kernel.pass(thread.id, place, caller_of(thread, place))
            {
                thread.space.borrow_mut().plant_pauses(address);
                self.kernel.preempt(preemption, Vec::new());
                return Ok(Stop::Preempted);
            }
        }
    }

    /// Runs the instruction of the breakpoint that a thread has passed, or removes that. Returns its own trap.
    fn leave_breakpoint(&mut self, thread: &mut Thread) -> Result<Option<Trap>, End> {
        // The handler of a signal may have begun instead.
        let passed = thread.breakpoint.take().filter(|it| *it == thread.registers.general[PC]);
        let Some(address) = passed else { return Ok(None) };
        let space = thread.space.clone();
        let space = &mut *space.borrow_mut();
        let place = space.breakpoint_at(address);
        if let Some(place) = place.filter(|_| self.kernel.surveys()) {
            return self.examine(space, thread, (address, place));
        }
        if place.is_none_or(|place| place != PreemptionPoint::PAUSE && self.kernel.retires(place)) {
            space.remove_breakpoint(address);
            return Ok(None);
        }
        if place == Some(PreemptionPoint::CLOCK) && enter_clock(space, &mut thread.registers) {
            return Ok(None);
        }
        space.set_breakpoint(address, false);
        let trap = step_over(space, thread, address)?;
        space.set_breakpoint(address, true);
        Ok(trap)
    }

    /// The same in a survey, which also learns the memory that the instruction uses.
    #[cold]
    fn examine(
        &mut self,
        space: &mut Space,
        thread: &mut Thread,
        (address, place): (u64, PreemptionPoint),
    ) -> Result<Option<Trap>, End> {
        space.set_breakpoint(address, false);
        let operand = Stepper::default().operand(space, &thread.registers);
        let watch = operand.and_then(|it| Watch::new((space, thread), place, it, true));
        let trap = step_over(space, thread, address)?;
        watch.into_iter().for_each(|it| it.conclude(space, &mut self.kernel));
        // An instruction without an operand has its breakpoint because a call follows.
        let [argument, ..] = thread.registers.arguments();
        thread.argument = Watch::new((space, thread), place, argument, operand.is_none());
        if self.kernel.retires(place) {
            space.remove_breakpoint(address);
        } else if self.kernel.examines(place, thread.id) {
            space.set_breakpoint(address, true);
        } else {
            space.suspend_breakpoint(address);
        }
        Ok(trap)
    }
}

/// Runs the instruction at an address, whose breakpoint is off. Returns its own trap.
fn step_over(space: &mut Space, thread: &mut Thread, address: u64) -> Result<Option<Trap>, End> {
    let mut trap = None;
    // A timer of real time may end a step before its instruction. The thread must not pass the breakpoint again.
    while trap.is_none() && thread.registers.general[PC] == address {
        trap = Stepper::default().step(space, &mut thread.registers)?;
    }
    Ok(trap)
}
