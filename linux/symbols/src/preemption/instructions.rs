//! Plants the breakpoints of a node, and handles their traps.

use std::ffi::{c_int, c_void};
use std::path::Path;

use libc::{REG_RIP, siginfo_t, ucontext_t};
use stormglass_kernel::internal::preemption::{INVALID, PreemptionPoint};

use crate::ends::{Ended, Panic};
use crate::fibers::fiber::Fiber;
use crate::memory::breakpoints::{INT3, Sample, Wanted, step_over};
use crate::node::access::{ask, suspend, with};
use crate::node::guard::Guard;
use crate::node::state::State;
use crate::preemption::places::{offer_stack, preempt};
use crate::system::paths::OWN_EXECUTABLE;
use crate::system::switches::is_simulated;

impl State {
    /// Plants the breakpoints of the node, if their time has come.
    #[inline]
    pub(crate) fn plant_breakpoints(&mut self) {
        if self.breakpoints.is_none() && self.kernel.breakpoints().is_some() {
            self.choose_breakpoints();
        }
    }

    #[cold]
    fn choose_breakpoints(&mut self) {
        let Some(choose) = self.kernel.breakpoints() else { return };
        let trap = if self.kernel.draws_in_code() { INT3 } else { INVALID };
        match Sample::of(choose(Path::new(OWN_EXECUTABLE)), trap, on_trap) {
            Ok(sample) => self.breakpoints = Some(Wanted::new(sample)),
            Err(error) => {
                let message = format!(
                    "this computer refuses breakpoints in the code with {error:?}; switch GIVE_WAY_IN_CODE \
                     and HOLD_IN_CODE off"
                );
                self.end(Ended::Panicked(Panic { place: "start".to_owned(), message }));
            }
        }
    }
}

extern "C-unwind" fn on_trap(signal: c_int, _: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes the registers of the interrupted thread.
    let rip = unsafe { &mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs[REG_RIP as usize] };
    // `INT3` traps after its byte.
    *rip -= i64::from(signal == libc::SIGTRAP);
    let address = *rip as usize;
    step_over(signal, address, || is_simulated() && Guard::entries().is_some() && pass(address));
}

/// Lets the calling thread of a node pass a breakpoint. Returns true if the node still wants it.
fn pass(address: usize) -> bool {
    let _guard = Guard::enter();
    // SAFETY: the address is that of a variable of the calling thread.
    let errno = unsafe { *libc::__errno_location() };
    let wanted = || {
        with(|state| {
            let wanted = state.breakpoints.as_ref().filter(|_| state.kernel.needs_breakpoints());
            wanted?.place_at(address)
        })?
    };
    let Some(place) = wanted() else { return false };
    let retires = if place == PreemptionPoint::PAUSE {
        let gives_way = ask(|kernel| kernel.is_preempted_in_code());
        if gives_way {
            ask(|kernel| kernel.give_way(Fiber::thread_id()));
            suspend();
        }
        !gives_way
    } else {
        let due = ask(|kernel| {
            let due = kernel.pass(Fiber::thread_id(), place, 0);
            offer_stack(kernel);
            due
        });
        due.into_iter().for_each(preempt);
        ask(|kernel| kernel.retires(place))
    };
    if retires {
        with(|state| state.breakpoints.iter_mut().for_each(|wanted| wanted.remove(address)));
    }
    // SAFETY: as above.
    unsafe { *libc::__errno_location() = errno };
    wanted().is_some()
}
