//! The keys for the crashes, exits and output of a node.

use std::time::Duration;

use stormglass_process::internal::{LONGEST_TIME_TO_END, Rules, USUAL_TIME_TO_END};

use super::bounds::LONG_TIMES;
use super::values::{Table, Value};
use crate::Error;

/// Those of servers, clients and checks.
pub(super) const KEYS: &[&str] = &[
    "allow_signals",
    "fail_on_output",
    "fail_on_uncaught_exception",
    "allow_unsimulated_calls",
    "allow_sanitizer_reports",
];
/// Those of servers alone.
pub(super) const SERVER_KEYS: &[&str] = &[
    "must_end",
    "allow_exit",
    "fail_on_error_exit",
    "fail_on_crash_loop",
    "allow_deadlock",
    "allow_late_disk_stops",
    "must_survive_disk_errors",
];

pub(super) fn rules(table: &Table) -> Result<Rules, Error> {
    let flag = |key| table.get(key).map_or(Ok(false), Value::boolean);
    let rules = Rules {
        table: Some(table.whole.place_of_keys()),
        signals: table.read("allow_signals", signals)?.unwrap_or_default(),
        forbidden_output: table
            .items("fail_on_output")
            .iter()
            .map(text)
            .collect::<Result<_, _>>()?,
        allows_unsimulated_calls: flag("allow_unsimulated_calls")?,
        allows_sanitizer_reports: flag("allow_sanitizer_reports")?,
        allowed_exits: table
            .items("allow_exit")
            .iter()
            .map(|it| Ok(it.number(0..=255)? as i32))
            .collect::<Result<_, _>>()?,
        allows_deadlock: flag("allow_deadlock")?,
        must_survive_disk_errors: flag("must_survive_disk_errors")?,
        allows_late_disk_stops: flag("allow_late_disk_stops")?,
        fails_on_error_exit: flag("fail_on_error_exit")?,
        fails_on_crash_loop: flag("fail_on_crash_loop")?,
        fails_on_uncaught_exception: flag("fail_on_uncaught_exception")?,
        ..Rules::default()
    };
    match table.get("allow_late_disk_stops") {
        Some(key) if rules.allows_late_disk_stops && rules.must_survive_disk_errors => {
            Err(key.error("contradicts `must_survive_disk_errors`; remove one of them"))
        }
        _ => Ok(rules),
    }
}

/// The value of `must_end`: a switch, or the time after the faults within which the node must end.
pub(super) fn time_to_end(table: &Table) -> Result<Option<Duration>, Error> {
    let Some(key) = table.get("must_end") else { return Ok(None) };
    let time = match key.boolean() {
        Ok(false) => return Ok(None),
        Ok(true) => USUAL_TIME_TO_END,
        Err(mismatch) if key.string().is_err() => return Err(mismatch),
        Err(_) => key.duration(*LONG_TIMES.start()..=LONGEST_TIME_TO_END)?,
    };
    // A service of Compose has a `restart` without asking for it.
    let others = ["once", "restart", "must_recover", "upgrade", "spare", "failover", "equal"];
    let is_set = |other: &&str| {
        table.get(other).is_some_and(|it| {
            !matches!(it.boolean(), Ok(false)) && (*other != "restart" || !it.is_literal())
        })
    };
    match others.into_iter().find(is_set) {
        Some(other) => Err(key.error(format!("contradicts `{other}`; remove one of them"))),
        None => Ok(Some(time)),
    }
}

fn text(value: &Value) -> Result<String, Error> {
    match value.string()? {
        "" => Err(value.error("is empty; write a text such as \"Traceback\"")),
        text => Ok(text.to_owned()),
    }
}

fn signals(table: &Value) -> Result<Vec<(String, i32)>, Error> {
    if !table.is_table() {
        return Err(table.error_with("names no program; write", "{ worker = \"SIGSEGV\" }"));
    }
    let known = Rules::crash_signals();
    let known = known.each_ref().map(|(name, number)| (name.as_str(), *number));
    let mut allowed = Vec::new();
    for (program, signals) in table.entries()? {
        if program.is_empty() || program.contains('/') || signals.is_table() {
            return Err(signals.error("write the name of a program in quotes, without its folder"));
        }
        for signal in signals.items() {
            allowed.push((program.to_owned(), signal.one_of(&known)?));
        }
    }
    Ok(allowed)
}
