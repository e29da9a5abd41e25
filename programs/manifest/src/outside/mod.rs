//! The outside world: one further node that has all other names, and the checker of its calls.

mod checker;
mod node;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use stormglass_outside::{Config, Ledger};
use stormglass_process::internal::{Key, OutsideServer as Server, Service, ServicePlan};

pub(crate) use self::checker::{count, is_simulated, repetition, verdict};
pub(crate) use self::node::{effects, latest_call, messages, objects, problems, repeated};

/// The settings of the outside world.
#[derive(Hash)]
pub(crate) struct Outside {
    config: Arc<Config>,
    /// The files from which answers come.
    pub(crate) recordings: Vec<PathBuf>,
    /// The host names of the servers. The other nodes belong to the test, so their calls meet no faults.
    servers: Vec<String>,
    round_trip: Duration,
    has_clients: bool,
}

impl fmt::Debug for Outside {
    /// A recording can be large.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Outside").finish_non_exhaustive()
    }
}

impl ServicePlan for Outside {
    fn start(&self) -> Box<dyn Service> {
        let ledger = Ledger::new(self.round_trip, self.has_clients);
        Box::new(Server::new(self.config.clone(), self.servers.clone(), ledger))
    }

    fn key(&self) -> Key {
        Key::of(self)
    }
}
