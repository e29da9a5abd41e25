//! Holds the processes of a node to its limit of memory.
//!
//! Runtimes map far more than they touch, so only touched pages count, and Linux has to be asked. A seed must still
//! fail in the same step each time. Usage only grows until a call [frees](frees_memory) pages. So it is checked before
//! each such call and whenever a thread stops. Further checks, as those of the real timer, only end that step sooner.

use std::fs;

use stormglass_kernel::calls::Sysno;

use super::Space;
use super::addresses::{PAGE, pages};
use super::usage::Measure;
use crate::{End, Processes};

/// Linux updates its count of a process's pages in batches, so that may be too low by about so many bytes.
const COUNTER_ERROR: u64 = 4 << 20;

/// True if the call with this number can lower the usage while its thread continues.
pub(crate) fn frees_memory(number: u64) -> bool {
    use Sysno::{brk, execve, madvise, mmap, mprotect, mremap, munmap, shmdt};
    matches!(
        Sysno::new(number as usize),
        Some(brk | execve | madvise | mmap | mprotect | mremap | munmap | shmdt)
    )
}

impl Processes {
    /// Fails if the node has exceeded a limit. `space` is that of the running thread.
    pub(crate) fn check_limits(&mut self, space: &mut Space) -> Result<(), End> {
        space.usage.set(space.regions.writable(), Measure::Mapped);
        let limit = self.kernel.memory_beside_files();
        let most = match self.kernel.most_shared_memory() {
            bound if bound == 0 || self.memory.total.get().saturating_add(bound) <= limit => limit,
            _ => match space.stub.shared_memory() {
                Some(shared) => limit.saturating_sub(shared),
                None => self.kernel.memory_for_processes(),
            },
        };
        let mut exceeds = |measure| {
            if self.memory.total.get() > most {
                space.refine(measure);
            }
            let threads = self.threads.values().take_while(|_| self.memory.total.get() > most);
            // The caller has borrowed the running one.
            let others = threads.filter_map(|thread| thread.space.try_borrow_mut().ok());
            others.for_each(|mut other| other.refine(measure));
            self.memory.total.get() > most
        };
        if exceeds(Measure::Peak) && exceeds(Measure::Estimated) && exceeds(Measure::Exact) {
            self.kernel.exceed_memory();
        }
        self.kernel.excess().map_or(Ok(()), |excess| Err(End::Exceeded(excess.clone())))
    }
}

impl Space {
    fn refine(&mut self, measure: Measure) {
        if self.usage.measure < measure {
            self.stub.flush();
            let bytes = match measure {
                Measure::Exact => self.stub.folder_in_proc().and_then(exact),
                Measure::Estimated => self.stub.folder_in_proc().and_then(estimated),
                _ => Some(self.stub.peak_memory().map_or(u64::MAX, |peak| peak + COUNTER_ERROR)),
            };
            // The stub reports a process that has died.
            self.usage.set(bytes.unwrap_or(0).min(self.regions.writable()), measure);
        }
    }
}

fn estimated(folder: &str) -> Option<u64> {
    let text = fs::read_to_string(format!("{folder}/statm")).ok()?;
    let mut pages = text.split(' ').map_while(|number| number.parse::<u64>().ok());
    let (resident, of_files) = (pages.nth(1)?, pages.next()?);
    Some(resident.saturating_sub(of_files) * PAGE + COUNTER_ERROR)
}

/// Leaves out the stub, and the code with its breakpoints. Those differ between a search and its replay.
fn exact(folder: &str) -> Option<u64> {
    let text = fs::read(format!("{folder}/smaps")).ok()?;
    let (mut kibibytes, mut counts) = (0, false);
    for line in String::from_utf8_lossy(&text).lines() {
        let mut words = line.split_ascii_whitespace();
        let (Some(first), Some(second)) = (words.next(), words.next()) else { continue };
        if let Some((start, _)) = first.split_once('-') {
            counts =
                second.contains('w') && pages(u64::from_str_radix(start, 16).ok()?, PAGE).is_ok();
        } else if counts && first == "Anonymous:" {
            kibibytes += second.parse::<u64>().ok()?;
        }
    }
    Some(kibibytes << 10)
}
