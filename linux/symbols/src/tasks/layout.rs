//! The private layout of tokio's tasks. A probe checks it in each process, before anything relies on it.

use std::cell::Cell;
use std::fs::File;
use std::future::poll_fn;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::ptr::null;
use std::sync::mpsc::channel;
use std::task::{Poll, RawWakerVTable};

use tokio::runtime::Builder;
use tokio::task::yield_now;

use super::list::Entries;
use crate::system::objects;

/// The beginning of each task. The data of its waker is this address.
#[repr(C)]
pub(super) struct Header {
    state: usize,
    next: usize,
    pub(super) table: *const Table,
    /// Identifies its scheduler. 0 for `spawn_blocking`, whose tasks cannot be queued again.
    pub(super) scheduler: u64,
}

/// The bit of [`Header::state`] for a future that has returned.
const COMPLETE: usize = 0b10;

pub(super) type Function = unsafe fn(*mut Header);

/// The table that the tasks with one type of future share.
#[derive(Clone, Copy)]
#[repr(C)]
pub(super) struct Table {
    /// Runs a task that was taken from a queue.
    pub(super) poll: Function,
    /// Takes such a task, too, and puts it at the end of the queue.
    pub(super) schedule: Function,
    pub(super) free: Function,
    other_functions: [usize; 4],
    /// The offsets of three parts of a task.
    trailer: usize,
    scheduler: usize,
    id: usize,
    /// `tokio_unstable` has more offsets.
    rest: [usize; 2],
}

const WORD: usize = size_of::<usize>();
const FUNCTIONS: usize = std::mem::offset_of!(Table, trailer) / WORD;
/// The highest offset of a scheduler, which has the alignment of its future.
const LARGEST_ALIGNMENT: usize = 4096;

/// The tokio of this executable.
pub(super) struct Layout {
    /// The address of each table in ascending order, with its original content.
    pub(super) tables: Vec<(usize, Table)>,
    /// The functions of the wakers of all tasks.
    pub(super) waker: &'static RawWakerVTable,
    /// The same functions at another address.
    pub(super) copy_of_waker: RawWakerVTable,
}

impl Layout {
    /// `None` if tokio has another layout.
    pub(super) fn find() -> Option<Layout> {
        let tables = find_tables();
        let waker = probe(&tables)?;
        Some(Layout { tables, waker, copy_of_waker: *waker })
    }

    /// The original content of a table.
    pub(super) fn original(&self, table: *const Table) -> Option<&Table> {
        original_in(&self.tables, table)
    }
}

fn original_in(tables: &[(usize, Table)], table: *const Table) -> Option<&Table> {
    let position = tables.binary_search_by_key(&table.addr(), |(address, _)| *address).ok()?;
    Some(&tables[position].1)
}

/// Finds the tables among the constants by their shape: seven functions, and then three offsets that fit each other.
fn find_tables() -> Vec<(usize, Table)> {
    let (constants, code) = (objects::constants(), objects::code());
    let mut tables = Vec::new();
    let mut address = constants.start.next_multiple_of(WORD);
    // An executable without RELRO has no constants.
    let Some(last) = constants.end.checked_sub(size_of::<Table>()) else { return tables };
    // Each test begins with this loop, often without optimisation. So most words cost one comparison.
    while address <= last {
        // SAFETY: the constants are readable, and these fields are numbers.
        let [trailer, scheduler, id] =
            unsafe { *((address + FUNCTIONS * WORD) as *const [usize; 3]) };
        if id == scheduler.wrapping_add(WORD)
            && (size_of::<Header>()..=LARGEST_ALIGNMENT).contains(&scheduler)
            && trailer > id
            // SAFETY: as above.
            && unsafe { *(address as *const [usize; FUNCTIONS]) }.iter().all(|it| code.contains(it))
        {
            // SAFETY: its functions are not null.
            tables.push((address, unsafe { *(address as *const Table) }));
        }
        address += WORD;
    }
    tables
}

thread_local! {
    /// The table of the probe's task, and a digit for each of its calls.
    static PROBED: Cell<*const Table> = const { Cell::new(null()) };
    static CALLS: Cell<u64> = const { Cell::new(0) };
}

/// Notes a call of the function at a position of the probe's table, and passes it on.
unsafe fn note_call<const POSITION: usize>(header: *mut Header) {
    CALLS.set(CALLS.get().wrapping_mul(10) + POSITION as u64 + 1);
    // SAFETY: the table begins with functions, and the probe causes only calls with this one argument.
    unsafe { (*PROBED.get().cast::<Function>().add(POSITION))(header) };
}

/// Runs a task, and checks that tokio uses its header and its table as expected. Returns the functions of its waker.
fn probe(tables: &[(usize, Table)]) -> Option<&'static RawWakerVTable> {
    /// `schedule`, `poll`, and `free`.
    const EXPECTED: u64 = 213;
    let runtime = Builder::new_current_thread().build().ok()?;
    let (sender, wakers) = channel();
    // It ends as soon as nothing takes its waker.
    drop(runtime.spawn(poll_fn(move |context| match sender.send(context.waker().clone()) {
        Ok(()) => Poll::Pending,
        Err(_) => Poll::Ready(()),
    })));
    runtime.block_on(yield_now());
    let waker = wakers.try_recv().ok()?;
    drop(wakers);
    let header = waker.data().cast::<Header>().cast_mut();
    // SAFETY: the waker keeps its task alive, and any task is larger than a header. The new table outlives the runtime.
    unsafe {
        let original = original_in(tables, (*header).table)?;
        let noting = Box::leak(Box::new(*original));
        (noting.poll, noting.schedule, noting.free) =
            (note_call::<0>, note_call::<1>, note_call::<2>);
        PROBED.set((*header).table);
        (*header).table = noting;
        let was_pending = (*header).scheduler != 0 && !is_complete(header);
        waker.wake_by_ref();
        runtime.block_on(yield_now());
        let (has_completed, functions) = (is_complete(header), waker.vtable());
        drop(waker);
        (was_pending && has_completed && CALLS.get() == EXPECTED).then_some(functions)
    }
}

/// # Safety
///
/// The task is alive.
pub(super) unsafe fn is_complete(header: *const Header) -> bool {
    // SAFETY: the caller's.
    unsafe { (*header).state & COMPLETE != 0 }
}

/// The places at which the code of a task begins. Without optimisation, tokio hides a large future in a `Box<dyn Future>`.
///
/// # Safety
///
/// The task is alive, and has this table.
pub(super) unsafe fn entries(header: *const Header, table: &Table) -> Entries {
    /// The id is followed by the tag of an enum, and by the two words of such a box.
    const METHODS: usize = 3 * WORD;
    /// The method comes after the destructor, the size and the alignment.
    const POLL: usize = 3 * WORD;
    let word_at = |address: usize| {
        let word: usize;
        // SAFETY: both callers pass a readable address. Unlike a read in Rust, this one may meet padding.
        unsafe {
            std::arch::asm!("mov {}, [{}]", out(reg) word, in(reg) address, options(nostack))
        };
        word
    };
    let methods = word_at(header.addr() + table.id + METHODS);
    let is_constant = |address| objects::constants().contains(&address);
    let is_table = is_constant(methods) && is_constant(methods + POLL + WORD);
    let boxed = if is_table { word_at(methods + POLL) } else { 0 };
    [table.poll as usize, boxed].map(|address| objects::in_file(address).unwrap_or(0))
}

/// Replaces words of the executable's constants.
///
/// # Safety
///
/// The program is correct with each new value, and no other thread runs.
pub(super) unsafe fn overwrite(words: impl IntoIterator<Item = (usize, usize)>) -> io::Result<()> {
    let memory = File::options().write(true).open("/proc/self/mem")?;
    words
        .into_iter()
        .try_for_each(|(address, value)| memory.write_all_at(&value.to_ne_bytes(), address as u64))
}
