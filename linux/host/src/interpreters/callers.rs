//! The lines of source code that have led to a system call.

use stormglass_decoders::stacks::Caller;
use stormglass_kernel::calls::Memory;

use super::Interpreter;
use super::guest::{Exports, Guest};
use crate::code::elf::Content;
use crate::code::go;
use crate::memory::Space;
use crate::processor::registers::{DWARF, FRAME_POINTER};
use crate::protocol::{PC, Registers};

/// Most frames of a goroutine.
const MOST_FRAMES: usize = 200;

/// An expression for the stack of PHP. Each entry has the place of a call, and the next entry has the function around it.
const PHP: &[u8] = br#"(function ($all) {
    $text = '';
    foreach ($all as $nth => $it) {
        if (isset($it['file'])) $text .= ($all[$nth + 1]['function'] ?? '') . " ({$it['file']}:{$it['line']})\n";
    }
    return $text;
})(debug_backtrace(DEBUG_BACKTRACE_IGNORE_ARGS))"#;

/// The positions of functions in the tables of JNI, and its version 1.8.
const GET_ENV: u64 = 6;
const FIND_CLASS: u64 = 6;
const THROW_NEW: u64 = 14;
const EXCEPTION_DESCRIBE: u64 = 16;
const JNI_VERSION: u64 = 0x1_0008;

/// The stack of a thread that is in a system call, from the innermost frame on. `None` if its runtime gives none.
pub(crate) fn of(space: &mut Space, registers: &Registers, pid: i32) -> Option<Vec<Caller>> {
    if line_of_go(space, registers.general[PC]).is_some() {
        return Some(of_go(space, registers));
    }
    let (exports, guest) = (Exports::of(space), &mut Guest::new(space, registers, pid)?);
    let read = |guest: &Guest, line: fn(&str) -> Option<Caller>| {
        Vec::from_iter(guest.output().lines().filter_map(line))
    };
    if let Some(interpreter) = Interpreter::among(&exports) {
        let stack = interpreter.print(guest, include_bytes!("callers.py"), false)?;
        Some(stack.lines().filter_map(Caller::read).collect())
    } else if let Some(evaluate) = exports.find(c"zend_eval_string") {
        print_php(guest, evaluate)?;
        Some(read(guest, Caller::read))
    } else if let Some(print) = exports.find(c"rb_backtrace") {
        guest.call(print, [0; 3])?;
        let mut all = read(guest, Caller::of_ruby);
        // Ruby begins with the outermost frame, and gives a function of C the line of its caller.
        all.dedup_by(|inner, outer| (&inner.file, inner.line) == (&outer.file, outer.line));
        Some(all.into_iter().rev().collect())
    } else {
        // The machine loads the classes that print a stack from the image beside its library.
        let (library, _) = space.code_files().into_iter().find(|it| it.0.ends_with("libjvm.so"))?;
        guest.file = Content::open(&library.parent()?.with_file_name("modules"));
        print_java(guest, exports.find(c"JNI_GetCreatedJavaVMs")?)?;
        Some(read(guest, Caller::of_java))
    }
}

/// The address of the function with which glibc has started the thread whose id it keeps at an address.
pub(crate) fn start_of_thread(space: &mut Space, address_of_tid: u64) -> Option<u64> {
    let exports = Exports::of(space);
    let memory: &mut dyn Memory = space;
    // For debuggers, the library describes each field of a thread by its size, its count and its offset.
    let mut offset = |field| memory.get::<[u32; 3]>(exports.find(field)?).ok().map(|it| it[2]);
    let (tid, start) =
        (offset(c"_thread_db_pthread_tid")?, offset(c"_thread_db_pthread_start_routine")?);
    memory.get(address_of_tid.checked_sub(tid.into())?.checked_add(start.into())?).ok()
}

/// The line of the call before an address.
fn line_of_go(space: &Space, address: u64) -> Option<Caller> {
    let (_, elf, address) = space.code_at(address.wrapping_sub(1))?;
    let (function, file, line) = go::line_at(&elf, address)?;
    Some(Caller { function, file, line, column: None })
}

/// Follows the frame pointers, which Go always keeps.
fn of_go(space: &mut Space, registers: &Registers) -> Vec<Caller> {
    let mut frame = registers.general[DWARF[FRAME_POINTER]];
    let next = || {
        let [outer, back]: [u64; 2] = (&mut *space as &mut dyn Memory).get(frame).ok()?;
        frame = outer;
        line_of_go(space, back)
    };
    std::iter::from_fn(next).take(MOST_FRAMES).collect()
}

fn print_php(guest: &mut Guest, evaluate: u64) -> Option<u64> {
    let (code, value, name) = (guest.store(PHP)?, guest.store(&[0; 16])?, guest.store(b"")?);
    guest.call(evaluate, [code, value, name]).filter(|status| *status as i32 == 0)?;
    // A string has a header of two words, its length and its bytes.
    let string = guest.word(value)?;
    let length = guest.word(string.checked_add(16)?)?;
    guest.print(string.checked_add(24)?, length)
}

fn print_java(guest: &mut Guest, list_machines: u64) -> Option<u64> {
    let call = |guest: &mut Guest, nth: u64, arguments: [u64; 3]| {
        let table = guest.word(arguments[0])?;
        let function = guest.word(table.checked_add(8 * nth)?)?;
        guest.call(function, arguments)
    };
    let (result, name) = (guest.store(&[0; 16])?, guest.store(b"java/lang/Throwable")?);
    guest.call(list_machines, [result, 1, result + 8])?;
    let machine = guest.word(result)?;
    call(guest, GET_ENV, [machine, result, JNI_VERSION])?;
    let env = guest.word(result)?;
    let class = call(guest, FIND_CLASS, [env, name, 0])?;
    call(guest, THROW_NEW, [env, class, name])?;
    call(guest, EXCEPTION_DESCRIBE, [env, 0, 0])
}
