use stormglass_scenarios::faction::Bootstrap;
use stormglass_simulator::Faults;

use super::Row;
use super::seeds::Seeds;
use super::unchecked::Unchecked;

/// There is no row with properties and without faults: the scenario's properties expect its faults.
pub const ROWS: &[Row] = &[
    Row {
        name: "faction-bootstrap, faults",
        seeds: 400,
        counted: [10, 210],
        make: || Seeds::of(Bootstrap::default()),
    },
    Row {
        name: "faction-bootstrap, faults, no properties",
        seeds: 400,
        counted: [10, 210],
        make: || Seeds::of(Unchecked::new(Bootstrap::default())),
    },
    Row {
        name: "faction-bootstrap, no properties",
        seeds: 400,
        counted: [10, 210],
        make: || Seeds::of(Unchecked::new(Bootstrap::default()).faults(Faults::NONE)),
    },
];
