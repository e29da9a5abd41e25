//! The pages of a finding and of a campaign. They have no script, and load nothing.

use std::collections::BTreeMap;

use percent_encoding::utf8_percent_encode;
use stormglass_replay::{escaped, shown};
use stormglass_searchers::{Cell, Hazard, Row, Tried};
use stormglass_simulator::internal::Excuse;

use super::pull_request::IN_PATH;
use super::text::snippet;
use crate::Finding;
use crate::finding::{LaneEntry, Lanes, Role};

/// The most characters of a line of source code.
const WIDEST: usize = 200;

const HAZARDS: [(Hazard, &str); 5] = [
    (Hazard::Error, "it fails"),
    (Hazard::LostAnswer, "its answer is lost"),
    (Hazard::Kill, "the application is killed"),
    (Hazard::Race, "a second request overlaps"),
    (Hazard::Outage, "its server is down or late"),
];

fn safe(text: &str) -> String {
    escaped(&shown(text))
}

fn document(title: &str, body: &str) -> String {
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <title>{}</title>\n<style>\n{}</style>\n<main>\n{body}</main>\n</html>\n",
        safe(title),
        include_str!("page.css")
    )
}

fn badge(finding: &Finding) -> String {
    format!(
        "<span class=\"badge {0}\">{0}: {1}</span>",
        finding.level(),
        finding.harm.damage().name()
    )
}

/// The page of a finding, with `further` facts.
pub fn page(finding: &Finding, further: &[(&str, String)]) -> String {
    let mut body = format!("{}\n<h1>{}</h1>\n", badge(finding), safe(&finding.title));
    body.extend(finding.cure.iter().map(|it| format!("<p class=\"cure\">{}</p>\n", safe(it))));
    let source = Vec::from_iter(snippet(finding, WIDEST).iter().map(|it| safe(it)));
    body.extend((!source.is_empty()).then(|| format!("<pre>{}</pre>\n", source.join("\n"))));
    let has_lanes = !finding.lanes.entries.is_empty();
    body.extend(has_lanes.then(|| lanes(&finding.lanes)));
    let facts = finding.facts.iter().map(|(heading, fact)| (&**heading, fact));
    let facts = facts.filter(|it| !has_lanes || !["saved", "skipped"].contains(&it.0));
    let facts = facts.filter(|(_, fact)| finding.lanes.entries.iter().all(|it| it.text != **fact));
    let facts = facts
        .chain(finding.also.iter().map(|it| ("also", it)))
        .chain(further.iter().map(|it| (it.0, &it.1)));
    let facts = facts.map(|(heading, fact)| format!("<dt>{}<dd>{}\n", safe(heading), safe(fact)));
    document(&finding.title, &format!("{body}<dl>\n{}</dl>\n", String::from_iter(facts)))
}

fn lanes(Lanes { names, entries }: &Lanes) -> String {
    let head = String::from_iter(names.iter().map(|it| format!("<th>{}", safe(it))));
    let row = |LaneEntry { lane, text, role }: &LaneEntry| {
        let class = match role {
            Role::Plain => "plain",
            Role::Write if names.len() > 1 => "write",
            Role::Write => "saved",
            Role::Fault => "fault",
            Role::Skipped => "skipped",
        };
        let tag = if names.len() == 1 && *role != Role::Plain {
            format!("<b>{class}</b> ")
        } else {
            String::new()
        };
        let [before, after] = [*lane, names.len() - lane - 1].map(|it| "<td>".repeat(it));
        format!("<tr>{before}<td class=\"{class}\">{tag}{}{after}\n", safe(text))
    };
    format!(
        "<table class=\"lanes\">\n<tr>{head}\n{}</table>\n",
        String::from_iter(entries.iter().map(row))
    )
}

/// A link to the page of a finding, which is in the same folder.
fn link(finding: &Finding, words: &str) -> String {
    let name = finding.log.as_ref().and_then(|it| it.file_stem()?.to_str());
    match name.map(|it| utf8_percent_encode(it, IN_PATH)) {
        Some(name) => format!("<a href=\"{name}.html\">{}</a>", safe(words)),
        None => safe(words),
    }
}

/// The page of a campaign: its verdict, its findings, and the effects of each flow against their faults.
pub fn campaign_page(verdict: &str, findings: &[Finding], table: &[Tried]) -> String {
    let mut body = format!("<h1>{}</h1>\n<ol>\n", safe(verdict));
    body.extend(findings.iter().map(|it| format!("<li>{} {}\n", badge(it), link(it, &it.title))));
    body += "</ol>\n";
    let mut flows = BTreeMap::<_, BTreeMap<_, BTreeMap<_, Vec<_>>>>::new();
    for run @ Tried { cell: Cell { flow, message, row, .. }, .. } in table {
        let number = message.as_ref().map_or(u32::MAX, |it| it.0);
        flows.entry(flow).or_default().entry(number).or_default().entry(row).or_default().push(run);
    }
    let head = String::from_iter(HAZARDS.map(|it| format!("<th>{}", it.1)));
    for (flow, messages) in flows {
        body +=
            &format!("<h2>{}</h2>\n<table class=\"effects\">\n<tr><th>work{head}\n", safe(flow));
        for rows in messages.values() {
            let message = rows.values().flatten().find_map(|it| it.cell.message.as_ref());
            body += &format!(
                "<tr><th colspan=\"6\">{}\n",
                safe(message.map_or("background work", |it| &it.1))
            );
            body += &folded_rows(rows, findings);
        }
        body += "</table>\n";
    }
    document(verdict, &body)
}

/// The rows of one message. Those with the same name and the same results become one, at the place of the first.
fn folded_rows(rows: &BTreeMap<&Row, Vec<&Tried>>, findings: &[Finding]) -> String {
    let mut folded = Vec::<([String; 2], usize)>::new();
    for (row, runs) in rows {
        let content = [name_of(row), cells(runs, findings)];
        match folded.iter_mut().find(|(other, _)| *other == content) {
            Some((_, count)) => *count += 1,
            None => folded.push((content, 1)),
        }
    }
    let line = |([name, cells], count): ([String; 2], usize)| match count {
        1 => format!("<tr><td>{name}{cells}\n"),
        _ => format!("<tr><td>{name} <small>{count} times</small>{cells}\n"),
    };
    folded.into_iter().map(line).collect()
}

fn name_of(row: &Row) -> String {
    match row {
        Row::Effect { name, is_of_first_use: false, .. } => safe(name),
        Row::Effect { name, .. } => format!("{} <small>first use</small>", safe(name)),
        Row::Statements => "other statements".to_owned(),
        Row::Answer => "the request itself".to_owned(),
    }
}

/// The results of the runs of one row, with a cell for each hazard.
fn cells(runs: &[&Tried], findings: &[Finding]) -> String {
    let cell = |(hazard, _)| {
        let own = || runs.iter().filter(move |it| it.cell.hazard == hazard);
        let failures = own().filter_map(|it| it.failure.as_deref());
        let failures = failures
            .map(|it| Excuse::of(it).map_or((None, it.to_owned()), |(why, it)| (Some(why), it)));
        let Some((excuse, signature)) = failures.min_by_key(|it| it.0.is_some()) else {
            return match (own().count(), own().all(|it| it.is_made)) {
                (0, _) => "<td>".to_owned(),
                (_, true) => "<td class=\"survives\">survives".to_owned(),
                (_, false) => "<td>not run".to_owned(),
            };
        };
        let (class, word) = match excuse {
            None => ("error", "fails"),
            Some(Excuse::Warning) => ("warning", "warns"),
            Some(Excuse::Accepted) => ("warning", "accepted"),
        };
        let finding = findings.iter().zip(1..).find(|it| it.0.signatures.contains(&signature));
        let content =
            finding.map_or(word.to_owned(), |(it, number)| link(it, &format!("{word} ({number})")));
        format!("<td class=\"{class}\" title=\"{}\">{content}", safe(&signature))
    };
    HAZARDS.map(cell).concat()
}
