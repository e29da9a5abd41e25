//! The page on upgrades shows the code and the output of these tests.

use std::path::Path;

use stormglass_campaign::{Options, campaign};
use stormglass_generated::check_section;

use crate::planted::with_other_records;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/guide/upgrades.md");

#[test]
fn the_page_shows_a_test_that_compiles() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/example.rs");
    let text = std::fs::read_to_string(path).expect("the example is a file");
    let (_, code) = text.split_once("\n\n").expect("it begins with a comment");
    check_section(PAGE, "example", &format!("```rust\n{code}```\n"));
}

#[test]
#[ignore = "slow"]
fn the_page_shows_a_real_failure() {
    let out = tempfile::tempdir().expect("there is room for a folder");
    let options = Options { out: out.path().to_owned(), ..Options::new(0..500) };
    let report = campaign(&with_other_records(), &options);
    let summary = report.failures[0].summary.as_ref().expect("it was shrunk");
    check_section(PAGE, "failure", &format!("```text\n{summary}\n```\n"));
}
