//! Points the symbol `pthread_mutex_unlock` to [its wrapper](crate::mutexes).

use libc::{PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;

use super::Space;
use super::addresses::PAGE;
use crate::protocol::COUNTED_UNLOCK;

/// The beginnings of the file names of C libraries. A search of all libraries would slow each start.
const LIBRARIES: [&str; 4] = ["libc.", "libc-", "libpthread", "ld-musl"];

impl Space {
    /// Changes the symbol if the new code at an address is that of the first C library.
    pub(super) fn wrap_unlock(&mut self, code: u64) -> Option<()> {
        let (path, _) = self.regions.at(code)?.file.clone().filter(|_| self.unlock == 0)?;
        let name = path.file_name()?.to_str()?;
        LIBRARIES.iter().find(|start| name.starts_with(**start))?;
        let (_, elf, address) = self.code_at(code)?;
        let distance = code.wrapping_sub(address);
        let found = elf.export(c"pthread_mutex_unlock")?;
        let [field, function] = found.map(|address| address.wrapping_add(distance));
        let table = self.regions.at(field)?;
        table.file.as_ref().filter(|(file, _)| *file == path && field.is_multiple_of(8))?;
        let (page, protection) = (field - field % PAGE, table.protection as u64);
        self.stub.call(Sysno::mprotect, [page, PAGE, (PROT_READ | PROT_WRITE) as u64]);
        self.stub.write(field, &COUNTED_UNLOCK.wrapping_sub(distance).to_le_bytes());
        self.stub.call(Sysno::mprotect, [page, PAGE, protection]);
        self.unlock = function;
        Some(())
    }
}
