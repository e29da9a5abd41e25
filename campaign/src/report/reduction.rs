//! The lines of a report that say what a reduced sweep has shown of each type of request.

use std::fmt::{self, Formatter};

use stormglass_replay::shown;
use stormglass_searchers::Pass;
use stormglass_simulator::internal::CounterKind;

use super::data::Report;
use crate::results::SweptPart;
use crate::words::{counted, rounded};

/// Joins phrases as in `a, b and c`.
fn joined(phrases: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    let mut all = Vec::from_iter(phrases.into_iter().flatten());
    let last = all.pop()?;
    Some(if all.is_empty() { last } else { format!("{} and {last}", all.join(", ")) })
}

impl Report {
    /// The rests of the names of the sweep's figures that have this beginning.
    fn figures_after<'r>(&'r self, start: &'r str) -> impl Iterator<Item = &'r str> {
        self.kinds().filter_map(move |(kind, _)| match kind {
            CounterKind::Sweep(figure) => figure.strip_prefix(start),
            _ => None,
        })
    }

    /// The names of the types of requests whose sweep is reduced.
    pub(super) fn reduced_requests(&self) -> impl Iterator<Item = &str> {
        self.figures_after(SweptPart::OF_REQUEST[0]).filter_map(|it| it.strip_prefix(" of "))
    }

    pub(super) fn write_reduction(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let [_, unlisted, _, _, made, left, _, _, earlier] =
            SweptPart::FIGURES.map(|it| self.of_sweep(it).total);
        let [probes, omitted, millis] = SweptPart::OF_REDUCTION.map(|it| self.of_sweep(it).total);
        let runs = made.saturating_sub(probes).saturating_sub(omitted);
        write!(out, "  sweep: {} and {}", counted(runs, "run"), counted(probes, "probe"))?;
        if omitted > 0 {
            write!(out, ", and {omitted} of the runs that it omits")?;
        }
        if earlier > 0 {
            write!(out, " ({earlier} in earlier nights)")?;
        }
        match (left, unlisted) {
            (0, 0) => writeln!(out)?,
            (0, _) => writeln!(
                out,
                "; INCOMPLETE, since {} without faults failed, or had too many steps or too little time",
                counted(unlisted, "run")
            )?,
            _ => writeln!(out, "; the rest would take about {}", rounded(millis as f64 / 1e3))?,
        }
        if left > 0 {
            Pass::ALL.into_iter().try_for_each(|pass| self.write_pass(pass, out))?;
        }
        for name in self.reduced_requests() {
            writeln!(out, "    {}", self.claim(name, unlisted == 0))?;
        }
        self.figures_after(SweptPart::MISSED)
            .try_for_each(|it| writeln!(out, "    only a run that it omits shows: {}", shown(it)))
    }

    /// The line that says how far a pass has got.
    fn write_pass(&self, pass: Pass, out: &mut Formatter<'_>) -> fmt::Result {
        let subject = match pass {
            Pass::Effects => "an error at each commit and outside call",
            Pass::Races => "races between requests, and users who give up",
            Pass::Rest => "kills, outages, polls and all other statements",
        };
        match SweptPart::of_pass(pass).map(|it| self.of_sweep(&it).total) {
            [0, 0] => Ok(()),
            [_, 0] => writeln!(out, "    complete: {subject}"),
            [0, _] => writeln!(out, "    not begun: {subject}"),
            [made, left] => writeln!(out, "    {made} of {} runs: {subject}", made + left),
        }
    }

    /// The sentence on a type of request.
    fn claim(&self, name: &str, is_listed: bool) -> String {
        let [
            commits,
            writes,
            calls,
            files,
            shared,
            unfaulted,
            resets,
            errors,
            crashes,
            races,
            left,
            failing,
            skips,
        ] = SweptPart::OF_REQUEST.map(|it| self.of_sweep(&format!("{it} of {name}")).total);
        let effects = [
            (commits, "commit"),
            (writes, "write"),
            (calls, "outside call"),
            (files, "changed file"),
        ];
        let phrases = effects.map(|(count, noun)| (count > 0).then(|| counted(count, noun)));
        let (name, is_plural) = (shown(name), effects.iter().map(|it| it.0).sum::<u64>() > 1);
        let subject = match joined(phrases) {
            Some(effects) => format!("the {effects} of `{name}`"),
            None if shared > 0 => format!("the rest of `{name}`"),
            None => format!("`{name}`, which stores nothing,"),
        };
        let faults = [
            (resets, "lost connections"),
            (errors, "failed calls"),
            (crashes, "kills"),
            (races, "a second user"),
        ];
        let faults = joined(faults.map(|(runs, words)| (runs > 0).then(|| words.to_owned())));
        let [survive, fail, need] =
            ["survive", "fail", "need"].map(|it| it.to_owned() + if is_plural { "" } else { "s" });
        let verdict = match (failing, left, faults) {
            (1.., ..) => format!("{subject} {fail} in {}", counted(failing, "run")),
            (_, 1.., _) => format!("{subject} {need} up to {} more", counted(left, "run")),
            _ if !is_listed => format!("`{name}` may have further effects"),
            _ if unfaulted > 0 => {
                let statements = counted(unfaulted, "statement");
                format!("no fault separates the commits inside {statements} of `{name}`")
            }
            (.., Some(faults)) => format!("{subject} {survive} {faults}"),
            (.., None) => format!("no allowed fault fits `{name}`"),
        };
        let shared = (shared > 0)
            .then(|| format!("it begins with {} of an earlier flow", counted(shared, "step")));
        let skipped = (skips > 0)
            .then(|| "not swept again, since no file of its runs has changed".to_owned());
        Vec::from_iter([verdict].into_iter().chain(shared).chain(skipped)).join("; ")
    }
}
