//! `docs/internals/checkers.md` says what the code says, and each oracle has its file here.

use std::fmt::Write;
use std::path::Path;

use stormglass_simulator::ORACLES;

const PACKAGE: &str = env!("CARGO_MANIFEST_DIR");

fn table() -> String {
    let mut table = String::from(
        "| check | meaning | parameters | reports nothing if | bug that only it finds |\n|---|---|---|---|---|\n",
    );
    for oracle in ORACLES {
        let reports = oracle.reports.map(|name| format!(" (*{name}*)")).unwrap_or_default();
        let only_finds = if oracle.only_finds.is_empty() { "–" } else { oracle.only_finds };
        writeln!(
            table,
            "| {}{reports} | {} | {} | {} | {only_finds} |",
            oracle.name, oracle.what, oracle.parameters, oracle.silent
        )
        .expect("a text takes what is written");
    }
    table
}

#[test]
fn the_table_of_oracles_is_that_of_the_code() {
    let document = Path::new(PACKAGE).join("../docs/internals/checkers.md");
    stormglass_generated::check_section(document, "oracles", &table());
}

#[test]
fn each_oracle_that_claims_to_find_something_has_a_test() {
    for oracle in ORACLES.iter().filter(|oracle| !oracle.only_finds.is_empty()) {
        let file = format!("tests/checks/{}.rs", oracle.name.replace(' ', "_"));
        assert!(Path::new(PACKAGE).join(&file).is_file(), "{file} is not there");
    }
}
