//! Workloads, and the systems that can run them.

use crate::test_program::TESTS;

/// A workload.
pub struct Workload {
    /// Name, here and in the programs.
    pub name: &'static str,
    /// Description.
    pub about: &'static str,
    /// Unit of the costs.
    pub unit: &'static str,
    /// Systems that can run it, in the order of the table.
    pub systems: &'static [System],
}

/// A system with one way to run a workload.
pub struct System {
    /// Name in the table.
    pub name: &'static str,
    /// Crate whose version is named in the table, if it is a release.
    pub release: Option<&'static str>,
    /// Package in `systems/`.
    pub package: &'static str,
    /// Name of the way in that program, or of the test program.
    pub way: &'static str,
    /// Compiler flags that the system needs.
    pub rustflags: &'static [&'static str],
    /// Size of a timed run: in messages, or for raft in virtual seconds.
    pub size: u64,
    /// Sizes of the short and the long run for counting allocations and instructions. They have
    /// many seeds if seeds differ in their random choices. None if a seed has a process of its own.
    pub counted: Option<[u64; 2]>,
}

/// The system with which the others are compared.
pub const STORMGLASS: &str = "Stormglass";

/// All workloads.
pub const WORKLOADS: &[Workload] = &[PING_PONG, RAFT, ECHO, HTTP, START, SMALL, HOSTS];

const PING_PONG: Workload = Workload {
    name: "ping-pong",
    about: "Five nodes, five games, one message in flight in each.",
    unit: "message",
    systems: &[
        System {
            name: "floor: a heap and a ChaCha8 draw",
            release: None,
            package: "peer-floor",
            way: "heap",
            rustflags: &[],
            size: 5_000_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: STORMGLASS,
            release: None,
            package: "peer-stormglass",
            way: "no-faults",
            rustflags: &[],
            size: 2_000_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "Stormglass, delays drawn",
            release: None,
            package: "peer-stormglass",
            way: "delays",
            rustflags: &[],
            size: 2_000_000,
            counted: Some([100_000, 600_000]),
        },
        System {
            name: "Stormglass, all faults",
            release: None,
            package: "peer-stormglass",
            way: "all-faults",
            rustflags: &[],
            size: 2_000_000,
            counted: Some([100_000, 600_000]),
        },
        System {
            name: "Stateright",
            release: Some("stateright"),
            package: "peer-stateright",
            way: "simulation",
            rustflags: &[],
            size: 300_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "Moonpool, raw",
            release: Some("moonpool-sim"),
            package: "peer-moonpool",
            way: "raw",
            rustflags: &[],
            size: 300_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "MadSim",
            release: Some("madsim"),
            package: "peer-madsim",
            way: "endpoint",
            rustflags: &["--cfg", "madsim"],
            size: 300_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "Turmoil, tick = latency",
            release: Some("turmoil"),
            package: "peer-turmoil",
            way: "tick-of-latency",
            rustflags: &[],
            size: 200_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "AnySystem",
            release: Some("anysystem"),
            package: "peer-anysystem",
            way: "simulation",
            rustflags: &[],
            size: 200_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "Moonpool, SimulationBuilder",
            release: Some("moonpool-sim"),
            package: "peer-moonpool",
            way: "builder",
            rustflags: &[],
            size: 200_000,
            counted: Some([2_000, 12_000]),
        },
        System {
            name: "Turmoil, defaults",
            release: Some("turmoil"),
            package: "peer-turmoil",
            way: "defaults",
            rustflags: &[],
            size: 20_000,
            counted: Some([1_000, 4_000]),
        },
    ],
};

const RAFT: Workload = Workload {
    name: "raft",
    about: "Five nodes, ten clients without pauses between operations, 1 % of messages lost.",
    unit: "event",
    systems: &[
        System {
            name: STORMGLASS,
            release: None,
            package: "peer-stormglass",
            way: "judged",
            rustflags: &[],
            size: 60,
            counted: Some([20, 60]),
        },
        System {
            name: "Stormglass, no properties",
            release: None,
            package: "peer-stormglass",
            way: "alone",
            rustflags: &[],
            size: 100,
            counted: Some([20, 60]),
        },
        System {
            name: "raft of TiKV, bare loop",
            release: Some("raft"),
            package: "peer-tikv-raft",
            way: "bare-loop",
            rustflags: &[],
            size: 60,
            counted: Some([20, 60]),
        },
    ],
};

const ECHO: Workload = Workload {
    name: "echo",
    about: "Four clients ask a service on a TCP connection each, one request after the other.",
    unit: "request",
    systems: &[
        System {
            name: STORMGLASS,
            release: None,
            package: "peer-programs",
            way: "echo",
            rustflags: &[],
            size: 400_000,
            counted: None,
        },
        System {
            name: "Stormglass, all faults",
            release: None,
            package: "peer-programs",
            way: "echo-all-faults",
            rustflags: &[],
            size: 400_000,
            counted: None,
        },
        System {
            name: "MadSim",
            release: Some("madsim"),
            package: "peer-madsim",
            way: "echo",
            rustflags: &["--cfg", "madsim"],
            size: 100_000,
            counted: None,
        },
        System {
            name: "Turmoil, tick = latency",
            release: Some("turmoil"),
            package: "peer-turmoil",
            way: "echo-tick-of-latency",
            rustflags: &[],
            size: 100_000,
            counted: None,
        },
        System {
            name: "Turmoil, defaults",
            release: Some("turmoil"),
            package: "peer-turmoil",
            way: "echo",
            rustflags: &[],
            size: 20_000,
            counted: None,
        },
    ],
};

const HTTP: Workload = Workload {
    name: "http",
    about: "The same over HTTP/1.1 with hyper, which gets no answer on MadSim.",
    unit: "request",
    systems: &[
        System {
            name: STORMGLASS,
            release: None,
            package: "peer-programs",
            way: "http",
            rustflags: &[],
            size: 100_000,
            counted: None,
        },
        System {
            name: "Stormglass, all faults",
            release: None,
            package: "peer-programs",
            way: "http-all-faults",
            rustflags: &[],
            size: 100_000,
            counted: None,
        },
        System {
            name: "Turmoil, tick = latency",
            release: Some("turmoil"),
            package: "peer-turmoil",
            way: "http-tick-of-latency",
            rustflags: &[],
            size: 60_000,
            counted: None,
        },
        System {
            name: "Turmoil, defaults",
            release: Some("turmoil"),
            package: "peer-turmoil",
            way: "http",
            rustflags: &[],
            size: 20_000,
            counted: None,
        },
    ],
};

const START: Workload = Workload {
    name: "start",
    about: "Three nodes start, sleep for a second, and end.",
    unit: "run",
    systems: &[
        System {
            name: "a process that ends at once",
            release: None,
            package: "peer-programs",
            way: "fork",
            rustflags: &[],
            size: 500,
            counted: None,
        },
        System {
            name: STORMGLASS,
            release: None,
            package: "peer-programs",
            way: "functions",
            rustflags: &[],
            size: 5_000,
            counted: None,
        },
    ],
};

const SMALL: Workload = Workload {
    name: "small",
    about: "An unoptimised test with one server and ten requests, with the start of its processes.",
    unit: "seed",
    systems: &[on_stormglass(256), on_turmoil(256)],
};

const HOSTS: Workload = Workload {
    name: "hosts",
    about: "An unoptimised test in which 500 hosts gossip, with the start of its processes.",
    unit: "seed",
    systems: &[on_stormglass(2), on_turmoil(1)],
};

/// A test with so many seeds.
const fn on_stormglass(size: u64) -> System {
    let (name, way) = (STORMGLASS, "on_stormglass");
    System { name, release: None, package: TESTS, way, rustflags: &[], size, counted: None }
}

const fn on_turmoil(size: u64) -> System {
    let (name, way) = ("Turmoil, tick = latency", "on_turmoil");
    System { name, release: Some("turmoil"), way, ..on_stormglass(size) }
}

/// Names of all workloads.
pub fn names() -> Vec<&'static str> {
    WORKLOADS.iter().map(|workload| workload.name).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_workload_has_stormglass_and_unique_names() {
        for workload in WORKLOADS {
            let names: BTreeSet<_> = workload.systems.iter().map(|system| system.name).collect();
            assert_eq!(names.len(), workload.systems.len(), "in {}", workload.name);
            assert!(names.contains(STORMGLASS), "in {}", workload.name);
        }
    }
}
