//! A part of an application's data, such as its caches, and the steps that concern it.

use stormglass_machine::NodeId;

use crate::steps::Step;

/// Some tables, keys and whole stores.
#[derive(Clone, Debug, Default, Hash)]
pub struct NamedData {
    /// The names of tables, or the patterns of keys. `*` stands for any text.
    pub tables: Vec<String>,
    /// The nodes of the stores.
    pub nodes: Vec<NodeId>,
}

impl NamedData {
    /// The name in its list that stands for a table. That name may lack the schema of a table, or the type of some keys.
    pub fn name_of(&self, table: &str) -> Option<&str> {
        let fits = |name: &&str| {
            let own = without_schema(table).filter(|_| without_schema(name).is_none());
            let mut forms = [Some(table), own, without_type(table)].into_iter().flatten();
            forms.any(|it| matches_pattern(name, it))
        };
        self.tables.iter().map(String::as_str).find(fits)
    }

    /// True if a statement may mean one of its tables by this name. Most statements name no schema, and no key has its type.
    fn has_table(&self, name: &str) -> bool {
        let is_meant = |table: &String| {
            without_schema(table) == Some(name)
                || without_type(table).is_some_and(|keys| matches_pattern(keys, name))
        };
        self.name_of(name).is_some() || self.tables.iter().any(is_meant)
    }

    /// True for a step of one of its stores, a message to one, or a statement that uses only its tables.
    pub fn has_step(&self, step: &Step) -> bool {
        let peer = step.action.passage().map(|it| it.peer);
        let (reads, writes) = (&step.meaning.reads, &step.meaning.writes);
        let tables = if writes.is_empty() { reads } else { writes };
        [Some(step.id.node), peer].into_iter().flatten().any(|node| self.nodes.contains(&node))
            || peer.is_some()
                && !tables.is_empty()
                && tables.iter().all(|table| self.has_table(table))
    }
}

/// The pattern in a name such as `user:* (hash)`.
fn without_type(table: &str) -> Option<&str> {
    Some(table.rsplit_once(" (")?.0)
}

fn without_schema(table: &str) -> Option<&str> {
    Some(table.split_once('.')?.1)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_or_a_type_in_a_name_counts_for_the_checks_and_may_be_missing_in_a_statement() {
        // The name in the list, the table, and whether the checks and the sweep leave it out.
        for (name, table, of_checks, of_sweep) in [
            ("stock", "stock", true, true),
            ("stock", "shop.stock", true, true),
            ("sto*", "shop.stock", true, true),
            ("shop.stock", "shop.stock", true, true),
            ("shop.stock", "stock", false, true),
            ("shop.stock", "depot.stock", false, false),
            ("shop.*", "shop.stock", true, true),
            ("shop.*", "stock", false, false),
            ("shop", "shop.stock", false, false),
            ("visits", "visits (hash)", true, true),
            ("user:* (hash)", "user:#", false, true),
            ("memo (*) (string, expiring)", "memo (#)", false, true),
            ("user:* (hash)", "user:* (list)", false, true),
        ] {
            let ignored = NamedData { tables: vec![name.to_owned()], nodes: Vec::new() };
            let found = (ignored.name_of(table).is_some(), ignored.has_table(table));
            assert_eq!(found, (of_checks, of_sweep), "{name} and {table}");
        }
    }
}
