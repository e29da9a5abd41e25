use stormglass_campaign::Registry;
use stormglass_checkers::Log;
use stormglass_simulator::{Faults, Plain, Settings};

use crate::Server;

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("omnipaxos", "omnipaxos", || log::<false>("omnipaxos", Faults::ALL))
        .with("omnipaxos-snapshots", "omnipaxos with snapshots", || {
            log::<true>("omnipaxos-snapshots", Faults::ALL)
        })
        .with("omnipaxos-network", "omnipaxos without restarts", || {
            let faults = Faults { drop: true, delay: true, cut: true, clog: true, ..Faults::NONE };
            log::<false>("omnipaxos-network", faults)
        })
}

fn log<const SNAPSHOTS: bool>(name: &'static str, faults: Faults) -> Plain<Server<SNAPSHOTS>, Log> {
    Log::scenario(name, 3, |_| Server::default())
        .settings(Settings { faults, ..Settings::default() })
}
