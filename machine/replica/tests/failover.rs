//! Runs the example, which shows that the machine works outside of a simulation.

#[path = "../../faction/tests/example/mod.rs"]
mod example;

use example::Example;

const EXAMPLE: Example = Example("failover");

/// The last word before `end`, as a number.
fn number_before(line: &str, end: &str) -> u32 {
    let (start, _) = line.split_once(end).expect(line);
    start.rsplit(' ').next().and_then(|word| word.parse().ok()).expect(line)
}

#[test]
#[ignore = "slow"]
fn a_killed_leader_is_replaced_and_catches_up() {
    let lines = EXAMPLE.lines(&[]);
    assert_eq!(lines.len(), 6, "{lines:#?}");
    let [first, killed, next, last] = [0, 1, 3, 5].map(|nth| number_before(&lines[nth], ", log"));
    let survivors = Vec::from_iter((0..3).filter(|id| *id != killed));
    assert!(survivors.contains(&next), "{lines:#?}");
    let records = number_before(&lines[4], " records");
    assert!(records >= 3, "its epoch and two entries are durable: {lines:#?}");
    let expected = [
        format!("nodes [0, 1, 2]: leader {first}, log []"),
        format!(r#"nodes [0, 1, 2]: leader {killed}, log ["one", "two"]"#),
        format!("node {killed}: killed"),
        format!(r#"nodes {survivors:?}: leader {next}, log ["one", "two", "three"]"#),
        format!("node {killed}: started again, {records} records found in its file"),
        format!(r#"nodes [0, 1, 2]: leader {last}, log ["one", "two", "three"]"#),
    ];
    assert_eq!(lines, expected);

    // A busy computer may elect other leaders than the page shows.
    let without_numbers = |text: &str| text.replace(char::is_numeric, "");
    let page = without_numbers(include_str!("../../../docs/machines/replica.md"));
    assert!(page.contains(&without_numbers(&lines.join("\n"))), "the page lacks {lines:#?}");
}

#[test]
fn an_argument_prints_the_usage() {
    assert_eq!(EXAMPLE.error(&["--restart"]), "error: usage: failover");
}
