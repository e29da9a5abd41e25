//! The stub: the part of the simulator that lives in the real process of an executable.
//!
//! The program's system calls and faults arrive here as signals or jumps. The stub reports them, and carries out the
//! simulator's commands. It has no C library and no thread-local storage, since the register FS belongs to the
//! program.
#![no_std]
#![no_main]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

mod calls;
mod context;
mod fetch;
mod gate;
mod keys;
mod processor;
#[allow(dead_code, reason = "the simulator uses the rest")]
mod protocol;
mod vdso;
mod visitor;

use core::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};
use core::sync::atomic::{AtomicU32, AtomicU64};

use context::{FUTEX, PROGRAM_FLAGS, give_turn, system_call};
use processor::copy;
use protocol::{
    CHANNEL, CHANNEL_SIZE, CHANNELS_FILE, CODE, Channel, Command, FLAGS, Gates, Message, RIP,
    Registers, SIMULATOR, SLEEPER, STUB, Trap, VECTORS,
};

const OPEN: u64 = 2;
const CLOSE: u64 = 3;
const MMAP: u64 = 9;
const SIGACTION: u64 = 13;
const SIGPROCMASK: u64 = 14;
const CLONE: u64 = 56;
const GETPPID: u64 = 110;
const SIGALTSTACK: u64 = 131;
const PRCTL: u64 = 157;
const EXIT_GROUP: u64 = 231;

const SIGILL: i32 = 4;
const SIGTRAP: i32 = 5;
const SIGBUS: i32 = 7;
const SIGFPE: i32 = 8;
const SIGSEGV: i32 = 11;
const SIGALRM: i32 = 14;
const SIGVTALRM: i32 = 26;
const SIGSYS: i32 = 31;

const SINGLE_STEP: u64 = 0x100;

const STACK_SIZE: usize = 128 << 10;
/// The stack of the signal handler. The start uses its lower half.
static mut STACK: [u128; STACK_SIZE / 16] = [0; _];
/// Process id of the simulator.
static PARENT: AtomicU64 = AtomicU64::new(0);
/// Number of timer signals since the program was resumed.
static TICKS: AtomicU32 = AtomicU32::new(0);

/// The start of `siginfo_t`.
#[repr(C)]
struct Info {
    signal: i32,
    error: i32,
    code: i32,
    address: u64,
    call: i32,
    architecture: u32,
}

/// The start of `ucontext_t`.
#[repr(C)]
struct Context {
    header: [u64; 5],
    general: [u64; 18],
    segments: u64,
    exception: [u64; 2],
    unused: [u64; 2],
    vectors: *const u8,
}

impl Context {
    fn save(&self, registers: &mut Registers) {
        registers.general = self.general;
        // SAFETY: The kernel has saved the vector registers there, with their size at offset 480.
        unsafe {
            let size = self.vectors.add(480).cast::<u32>().read() as usize;
            copy(registers.vectors.as_mut_ptr(), self.vectors, size.min(VECTORS));
        }
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! {
    exit()
}

fn exit() -> ! {
    loop {
        // SAFETY: The call touches no memory.
        unsafe { system_call(EXIT_GROUP, [127]) };
    }
}

/// The only argument is the position of the channel in its file.
extern "C" fn main(argument: *const u8) -> ! {
    // SAFETY: The kernel ends each argument with a zero byte, and reading stops there.
    let digits = (0..).map(|index| unsafe { *argument.add(index) }).take_while(u8::is_ascii_digit);
    map_channel(digits.fold(0, |number, digit| number * 10 + u64::from(digit - b'0')));
    // SAFETY: The simulator writes this field once, before it starts the stub.
    PARENT.store(unsafe { (*(CHANNEL as *const Channel)).message.parent }, Relaxed);
    die_with_parent();
    context::detect();
    keys::detect();
    catch_signals();
    serve()
}

fn map_channel(position: u64) {
    let (read_and_write, shared_and_fixed) = (3, 0x11);
    let size = CHANNEL_SIZE as u64;
    let arguments = [CHANNEL, size, read_and_write, shared_and_fixed, CHANNELS_FILE, position];
    // SAFETY: The addresses are reserved for the channel.
    if unsafe { system_call(MMAP, arguments) } < 0 {
        exit();
    }
}

fn die_with_parent() {
    let (set_death_signal, kill) = (1, 9);
    // SAFETY: The calls touch no memory.
    let parent = unsafe {
        system_call(PRCTL, [set_death_signal, kill]);
        system_call(GETPPID, [])
    };
    // The simulator may have died before the request.
    if parent as u64 != PARENT.load(Relaxed) {
        exit();
    }
}

fn catch_signals() {
    // SA_SIGINFO, SA_RESTORER, SA_ONSTACK, SA_RESTART and SA_NODEFER. No signal is ever blocked, so the
    // handler can leave without `sigreturn`.
    let flags = 0x5c00_0004;
    let action = [handle as *const () as u64, flags, processor::sigreturn as *const () as u64, 0];
    let stack = [&raw mut STACK as u64, 0, STACK_SIZE as u64];
    let (set_mask, mask) = (2, 0u64);
    // SAFETY: The structures have the kernel's layout, and the stack has no other use.
    unsafe {
        system_call(SIGALTSTACK, [stack.as_ptr() as u64]);
        system_call(SIGPROCMASK, [set_mask, &raw const mask as u64, 0, 8]);
        for signal in [SIGILL, SIGTRAP, SIGBUS, SIGFPE, SIGSEGV, SIGALRM, SIGVTALRM, SIGSYS] {
            system_call(SIGACTION, [signal as u64, action.as_ptr() as u64, 0, 8]);
        }
    }
}

/// The handler of all signals. It returns only if the simulator need not know of the signal.
extern "C" fn handle(signal: i32, info: &Info, context: &mut Context) {
    let is_own = CODE.contains(&context.general[RIP]);
    // The first tick may come right after the last trap.
    if signal == SIGVTALRM && (is_own || visitor::is_running() || TICKS.fetch_add(1, Relaxed) == 0)
    {
        return;
    }
    // An alarm may come late, and must not end a single step before its instruction.
    if signal == SIGALRM
        && (is_own || visitor::is_running() || context.general[FLAGS] & SINGLE_STEP != 0)
    {
        return;
    }
    // A single step into a system call ends with the report of that call.
    if signal == SIGTRAP && context.general[RIP] == gate::call as *const () as u64 {
        context.general[FLAGS] &= !SINGLE_STEP;
        return;
    }
    if is_own {
        context.general[RIP] =
            processor::after_copy(context.general[RIP]).unwrap_or_else(|| exit());
        return;
    }
    if visitor::is_running() {
        visitor::send_home(info, context);
    }
    // SAFETY: The stub has the turn while the program runs. `serve` never returns to its earlier reference.
    let message = unsafe { &mut (*(CHANNEL as *mut Channel)).message };
    let Info { code, address, architecture, .. } = *info;
    message.trap = Trap { signal, code, address, architecture, exception: context.exception };
    context.save(&mut message.registers);
    report(message)
}

/// Completes the report of a trap.
fn report(message: &mut Message) -> ! {
    message.registers.general[FLAGS] &= PROGRAM_FLAGS;
    message.registers.fs = context::fs();
    fetch::fetch(message, message.trap.signal == SIGSYS);
    pass_turn(message, false);
    serve()
}

fn turn() -> &'static AtomicU32 {
    // SAFETY: The channel is mapped for the life of the process.
    unsafe { &(*(CHANNEL as *const Channel)).turn }
}

fn pass_turn(message: &mut Message, has_failed: bool) {
    match core::mem::take(&mut message.home) {
        0 => give_turn(turn(), SIMULATOR),
        // SAFETY: The simulator has sent the address.
        home => unsafe { visitor::unpark(home as _, has_failed) },
    }
}

fn await_turn() {
    while turn().load(Acquire) & STUB == 0 {
        let _ = turn().compare_exchange(SIMULATOR, SIMULATOR | SLEEPER, AcqRel, Acquire);
        // SAFETY: FUTEX_WAIT only reads the word.
        unsafe { system_call(FUTEX, [turn().as_ptr() as u64, 0, (SIMULATOR | SLEEPER).into()]) };
    }
}

/// Carries out commands until one resumes the program.
fn serve() -> ! {
    'turns: loop {
        await_turn();
        // SAFETY: The stub has the turn.
        let message = unsafe { &mut (*(CHANNEL as *mut Channel)).message };
        let [call, visitor] = [gate::call, visitor::park].map(|it| it as *const () as u64);
        message.gates = Gates { call, visitor };
        for index in 0..core::mem::take(&mut message.count) {
            let command = message.commands[index];
            // SAFETY: The simulator's commands leave the memory of the stub alone.
            let result = unsafe { carry_out(command, message) };
            if let (Command::Fork { position }, 0) = (command, result) {
                die_with_parent();
                map_channel(position);
                continue 'turns;
            }
            message.result = result;
            if result < 0 {
                break;
            }
            message.count += 1;
        }
        pass_turn(message, message.result < 0);
    }
}

/// # Safety
///
/// The command must not change the memory of the stub.
unsafe fn carry_out(command: Command, message: &mut Message) -> i64 {
    // SAFETY: The ranges of `data` are checked. All other memory is the program's.
    unsafe {
        match command {
            Command::Read { address, offset, length } => {
                copy(message.data[offset..][..length].as_mut_ptr(), address as _, length) as i64
            }
            Command::Write { address, offset, length } => {
                copy(address as _, message.data[offset..][..length].as_ptr(), length) as i64
            }
            Command::Call { number, arguments } => system_call(number, arguments),
            Command::MapFile { offset, mut arguments } => {
                let file = system_call(OPEN, [message.data[offset..].as_ptr() as u64]);
                if file < 0 {
                    return file;
                }
                arguments[4] = file as u64;
                let result = system_call(MMAP, arguments);
                system_call(CLOSE, [file as u64]);
                result
            }
            Command::TrapCalls => calls::trap(),
            // CLONE_PARENT and SIGCHLD.
            Command::Fork { .. } => system_call(CLONE, [0x8011]),
            Command::Resume => {
                message.count += 1;
                TICKS.store(0, Relaxed);
                keys::lock();
                context::resume(&mut message.registers)
            }
        }
    }
}
