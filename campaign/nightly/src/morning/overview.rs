//! The tables of the morning report: the scenarios of a night, and the nights before it.

use std::fmt::Write as _;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_campaign::Report;
use stormglass_replay::escaped;

use super::{Morning, Status};
use crate::finding::Now;
use crate::{Ledger, Subject};

/// Number of nights in the trend.
const TREND: usize = 14;

/// The totals of a night, as the ledger keeps them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Totals {
    /// The end of the night, in UTC.
    pub(crate) ended: String,
    commit: Option<String>,
    seconds: u64,
    seeds: u64,
    /// Number of failures that happen, and of those that the night before did not have.
    failures: usize,
    new: usize,
}

/// The scenarios of a night, and the trend of the last nights.
#[derive(Clone, Debug)]
pub struct Overview {
    /// The cells of a row for each scenario.
    scenarios: Vec<[String; 5]>,
    /// The oldest first. The last one is this night.
    nights: Vec<Totals>,
}

impl Overview {
    /// Sums up a night with these reports, and adds its totals to the ledger.
    pub fn record(morning: &Morning, reports: &[Report], ledger: &mut Ledger) -> Overview {
        let count = |subject: Option<&Subject>, counts: fn(Status) -> bool| {
            let failures = morning.failures.iter().filter(|failure| counts(failure.status));
            failures.filter(|failure| subject.is_none_or(|it| failure.subject == *it)).count()
        };
        let happens = |status: Status| !status.is_absent();
        let row = |report: &Report| {
            let subject = Subject::from(report);
            let [all, new] =
                [happens, Status::is_fresh].map(|counts| count(Some(&subject), counts));
            let (seeds, time) = (report.seeds_run.to_string(), duration(report.elapsed_s as u64));
            [subject.to_string(), seeds, time, all.to_string(), new.to_string()]
        };
        let tonight = Totals {
            ended: Now::read().time,
            commit: morning.commit.clone(),
            seconds: reports.iter().map(|report| report.elapsed_s).sum::<f64>() as u64,
            seeds: reports.iter().map(|report| report.seeds_run).fold(0, u64::saturating_add),
            failures: count(None, happens),
            new: count(None, Status::is_fresh),
        };
        let mut nights = ledger.add_night(tonight);
        nights.drain(..nights.len().saturating_sub(TREND));
        Overview { scenarios: reports.iter().map(row).collect(), nights }
    }

    /// The time that the campaigns of this night have taken.
    pub(super) fn duration(&self) -> String {
        duration(self.nights.last().map_or(0, |tonight| tonight.seconds))
    }

    pub(super) fn scenarios(&self) -> String {
        table("Scenarios", ["scenario", "seeds", "time", "failures", "new"], &self.scenarios)
    }

    /// Empty in the first night.
    pub(super) fn trend(&self) -> String {
        let row = |Totals { ended, commit, seconds, seeds, failures, new }: &Totals| {
            let night = format!("{ended:.10} {:.12}", commit.as_deref().unwrap_or_default());
            [night, seeds.to_string(), duration(*seconds), failures.to_string(), new.to_string()]
        };
        let rows = Vec::from_iter(self.nights.iter().rev().map(row));
        match rows.len() {
            0 | 1 => String::new(),
            _ => table(
                "The last nights",
                ["night and commit", "seeds", "time", "failures", "new"],
                &rows,
            ),
        }
    }
}

fn duration(seconds: u64) -> String {
    humantime::format_duration(Duration::from_secs(seconds)).to_string()
}

/// A table that is folded if it is long. Rows whose last number is not 0 stand out.
fn table(title: &str, head: [&str; 5], rows: &[[String; 5]]) -> String {
    let open = if rows.len() <= TREND { " open" } else { "" };
    let head = head.join("</th><th>");
    let mut html =
        format!("<details{open}><summary>{title}</summary><table>\n<tr><th>{head}</th></tr>\n");
    for row in rows {
        let class = if row[4] == "0" { "" } else { " class=\"worse\"" };
        let cells = row.each_ref().map(|cell| escaped(cell)).join("</td><td>");
        let _ = writeln!(html, "<tr{class}><td>{cells}</td></tr>");
    }
    html + "</table></details>\n"
}
