//! The databases that a survey has read, and their overlaps.

use stormglass_stores::{Address, Contents, Identity};

/// A successful reading of a database.
pub(super) struct Found {
    /// The position of its login.
    pub(super) login: usize,
    pub(super) address: Address,
    pub(super) contents: Contents,
    /// `None` if it was not asked for, or if the server does not tell.
    pub(super) identity: Option<Identity>,
    /// The server has needed another node for its answer.
    pub(super) is_proxy: bool,
}

impl Found {
    /// True if it has all tables of another reading, and will have those that appear later.
    pub(super) fn covers(&self, other: &Found) -> bool {
        let both = self.identity.as_ref().zip(other.identity.as_ref());
        let Some((own, its)) = both.filter(|(own, its)| own.overlaps(its)) else { return false };
        let mut rest = other.contents.clone();
        rest.remove_shared(its, (&self.contents, own));
        let is_as_wide = own.database.is_empty() || !its.database.is_empty();
        // Another user may have the rights to other tables.
        let has_its_rights =
            self.address.user == other.address.user || other.contents.table_count() > 0;
        is_as_wide && has_its_rights && rest.table_count() == 0
    }

    fn is_at(&self, address: &Address) -> bool {
        (&self.address.host, self.address.port) == (&address.host, address.port)
    }
}

/// True if a database that cannot be read at an address is read at another address of the same server.
pub(super) fn is_read_elsewhere(address: &Address, all: &[Found]) -> bool {
    let at_address = all.iter().filter(|it| it.is_at(address));
    let mut servers = at_address.filter_map(|it| Some(it.identity.as_ref()?.server.clone()));
    servers.next().is_some_and(|server| {
        let wanted = Identity { server, database: address.database.clone() };
        all.iter().any(|it| it.identity.as_ref() == Some(&wanted))
    })
}
