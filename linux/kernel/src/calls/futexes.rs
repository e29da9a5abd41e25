//! Waits at addresses: futex(2).

use super::clocks::Clock;
use super::{Call, Done, Memory, refuse};
use crate::internal::Reason;
use crate::{Errno, Kernel, Result, ThreadId};

/// The bitset that matches all others.
const ANY: u32 = u32::MAX;
/// No address of a program is this high.
const BEYOND_MEMORY: u64 = 1 << 62;
/// Most entries of a robust list that are visited. It may be circular.
const MOST_ROBUST: usize = 2048;

/// The address of a futex, and the reason of the threads that wait there.
#[derive(Clone, Copy)]
struct Futex {
    address: u64,
    on: Reason,
}

impl Call<'_> {
    fn futex_at(&self, address: u64, is_private: bool) -> Result<Futex> {
        if !address.is_multiple_of(4) {
            return Err(Errno::EINVAL);
        }
        if address >= BEYOND_MEMORY {
            return Err(Errno::EFAULT);
        }
        if is_private {
            return Ok(Futex { address, on: Reason::PrivateFutex(address as usize) });
        }
        let offset = self.kernel.shared_offset(address);
        let on =
            offset.map_or(Reason::Futex(address as usize), |at| Reason::SharedFutex(at as usize));
        Ok(Futex { address, on })
    }

    /// Wakes threads whose bitset overlaps this one. Linux wakes one even if `most` is lower.
    fn wake_futex(&mut self, futex: Futex, most: u32, bitset: u32) -> usize {
        let (process, most) = (self.kernel.processes.running, (most as i32).max(1) as usize);
        let partner = self.kernel.tracing_partner();
        let mut wake = |process, most| {
            self.kernel
                .threads
                .wake_where(process, futex.on, most, |other| other.bitset & bitset != 0)
        };
        let count = wake(process, most);
        count + partner.map_or(0, |partner| wake(partner, most - count))
    }

    /// Waits if a futex has a value. The timeout is a reading of the clock if there is one.
    fn wait_at(
        &mut self,
        futex: Futex,
        (value, bitset): (u32, u32),
        (timeout, clock): (u64, Option<Clock>),
    ) -> Done<usize> {
        if self.has_timed_out() {
            return Err(Errno::ETIMEDOUT.into());
        }
        if !self.is_first() && !self.caller().was_interrupted {
            return Ok(0);
        }
        let mut until = self.progress.until;
        if self.is_first() {
            until = self.memory.timespec(timeout)?.map(|timeout| match clock {
                Some(clock) => self.kernel.time_of(clock, timeout),
                None => self.kernel.time() + timeout,
            });
        }
        if self.memory.get::<u32>(futex.address)? != value {
            return Err(Errno::EAGAIN.into());
        }
        self.caller().bitset = bitset;
        self.wait_until(futex.on, until)
    }

    /// Wakes some threads, and lets further ones wait at another futex, if the first has the expected value.
    fn requeue(
        &mut self,
        [from, to]: [Futex; 2],
        counts: [i32; 2],
        expected: Option<u32>,
    ) -> Result<usize> {
        let [woken, moved] = counts.map(|most| usize::try_from(most).or(Err(Errno::EINVAL)));
        let (woken, moved, process) = (woken?, moved?, self.kernel.processes.running);
        if expected.is_some() && expected != Some(self.memory.get(from.address)?) {
            return Err(Errno::EAGAIN);
        }
        let count = self.kernel.wake_for(from.on, woken);
        Ok(count + self.kernel.threads.requeue(process, [from.on, to.on], moved))
    }

    /// Changes a word as `FUTEX_WAKE_OP` encodes it. Returns the result of the comparison with its old value.
    fn change_word(&mut self, address: u64, code: u32) -> Result<bool> {
        let (mut operand, compared) = ((code as i32) << 8 >> 20, (code as i32) << 20 >> 20);
        if code >> 31 == 1 {
            operand = 1 << (operand & 31);
        }
        let old = self.memory.get::<i32>(address)?;
        let changed =
            [operand, old.wrapping_add(operand), old | operand, old & !operand, old ^ operand];
        self.memory.put(address, *changed.get(code as usize >> 28 & 7).ok_or(Errno::ENOSYS)?)?;
        let order = old.cmp(&compared);
        let results = [
            order.is_eq(),
            order.is_ne(),
            order.is_lt(),
            order.is_le(),
            order.is_gt(),
            order.is_ge(),
        ];
        results.get(code as usize >> 24 & 15).copied().ok_or(Errno::ENOSYS)
    }

    /// Writes 0 to the address of `set_tid_address`, and wakes a thread that waits there.
    pub(super) fn clear_tid(&mut self) -> Result<()> {
        let address = self.caller().clear_tid;
        if address != 0 {
            self.memory.put(address, 0_u32)?;
            self.wake_futex(self.futex_at(address, false)?, 1, ANY);
        }
        Ok(())
    }

    /// Marks the robust mutexes that a thread of the calling process holds at its end.
    pub(super) fn abandon_mutexes(&mut self, thread: ThreadId) -> Result<()> {
        let head = std::mem::take(&mut self.kernel.threads[thread].robust_list);
        let Some([mut entry, offset, pending]) = self.memory.get_optional::<[u64; 3]>(head)? else {
            return Ok(());
        };
        // The lowest bit of a link is a flag.
        let word_of = |entry: u64| (entry & !1).wrapping_add(offset);
        for _ in 0..MOST_ROBUST {
            if entry & !1 == head {
                break;
            }
            self.abandon(thread, word_of(entry))?;
            entry = self.memory.get(entry & !1)?;
        }
        if pending == 0 { Ok(()) } else { self.abandon(thread, word_of(pending)) }
    }

    fn abandon(&mut self, owner: ThreadId, address: u64) -> Result<()> {
        let word = self.memory.get::<u32>(address)?;
        if word & libc::FUTEX_TID_MASK == self.kernel.tid(owner) as u32 {
            self.memory.put(address, word & libc::FUTEX_WAITERS | libc::FUTEX_OWNER_DIED)?;
            self.wake_futex(self.futex_at(address, false)?, 1, ANY);
        }
        Ok(())
    }
}

impl Kernel {
    fn shares_memory(&self) -> bool {
        self.mappings(0..u64::MAX).any(|(_, mapping)| mapping.is_shared)
    }

    /// Unmaps the memory of the running process, which has ended with these threads. If a signal has killed an executable,
    /// that waits for [`release_mutexes`](Kernel::release_mutexes): only the caller of the kernel can read its memory.
    pub(crate) fn leave_memory(&mut self, threads: &[ThreadId]) {
        let holders =
            Vec::from_iter(threads.iter().filter(|id| self.threads[**id].robust_list != 0));
        match !holders.is_empty()
            && self.descriptors.table.counts_from_zero()
            && self.shares_memory()
        {
            true => self.processes.killed.extend(holders),
            false => self.remove_mappings(0..u64::MAX),
        }
    }

    /// A killed thread whose robust mutexes must be released before any other thread continues.
    #[doc(hidden)]
    pub fn next_killed(&self) -> Option<ThreadId> {
        self.processes.killed.first().copied()
    }

    /// Releases the shared robust mutexes of a thread that was killed, or whose process begins another program.
    #[doc(hidden)]
    pub fn release_mutexes(&mut self, thread: ThreadId, memory: &mut dyn Memory) {
        let process = self.process_of(thread);
        self.processes.killed.retain(|other| *other != thread);
        self.within((process, None), |kernel| {
            if kernel.shares_memory() {
                let (arguments, (woken, progress, retained)) = (&[0; 6], Default::default());
                Call { kernel, memory, thread, arguments, woken, progress, retained }
                    .abandon_mutexes(thread)
                    .ok();
            }
            if kernel.process().has_ended
                && kernel.processes.killed.iter().all(|other| kernel.process_of(*other) != process)
            {
                kernel.remove_mappings(0..u64::MAX);
            }
        });
    }
}

/// `timeout` is a second count for the operations with two futexes.
pub(super) fn futex(
    call: &mut Call<'_>,
    address: u64,
    flags: i32,
    value: u32,
    timeout: u64,
    other: u64,
    third: u32,
) -> Done<usize> {
    let is_private = flags & libc::FUTEX_PRIVATE_FLAG != 0;
    let clock =
        if flags & libc::FUTEX_CLOCK_REALTIME == 0 { Clock::Monotonic } else { Clock::Wall };
    let futex = call.futex_at(address, is_private)?;
    if matches!(futex.on, Reason::SharedFutex(_)) && call.kernel.is_mapped_by_neighbour(address) {
        return refuse("futex(in a file that another node maps)");
    }
    match flags & libc::FUTEX_CMD_MASK {
        libc::FUTEX_WAKE..=libc::FUTEX_WAKE_OP | libc::FUTEX_WAKE_BITSET
            if clock == Clock::Wall =>
        {
            Err(Errno::ENOSYS.into())
        }
        libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET if third == 0 => {
            Err(Errno::EINVAL.into())
        }
        libc::FUTEX_WAIT => call.wait_at(futex, (value, ANY), (timeout, None)),
        libc::FUTEX_WAIT_BITSET => call.wait_at(futex, (value, third), (timeout, Some(clock))),
        libc::FUTEX_WAKE => Ok(call.wake_futex(futex, value, ANY)),
        libc::FUTEX_WAKE_BITSET => Ok(call.wake_futex(futex, value, third)),
        operation @ (libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE) => {
            let other = call.futex_at(other, is_private)?;
            let expected = (operation == libc::FUTEX_CMP_REQUEUE).then_some(third);
            Ok(call.requeue([futex, other], [value as i32, timeout as i32], expected)?)
        }
        libc::FUTEX_WAKE_OP => {
            let other = call.futex_at(other, is_private)?;
            let wakes_other = call.change_word(other.address, third)?;
            let count = call.wake_futex(futex, value, ANY);
            Ok(count + if wakes_other { call.wake_futex(other, timeout as u32, ANY) } else { 0 })
        }
        libc::FUTEX_LOCK_PI..=libc::FUTEX_LOCK_PI2 => {
            call.lack("futex with priority inheritance", Errno::ENOSYS)
        }
        _ => Err(Errno::ENOSYS.into()),
    }
}
