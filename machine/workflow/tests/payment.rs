//! Runs the example, which shows that the machine works outside of a simulation.

#[path = "../../faction/tests/example/mod.rs"]
mod example;

use example::Example;

const EXAMPLE: Example = Example("payment");

#[test]
fn a_kill_between_a_call_and_its_record_repeats_the_key_and_charges_once() {
    let lines = EXAMPLE.lines(&[]);
    let expected = [
        "worker: committed a payment",
        "provider: 300 cents with the key payment-1: charged, receipt 1001",
        "worker: killed before the answer, started again",
        "provider: 300 cents with the key payment-1: already charged, receipt 1001",
        "worker: recorded the receipts [1001]",
        "provider: charged 300 cents in total",
    ];
    assert_eq!(lines, expected);
    let page = include_str!("../../../docs/machines/workflow.md");
    assert!(page.contains(&lines.join("\n")), "the page lacks {lines:#?}");
}

#[test]
fn an_argument_prints_the_usage() {
    assert_eq!(EXAMPLE.error(&["300"]), "error: usage: payment");
}
