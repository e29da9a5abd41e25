//! Finds the addresses that lead to one database, such as those of a server and of its pooler.
//!
//! Two databases may have equal contents, so each server is asked for its identity.

use stormglass_oracle::gaps::Gap;
use stormglass_process::internal::Laboratory;
use stormglass_stores::Read;

use super::found::Found;
use super::survey::Survey;
use crate::flows::stores::{Server, Session};

impl Survey {
    /// Asks the servers for their identities, if there are several addresses of their kind.
    pub(super) fn identify(
        &mut self,
        laboratory: &mut Laboratory<'_>,
        all: &mut [Found],
    ) -> Result<(), String> {
        let kinds = Vec::from_iter(all.iter().map(|it| it.address.kind));
        // A server of PostgreSQL or MySQL is known by the locks of the earlier sessions, so all sessions stay open.
        let mut sessions = Vec::new();
        for (number, found) in all.iter_mut().enumerate() {
            if kinds.iter().filter(|kind| **kind == found.address.kind).count() > 1
                && let Ok(mut session) =
                    Session::identifying(&found.address, number, laboratory.kernel())
            {
                self.has_thawed = false;
                if let Ok(Read::Identity(identity)) = self.finish(laboratory, &mut session)? {
                    found.identity = Some(identity);
                }
                found.is_proxy = self.has_thawed;
                sessions.push(session);
            }
        }
        sessions.into_iter().for_each(|mut session| session.close(laboratory.kernel()));
        Ok(())
    }

    /// Keeps the readings that add any table. A direct address comes first, since only there can the study see each commit.
    pub(super) fn keep_distinct(&mut self, mut all: Vec<Found>) {
        all.sort_by_key(|it| it.is_proxy);
        let mut kept = Vec::<Found>::new();
        for found in all {
            if kept.iter().any(|it| it.covers(&found)) {
                continue;
            }
            let may_be_copy = |other: &Found| {
                (found.identity.is_none() || other.identity.is_none())
                    && other.address.kind == found.address.kind
                    && other.contents == found.contents
            };
            if found.contents.table_count() > 0 && kept.iter().any(may_be_copy) {
                self.gaps.insert(Gap::Unidentified(found.address.to_string()));
            }
            kept.push(found);
        }
        for Found { login, address, contents, identity, .. } in kept {
            self.stores.add_server(&mut self.base, &address, contents);
            self.stores.servers.push(Server::new(login, address.database, identity));
        }
        self.stores.count_once(&mut self.base, &self.logins);
    }
}
