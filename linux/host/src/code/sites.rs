//! The instructions of an executable or a shared library at which threads can be preempted.
//!
//! Such a *site* is an atomic instruction, another access to memory that threads may share, or one that
//! prepares a call. It is named by its function, its position among the sites there, and their number. So a log
//! outlives changes of other functions. In a [library](super::library), the library's name is a part of the site's name.

use std::ops::Range;
use std::path::Path;

use stormglass_kernel::internal::preemption::{Breakpoint, PreemptionPoint};
use stormglass_machine::internal::{hash_of_name, mix};

use super::elf::{Content, Elf, Symbols};
use super::functions::{Function, Functions, Label};
use super::library::{is_c_library, key_in_library, name_of_library};
use super::names::{LastName, Origin, is_pause, is_surely_excluded, synchronizes};
use super::stripped;
use crate::processor::sites::sites_in;

/// An encoded site: the key of its place, its address, the label of its function, and its [`Numbers`]. A seed reads
/// thousands, often without optimisation, so it decodes only the words that it needs.
type Site = [[u8; 8]; 4];

/// The position of a site, the number of sites in its function, its length, its class, and the origin and module of its function.
#[derive(Clone, Copy)]
struct Numbers {
    position: u16,
    count: u16,
    length: u8,
    class: u8,
    is_in_runtime: bool,
    module: u8,
}

impl Numbers {
    fn encode(self) -> [u8; 8] {
        let ([a, b], [c, d]) = (self.position.to_le_bytes(), self.count.to_le_bytes());
        [a, b, c, d, self.length, self.class, self.is_in_runtime.into(), self.module]
    }

    fn of(&[.., [a, b, c, d, length, class, runtime, module]]: &Site) -> Numbers {
        let (position, count) = (a as u16 | (b as u16) << 8, c as u16 | (d as u16) << 8);
        Numbers { position, count, length, class, is_in_runtime: runtime != 0, module }
    }
}

/// The classes of sites: in the program, in a runtime, and atomic operations.
const PROGRAM: u8 = 0;
const RUNTIME: u8 = 1;
const ATOMIC: u8 = 2;
/// The class of the instructions that mark busy loops, which are no sites.
const PAUSE: u8 = 3;
/// This class repeats the sites at which the program calls a lock, a channel or an atomic operation. Unoptimised Rust
/// makes many such calls through slots, and replay logs name those sites as plain ones. Only a shared file has this class.
const SYNCHRONIZING: u8 = 4;
/// The synchronizing sites in a runtime, such as the steps within a channel of tokio.
const SYNCHRONIZING_IN_RUNTIME: u8 = 5;

/// A sample has at least so many sites of a class, or half of them.
const FEW: u64 = 16;
/// It has at most about so many, since each takes time to plant.
const MANY: u64 = 8192;

/// The sites of a file, encoded, in the order of their classes and keys.
#[derive(Debug, Default)]
pub struct Sites(pub Vec<u8>);

impl Sites {
    /// Decodes the functions of a file. `is_shared` is true if it also has the simulator.
    pub fn find(path: &Path, is_shared: bool) -> Sites {
        let elf = Content::open(path).and_then(Elf::parse);
        let sites = elf.and_then(|elf| find(&elf, path, is_shared)).unwrap_or_default();
        // Without optimisation, plain numbers sort fastest.
        let mut order =
            Vec::from_iter(sites.iter().zip(0..).map(|(site, nth)| rank_of(site) << 32 | nth));
        order.sort_unstable();
        let sorted = Vec::from_iter(order.into_iter().map(|it| sites[it as u32 as usize]));
        Sites(sorted.into_flattened().into_flattened()).with_whole_places()
    }

    /// Makes all sites of a synchronizing place synchronizing, since a replay counts the passes of all of them.
    fn with_whole_places(mut self) -> Sites {
        let (mut whole, mut replaced) = (Vec::new(), 0);
        for class in [SYNCHRONIZING, SYNCHRONIZING_IN_RUNTIME] {
            let found = self.range(class, 0..u64::MAX);
            let mut places = Vec::from_iter(found.iter().map(|site| breakpoint(site).place));
            places.dedup();
            let repeat = |site @ &[key, address, label, _]: &Site| {
                [key, address, label, Numbers { class, ..Numbers::of(site) }.encode()]
            };
            whole.extend(places.iter().flat_map(|it| self.of_place(*it)).map(repeat));
            replaced += size_of_val(found);
        }
        // These classes are the last ones.
        self.0.truncate(self.0.len() - replaced);
        self.0.extend(whole.as_flattened().as_flattened());
        self
    }

    /// The sites of a class whose keys lie in a range.
    fn range(&self, class: u8, keys: Range<u64>) -> &[Site] {
        let (all, _) = self.0.as_chunks().0.as_chunks();
        let first = |key| all.partition_point(|site| rank_of(site) < rank(class, key));
        &all[first(keys.start)..first(keys.end)]
    }

    fn of_place(&self, place: PreemptionPoint) -> impl Iterator<Item = &Site> {
        let keys = place.key()..place.key().saturating_add(1);
        (PROGRAM..=ATOMIC).flat_map(move |class| self.range(class, keys.clone()))
    }

    /// A random sample: one in so many sites of the program, of runtimes, and of atomic instructions.
    pub fn sample(&self, random: u64, one_in: [Option<u64>; 3]) -> Vec<Breakpoint> {
        let classes = (PROGRAM..=ATOMIC).zip(one_in).filter_map(|(class, it)| Some((class, it?)));
        let mut sample = Vec::new();
        for (class, one_in) in classes {
            self.add_sample(class, random, one_in, &mut sample);
        }
        sample
    }

    /// The sites at which the program synchronizes its threads, or a random sample if they are too many.
    pub fn synchronizing(&self, random: u64) -> Vec<Breakpoint> {
        let mut sample = Vec::new();
        self.add_sample(SYNCHRONIZING, random, 1, &mut sample);
        sample
    }

    /// All sites at which the program or a runtime synchronizes threads.
    pub fn all_synchronizing(&self) -> impl Iterator<Item = Breakpoint> {
        let classes = SYNCHRONIZING..=SYNCHRONIZING_IN_RUNTIME;
        classes.flat_map(|class| self.range(class, 0..u64::MAX)).map(breakpoint)
    }

    fn add_sample(&self, class: u8, random: u64, one_in: u64, sample: &mut Vec<Breakpoint>) {
        let all = self.range(class, 0..u64::MAX).len() as u64;
        let one_in = one_in.min((all / FEW).max(2)).max(all / MANY);
        // Keys are hashes, so any range of them is a random sample.
        let (end, wraps) = random.overflowing_add(u64::MAX / one_in);
        let ranges = if wraps { [random..u64::MAX, 0..end] } else { [random..end, 0..0] };
        for keys in ranges {
            sample.extend(self.range(class, keys).iter().map(breakpoint));
        }
    }

    /// The breakpoints of all sites.
    pub fn all(&self) -> impl Iterator<Item = Breakpoint> {
        (PROGRAM..=ATOMIC).flat_map(|class| self.range(class, 0..u64::MAX)).map(breakpoint)
    }

    /// The class of a place. `None` if the file lacks it.
    pub fn class_of(&self, place: PreemptionPoint) -> Option<SiteClass> {
        let Numbers { class, is_in_runtime, module, .. } =
            Numbers::of(self.of_place(place).next()?);
        Some(SiteClass { is_atomic: class == ATOMIC, is_in_runtime, module })
    }

    /// The breakpoints at the locks and the atomic operations of the program, without those of its runtime.
    pub fn locks(&self) -> impl Iterator<Item = Breakpoint> {
        let atomic = self.range(ATOMIC, 0..u64::MAX).iter();
        atomic.filter(|it| !Numbers::of(it).is_in_runtime).map(breakpoint)
    }

    /// The breakpoints of [`PreemptionPoint::PAUSE`].
    pub fn pauses(&self) -> impl Iterator<Item = Breakpoint> {
        self.range(PAUSE, 0..u64::MAX).iter().map(breakpoint)
    }

    /// The breakpoints of a place.
    pub fn at(&self, place: PreemptionPoint) -> impl Iterator<Item = Breakpoint> {
        self.of_place(place).map(breakpoint)
    }

    /// The name of a place in this file.
    pub fn name(&self, path: &Path, place: PreemptionPoint) -> Option<SiteName> {
        let site @ [_, _, label, _] = self.of_place(place).next()?;
        let Numbers { position, count, class, .. } = Numbers::of(site);
        let elf = Elf::parse(Content::open(path)?)?;
        let (function, _) = Label::decode(*label).name(&elf.content)?;
        let library = name_of_library(&elf, path);
        Some(SiteName { function, library, is_atomic: class == ATOMIC, position, count })
    }
}

/// The properties by which a search ranks a site.
#[derive(Clone, Copy)]
pub struct SiteClass {
    /// It is a lock or an atomic operation.
    pub is_atomic: bool,
    /// It lies in a runtime.
    pub is_in_runtime: bool,
    /// A hash of the crate and the outermost module of its function.
    pub module: u8,
}

/// Identifies a site in all builds that have the same code for its function.
#[doc(hidden)]
#[derive(Clone)]
pub struct SiteName {
    pub function: String,
    /// `None` in an executable.
    pub library: Option<String>,
    pub is_atomic: bool,
    pub position: u16,
    /// Number of sites in the function.
    pub count: u16,
}

impl SiteName {
    /// The place with this name.
    pub fn place(&self) -> PreemptionPoint {
        let library = self.library.as_deref().map(hash_of_name);
        place((hash_of_name(&self.function), library), self.is_atomic, self.position, self.count)
    }
}

/// A number that has the order of [`Sites`].
fn rank(class: u8, key: u64) -> u128 {
    u128::from(class) << 64 | u128::from(key)
}

fn rank_of(site @ [key, ..]: &Site) -> u128 {
    rank(Numbers::of(site).class, u64::from_le_bytes(*key))
}

fn breakpoint(site @ [key, address, ..]: &Site) -> Breakpoint {
    let place = PreemptionPoint::instruction(u64::from_le_bytes(*key));
    Breakpoint { address: u64::from_le_bytes(*address), length: Numbers::of(site).length, place }
}

/// `function` and `library` are the hashes of their names.
fn place(
    (function, library): (u64, Option<u64>),
    is_atomic: bool,
    position: u16,
    count: u16,
) -> PreemptionPoint {
    let numbers = u64::from(is_atomic) << 32 | u64::from(position) << 16 | u64::from(count);
    let key = mix(function ^ mix(numbers));
    PreemptionPoint::instruction(library.map_or(key, |library| key_in_library(key, library)))
}

fn functions(symbols: &Symbols, is_shared: bool) -> Functions {
    let all = symbols.functions();
    let (mut functions, mut synchronizing, mut end) = (Vec::new(), Vec::new(), 0);
    let mut names = LastName::default();
    // Equal functions may share their code, so all their names count.
    for aliases in all.chunk_by(|one, other| one.0.start == other.0.start) {
        let addresses = aliases[0].0.clone();
        let overlaps = addresses.start < end;
        end = end.max(addresses.end);
        if overlaps || aliases.iter().any(|(_, it)| is_surely_excluded(symbols.bytes(*it))) {
            continue;
        }
        let named = aliases.iter().map(|(_, symbol)| {
            let (name, origin) = names.of(&symbols.name(*symbol), is_shared);
            (origin, name, symbols.offset_of(*symbol))
        });
        let (origin, name, symbol) = named.max().expect("a function has a symbol");
        synchronizing.extend(synchronizes(&name).then_some(addresses.start));
        if origin != Origin::Excluded || is_pause(&name) {
            functions.push(Function::new(addresses, Label::Symbol(symbol), &name, origin));
        }
    }
    Functions { all: functions, synchronizing }
}

fn find(elf: &Elf, path: &Path, is_shared: bool) -> Option<Vec<Site>> {
    let library = name_of_library(elf, path).as_deref().map(hash_of_name);
    if library.is_some() && is_c_library(elf) {
        return None;
    }
    match elf.symbols() {
        Some(symbols) => sites_of(elf, library, functions(&symbols, is_shared), is_shared),
        // Only names tell the simulator's own code from that of a test.
        None if is_shared => None,
        // The threads of its callers may share the memory of a library that has no locks.
        None if library.is_some() => sites_of(elf, library, stripped::functions(elf)?, false),
        // Shells and most other tools have neither locks nor atomic operations, since their processes share no memory.
        None => sites_of(elf, None, stripped::functions(elf)?, false)
            .filter(|all| all.iter().any(|site| Numbers::of(site).class == ATOMIC)),
    }
}

fn sites_of(
    elf: &Elf,
    library: Option<u64>,
    functions: Functions,
    is_shared: bool,
) -> Option<Vec<Site>> {
    let Functions { all, synchronizing } = functions;
    // The operands of all calls that synchronize, also through slots.
    let mut operands = Vec::new();
    if is_shared {
        operands = [elf.slots_of(&synchronizing), synchronizing.clone()].concat();
        operands.sort_unstable();
    }
    let writable = elf.of_kind(libc::PT_LOAD).filter(|segment| segment.flags & libc::PF_W != 0);
    // The table of imported functions lies before the statics.
    let constants =
        elf.of_kind(libc::PT_GNU_RELRO).map(|it| it.address.saturating_add(it.memory_size));
    let statics = constants.max().or(writable.map(|segment| segment.address).min())?;
    let mut sites = Vec::new();
    for Function { addresses: Range { start, end }, label, hash, origin, module } in all {
        let code = elf
            .offset_of(start)
            .and_then(|offset| elf.content.read(offset, end.checked_sub(start)?));
        let (plain, callees) = match origin {
            Origin::Program => (PROGRAM, &synchronizing[..]),
            // Unlike an executable, a library seldom contains a runtime.
            Origin::Unknown if library.is_some() => (PROGRAM, &synchronizing[..]),
            Origin::Unknown => (RUNTIME, &synchronizing[..]),
            _ => (RUNTIME, &[][..]),
        };
        let is_in_runtime = origin == Origin::Runtime;
        let repeated = if is_in_runtime { SYNCHRONIZING_IN_RUNTIME } else { SYNCHRONIZING };
        let [pauses, found @ .., calls] =
            sites_in(&code.unwrap_or_default(), start, statics, callees, &operands);
        let mut add = |place: PreemptionPoint, address: u64, numbers: Numbers| {
            let key = place.key().to_le_bytes();
            sites.push([key, address.to_le_bytes(), label.encode(), numbers.encode()]);
        };
        for (address, length) in pauses {
            add(
                PreemptionPoint::PAUSE,
                address,
                Numbers { position: 0, count: 0, length, class: PAUSE, is_in_runtime, module },
            );
        }
        for (class, found) in
            [plain, ATOMIC].into_iter().zip(found).filter(|_| origin != Origin::Excluded)
        {
            let Ok(count) = u16::try_from(found.len()) else { continue };
            for (position, (address, length)) in (1..=count).zip(found) {
                let place = place((hash, library), class == ATOMIC, position, count);
                let numbers = Numbers { position, count, length, class, is_in_runtime, module };
                add(place, address, numbers);
                if is_shared && (class == ATOMIC || calls.contains(&(address, length))) {
                    add(place, address, Numbers { class: repeated, ..numbers });
                }
            }
        }
    }
    Some(sites)
}
