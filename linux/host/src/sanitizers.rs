//! Recognizes executables with sanitizers, and shows LeakSanitizer the registers of their threads.

use stormglass_decoders::sanitizers::is_runtime;
use stormglass_kernel::Errno;
use stormglass_kernel::calls::Memory;

use crate::Processes;
use crate::code::elf::Elf;
use crate::thread::Thread;

/// The symbols with which the runtimes start.
const SYMBOLS: [&str; 5] =
    ["__asan_init", "__tsan_init", "__msan_init", "__lsan_init", "__ubsan_handle_add_overflow"];

/// True if a sanitizer starts with a program. Its stack and libraries must then lie where the sanitizer expects them.
pub(crate) fn starts_with(elf: &Elf, environment: &[Vec<u8>]) -> bool {
    let preloaded = environment.iter().filter_map(|variable| variable.strip_prefix(b"LD_PRELOAD="));
    let has = |section: &[u8], separator: u8, items: &[&str]| {
        let content = elf.section(section).and_then(|it| elf.read(&it)).unwrap_or_default();
        content
            .split(|byte| *byte == separator)
            .any(|found| items.iter().any(|it| it.as_bytes() == found))
    };
    // Few other programs have that section, so their symbols are not read.
    elf.section(b".preinit_array").is_some()
        && [b".dynstr", b".strtab"].iter().any(|names| has(*names, 0, &SYMBOLS))
        || has(b".go.buildinfo", b'\n', &["build\t-race=true"])
        || preloaded.flat_map(|list| list.split(|byte| b": ".contains(byte))).any(is_runtime)
}

impl Processes {
    /// `PTRACE_GETREGS` and `PTRACE_GETREGSET`.
    pub(crate) fn read_registers(
        &self,
        tracer: &Thread,
        [request, tid, set, to]: [u64; 4],
    ) -> Result<(), Errno> {
        const GET_REGISTERS: u64 = 12;
        const GENERAL: u64 = 1;
        let traced = self.kernel.traced_thread(tid as i32).and_then(|id| self.threads.get(&id));
        let registers = &traced.ok_or(Errno::ESRCH)?.registers;
        let memory: &mut dyn Memory = &mut *tracer.space.borrow_mut();
        if request == GET_REGISTERS {
            return memory.write(to, &registers.set(GENERAL).ok_or(Errno::EIO)?);
        }
        let bytes = registers.set(set).ok_or(Errno::ENODEV)?;
        let [address, room]: [u64; 2] = memory.get(to)?;
        let length = room.min(bytes.len() as u64);
        memory.write(address, &bytes[..length as usize])?;
        memory.put(to, [address, length])
    }
}
