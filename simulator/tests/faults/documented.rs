//! `docs/reference/machine-faults.md` says what the code says.

use std::fmt::Write;

use stormglass_simulator::Faults;

fn table() -> String {
    let mut table = String::from(
        "| family | effect | parameters | no effect with | bug that only it finds |\n|---|---|---|---|---|\n",
    );
    let mut families = Faults::FAMILIES.to_vec();
    families.sort_by_key(|family| family.name);
    for family in families {
        let (name, what, dull) = (family.name, family.what, family.dull);
        let (parameters, only_finds) = (family.parameters, family.only_finds);
        writeln!(table, "| {name} | {what} | {parameters} | {dull} | {only_finds} |")
            .expect("a text takes what is written");
    }
    table
}

#[test]
fn the_table_of_faults_is_that_of_the_code() {
    let document = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/machine-faults.md");
    stormglass_generated::check_section(document, "families", &table());
}
