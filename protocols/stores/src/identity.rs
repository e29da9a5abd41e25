//! Tells whether two addresses lead to one database, as those of a server and of its pooler do.

use std::collections::BTreeSet;

use crate::{Cell, Contents, Error, Kind};

/// A running server and one of its databases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// Differs between any two servers.
    pub server: String,
    /// The server's own name for the database, which a proxy may rename. Empty for all databases.
    pub database: String,
}

impl Identity {
    pub(crate) fn new(kind: Kind, server: &str, database: &str) -> Identity {
        Identity { server: format!("{kind:?} {server}"), database: database.to_owned() }
    }

    /// The identity in the only row of a result.
    pub(crate) fn of_result(kind: Kind, result: &Contents) -> Result<Identity, Error> {
        match result.tables.values().flat_map(|it| &it.rows).next().map(Vec::as_slice) {
            Some([Cell::Text(server), Cell::Text(database)]) => {
                Ok(Identity::new(kind, server, database))
            }
            _ => Err(Identity::UNTOLD),
        }
    }

    pub(crate) const UNTOLD: Error = Error::Broken("the server does not tell its identity");

    /// True if both may have the same tables.
    pub fn overlaps(&self, other: &Identity) -> bool {
        let databases = [&self.database, &other.database];
        self.server == other.server
            && (databases[0] == databases[1] || databases.iter().any(|it| it.is_empty()))
    }

    /// The name of one of its tables in a reading of all databases.
    fn qualified(&self, table: &str) -> String {
        match &*self.database {
            "" => table.to_owned(),
            database => format!("{}.{table}", Contents::table_name("", database)),
        }
    }
}

impl Contents {
    /// Number of its tables that were read or counted.
    pub fn table_count(&self) -> usize {
        self.tables.len() + self.counts.len()
    }

    /// Removes the tables that another reading of an [overlapping](Identity::overlaps) database has, too.
    pub fn remove_shared(&mut self, own: &Identity, (other, its): (&Contents, &Identity)) {
        let names = other.tables.keys().chain(other.counts.keys());
        let shared = BTreeSet::from_iter(names.map(|it| its.qualified(it)));
        let is_own = |name: &String| !shared.contains(&own.qualified(name));
        self.tables.retain(|name, _| is_own(name));
        self.counts.retain(|name, _| is_own(name));
        self.unread.retain(is_own);
    }
}
