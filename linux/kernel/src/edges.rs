//! The coverage that instrumented programs report to the native library of Antithesis' SDKs.

use std::collections::BTreeMap;
use std::sync::Arc;

/// An instrumented program or library.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Module {
    /// Its file of symbols, or else its executable.
    pub name: Arc<str>,
    /// Number of the edges of its control flow.
    pub edges: u32,
}

/// For modules and the nth 64 of their edges, a bit for each that was reached.
pub type ReachedEdges = BTreeMap<(Module, u32), u64>;

/// The edges of a node. All its processes number them alike, from 1.
#[derive(Default)]
pub(crate) struct Edges {
    /// Each with the number of its first edge.
    #[cfg(system_calls)]
    modules: Vec<(Module, u32)>,
    pub(crate) reached: ReachedEdges,
}

#[cfg(system_calls)]
impl Edges {
    /// Returns the number of the module's first edge, unless the numbers are used up.
    pub(crate) fn declare(&mut self, module: Module) -> Option<u32> {
        if let Some((_, first)) = self.modules.iter().find(|it| it.0 == module) {
            return Some(*first);
        }
        let first = self.modules.last().map_or(1, |(last, first)| first + last.edges);
        first.checked_add(module.edges)?;
        self.reached.entry((module.clone(), 0)).or_default();
        self.modules.push((module, first));
        Some(first)
    }

    pub(crate) fn reach(&mut self, edge: u32) {
        if let Some((module, first)) = self.modules.iter().rfind(|it| it.1 <= edge)
            && let nth = edge - first
            && nth < module.edges
        {
            *self.reached.entry((module.clone(), nth / 64)).or_default() |= 1 << (nth % 64);
        }
    }
}
