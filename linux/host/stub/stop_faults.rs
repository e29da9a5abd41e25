//! The programs `$ANTITHESIS_STOP_FAULTS` and `$ANTITHESIS_FAULT_CONTROL`. It reports its argument, as an SDK would
//! report an event.
//!
//! It needs no C library and no shell, so it runs in any image.
#![no_std]
#![no_main]
#![deny(clippy::undocumented_unsafe_blocks)]

mod system;

use system::{EXIT_GROUP, NANOSLEEP, PRCTL, WRITE, system_call};

/// The option of `prctl` that takes a report.
const REPORT: usize = 0x5347_0001;

const USAGE: &[u8] =
    b"usage: $ANTITHESIS_STOP_FAULTS SECONDS, or $ANTITHESIS_FAULT_CONTROL --pause|--unpause\n";

fn call(number: u64, arguments: [usize; 3]) {
    // SAFETY: None of these calls writes to memory.
    unsafe { system_call(number, arguments.map(|it| it as u64)) };
}

#[unsafe(no_mangle)]
#[unsafe(naked)]
extern "C" fn _start() {
    system::start!(main)
}

unsafe extern "C" fn main(words: usize, argument: *const u8) {
    let mut report = *br#"{"antithesis_stop_faults":"                        "}"#;
    // SAFETY: The argument exists. Each reader stops at its zero byte, or before.
    let byte = |nth: usize| if words == 2 { unsafe { argument.add(nth).read() } } else { 0 };
    let is = |flag: &[u8]| flag.iter().enumerate().all(|(nth, it)| byte(nth) == *it);
    let is_flag = is(b"--pause\0") || is(b"--unpause\0");
    let (mut digits, mut points, mut is_number) = (0, 0, false);
    for (nth, place) in report.iter_mut().filter(|it| **it == b' ').enumerate() {
        match byte(nth) {
            b'0'..=b'9' => digits += 1,
            b'.' => points += 1,
            1.. if is_flag => {}
            other => {
                is_number = other == 0 && digits > 0 && points < 2;
                break;
            }
        }
        *place = byte(nth);
    }
    if !is_number && !is_flag {
        call(WRITE, [2, USAGE.as_ptr().expose_provenance(), USAGE.len()]);
        call(EXIT_GROUP, [2, 0, 0]);
    }
    let text = [report.as_ptr().expose_provenance(), report.len()];
    call(PRCTL, [REPORT, text.as_ptr().expose_provenance(), 0]);
    // The faults end after the node's step.
    call(NANOSLEEP, [[0, 1_000_000_u64].as_ptr().expose_provenance(), 0, 0]);
    call(EXIT_GROUP, [0; 3]);
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    system::crash()
}
