//! The stub: the part of the simulator that lives in the real process of an executable.
//!
//! The program's system calls and faults arrive here as signals or jumps. The stub reports them, and carries out the
//! simulator's commands. It has no C library and no thread-local storage, since that register belongs to the
//! program.
#![no_std]
#![no_main]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

mod calls;
mod fetch;
#[cfg_attr(target_arch = "aarch64", path = "aarch64/mod.rs")]
#[cfg_attr(target_arch = "x86_64", path = "x86_64/mod.rs")]
mod processor;
#[allow(dead_code, reason = "the simulator uses the rest")]
mod protocol;
mod system;
mod turn;
mod vdso;

use core::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};
use core::sync::atomic::{AtomicU32, AtomicU64};

use processor::{Context, copy};
use protocol::{
    CHANNEL, CHANNEL_SIZE, CHANNELS_FILE, CODE, Channel, Command, Message, PC, SIMULATOR, SLEEPER,
    STUB, Trap,
};
use system::{
    CLONE, CLOSE, EXIT_GROUP, FUTEX, GETPPID, MMAP, OPENAT, PRCTL, SIGACTION, SIGALTSTACK,
    SIGPROCMASK, system_call,
};

const SIGILL: i32 = 4;
const SIGTRAP: i32 = 5;
const SIGBUS: i32 = 7;
const SIGFPE: i32 = 8;
const SIGSEGV: i32 = 11;
const SIGALRM: i32 = 14;
const SIGVTALRM: i32 = 26;
const SIGSYS: i32 = 31;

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
    processor::prepare();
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
    let is_own = CODE.contains(&context.general[PC]);
    let is_outside = is_own || processor::has_visitor();
    // The first tick may come right after the last trap, and an alarm may come late.
    if signal == SIGVTALRM && (is_outside || TICKS.fetch_add(1, Relaxed) == 0)
        || signal == SIGALRM && is_outside
        || processor::absorbs(signal, context)
    {
        return;
    }
    if is_own {
        context.general[PC] = processor::after_copy(context.general[PC]).unwrap_or_else(|| exit());
        return;
    }
    processor::take_trap(info, context);
    // SAFETY: The stub has the turn while the program runs. `serve` never returns to its earlier reference.
    let message = unsafe { &mut (*(CHANNEL as *mut Channel)).message };
    let Info { code, address, architecture, .. } = *info;
    message.trap = Trap { signal, code, address, architecture, exception: context.exception() };
    context.save(&mut message.registers);
    report(message)
}

/// Completes the report of a trap.
fn report(message: &mut Message) -> ! {
    processor::complete(&mut message.registers);
    fetch::fetch(message, message.trap.signal == SIGSYS);
    processor::pass_turn(message, false);
    serve()
}

fn own_turn() -> &'static AtomicU32 {
    // SAFETY: The channel is mapped for the life of the process.
    unsafe { &(*(CHANNEL as *const Channel)).turn }
}

fn await_turn() {
    while own_turn().load(Acquire) & STUB == 0 {
        let _ = own_turn().compare_exchange(SIMULATOR, SIMULATOR | SLEEPER, AcqRel, Acquire);
        // SAFETY: FUTEX_WAIT only reads the word.
        unsafe {
            system_call(FUTEX, [own_turn().as_ptr() as u64, 0, (SIMULATOR | SLEEPER).into()])
        };
    }
}

/// Carries out commands until one resumes the program.
fn serve() -> ! {
    'turns: loop {
        await_turn();
        // SAFETY: The stub has the turn.
        let message = unsafe { &mut (*(CHANNEL as *mut Channel)).message };
        message.gates = processor::gates();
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
        processor::pass_turn(message, message.result < 0);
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
            Command::Patch { address, unit } => {
                let unwritten = copy(address as _, unit.as_ptr(), unit.len());
                if unwritten == 0 {
                    processor::update_caches(address);
                }
                unwritten as i64
            }
            Command::Call { number, arguments } => system_call(number, arguments),
            Command::MapFile { offset, mut arguments } => {
                // The path is absolute, or relative to the working directory.
                let file =
                    system_call(OPENAT, [-100_i64 as u64, message.data[offset..].as_ptr() as u64]);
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
                processor::resume(&mut message.registers)
            }
        }
    }
}
