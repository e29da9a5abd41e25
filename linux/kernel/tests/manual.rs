//! Generates the manual's tables of faults and of system calls.
#![cfg(all(system_calls, target_arch = "x86_64"))]

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::{Asked, CallRow, Family, Setting};

#[track_caller]
fn check(page: &str, section: &str, content: &str) {
    let path = format!("{}/../../docs/{page}.md", env!("CARGO_MANIFEST_DIR"));
    stormglass_generated::check_section(path, section, content);
}

fn need(asked: Asked) -> &'static str {
    match asked {
        Asked::Always => "",
        Asked::WithSwitch => "its switch",
        Asked::ByDefaultWith(setting) | Asked::WithSwitchOr(setting) => match setting {
            Setting::Sites => "",
            Setting::Delay => "`delay`",
            Setting::Pause => "`pause`",
            Setting::Crash => "`crash`",
            Setting::FullDisk => "`full_disk`",
            Setting::FailingFlush => "`failing_flush`",
        },
    }
}

#[test]
fn the_manual_has_each_fault() {
    let mut table = "| family | fault | needs | spares clients |\n|---|---|---|---|\n".to_owned();
    for row in Family::ALL.iter().map(|family| family.row()) {
        let spares = if row.spares_clients { "yes" } else { "" };
        table +=
            &format!("| `{}` |{} | {} | {spares} |\n", row.name(), row.manual, need(row.asked));
    }
    check("reference/faults", "families", &table);
}

/// A table with a row for each text, and the calls that have it.
fn table(heading: &str, texts: impl Iterator<Item = (Sysno, String)>) -> String {
    let mut rows: Vec<(String, String)> = Vec::new();
    for (name, text) in texts {
        match rows.iter_mut().find(|row| row.1 == text) {
            Some((names, _)) => *names += &format!(", `{name}`"),
            None => rows.push((format!("`{name}`"), text)),
        }
    }
    let rows =
        String::from_iter(rows.iter().map(|(names, text)| format!("| {names} | {text} |\n")));
    format!("| calls | {heading} |\n|---|---|\n{rows}")
}

#[test]
fn the_manual_has_the_limits_of_each_call() {
    let (page, all) = ("internals/system-calls", CallRow::all());
    let refused = all.iter().filter_map(|(name, _)| Some((*name, CallRow::of(*name).refuses?)));
    check(page, "refused calls", &table("refused", refused.map(|it| (it.0, it.1.to_owned()))));
    let failing = all.iter().filter_map(|&(name, error)| Some((name, format!("`{:?}`", error?))));
    check(page, "failing calls", &table("error", failing));
}
