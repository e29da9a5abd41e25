//! The data of an application that its test leaves out, such as caches.

use stormglass_machine::NodeId;

use crate::steps::Step;

/// Tables and stores that get no faults in a sweep, and that no check compares.
#[derive(Clone, Debug, Default, Hash)]
pub struct Ignored {
    /// The names of tables, or the patterns of keys. `*` stands for any text.
    pub tables: Vec<String>,
    /// The nodes of the stores.
    pub nodes: Vec<NodeId>,
}

impl Ignored {
    /// The name in its list that stands for a table. Either of them may lack its schema.
    pub fn name_of(&self, table: &str) -> Option<&str> {
        let unqualified = |name: &'_ str| name.split_once('.').map(|(_, rest)| rest.to_owned());
        let fits = |name: &&str| match (unqualified(name), unqualified(table)) {
            (None, Some(table)) if matches_pattern(name, &table) => true,
            (Some(name), None) if !name.contains('*') => name == table,
            _ => matches_pattern(name, table),
        };
        self.tables.iter().map(String::as_str).find(fits)
    }

    /// True for a step of one of its stores, a message to one, or a statement that uses only its tables.
    pub fn has_step(&self, step: &Step) -> bool {
        let peer = step.action.passage().map(|it| it.peer);
        let (reads, writes) = (&step.meaning.reads, &step.meaning.writes);
        let tables = if writes.is_empty() { reads } else { writes };
        [Some(step.id.node), peer].into_iter().flatten().any(|node| self.nodes.contains(&node))
            || peer.is_some()
                && !tables.is_empty()
                && tables.iter().all(|table| self.name_of(table).is_some())
    }
}

/// True if a pattern describes the whole name. `*` stands for any text.
pub fn matches_pattern(pattern: &str, name: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == name };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    name.strip_prefix(first)
        .and_then(|it| it.strip_suffix(last))
        .and_then(|it| middle.split('*').try_fold(it, |it, part| Some(it.split_once(part)?.1)))
        .is_some()
}
