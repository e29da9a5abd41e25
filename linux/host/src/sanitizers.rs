//! Shows LeakSanitizer the registers of threads.

use stormglass_kernel::Errno;
use stormglass_kernel::calls::Memory;

use crate::Processes;
use crate::thread::Thread;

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
