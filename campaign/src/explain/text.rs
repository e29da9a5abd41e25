//! Explanations as text.

use std::fmt::Write as _;
use std::time::Duration;

use stormglass_replay::internal::{SummaryStep, shown_lines};
use stormglass_replay::{DecisiveSteps, Form, shown, write_line};
use stormglass_simulator::span_in_words;

use super::curve::{Likelihood, Order, TurningPoint};
use super::explanation::Explanation;
use super::margins::{Closest, Margin};

/// Heights of the bars of the curve.
const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

impl Explanation {
    /// The explanation as text.
    pub fn text(&self, form: Form) -> String {
        let mut text = self.summary.lines(form).join("\n") + "\n";
        self.write_curve(&mut text);
        self.write_margins(&mut text);
        self.write_chain(&mut text);
        if !self.next.is_empty() {
            let _ =
                writeln!(text, "\nThe same run then violates: {}", shown(&self.next.join("; ")));
        }
        if self.incomplete {
            text.push_str("\nSome parts are missing: in a similar run, a step does not return.\n");
        }
        shown_lines(&text)
    }

    /// Writes the chain if it is longer than that of the summary, and the steps that it leaves out.
    fn write_chain(&self, text: &mut String) {
        let DecisiveSteps { steps, irrelevant } = &self.chain;
        if steps.len() > self.summary.steps.len() {
            let _ = writeln!(text, "\nThe decisive steps:\n  {}", steps.join("\n  "));
        }
        // A step can raise the chance of a failure that also happens without it. It is not listed as both.
        let named = self.summary.steps.iter().chain(self.turn.as_ref().map(|turn| &turn.step));
        let named = Vec::from_iter(named.filter_map(|step| SummaryStep::read(step).number));
        let others = irrelevant.iter().filter(|number| !named.contains(number));
        let numbers = Vec::from_iter(others.map(usize::to_string));
        if !numbers.is_empty() {
            let numbers = numbers.join(", ");
            let _ = writeln!(text, "\nIt also fails without any one of these steps: {numbers}");
        }
    }

    fn write_curve(&self, text: &mut String) {
        let Explanation { curve, turn, orders, .. } = self;
        if let (Some(first), Some(last)) = (curve.first(), curve.last()) {
            let bars: String = curve.iter().map(bar).collect();
            let _ = writeln!(
                text,
                "\nIf the run continues by chance, it fails like this in {} of all cases at the beginning, \
                 and in {} just before the end:\n  {} {bars} {}",
                percent(first),
                percent(last),
                span(first.time_s),
                span(last.time_s)
            );
        }
        match turn {
            Some(TurningPoint { step, before, after }) => {
                let (before, after) = (percent(before), percent(after));
                let _ = writeln!(
                    text,
                    "It became likely with this step ({before} before, {after} after):\n  {}",
                    shown(step)
                );
            }
            None if curve.is_empty() => {}
            None => text.push_str("There is no single step with which it became likely.\n"),
        }
        if !orders.is_empty() {
            text.push_str("From there on, these inputs in a row distinguish the runs that fail:\n");
        }
        for Order { state, inputs: [first, second], failing, passing } in orders {
            let _ = write_line!(
                text,
                "  {first}, then {second} in state {state}: {:.0} % of them, {:.0} % of the others",
                100.0 * failing,
                100.0 * passing
            );
        }
    }

    fn write_margins(&self, text: &mut String) {
        let Explanation { margins, closest, .. } = self;
        if !margins.is_empty() {
            text.push_str("\nIt still fails like this if\n");
        }
        for margins in margins.chunk_by(|one, next| one.deviation == next.deviation) {
            let ranges: Vec<_> = margins.iter().map(in_words).collect();
            let _ = writeln!(text, "  {}\n    {}", shown(&margins[0].deviation), ranges.join("; "));
        }
        if let Some(Closest { change, divergence }) = closest {
            let _ = writeln!(
                text,
                "\nThe closest run that does not:\n  {}\n  The machines do the same until\n    \
                 {}\n  and that run has instead\n    {}",
                shown(change),
                shown(&divergence.here),
                shown(&divergence.there)
            );
        }
    }
}

fn bar(likelihood: &Likelihood) -> char {
    BARS[(likelihood.share() * (BARS.len() - 1) as f64).round() as usize]
}

fn percent(likelihood: &Likelihood) -> String {
    format!("{:.0} %", 100.0 * likelihood.share())
}

fn in_words(margin: &Margin) -> String {
    let Margin { field, from_s, to_s, .. } = margin;
    let (verb, any, exactly, [least, most]) = match field.as_str() {
        "begins" => ("begins", "at any time", "at", ["no earlier than", "no later than"]),
        "lasts" => ("lasts", "any time", "for", ["at least", "at most"]),
        _ => ("is late", "by any time", "by", ["by at least", "by at most"]),
    };
    match (*from_s > 0.0, to_s) {
        (_, Some(to)) if to == from_s => format!("{verb} {exactly} exactly {}", span(*to)),
        (false, None) => format!("{verb} {any}"),
        (true, None) => format!("{verb} {least} {}", span(*from_s)),
        (false, Some(to)) => format!("{verb} {most} {}", span(*to)),
        (true, Some(to)) => format!("{verb} {least} {} and {most} {}", span(*from_s), span(*to)),
    }
}

fn span(seconds: f64) -> String {
    span_in_words(Duration::from_nanos((seconds * 1e9).round() as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ends_of_a_margin_differ_or_are_one_value() {
        let begins = |from_s, to_s| {
            in_words(&Margin { deviation: String::new(), field: "begins".to_owned(), from_s, to_s })
        };
        let narrow = "begins no earlier than 214.772ms and no later than 214.77336ms";
        assert_eq!(begins(0.214_772, Some(0.214_773_36)), narrow);
        assert_eq!(begins(0.215, Some(0.215)), "begins at exactly 215ms");
        assert_eq!(begins(0.0, Some(0.0)), "begins at exactly 0s");
    }
}
