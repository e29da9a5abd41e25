//! A finding in the form of a compiler's error.

use stormglass_replay::internal::{shortened, shown_line, wrap};
use stormglass_replay::shown;

use crate::account::Frame;
use crate::finding::{LaneEntry, Lanes};
use crate::{Finding, Label};

/// The width of the headings, with their indentation.
const MARGIN: usize = 13;
/// A narrower terminal wraps the lines itself.
const NARROWEST: usize = 80;
/// Most titles of further failures.
const MOST_OTHERS: usize = 2;

/// The lines of a finding, and then the `further` facts, which are not cut.
pub fn text(finding: &Finding, further: &[(&str, String)], width: usize) -> String {
    let Finding { harm, title, also, facts, lanes, cure, .. } = finding;
    let (width, severity) = (width.max(NARROWEST), harm.damage().name());
    let room = width - MARGIN;
    let mut rows = Vec::new();
    for (nth, (heading, fact)) in facts.iter().enumerate() {
        match &**heading {
            "detail" => rows.extend(wrap(fact, room).into_iter().map(|it| ("detail", it))),
            // A path is of use only if it is whole.
            "path" | "callers" | "sent by" | "exception" => {
                rows.push((heading, cut(fact, 2 * room)))
            }
            heading => rows.push((heading, cut(fact, room))),
        }
        if nth == 0 && finding.is_race() {
            rows.extend(side_by_side(lanes, room).into_iter().map(|it| ("race", it)));
        }
    }
    rows.extend(also.iter().take(MOST_OTHERS).map(|it| ("also", cut(it, room))));
    rows.extend(
        (also.len() > MOST_OTHERS)
            .then(|| ("also", format!("and {} more", also.len() - MOST_OTHERS))),
    );
    rows.extend(cure.iter().flat_map(|it| wrap(it, room)).map(|it| ("help", it)));
    rows.extend_from_slice(further);
    let mut lines = vec![format!("{}[{severity}]: {title}", finding.level())];
    lines.extend(snippet(finding, width));
    for (nth, (heading, row)) in rows.iter().enumerate() {
        let heading = if nth > 0 && rows[nth - 1].0 == *heading { "" } else { heading };
        lines.push(format!("  {heading:width$}{row}", width = MARGIN - 2));
    }
    lines.iter().map(|it| shown_line(it.trim_end()) + "\n").collect()
}

/// The title of a finding, its line and its fault.
pub fn brief(finding: &Finding, width: usize) -> String {
    let facts = finding.facts.iter().filter(|(heading, _)| heading == "fault").cloned().collect();
    let labels = Vec::from_iter(finding.labels.last().cloned());
    let (lanes, cure) = Default::default();
    text(&Finding { facts, labels, lanes, cure, ..finding.clone() }, &[], width)
}

fn cut(text: &str, room: usize) -> String {
    let text = shown(text);
    if text.chars().count() <= room { text } else { shortened(&text, room - 2) }
}

/// The lines of source code, each with its remark.
pub(super) fn snippet(Finding { labels, caller, .. }: &Finding, width: usize) -> Vec<String> {
    let digits = labels.iter().map(|it| it.frame.line.to_string().len()).max().unwrap_or(0) + 1;
    let (gutter, mut lines) = (" ".repeat(digits), Vec::new());
    for (nth, Label { frame: frame @ Frame { file, line, text, .. }, remark }) in
        labels.iter().enumerate()
    {
        let Some(text) = text else {
            lines.push(format!("{gutter}--> {}: {remark}", frame.in_words()));
            continue;
        };
        if nth == 0 || labels[nth - 1].frame.file != *file {
            let last =
                labels.iter().rfind(|it| it.frame.file == *file).map_or(*line, |it| it.frame.line);
            lines.push(format!("{gutter}--> {file}:{last}"));
        }
        let (room, sign) = (width - digits - 3, if nth + 1 == labels.len() { "^" } else { "-" });
        let code = cut(&text.trim().replace('\t', " "), room);
        let underline =
            sign.repeat(code.chars().count().min(room.saturating_sub(remark.len() + 1)));
        lines.extend([
            format!("{line:digits$} | {code}"),
            format!("{gutter} | {underline} {remark}"),
        ]);
    }
    lines.extend(caller.iter().map(|it| format!("{gutter} = called from {}:{}", it.file, it.line)));
    lines
}

/// A long entry of the left lane runs on into the right one, which is empty in that row.
fn side_by_side(Lanes { names, entries }: &Lanes, room: usize) -> Vec<String> {
    let width = (room - 3) * 2 / 5;
    let row = |left: &str, right: &str| {
        format!("{:width$} │ {}", cut(left, width), cut(right, room - 3 - width))
    };
    let rows = entries.iter().map(|LaneEntry { lane, text, .. }| match lane {
        0 if text.chars().count() > width => cut(text, room),
        0 => row(text, ""),
        _ => row("", text),
    });
    [row(&names[0], &names[1])].into_iter().chain(rows).collect()
}
