//! The statics of programs. Each node has its own, as in a process of its own.
//!
//! They lie in one segment of the executable and of each library, which is small: constants are elsewhere. A copy
//! is made between the constructors and `main`. The simulation and each program keep only the blocks in which their
//! statics differ from this copy. So an exchange mostly reads memory that is in the processor's cache. The statics of
//! the C library are not exchanged.
//!
//! Other threads would notice. So this happens only in [forked](crate::fork()) processes, where there are none.

use std::cell::Cell;
use std::ops::Range;
use std::ptr::slice_from_raw_parts_mut;
use std::rc::Rc;
use std::sync::OnceLock;

use crate::mirrors::Mirror;
use crate::streams::Streams;
use crate::{coverage, fork, objects};

/// The unit in which statics are compared and saved.
#[derive(Clone, Copy)]
#[repr(align(32))]
struct Block([u64; 16]);

const BLOCK: usize = size_of::<Block>();

/// A changed block. It comes first, since a copy that the compiler shifts by the address stalls the processor.
#[repr(C)]
struct Saved {
    block: Block,
    address: *mut Block,
}

/// Statics that lie together.
struct Segment {
    /// The address of the first block.
    start: usize,
    /// Their values when `main` began.
    new: Box<[Block]>,
}

static SEGMENTS: OnceLock<Vec<Segment>> = OnceLock::new();

thread_local! {
    /// The mirror for the statics of the simulation, as soon as a node has needed it.
    static OUTER_MIRROR: Rc<Cell<Option<Mirror>>> = Rc::default();
}

/// Copies the statics.
///
/// # Safety
///
/// No other thread runs.
pub(crate) unsafe fn copy() {
    let counters = coverage::counters();
    let without_counters = |all: Range<usize>| match all.contains(&counters.start) {
        true => [all.start..counters.start, counters.end..all.end],
        false => [all, 0..0],
    };
    let ranges = objects::exchanged().flat_map(|object| without_counters(object.statics.clone()));
    let mut segments: Vec<Segment> = Vec::new();
    for range in ranges.filter(|range| !range.is_empty()) {
        // Whole blocks do not reach into other pages.
        let blocks = range.start / BLOCK..range.end.div_ceil(BLOCK);
        // SAFETY: the caller's, and the statics are readable.
        let new = unsafe {
            std::slice::from_raw_parts((blocks.start * BLOCK) as *const Block, blocks.len())
        };
        segments.push(Segment { start: blocks.start * BLOCK, new: new.into() });
    }
    let _ = SEGMENTS.set(segments);
}

/// The statics of a program while it does not run.
pub(crate) struct Statics {
    /// Empty if the program shares the statics of the simulation.
    segments: &'static [Segment],
    /// The changed blocks of the side that does not run.
    saved: Vec<Saved>,
    /// Room for those of the other side, so that an exchange does not allocate.
    spare: Vec<Saved>,
    pub(crate) inner_mirror: Option<Mirror>,
    outer_mirror: Rc<Cell<Option<Mirror>>>,
    streams: Streams,
    has_avx2: bool,
}

impl Statics {
    pub(crate) fn new() -> Statics {
        let segments = SEGMENTS.get().filter(|_| fork::is_child()).map_or(&[][..], |all| all);
        let blocks = segments.iter().map(|segment| segment.new.len()).sum();
        let [saved, spare] = [(); 2].map(|()| Vec::with_capacity(blocks));
        let has_avx2 = is_x86_feature_detected!("avx2");
        let (inner_mirror, outer_mirror) = (None, OUTER_MIRROR.with(Rc::clone));
        Statics {
            segments,
            saved,
            spare,
            inner_mirror,
            outer_mirror,
            streams: Streams::new(),
            has_avx2,
        }
    }

    /// True unless the program shares the statics of the simulation.
    pub(crate) fn are_separate(&self) -> bool {
        !self.segments.is_empty()
    }

    /// The mirror that has the statics of the program between its steps. Called while it runs.
    pub(crate) fn inner_mirror(&mut self) -> Mirror {
        *self.inner_mirror.get_or_insert_with(Mirror::new)
    }

    /// The mirror that has the statics of the simulation while a program runs. Called while this one does.
    pub(crate) fn outer_mirror(&mut self) -> Mirror {
        self.outer_mirror.get().unwrap_or_else(|| {
            let mirror = Mirror::new();
            self.fill(mirror);
            self.outer_mirror.set(Some(mirror));
            mirror
        })
    }

    /// Each block of the executable, with its first value and its place in a mirror.
    fn mirrored(
        &self,
        mirror: Mirror,
    ) -> impl Iterator<Item = (*mut Block, &'static Block, *mut Block)> + use<> {
        let blocks = self.segments.iter().flat_map(|it| (it.start..).step_by(BLOCK).zip(&it.new));
        let mirrored = blocks.filter(|(address, _)| is_mirrored(*address));
        mirrored.map(move |(address, new)| (address as _, new, mirror.place_of(address) as _))
    }

    /// Writes the statics of the side that does not run to its mirror.
    fn fill(&self, mirror: Mirror) {
        // SAFETY: the mirror has room for whole blocks, and no code that uses it runs.
        unsafe {
            self.mirrored(mirror).for_each(|(_, new, place)| place.write(*new));
            for Saved { block, address } in
                self.saved.iter().filter(|it| is_mirrored(it.address as usize))
            {
                (mirror.place_of(*address as usize) as *mut Block).write(*block);
            }
        }
    }

    /// Reads them back, since the other side may have changed them.
    fn absorb(&mut self, mirror: Mirror) {
        self.saved.retain(|saved| !is_mirrored(saved.address as usize));
        for (address, new, place) in self.mirrored(mirror) {
            // SAFETY: as above.
            let block = unsafe { place.read() };
            self.saved.extend((block.0 != new.0).then_some(Saved { block, address }));
        }
    }

    /// Gives the addresses of the statics to the program.
    ///
    /// # Safety
    ///
    /// The simulation has them. No other thread exists.
    pub(crate) unsafe fn enter(&mut self) {
        // SAFETY: the caller's.
        unsafe { self.change_sides(self.inner_mirror, self.outer_mirror.get()) };
    }

    /// Gives them back to the simulation.
    ///
    /// # Safety
    ///
    /// The program has them. No other thread exists.
    pub(crate) unsafe fn leave(&mut self) {
        // SAFETY: the caller's.
        unsafe { self.change_sides(self.outer_mirror.get(), self.inner_mirror) };
    }

    /// # Safety
    ///
    /// No other thread exists. No reference to a changeable static is used but by the side that has made it.
    unsafe fn change_sides(&mut self, coming: Option<Mirror>, going: Option<Mirror>) {
        if !self.are_separate() {
            return;
        }
        if let Some(mirror) = coming {
            self.absorb(mirror);
        }
        // SAFETY: the caller's. The processor has the instructions that are used.
        unsafe {
            let edges = Edges::save();
            // Without optimisation, the comparison of the C library is faster.
            if self.has_avx2 && !cfg!(debug_assertions) {
                self.exchange_with_avx2();
            } else {
                self.exchange_blocks(|one, other| one.0 != other.0);
            }
            edges.inspect(|edges| edges.restore());
            self.streams.exchange();
        }
        if let Some(mirror) = going {
            self.fill(mirror);
        }
    }

    /// # Safety
    ///
    /// As for [`change_sides`](Statics::change_sides).
    #[target_feature(enable = "avx2")]
    unsafe fn exchange_with_avx2(&mut self) {
        let differ = |one: &Block, other: &Block| {
            one.0.iter().zip(&other.0).fold(0, |bits, (one, other)| bits | (one ^ other)) != 0
        };
        // SAFETY: the caller's.
        unsafe { self.exchange_blocks(differ) };
    }

    /// # Safety
    ///
    /// As for [`change_sides`](Statics::change_sides).
    #[inline(always)]
    unsafe fn exchange_blocks(&mut self, differ: impl Fn(&Block, &Block) -> bool) {
        for Segment { start, new } in self.segments {
            // SAFETY: the caller's.
            let blocks = unsafe { &mut *slice_from_raw_parts_mut(*start as *mut Block, new.len()) };
            for (block, new) in blocks.iter_mut().zip(new) {
                if differ(block, new) {
                    self.spare.push(Saved { block: *block, address: block });
                    *block = *new;
                }
            }
        }
        for Saved { block, address } in &self.saved {
            // SAFETY: the caller's.
            unsafe { address.write(*block) };
        }
        self.saved.clear();
        std::mem::swap(&mut self.saved, &mut self.spare);
    }
}

/// True for the address of a block with statics of the executable.
fn is_mirrored(block: usize) -> bool {
    let Range { start, end } = objects::statics_of_executable();
    start < block + BLOCK && block < end
}

/// The counters of coverage that share a block with other statics.
struct Edges([(Range<usize>, [u8; BLOCK]); 2]);

impl Edges {
    fn save() -> Option<Edges> {
        let Range { start, end } = Some(coverage::counters()).filter(|all| !all.is_empty())?;
        let edges =
            [start..start.next_multiple_of(BLOCK).min(end), (end - end % BLOCK).max(start)..end];
        Some(Edges(edges.map(|edge| {
            let mut bytes = [0; BLOCK];
            // SAFETY: the counters are readable.
            unsafe { bytes.as_mut_ptr().copy_from(edge.start as *const u8, edge.len()) };
            (edge, bytes)
        })))
    }

    fn restore(&self) {
        for (edge, bytes) in &self.0 {
            // SAFETY: counters may have any value.
            unsafe { bytes.as_ptr().copy_to(edge.start as *mut u8, edge.len()) };
        }
    }
}
