//! The comparison of generated files, on which the tests of the documents rely.

use std::path::Path;

use stormglass_generated::{check_file, with_section};

#[test]
fn a_section_is_replaced_and_the_rest_stays() {
    let document = "one\n<!-- x: begin -->\nold\n<!-- x: end -->\ntwo\n";
    let replaced = with_section(Path::new("page"), document, "x", "new\n");
    assert_eq!(replaced, document.replace("old", "new"));
}

#[test]
fn an_outdated_file_is_reported_with_its_first_different_line() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let path = folder.path().join("table.md");
    check_file(&path, "one\ntwo\n", true);
    check_file(&path, "one\ntwo\n", false);
    let message = std::panic::catch_unwind(|| check_file(&path, "one\nthree\n", false))
        .expect_err("it is outdated");
    let message = message.downcast::<String>().expect("it is a text");
    assert!(message.contains("table.md:2: is outdated"), "{message}");
}
