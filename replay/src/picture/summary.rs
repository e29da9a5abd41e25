//! The summary on a page: whole sentences, with links to their steps.

use std::f64::consts::{FRAC_PI_2, TAU};
use std::fmt::Write as _;

use stormglass_simulator::internal::TransactionCycle;

use crate::story::stored::{Need, SummaryStep};
use crate::story::summary::Summary;
use crate::text::escape::escaped;
use crate::trace::entries::Trace;

/// Most transactions of a cycle that is drawn. The description of a longer one lacks reasons.
const LONGEST_CYCLE: usize = 12;

/// The deviations that the violation takes, and the decisive steps.
pub(super) fn reasons(summary: &Summary, trace: &Trace) -> String {
    let need = |Need { deviation, without }: &Need| {
        let without = without.as_deref().map(escaped);
        let without = without.map(|without| format!(" <i>Without it: {without}.</i>"));
        format!("{}.{}", escaped(deviation), without.unwrap_or_default())
    };
    let output = |(step, lines): (SummaryStep<'_>, &str)| {
        let lines = Vec::from_iter(lines.lines().map(escaped)).join("\n");
        format!("{}:<samp>{lines}</samp>", linked(step, trace))
    };
    let steps = summary.steps_without_output().map(|(step, rest)| linked(step, trace) + rest);
    let linked = |texts: &[String]| {
        Vec::from_iter(texts.iter().map(|it| linked(SummaryStep::read(it), trace)))
    };
    let mut needs = Vec::from_iter(summary.needs.iter().map(need));
    needs.extend(needs.is_empty().then(|| "no fault and no request.".to_owned()));
    let threads = |(title, lines): (&str, &str)| {
        let lines = Vec::from_iter(lines.lines().map(escaped)).join("\n");
        format!("{}:<samp>{lines}</samp>", escaped(title))
    };
    let parts = [
        ("Threads", summary.threads().into_iter().map(threads).collect()),
        ("Printed", summary.output().map(output).collect()),
        (if summary.is_proven() { "It takes" } else { "The run has" }, needs),
        ("Steps", steps.collect()),
        ("Compared", summary.comparison().into_iter().map(output).collect()),
        ("Stops", linked(&summary.stops)),
        ("Repeats", linked(&summary.repeats)),
        ("Ends as", linked(&summary.states)),
    ];
    let mut list = String::new();
    for (name, items) in parts.iter().filter(|(_, items)| !items.is_empty()) {
        let _ = writeln!(list, "<dt>{name}</dt><dd><p>{}</p></dd>", items.join("</p><p>"));
    }
    format!("<dl class=\"reasons\">\n{list}</dl>")
}

/// The first line of a step, with a link in place of its number.
fn linked(step: SummaryStep<'_>, trace: &Trace) -> String {
    let number = step.number.filter(|number| trace.get(number.wrapping_sub(1)).is_some());
    let Some((number, time)) = number.zip(step.time) else { return escaped(&step.to_string()) };
    let link = format!("<button type=\"button\" data-entry=\"{number}\">Step {number}</button>");
    format!("{link} <i>{}</i> {}", escaped(time), escaped(step.text))
}

/// Draws a cycle of transactions, unless it is too long. Arrows have the numbers of their reasons, which are lines of the
/// violation's description.
pub(super) fn cycle(cycle: &TransactionCycle, detail: &[String]) -> String {
    let count = cycle.transactions.len();
    if !(2..=LONGEST_CYCLE).contains(&count) {
        return String::new();
    }
    let reasons = detail.iter().skip(cycle.first_line);
    let (turn, radius) = (TAU / count as f64, 40.0 + 8.0 * count as f64);
    let size = 2.0 * radius + 60.0;
    let at = |angle: f64, radius: f64| {
        let (sine, cosine) = (angle - FRAC_PI_2).sin_cos();
        [cosine, sine].map(|part| (size / 2.0 + radius * part).round())
    };
    let (mut drawing, mut list) = (String::new(), String::new());
    for (nth, (from, reason)) in cycle.transactions.iter().zip(reasons).enumerate() {
        let (angle, gap, number) = (turn * nth as f64, 22.0 / radius, nth + 1);
        let [[x, y], [x1, y1], [x2, y2]] =
            [angle, angle + gap, angle + turn - gap].map(|angle| at(angle, radius));
        let [xn, yn] = at(angle + turn / 2.0, radius + 12.0);
        let _ = writeln!(
            drawing,
            "<circle cx=\"{x}\" cy=\"{y}\" r=\"17\"/><text x=\"{x}\" y=\"{y}\">#{from}</text>\
             <path d=\"M{x1} {y1}A{radius} {radius} 0 0 1 {x2} {y2}\" marker-end=\"url(#before)\"/>\
             <text x=\"{xn}\" y=\"{yn}\">{number}</text>"
        );
        let _ = writeln!(list, "<li>{}</li>", escaped(reason.trim()));
    }
    format!(
        "<figure class=\"cycle\"><svg width=\"{size}\" height=\"{size}\" role=\"img\" \
         aria-label=\"A cycle of transactions\"><marker id=\"before\" viewBox=\"0 0 8 8\" refX=\"7\" \
         refY=\"4\" markerWidth=\"6\" markerHeight=\"6\" orient=\"auto\"><polygon points=\"0,0 8,4 0,8\"/>\
         </marker>\n{drawing}</svg><figcaption>Each transaction must come before the next one.\
         <ol>\n{list}</ol></figcaption></figure>"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawn(transactions: Vec<u32>) -> String {
        let detail = ["G2-item", "  <a>", "  b", "  c"].map(str::to_owned);
        cycle(&TransactionCycle { transactions, first_line: 1 }, &detail)
    }

    #[test]
    fn a_short_cycle_is_drawn_with_its_reasons() {
        let skew = drawn(vec![4, 7]);
        assert_eq!([skew.matches("<circle").count(), skew.matches("<path").count()], [2, 2]);
        assert!(skew.contains(">#7</text>"), "{skew}");
        assert!(skew.contains("<ol>\n<li>&lt;a&gt;</li>\n<li>b</li>\n</ol>"), "{skew}");
        assert_eq!(drawn(Vec::from_iter(0..13)), "");
    }
}
