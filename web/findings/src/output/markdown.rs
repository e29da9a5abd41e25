//! A finding for a bug tracker, with steps that need no Stormglass.

use stormglass_replay::shown;

use super::{WIDTH, text};
use crate::{Break, Finding, Recipe};

/// More backticks than a text has in a row.
fn fence(text: &str, least: usize) -> String {
    let longest = text.split(|it| it != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(least.max(longest + 1))
}

fn code(text: &str) -> String {
    let (fence, gap) = (fence(text, 1), if text.contains('`') { " " } else { "" });
    format!("{fence}{gap}{}{gap}{fence}", shown(text))
}

/// The report of a finding.
pub fn markdown(finding: &Finding) -> String {
    let text = text(finding, &[], WIDTH);
    let fence = fence(&text, 3);
    let mut report = format!("# {}\n\n{fence}text\n{text}{fence}\n", code(&finding.title));
    if let Some(recipe) = &finding.recipe {
        report += "\n## Steps to reproduce\n\n";
        report.extend(
            steps(finding, recipe).iter().zip(1..).map(|(step, nth)| format!("{nth}. {step}\n")),
        );
    }
    report
}

fn steps(
    finding: &Finding,
    Recipe { steps, is_first_use, fault, server, statement, .. }: &Recipe,
) -> Vec<String> {
    let requests = Vec::from_iter(steps.iter().map(|it| code(it))).join(", ");
    let mut all = vec![match is_first_use {
        true => "Start the application with new test data.".to_owned(),
        false => {
            format!("Start the application with test data, and let one user send: {requests}.")
        }
    }];
    let last =
        format!("Compare the answers and the data with those above: {}.", code(&finding.title));
    if statement.is_empty() {
        all.push(format!("Let several users send these requests at the same time: {requests}."));
        if let Break::Other(words) = fault
            && !words.is_empty()
        {
            all[1] = format!("Send {requests}. Meanwhile, cause this fault: {}.", code(words));
        }
        return [all, vec![last]].concat();
    }
    let moment = if matches!(fault, Break::LostAnswer | Break::Close) { "after" } else { "before" };
    all.push(format!(
        "Add a breakpoint or a sleep just {moment} this statement: {}",
        code(statement)
    ));
    all.push(format!("Send {requests}, so that the application stops there."));
    let server = code(server);
    all.push(match fault {
        Break::Reset => format!(
            "End its connection to {server}, as with `pg_terminate_backend` of PostgreSQL, `KILL` of MySQL or `CLIENT KILL` of Redis."
        ),
        Break::LostAnswer => "Raise the driver's error for a lost connection, although the statement has succeeded.".to_owned(),
        Break::Close => "Let the driver read an end of file in place of the answer, as when a proxy restarts.".to_owned(),
        Break::Victim => "Raise the driver's error for a deadlock in place of the statement.".to_owned(),
        Break::Silence => format!("Drop all packets of its connection to {server}, as with a firewall."),
        Break::DoubleClick => "Send the last request a second time, and let that one run.".to_owned(),
        Break::SecondUser(flow) => format!("Let a second user send the requests of {}, and let them run.", code(flow)),
        Break::Other(words) => format!("Cause this fault: {}.", code(words)),
    });
    all.extend([
        "Let the application continue. If the request fails, send it once more.".to_owned(),
        last,
    ]);
    all
}
