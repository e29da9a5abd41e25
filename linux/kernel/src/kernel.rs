use std::net::Ipv4Addr;

use stormglass_machine::{NodeId, Rng, Time};

use crate::action::Action;
use crate::calls::state::{MissingFeatures, Question};
use crate::descriptors::Descriptors;
use crate::descriptors::forbidden::Forbidden;
use crate::descriptors::lines::Lines;
use crate::descriptors::pipes::Pipes;
use crate::descriptors::terminals::Terminals;
use crate::disk::state::{DiskErrors, Syncs};
use crate::disk::write_back::WriteBack;
use crate::faults::subjects::Subject;
use crate::files::Files;
use crate::files::dated::DatedFile;
use crate::files::state::{Libraries, OpenedMaps};
use crate::internal::{Families, Reason};
use crate::limits::{Excess, NodeLimits};
use crate::network::Network;
use crate::network::address::{address_of, node_at};
use crate::network::kinds::Classifier;
use crate::process::Processes;
use crate::process::preemption::Preemptions;
use crate::process::signals::Info;
use crate::process::signals::state::Recipient;
use crate::process::threads::{Threads, earlier};
use crate::process::timers::Timer;
use crate::{ThreadId, Woken};

/// The operating system of a node, with all its processes, until the node stops.
pub struct Kernel {
    pub(crate) address: Ipv4Addr,
    /// Number of nodes of the cluster.
    pub(crate) nodes: u32,
    now: Time,
    pub(crate) wall: Time,
    /// Number of clock readings of this step.
    readings: u32,
    /// Nanoseconds that threads have [computed](Kernel::compute) in this step.
    pub(crate) computed: u64,
    /// See [`Kernel::time_work`].
    pub(crate) times_work: bool,
    pub(crate) rng: Rng,
    pub(crate) limits: NodeLimits,
    pub(crate) excess: Option<Box<Excess>>,
    pub(crate) descriptors: Descriptors,
    pub(crate) network: Network,
    /// Number of TCP connections that programs have accepted.
    pub(crate) accepted: u64,
    pub(crate) processes: Processes,
    pub(crate) threads: Threads,
    pub(crate) preemptions: Preemptions,
    pub(crate) timers: Vec<Timer>,
    pub(crate) deferred_signals: Vec<(Recipient, Info)>,
    pub(crate) pipes: Pipes,
    pub(crate) terminals: Terminals,
    #[cfg(system_calls)]
    pub(crate) missing: MissingFeatures,
    pub(crate) files: Files,
    pub(crate) libraries: Libraries,
    #[cfg(system_calls)]
    pub(crate) opened_maps: Option<OpenedMaps>,
    /// Number of changes of files before the last flush.
    pub(crate) synced: u64,
    pub(crate) write_back: WriteBack,
    pub(crate) disk_errors: DiskErrors,
    pub(crate) syncs: Syncs,
    #[cfg(system_calls)]
    pub(crate) maps: crate::maps::Maps,
    /// The fault families that it [may ask for](Kernel::with_faults).
    pub(crate) families: Families,
    /// The subjects of its faults so far, each with its name.
    pub(crate) subjects: Vec<(&'static str, &'static Subject)>,
    /// The thread whose call waits for a decision on its faults.
    #[cfg(system_calls)]
    pub(crate) asking: Option<(ThreadId, Question)>,
    /// The classifiers of the user, by the port of the service.
    pub(crate) classifiers: Vec<(u16, Classifier)>,
    /// What the program has done in this step.
    pub(crate) actions: Vec<Action>,
    /// Number of this part of a step. A change of files, a sync or an error of the disk begins a new one.
    pub(crate) step: u64,
    /// Room for the data of a call on its way from or to the program.
    pub(crate) scratch: Vec<u8>,
    /// The output since the simulation has last taken it.
    pub(crate) printed: Vec<u8>,
    pub(crate) forbidden: Forbidden,
    pub(crate) lines: Lines,
    /// The zones and certificates that programs have opened, if the simulation wants them.
    pub(crate) dated_files: Option<Vec<DatedFile>>,
    /// The actions of threads around preemptions, if the simulation wants them.
    pub(crate) thread_notes: Option<Box<crate::process::thread_notes::ThreadNotes>>,
    /// The files at each [commit](Kernel::take_commits), while those are kept.
    pub(crate) commits: Option<Vec<Files>>,
    /// The calls on files since the simulation has last taken them, if it wants them.
    #[cfg(system_calls)]
    pub(crate) file_calls: Option<Vec<crate::calls::FileCall>>,
}

/// Readings of the clock in one step that all return the same time. Further ones let it go on, since
/// a program may wait for it in a loop.
const SAME_READINGS: u32 = 10_000;
/// Nanoseconds that each further reading takes.
const READING: u64 = 1000;

impl Kernel {
    /// Starts the operating system of a node in a cluster of `nodes` nodes. Programs get random bytes
    /// from `rng`.
    pub fn new(node: NodeId, nodes: u32, rng: Rng) -> Self {
        Kernel {
            address: address_of(node),
            nodes,
            now: Time::ZERO,
            wall: Time::ZERO,
            readings: 0,
            computed: 0,
            times_work: false,
            rng,
            limits: NodeLimits::default(),
            excess: None,
            descriptors: Descriptors::new(),
            network: Network::new(),
            accepted: 0,
            processes: Processes::new(node),
            threads: Threads::default(),
            preemptions: Preemptions::default(),
            timers: Vec::new(),
            deferred_signals: Vec::new(),
            pipes: Pipes::new(),
            terminals: Terminals::new(),
            #[cfg(system_calls)]
            missing: MissingFeatures::default(),
            files: Files::new(&[]),
            libraries: Libraries::default(),
            #[cfg(system_calls)]
            opened_maps: None,
            synced: 0,
            write_back: WriteBack::default(),
            disk_errors: DiskErrors::default(),
            syncs: Syncs::default(),
            #[cfg(system_calls)]
            maps: crate::maps::Maps::default(),
            families: Families::default(),
            subjects: Vec::new(),
            #[cfg(system_calls)]
            asking: None,
            classifiers: Vec::new(),
            actions: Vec::new(),
            step: 0,
            scratch: Vec::new(),
            printed: Vec::new(),
            forbidden: Forbidden::default(),
            lines: Lines::default(),
            dated_files: None,
            thread_notes: None,
            commits: None,
            #[cfg(system_calls)]
            file_calls: None,
        }
    }

    /// The node.
    pub fn node(&self) -> NodeId {
        node_at(self.address).expect("a node has an address")
    }

    /// Begins a step at this time: threads whose time has come can run.
    pub fn begin_step(&mut self, now: Time, wall: Time) {
        if self.disk_errors.aftermath.is_some() {
            self.advance_aftermath(now);
        }
        // Readings of the last step may have been later.
        let last = self.time();
        (self.now, self.wall, self.readings) = (now.max(last), wall + last.since(now), 0);
        self.computed = 0;
        self.step += 1;
        self.expire_network_timers(self.now);
        self.threads.swaps = false;
        self.disk_errors.is_recent = false;
        self.threads.expire(now);
        if !self.timers.is_empty() {
            self.fire_timers();
        }
        self.end_full_disk(now);
    }

    /// Returns what the program has done in this step, in order.
    pub fn actions(&mut self) -> impl Iterator<Item = Action> {
        self.write_back.end_step();
        self.files.hints.clear();
        self.actions.drain(..)
    }

    /// The time at which the program continues without any other event.
    #[inline]
    pub fn deadline(&self) -> Option<Time> {
        earlier(earlier(self.threads.deadline(), self.timer_deadline()), self.network_deadline())
    }

    /// Reads the monotonic clock.
    #[inline]
    pub fn now(&mut self) -> Time {
        self.readings += 1;
        self.time()
    }

    /// Reads the wall clock.
    #[inline]
    pub fn wall(&mut self) -> Time {
        self.readings += 1;
        self.wall_time()
    }

    /// True if the next reading of a clock takes no time.
    #[inline]
    pub(crate) fn is_reading_free(&self) -> bool {
        self.readings < SAME_READINGS
    }

    /// The time of the monotonic clock, without a reading by the program.
    #[inline]
    pub(crate) fn time(&self) -> Time {
        self.delayed(self.now)
    }

    /// The time of the wall clock, without a reading by the program.
    pub(crate) fn wall_time(&self) -> Time {
        self.delayed(self.wall)
    }

    #[inline]
    fn delayed(&self, time: Time) -> Time {
        let delay =
            self.computed + READING * u64::from(self.readings.saturating_sub(SAME_READINGS));
        Time::from_nanos(time.as_nanos().saturating_add(delay))
    }

    /// Fills a buffer with random bytes.
    pub fn fill_random(&mut self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.rng.next_u64().to_le_bytes()[..chunk.len()]);
        }
    }

    /// The thread that runs next, if one can. Its process becomes the running one.
    #[inline(always)]
    pub fn next_runnable(&mut self) -> Option<ThreadId> {
        self.send_deferred_signals();
        loop {
            let thread = self.threads.next_runnable()?;
            if let Some(held) = &mut self.processes[self.threads[thread].process].stopped {
                held.push(thread);
            } else {
                self.switch_to_thread(thread);
                return Some(thread);
            }
        }
    }

    /// Lets the running thread wait, for ever or until a time.
    #[doc(hidden)]
    pub fn wait_for(&mut self, thread: ThreadId, on: Reason, until: Option<Time>) {
        self.threads.wait(thread, on, until);
    }

    /// Lets the running thread run again after all others that can run.
    pub fn give_way(&mut self, thread: ThreadId) {
        self.count_yield();
        self.threads.give_way(thread);
    }

    /// Lets the second of two threads that can run go first, once in this step.
    pub fn swap_threads(&mut self) {
        self.threads.swaps = true;
    }

    /// The reason for which a thread that has waited runs again.
    #[inline]
    pub fn woken(&self, thread: ThreadId) -> Woken {
        self.threads.woken(thread)
    }

    /// Wakes at most so many threads that wait for this. Returns their number.
    #[doc(hidden)]
    #[inline]
    pub fn wake_for(&mut self, on: Reason, most: usize) -> usize {
        self.threads.wake(self.processes.running, on, most)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_clock_runs_backwards_after_many_readings() {
        let mut kernel = Kernel::new(NodeId(0), 1, Rng::new(0, "node", 0));
        kernel.begin_step(Time::ZERO, Time::ZERO);
        let latest = (0..2 * SAME_READINGS).map(|_| kernel.wall()).last();
        kernel.begin_step(Time::from_nanos(1), Time::from_nanos(1));
        assert_eq!([Some(kernel.now()), Some(kernel.wall())], [latest; 2]);
    }
}
