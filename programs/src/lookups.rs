//! The real files at which the programs of a run have looked.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};

use stormglass_kernel::files::Layout;

/// Each path comes with true if it was listed.
type Paths = Vec<(PathBuf, bool)>;

/// The lookups of all starts of all nodes.
#[derive(Default)]
pub(crate) struct Lookups(Mutex<State>);

#[derive(Default)]
struct State {
    layouts: Vec<Layout>,
    /// For each layout of the warm-up, the lookups since its end.
    watches: Vec<Box<dyn Fn() -> Paths + Send + Sync>>,
}

impl Lookups {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the start of a node.
    pub(crate) fn add(&self, layout: &Layout) {
        self.state().layouts.push(layout.clone());
    }

    /// Notes that the warm-up has ended.
    pub(crate) fn watch(&self) {
        let State { layouts, watches } = &mut *self.state();
        if watches.is_empty() {
            watches.extend(layouts.iter().map(|it| Box::new(it.watch_lookups()) as _));
        }
    }

    /// See [`Observed::sources`](stormglass_simulator::internal::execution::Observed::sources).
    pub(crate) fn sources(&self, has_warm_up: bool) -> Vec<String> {
        let State { layouts, watches } = &*self.state();
        let watches = if has_warm_up { &[] } else { &watches[..] };
        // A later start, as that of a deploy, has looked up its executable before its first input.
        let whole = layouts[watches.len()..].iter().flat_map(Layout::consulted);
        let all = watches.iter().flat_map(|it| it()).chain(whole);
        BTreeSet::from_iter(all.map(name_of)).into_iter().collect()
    }
}

pub(crate) fn name_of((path, is_listed): (PathBuf, bool)) -> String {
    path.to_string_lossy().into_owned() + if is_listed { "/" } else { "" }
}

pub(crate) fn path_of(name: &str) -> (PathBuf, bool) {
    let folder = name.strip_suffix('/').filter(|it| !it.is_empty());
    (folder.unwrap_or(name).into(), folder.is_some())
}
