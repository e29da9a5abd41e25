//! The instructions of executables and libraries at which threads can be preempted. Each build of a file is decoded once.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_bytes::ByteBuf;
use stormglass_host::internal::{Library, SiteName, Sites, has_interpreter};
use stormglass_kernel::internal::preemption::{Breakpoint, PreemptionPoint};
use stormglass_symbols::internal::OWN_EXECUTABLE;

use crate::cache::{Entry, Key, Sources, stamp};

/// The sites of the files that a scenario has needed in this process.
#[derive(Default)]
pub(crate) struct Tables {
    sites: Mutex<BTreeMap<PathBuf, Arc<Sites>>>,
    /// The names that were read from those files. A slow place has hundreds of preemptions.
    names: Mutex<BTreeMap<PreemptionPoint, Option<SiteName>>>,
}

impl Tables {
    fn all(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Arc<Sites>>> {
        self.sites.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The sites of a file.
    pub(crate) fn of(&self, path: &Path) -> Arc<Sites> {
        let known = self.all().get(path).cloned();
        known.unwrap_or_else(|| {
            // The running executable never changes, so scenarios share its sites.
            thread_local!(static OWN: OnceCell<Arc<Sites>> = const { OnceCell::new() });
            let sites = match path.as_os_str() == OWN_EXECUTABLE {
                true => OWN.with(|own| own.get_or_init(|| load(path).into()).clone()),
                false => load(path).into(),
            };
            self.all().insert(path.to_owned(), sites.clone());
            sites
        })
    }

    /// The breakpoints of some places in a file, and its pauses. A library that has none of the places is not decoded.
    pub(super) fn at(&self, path: &Path, places: &BTreeSet<PreemptionPoint>) -> Vec<Breakpoint> {
        if Library::open(path).is_some_and(|it| !places.iter().any(|place| it.may_have(*place))) {
            return Vec::new();
        }
        let sites = self.of(path);
        places.iter().flat_map(|place| sites.at(*place)).chain(sites.pauses()).collect()
    }

    /// The [sample](Sites::sample) of a seed in a file, and its pauses. A library that is not drawn is not decoded.
    pub(super) fn sample(
        &self,
        path: &Path,
        random: u64,
        one_in: [Option<u64>; 3],
    ) -> Vec<Breakpoint> {
        let is_own = path.as_os_str() == OWN_EXECUTABLE;
        if !is_own && Library::open(path).is_some_and(|library| !library.is_drawn(random)) {
            return Vec::new();
        }
        let sites = self.of(path);
        let mut sample = sites.sample(random, one_in);
        sample.extend(sites.pauses());
        sample
    }

    /// The [synchronizing](Sites::synchronizing) sites of a file, and its pauses.
    pub(super) fn synchronizing(&self, path: &Path, random: u64) -> Vec<Breakpoint> {
        let sites = self.of(path);
        let mut sample = sites.synchronizing(random);
        sample.extend(sites.pauses());
        sample
    }

    /// The breakpoints of a survey in a file. The many places of an interpreter would displace those of its program.
    ///
    /// Safe Rust has no data races, so a function needs only the places at which it synchronizes.
    pub(super) fn surveyed(&self, path: &Path) -> Vec<Breakpoint> {
        if path.as_os_str() == OWN_EXECUTABLE {
            return self.of(path).all_synchronizing().collect();
        }
        let is_swept = Library::open(path).is_none_or(|it| it.is_swept()) && !has_interpreter(path);
        if is_swept { self.of(path).all().collect() } else { Vec::new() }
    }

    /// The [locks](Sites::locks) of an executable. Those of libraries would slow each listing of a server's steps.
    pub(super) fn locks(&self, path: &Path) -> Vec<Breakpoint> {
        if Library::open(path).is_some() { Vec::new() } else { self.of(path).locks().collect() }
    }

    /// The executables among the files of a node, if seeds have looked for the sites of each one, and none has any.
    /// A shell that only starts a server needs no mention, and nor does an executable that only calls a library.
    pub(crate) fn without_sites<'p>(&self, files: impl Iterator<Item = &'p Path>) -> Vec<&'p Path> {
        let (all, files) = (self.all(), Vec::from_iter(files));
        let lacks_sites = |path: &&Path| all.get(*path).is_some_and(|sites| sites.0.is_empty());
        // This test opens no file.
        if !files.iter().any(lacks_sites) {
            return Vec::new();
        }
        let mut executables = Vec::new();
        for path in files {
            match Library::open(path) {
                None if lacks_sites(&path) => executables.push(path),
                Some(library) if !library.has_symbols_or_locks() => {}
                _ => return Vec::new(),
            }
        }
        executables
    }

    /// The name of a place.
    pub(super) fn name(&self, place: PreemptionPoint) -> Option<SiteName> {
        let (path, sites) = self.with(place)?;
        self.name_in(&path, &sites, place)
    }

    /// The name of a place, given the [file](Tables::with) that has it.
    pub(super) fn name_in(
        &self,
        path: &Path,
        sites: &Sites,
        place: PreemptionPoint,
    ) -> Option<SiteName> {
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        names.entry(place).or_insert_with(|| sites.name(path, place)).clone()
    }

    /// A file that has a place, with its sites.
    pub(super) fn with(&self, place: PreemptionPoint) -> Option<(PathBuf, Arc<Sites>)> {
        let all = self.all();
        let (path, sites) = all.iter().find(|(_, sites)| sites.at(place).next().is_some())?;
        Some((path.clone(), sites.clone()))
    }
}

/// A new build of a file replaces the entry of the last one.
fn load(path: &Path) -> Sites {
    let is_own = path.as_os_str() == OWN_EXECUTABLE;
    let find = || Sites::find(path, is_own);
    // A test that is built again while it runs has lost its name.
    let Ok(file) = path.canonicalize() else { return find() };
    let entry =
        Entry::of_owner("sites", Key::of((&file, path.file_name(), is_own)), stamp(&file, false));
    let compute = || Ok::<_, Infallible>((ByteBuf::from(find().0), Sources::default()));
    let Ok((sites, _)) = entry.read_or_compute(compute);
    Sites(sites.into_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrapper_is_not_named_while_its_server_may_have_sites() {
        let (tables, files) = (Tables::default(), ["/no/wrapper", "/no/server"].map(Path::new));
        let decode = |path: &Path, sites| tables.all().insert(path.into(), Sites(sites).into());
        decode(files[0], Vec::new());
        assert!(tables.without_sites(files.into_iter()).is_empty());
        decode(files[1], vec![0]);
        assert!(tables.without_sites(files.into_iter()).is_empty());
        decode(files[1], Vec::new());
        assert_eq!(tables.without_sites(files.into_iter()), files);
    }
}
