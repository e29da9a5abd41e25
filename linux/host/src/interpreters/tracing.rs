//! The state of the [tracer](super::tracer) in a process and in a thread, and the form of its requests.

#[path = "../../stub/tracer/requests.rs"]
pub(super) mod requests;

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::WaitAtLine;

use self::requests::OPTION;
use crate::protocol::{NUMBER, Registers};

/// The reason why threads could not be preempted at lines of Python.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Untraced {
    /// A thread had another trace function, before Python 3.12.
    Displaced,
    /// The interpreter lacks something that the tracer needs.
    Unsupported,
}

/// The tracer of a process.
#[derive(Clone, Copy, Default)]
pub(crate) struct Tracer {
    /// The process was searched for an interpreter.
    pub(super) is_decided: bool,
    /// The address of the function `attach`, if it is loaded.
    pub(super) attach: Option<u64>,
    /// The address of the byte that lets passes count, until it is set.
    pub(super) switch: Option<u64>,
}

/// The state of a thread in the tracer.
#[derive(Default)]
pub(crate) struct Tracing {
    /// Its own registers, while it runs `attach`.
    pub(super) saved: Option<Box<Registers>>,
    /// The preemption for which it releases the GIL.
    pub(super) wait: Option<WaitAtLine>,
}

/// True if the registers of a system call are those of a request.
#[inline]
pub(crate) fn is_request(registers: &Registers) -> bool {
    registers.general[NUMBER] == Sysno::prctl as u64 && registers.arguments()[0] == OPTION
}
