//! The instructions of executables at which threads can be preempted. Each build of a file is decoded once.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_bytes::ByteBuf;
use stormglass_host::internal::Sites;
use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_symbols::internal::OWN_EXECUTABLE;

use crate::cache::{Entry, Key, Sources, stamp};

/// The sites of the files that a scenario has needed in this process.
#[derive(Default)]
pub(crate) struct Tables(Mutex<BTreeMap<PathBuf, Arc<Sites>>>);

impl Tables {
    fn all(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Arc<Sites>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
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

    /// The executables among the files of a node, if a seed has looked for their sites, and none has any.
    /// A shell that only starts a server needs no mention.
    pub(crate) fn without_sites<'p>(&self, files: impl Iterator<Item = &'p Path>) -> Vec<&'p Path> {
        let all = self.all();
        let decoded = Vec::from_iter(files.filter(|it| all.contains_key(*it)));
        if decoded.iter().all(|it| all[*it].0.is_empty()) { decoded } else { Vec::new() }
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
    let entry = Entry::of_owner("sites", Key::of((&file, is_own)), stamp(&file, false));
    let compute = || Ok::<_, Infallible>((ByteBuf::from(find().0), Sources::default()));
    let Ok((sites, _)) = entry.read_or_compute(compute);
    Sites(sites.into_vec())
}
