//! The statics of programs. Each node has its own, as in a process of its own.
//!
//! They lie in one segment of the executable and of each library, which is small: constants are elsewhere. A copy
//! is made between the constructors and `main`. A node learns the blocks in which its statics or those of the simulation
//! have ever differed from this copy, and exchanges only those. It compares all others with the copy each time, which
//! only reads memory that is in the processor's cache. The statics of the C library are not exchanged.
//!
//! Other threads would notice. So this happens only in [forked](crate::fork()) processes, where there are none.

use std::arch::x86_64::{
    __m256i, __m512i, _mm256_or_si256, _mm256_setzero_si256, _mm256_testz_si256, _mm256_xor_si256,
    _mm512_or_si512, _mm512_setzero_si512, _mm512_test_epi64_mask, _mm512_xor_si512,
};
use std::cell::Cell;
use std::mem::transmute;
use std::ops::Range;
use std::rc::Rc;
use std::sync::OnceLock;

use crate::memory::mirrors::Mirror;
use crate::memory::streams::Streams;
use crate::system::{coverage, forked, objects, real};

/// The unit in which statics are compared and exchanged.
#[derive(Clone, Copy)]
#[repr(C, align(64))]
pub struct Block(pub [u64; 8]);

/// Number of bytes of a block.
pub const BLOCK: usize = size_of::<Block>();
const ZERO: Block = Block([0; 8]);
/// Number of blocks that are compared in one round of a loop.
pub const GROUP: usize = 8;

/// Statics that lie together.
#[derive(Clone, Copy)]
pub struct Segment {
    /// The address of the first block.
    pub start: usize,
    /// Their values when `main` began.
    pub new: &'static [Block],
    /// All these values are 0, so a comparison need not read them.
    pub is_zero: bool,
}

impl Segment {
    /// Divides statics into long runs of zeros, and the parts between them.
    pub fn divide(mut start: usize, new: &'static [Block]) -> Vec<Segment> {
        let (first, mut parts) = (start, Vec::<Segment>::new());
        for run in new.chunk_by(|one, other| (one.0 == ZERO.0) == (other.0 == ZERO.0)) {
            let is_zero = run.len() >= GROUP && run[0].0 == ZERO.0;
            let earlier = parts.pop_if(|last| !last.is_zero && !is_zero);
            let from = earlier.map_or(start, |earlier| earlier.start);
            start += run.len() * BLOCK;
            let blocks = (from - first) / BLOCK..(start - first) / BLOCK;
            parts.push(Segment { start: from, new: &new[blocks], is_zero });
        }
        parts
    }

    /// Their present values.
    ///
    /// # Safety
    ///
    /// No static changes while the reference lives.
    #[inline(always)]
    unsafe fn present(&self) -> &[Block] {
        // SAFETY: the caller's, and the statics are readable.
        unsafe { std::slice::from_raw_parts(self.start as *const Block, self.new.len()) }
    }

    /// # Safety
    ///
    /// No other thread exists.
    #[inline(always)]
    unsafe fn has_changed(&self) -> bool {
        // SAFETY: the caller's, and the statics are readable.
        unsafe {
            libc::memcmp(self.start as _, &raw const *self.new as _, self.new.len() * BLOCK) != 0
        }
    }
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
    // Forked processes inherit the answer, which takes microseconds in a virtual machine.
    fastest_exchange();
    let without = |part: Range<usize>| {
        move |all: Range<usize>| match all.contains(&part.start) {
            true => [all.start..part.start, part.end..all.end],
            false => [all, 0..0],
        }
    };
    let ranges = objects::exchanged().map(|object| object.statics.clone());
    let ranges = ranges.flat_map(without(coverage::counters())).flat_map(without(real::found()));
    let mut segments: Vec<Segment> = Vec::new();
    for range in ranges.filter(|range| !range.is_empty()) {
        // Whole blocks do not reach into other pages.
        let blocks = range.start / BLOCK..range.end.div_ceil(BLOCK);
        // A block that lay in two segments would be exchanged twice.
        let taken = segments
            .last()
            .map_or(0..0, |last| last.start / BLOCK..last.start / BLOCK + last.new.len());
        let blocks = if taken.contains(&blocks.start) { taken.end..blocks.end } else { blocks };
        // SAFETY: the caller's, and the statics are readable.
        let new = unsafe {
            std::slice::from_raw_parts((blocks.start * BLOCK) as *const Block, blocks.len())
        };
        segments.extend(Segment::divide(blocks.start * BLOCK, new.to_vec().leak()));
    }
    let _ = SEGMENTS.set(segments);
}

/// The fastest exchange that the processor can make.
fn fastest_exchange() -> unsafe fn(&mut Statics) {
    match () {
        // Earlier processors with AVX-512 slow down for it.
        () if is_x86_feature_detected!("avx512vbmi2") && !cfg!(debug_assertions) => {
            Statics::exchange_with_avx512
        }
        () if is_x86_feature_detected!("avx2") && !cfg!(debug_assertions) => {
            Statics::exchange_with_avx2
        }
        // Without optimisation, the comparison of the C library is faster.
        () => Statics::exchange_plainly,
    }
}

/// The statics of a program while it does not run.
pub(crate) struct Statics {
    /// Empty if the program shares the statics of the simulation.
    segments: &'static [Segment],
    /// The parts that neither side has ever changed.
    unchanged: Vec<Segment>,
    /// The other blocks, and their values for the side that does not run.
    changed: Vec<*mut Block>,
    saved: Vec<Block>,
    pub(crate) inner_mirror: Option<Mirror>,
    outer_mirror: Rc<Cell<Option<Mirror>>>,
    streams: Streams,
    exchange: unsafe fn(&mut Statics),
}

impl Statics {
    pub(crate) fn new() -> Statics {
        let segments = SEGMENTS.get().filter(|_| forked::is_child()).map_or(&[][..], |all| all);
        // An exchange must not allocate, since an allocator may count in a static.
        let blocks: usize = segments.iter().map(|segment| segment.new.len()).sum();
        let mut unchanged = Vec::with_capacity(blocks + segments.len());
        unchanged.extend(segments);
        let (inner_mirror, outer_mirror) = (None, OUTER_MIRROR.with(Rc::clone));
        Statics {
            segments,
            unchanged,
            changed: Vec::with_capacity(blocks),
            saved: Vec::with_capacity(blocks),
            inner_mirror,
            outer_mirror,
            streams: Streams::new(),
            exchange: fastest_exchange(),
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

    /// Writes the statics of the side that does not run to its mirror.
    fn fill(&self, mirror: Mirror) {
        let unchanged =
            self.unchanged.iter().flat_map(|it| (it.start..).step_by(BLOCK).zip(it.new));
        let changed = self.changed.iter().map(|address| *address as usize).zip(&self.saved);
        for (address, block) in unchanged.chain(changed).filter(|(at, _)| is_mirrored(*at)) {
            // SAFETY: the mirror has room for whole blocks, and no code that uses it runs.
            unsafe { (mirror.place_of(address) as *mut Block).write(*block) };
        }
    }

    /// Reads them back, since the other side may have changed them.
    fn absorb(&mut self, mirror: Mirror) {
        let mirrored = |address| {
            // SAFETY: as above.
            is_mirrored(address).then(|| unsafe { *(mirror.place_of(address) as *const Block) })
        };
        self.learn(|address, new| mirrored(address).is_some_and(|block| block.0 != new.0));
        for (address, saved) in self.changed.iter().zip(&mut self.saved) {
            *saved = mirrored(*address as usize).unwrap_or(*saved);
        }
    }

    /// Exchanges those of the unchanged blocks from now on that differ from their first value.
    #[cold]
    fn learn(&mut self, differs: impl Fn(usize, &Block) -> bool) {
        for position in 0..self.unchanged.len() {
            let Segment { start, new, is_zero } = self.unchanged[position];
            let part = |blocks: Range<usize>| Segment {
                start: start + blocks.start * BLOCK,
                new: &new[blocks],
                is_zero,
            };
            let mut first = 0;
            for nth in (0..new.len()).filter(|nth| differs(start + nth * BLOCK, &new[*nth])) {
                self.changed.push((start + nth * BLOCK) as *mut Block);
                self.saved.push(new[nth]);
                self.unchanged.push(part(first..nth));
                first = nth + 1;
            }
            self.unchanged[position] = part(first..new.len());
        }
        self.unchanged.retain(|part| !part.new.is_empty());
    }

    /// Gives the addresses of the statics to the program.
    ///
    /// # Safety
    ///
    /// The simulation has them. No other thread exists.
    #[inline]
    pub(crate) unsafe fn enter(&mut self) {
        // SAFETY: the caller's.
        unsafe { self.change_sides(self.inner_mirror, self.outer_mirror.get()) };
    }

    /// Gives them back to the simulation.
    ///
    /// # Safety
    ///
    /// The program has them. No other thread exists.
    #[inline]
    pub(crate) unsafe fn leave(&mut self) {
        // SAFETY: the caller's.
        unsafe { self.change_sides(self.outer_mirror.get(), self.inner_mirror) };
    }

    /// # Safety
    ///
    /// No other thread exists. No reference to a changeable static is used but by the side that has made it.
    #[inline(always)]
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
            (self.exchange)(self);
            if let Some(edges) = &edges {
                edges.restore();
            }
            self.streams.exchange();
        }
        if let Some(mirror) = going {
            self.fill(mirror);
        }
    }

    /// # Safety
    ///
    /// As for [`change_sides`](Statics::change_sides).
    unsafe fn exchange_plainly(&mut self) {
        let mut parts = self.unchanged.as_slice();
        // SAFETY: the caller's.
        unsafe {
            while let [part, rest @ ..] = parts
                && !part.has_changed()
            {
                parts = rest;
            }
            self.exchange_blocks(!parts.is_empty());
        }
    }

    /// # Safety
    ///
    /// As for [`change_sides`](Statics::change_sides).
    #[target_feature(enable = "avx2")]
    unsafe fn exchange_with_avx2(&mut self) {
        let mut bits = _mm256_setzero_si256();
        // SAFETY: the caller's. A block has the size of two vectors.
        unsafe {
            self.compare(|present, new| {
                let [a, b, c, d] = transmute::<[Block; 2], [__m256i; 4]>([*present, *new]);
                let both = _mm256_or_si256(_mm256_xor_si256(a, c), _mm256_xor_si256(b, d));
                bits = _mm256_or_si256(bits, both);
            });
            self.exchange_blocks(_mm256_testz_si256(bits, bits) == 0);
        }
    }

    /// # Safety
    ///
    /// As for [`change_sides`](Statics::change_sides).
    #[target_feature(enable = "avx512f")]
    unsafe fn exchange_with_avx512(&mut self) {
        let mut bits = _mm512_setzero_si512();
        // SAFETY: the caller's. A block has the size of a vector.
        unsafe {
            self.compare(|present, new| {
                let [present, new] = transmute::<[Block; 2], [__m512i; 2]>([*present, *new]);
                bits = _mm512_or_si512(bits, _mm512_xor_si512(present, new));
            });
            self.exchange_blocks(_mm512_test_epi64_mask(bits, bits) != 0);
        }
    }

    /// Visits each of the unchanged blocks, with its first value.
    ///
    /// # Safety
    ///
    /// No other thread exists.
    #[inline(always)]
    unsafe fn compare(&self, mut visit: impl FnMut(&Block, &Block)) {
        for part in &self.unchanged {
            // SAFETY: the caller's.
            let present = unsafe { part.present() };
            if part.is_zero {
                // The compiler unrolls the loop over a group.
                let (groups, rest) = present.as_chunks::<GROUP>();
                for group in groups {
                    for block in group {
                        visit(block, &ZERO);
                    }
                }
                for block in rest {
                    visit(block, &ZERO);
                }
            } else {
                for (present, new) in present.iter().zip(part.new) {
                    visit(present, new);
                }
            }
        }
    }

    /// # Safety
    ///
    /// As for [`change_sides`](Statics::change_sides).
    #[inline(always)]
    unsafe fn exchange_blocks(&mut self, have_more_changed: bool) {
        // SAFETY: the caller's. A block has the size and the alignment of the vector.
        unsafe {
            if have_more_changed {
                self.learn(|address, new| (*(address as *const Block)).0 != new.0);
            }
            // Without optimisation, patterns are several times as fast as iterators.
            let (mut addresses, mut values) = (self.changed.as_slice(), self.saved.as_mut_slice());
            while let ([present, further @ ..], [saved, rest @ ..]) = (addresses, values) {
                (addresses, values) = (further, rest);
                // The compiler splits this type into the largest registers, and a block into words.
                let (present, saved) = (*present as *mut __m512i, &raw mut *saved as *mut __m512i);
                (*present, *saved) = (*saved, *present);
            }
        }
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
        let Range { start, end } = coverage::counters();
        if start == end {
            return None;
        }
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
