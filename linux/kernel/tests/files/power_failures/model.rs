//! The states that a power failure may leave, by the manual. It knows the calls of a program, and nothing of the
//! kernel's page cache or its faults.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use stormglass_kernel::CrashModel;
use stormglass_kernel::files::Ino;

pub const PAGE: usize = 4096;
/// No file is longer.
pub const PAGES: usize = 2;
const SECTOR: usize = 512;

pub type Names = BTreeMap<&'static str, Ino>;

/// The files on a disk.
#[derive(Default)]
pub struct State {
    pub names: Names,
    pub contents: BTreeMap<Ino, Vec<u8>>,
}

/// The oldest versions of a file that the disk may have.
#[derive(Clone, Copy, Default)]
pub struct Oldest {
    pages: [usize; PAGES],
    length: usize,
}

impl Oldest {
    fn or_newer(self, other: Oldest) -> Oldest {
        let pages = std::array::from_fn(|page| self.pages[page].max(other.pages[page]));
        Oldest { pages, length: self.length.max(other.length) }
    }
}

/// The effect of all syncs that have returned.
#[derive(Clone, Default)]
pub struct Durable {
    files: BTreeMap<Ino, Oldest>,
    /// Positions in the journal.
    moves: BTreeSet<usize>,
}

#[derive(Default)]
struct File {
    /// The content after each change.
    versions: Vec<Vec<u8>>,
    /// For each page, the last version that has written it.
    written: [usize; PAGES],
    /// The pages that count as clean after a failed sync.
    is_lost: [bool; PAGES],
    /// It was mapped, or its sync has failed. So only a sync promises its data.
    needs_sync: bool,
    /// The versions that `ftruncate` has made.
    resized: BTreeSet<usize>,
    /// The ends of the writes, by their versions.
    ends: BTreeMap<usize, usize>,
}

impl File {
    /// True for the length of a version. While the file grows, a write may also overtake another, or be torn.
    fn may_have_length(&self, length: usize, oldest: usize, unit: usize) -> bool {
        let lengths = || self.versions[oldest..].iter().map(Vec::len);
        let is_passed = lengths().skip_while(|other| *other > length).any(|other| other > length);
        let ends_write = self.ends.range(oldest..).any(|(_, end)| *end == length);
        lengths().any(|other| other == length)
            || is_passed && (ends_write || length.is_multiple_of(unit))
    }

    /// True if these bytes are all of one version. `ftruncate` splits a sector, since it passes the writes to it.
    fn may_have(&self, at: usize, bytes: &[u8], oldest: usize) -> bool {
        let mut cuts = self.resized.range(oldest..).map(|version| self.versions[*version].len());
        if let Some(cut) = cuts.find(|cut| (at + 1..at + bytes.len()).contains(cut)) {
            let (before, after) = bytes.split_at(cut - at);
            return self.may_have(at, before, oldest) && self.may_have(cut, after, oldest);
        }
        self.versions[oldest..].iter().rev().any(|version| {
            let own = version.get(at..).unwrap_or_default();
            let (inside, behind) = bytes.split_at(own.len().min(bytes.len()));
            own.starts_with(inside) && [0; SECTOR].starts_with(behind)
        })
    }
}

/// A creation, a rename or a removal.
struct Move {
    file: Ino,
    from: Option<&'static str>,
    to: Option<&'static str>,
    /// The version of the last `ftruncate` of each file before it.
    resized: BTreeMap<Ino, usize>,
    /// The versions of the file at that time, if it replaces another.
    replacing: Option<Oldest>,
}

impl Move {
    fn apply(&self, names: &Names) -> Option<Names> {
        let mut names = names.clone();
        let is_possible = self.from.is_none_or(|from| names.remove(from) == Some(self.file));
        names.extend(self.to.map(|to| (to, self.file)));
        is_possible.then_some(names)
    }
}

#[derive(Default)]
pub struct Model {
    is_ext4: bool,
    files: BTreeMap<Ino, File>,
    journal: Vec<Move>,
    /// For each step: its time, the length of the journal after it, and the versions of the files.
    steps: Vec<(Duration, usize, BTreeMap<Ino, Oldest>)>,
    /// As the program sees them.
    pub names: Names,
    pub durable: Durable,
}

impl Model {
    pub fn new(model: CrashModel) -> Model {
        Model { is_ext4: model == CrashModel::Ext4, ..Model::default() }
    }

    pub fn content(&self, file: Ino) -> &[u8] {
        self.files[&file].versions.last().unwrap()
    }

    pub fn has_lost_pages(&self, file: Ino) -> bool {
        self.files[&file].is_lost.contains(&true)
    }

    pub fn rename(&mut self, file: Ino, from: Option<&'static str>, to: Option<&'static str>) {
        self.files.entry(file).or_insert(File { versions: vec![Vec::new()], ..File::default() });
        let resized = self
            .files
            .iter()
            .filter_map(|(inode, it)| Some((*inode, *it.resized.last()?)))
            .collect();
        let replacing = to.filter(|to| self.names.contains_key(to)).map(|_| self.begin_sync(file));
        let next = Move { file, from, to, resized, replacing };
        self.names = next.apply(&self.names).unwrap();
        self.journal.push(next);
    }

    /// Notes a new content, for which these bytes were written.
    pub fn change(&mut self, file: Ino, content: Vec<u8>, written: Range<usize>) {
        let file = self.files.get_mut(&file).unwrap();
        for page in written.start / PAGE..written.end.div_ceil(PAGE) {
            (file.written[page], file.is_lost[page]) = (file.versions.len(), false);
        }
        file.ends.insert(file.versions.len(), written.end);
        file.versions.push(content);
    }

    pub fn write(&mut self, file: Ino, at: usize, data: &[u8]) {
        let (mut content, bytes) = (self.content(file).to_vec(), at..at + data.len());
        content.resize(content.len().max(bytes.end), 0);
        content[bytes.clone()].copy_from_slice(data);
        self.change(file, content, bytes);
    }

    pub fn resize(&mut self, inode: Ino, length: usize) {
        let mut content = self.content(inode).to_vec();
        content.resize(length, 0);
        let file = self.files.get_mut(&inode).unwrap();
        file.resized.insert(file.versions.len());
        file.versions.push(content);
    }

    /// The versions that a sync covers if it begins now.
    pub fn begin_sync(&self, inode: Ino) -> Oldest {
        let file = &self.files[&inode];
        let unless = |is_lost| if is_lost { 0 } else { file.versions.len() - 1 };
        Oldest { pages: file.is_lost.map(unless), length: unless(self.has_lost_pages(inode)) }
    }

    pub fn end_sync(&mut self, file: Ino, covered: Oldest) {
        let oldest = self.durable.files.entry(file).or_default();
        *oldest = oldest.or_newer(covered);
        let creation = self.journal.iter().position(|it| it.file == file).unwrap();
        self.durable.moves.extend((0..=creation).filter(|_| self.is_ext4));
    }

    pub fn map(&mut self, file: Ino) {
        self.files.get_mut(&file).unwrap().needs_sync = true;
    }

    pub fn end_step(&mut self, now: Duration) {
        let versions = self.files.keys().map(|file| (*file, self.begin_sync(*file))).collect();
        self.steps.push((now, self.journal.len(), versions));
    }

    /// The effect of the syncs, and of the write-back of old changes until this time.
    pub fn durable_at(&self, now: Duration) -> Durable {
        let mut durable = self.durable.clone();
        let older = |age| self.steps.iter().rfind(|step| step.0 + Duration::from_secs(age) <= now);
        durable.moves.extend(0..older(if self.is_ext4 { 5 } else { 35 }).map_or(0, |step| step.1));
        for (file, versions) in older(35).iter().flat_map(|step| &step.2) {
            if !self.files[file].needs_sync {
                let oldest = durable.files.entry(*file).or_default();
                *oldest = oldest.or_newer(*versions);
            }
        }
        durable
    }

    pub fn fail_sync(&mut self, inode: Ino) {
        let oldest = self.durable.files.entry(inode).or_default();
        let file = self.files.get_mut(&inode).unwrap();
        file.needs_sync = true;
        file.is_lost = std::array::from_fn(|page| file.written[page] > oldest.pages[page]);
    }

    pub fn sync_folder(&mut self, folder: &str) {
        for (position, Move { from, to, .. }) in self.journal.iter().enumerate() {
            if self.is_ext4 || from.iter().chain(to).any(|path| path.starts_with(folder)) {
                self.durable.moves.insert(position);
            }
        }
    }

    /// Returns the broken rule, unless a power failure may leave this state after these syncs.
    pub fn judge(&self, state: &State, durable: &Durable) -> Result<(), String> {
        let kept = self.kept_moves(&state.names, durable);
        let kept = kept.ok_or_else(|| format!("names: {:?}", state.names))?;
        let unit = if self.is_ext4 { SECTOR } else { 1 };
        for (path, inode) in &state.names {
            let (content, file) = (&state.contents[inode], &self.files[inode]);
            let synced = durable.files.get(inode).copied().unwrap_or_default();
            let own = kept.iter().filter(|it| it.file == *inode && !file.needs_sync);
            let oldest = own.filter_map(|it| it.replacing).fold(synced, Oldest::or_newer);
            let resized = kept.last().and_then(|last| last.resized.get(inode));
            let first = oldest.length.max(resized.copied().unwrap_or(0));
            if !file.may_have_length(content.len(), first, unit) {
                return Err(format!("length: {path} has {} bytes", content.len()));
            }
            for (at, sector) in (0..).step_by(SECTOR).zip(content.chunks(SECTOR)) {
                let is_whole = |(at, bytes)| file.may_have(at, bytes, oldest.pages[at / PAGE]);
                if !is_whole((at, sector))
                    && !(at..).step_by(unit).zip(sector.chunks(unit)).all(is_whole)
                {
                    let runs = sector.chunk_by(u8::eq).map(|run| (run[0], run.len()));
                    return Err(format!("data: {path} has {:?} at {at}", Vec::from_iter(runs)));
                }
            }
        }
        Ok(())
    }

    /// The start of the journal that these names prove to be on the disk. `None` if they are impossible.
    ///
    /// Ext4 keeps a start of the journal, and POSIX any of its moves.
    fn kept_moves(&self, names: &Names, durable: &Durable) -> Option<&[Move]> {
        let mut possible = BTreeSet::from([Names::new()]);
        for (position, next) in self.journal.iter().enumerate() {
            let is_durable = durable.moves.contains(&position);
            if self.is_ext4 && !is_durable && possible.contains(names) {
                return Some(&self.journal[..position]);
            }
            let moved = Vec::from_iter(possible.iter().filter_map(|names| next.apply(names)));
            if self.is_ext4 || is_durable {
                possible.clear();
            }
            possible.extend(moved);
        }
        possible.contains(names).then_some(if self.is_ext4 { &self.journal } else { &[] })
    }
}
