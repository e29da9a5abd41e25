//! A report as text: in full for the command, and in a few lines for a test that passes.

use std::fmt::{self, Formatter};

use stormglass_machine::SiteTally;
use stormglass_replay::internal::heading;
use stormglass_replay::{Form, Summary, write_line};
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::internal::Excuse;
use stormglass_simulator::{NO_PANIC, Tally, UNDECIDED};

use super::baseline::FAILS_WITHOUT_FAULT;
use super::chance::rarest_failure;
use super::data::{Found, Report};
use super::novelty::Novelty;
use super::recovery::Recovery;
use crate::needs::Need;
use crate::shrink::ShrunkSize;
use crate::words::{LogCommands, counted, rounded, title};

/// The report for people, as the command `stormglass` prints it.
impl fmt::Display for Report {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        self.write(out, "stormglass")
    }
}

impl Report {
    /// The report for people. Command lines in it begin with this program.
    pub fn display<'r>(&'r self, program: &'r str) -> impl fmt::Display + 'r {
        fmt::from_fn(move |out| self.write(out, program))
    }

    /// The first line of the report: passed or failed.
    pub fn verdict(&self) -> impl fmt::Display + '_ {
        fmt::from_fn(|out| self.write_verdict(out, true))
    }

    /// The [verdict](Report::verdict) without the number of failures, for a caller that merges failures.
    #[doc(hidden)]
    pub fn verdict_without_count(&self) -> impl fmt::Display + '_ {
        fmt::from_fn(|out| self.write_verdict(out, false))
    }

    /// The report without its verdict and its failures.
    pub fn figures(&self) -> impl fmt::Display + '_ {
        fmt::from_fn(|out| {
            self.write_size(out)?;
            self.write_reached(out)
        })
    }

    /// The size of the campaign, and its known defects: the [figures](Report::figures) that precede a failure.
    pub fn main_figures(&self) -> impl fmt::Display + '_ {
        fmt::from_fn(|out| {
            self.write_size(out)?;
            self.write_known(out)?;
            self.write_effort_or_states(out)?;
            self.write_instruments(out)
        })
    }

    /// The lists that the [figures](Report::figures) only count: all buggify points, and the inputs of executables.
    pub fn details(&self) -> impl fmt::Display + '_ {
        fmt::from_fn(|out| {
            if self.has_learned_plan() {
                self.write_states(out)?;
            }
            for (site, SiteTally { reached, fired }) in &self.coverage.sites {
                let (times, site) = (counted(*reached, "time"), without_parameters(site));
                match (reached, fired) {
                    (0, _) => {}
                    (_, 0) => {
                        write_line!(out, "  buggify point reached {times}, NEVER FIRED: {site}")?
                    }
                    _ => {
                        write_line!(out, "  buggify point reached {times}, fired {fired}: {site}")?
                    }
                }
            }
            Ok(())
        })
    }

    fn write_effort_or_states(&self, out: &mut Formatter<'_>) -> fmt::Result {
        match self.has_learned_plan() {
            true => self.write_effort(out),
            false => writeln!(out, "  {}", self.reached_states()),
        }
    }

    /// A failure with its story, and the command line of this program that replays it.
    pub fn failure<'r>(&'r self, found: &'r Found, program: &'r str) -> impl fmt::Display + 'r {
        self.failure_in(found, program, Form::default())
    }

    /// [`failure`](Report::failure) with the summary in this form.
    pub fn failure_in<'r>(
        &'r self,
        found: &'r Found,
        program: &'r str,
        form: Form,
    ) -> impl fmt::Display + 'r {
        fmt::from_fn(move |out| self.write_failure(out, found, &LogCommands::of(program), form))
    }

    /// The same, with commands that may name a manifest.
    #[doc(hidden)]
    pub fn failure_with<'r>(
        &'r self,
        found: &'r Found,
        commands: &'r LogCommands,
        form: Form,
    ) -> impl fmt::Display + 'r {
        fmt::from_fn(move |out| self.write_failure(out, found, commands, form))
    }

    /// The signature of a failure in the words of its users.
    #[doc(hidden)]
    pub fn heading(&self, found: &Found) -> String {
        let usual = || heading(&found.signature, self.has_learned_plan());
        self.heading_of_threads(found).unwrap_or_else(usual)
    }

    /// The heading of an executable that ends by a race or a stall. That it should keep running would miss the point.
    fn heading_of_threads(&self, found: &Found) -> Option<String> {
        let cause = found.signature.strip_prefix(NO_PANIC).filter(|_| self.has_learned_plan())?;
        Some(format!("{}{cause}", found.summary.as_ref()?.title_of_threads()?))
    }

    /// [`display`](Report::display).
    #[doc(hidden)]
    pub fn told_by<'r>(&'r self, command: &'r str) -> impl fmt::Display + 'r {
        self.display(command)
    }

    /// A few lines on what the seeds have reached.
    pub(crate) fn summary(&self) -> impl fmt::Display + '_ {
        fmt::from_fn(|out| {
            self.write_verdict(out, true)?;
            self.write_size(out)?;
            self.write_sometimes(out)?;
            self.write_effort_or_states(out)?;
            self.write_unrecoverable(out)?;
            for (name, counter) in &self.facts {
                if let CounterKind::Tolerated { .. } = CounterKind::of(name) {
                    write_counter(out, name, *counter)?;
                }
            }
            self.write_last_words(out)?;
            match self.facts.get(UNDECIDED) {
                Some(counter) => write_counter(out, UNDECIDED, *counter),
                None => Ok(()),
            }
        })
    }

    fn write(&self, out: &mut Formatter<'_>, program: &str) -> fmt::Result {
        self.write_verdict(out, true)?;
        self.write_size(out)?;
        for found in &self.failures {
            self.write_failure(out, found, &LogCommands::of(program), Form::default())?;
        }
        self.write_reached(out)
    }

    fn write_known(&self, out: &mut Formatter<'_>) -> fmt::Result {
        for found @ Found { seed, signature, .. } in &self.known {
            let first =
                if self.swept_failures(found) > 0 { "" } else { &format!(" (first {seed})") };
            let (kind, signature) = match Excuse::of(signature) {
                Some((Excuse::Warning, plain)) => ("warning", plain),
                Some((Excuse::Accepted, plain)) => ("accepted", plain),
                None => ("known defect", signature.clone()),
            };
            write_line!(out, "  {kind}, in {}{first}: {signature}", self.extent(found))?;
        }
        Ok(())
    }

    /// Writes the known defects, and all that the search has reached.
    fn write_reached(&self, out: &mut Formatter<'_>) -> fmt::Result {
        self.write_known(out)?;
        self.write_effort(out)?;
        self.write_instruments(out)?;
        self.write_sometimes(out)?;
        for (name, recovery) in &self.recovery {
            write_recovery(out, name, recovery)?;
        }
        self.write_unrecoverable(out)?;
        for (name, counter) in self.facts.iter().filter(|(name, _)| !self.reached.contains(name)) {
            // The other kinds have lines of their own.
            let is_listed = match CounterKind::of(name) {
                CounterKind::Plain(_) => name != FAILS_WITHOUT_FAULT && !self.is_of_effort(name),
                CounterKind::Tolerated { .. } | CounterKind::Unjudged(_) => true,
                _ => false,
            };
            if is_listed {
                write_counter(out, name, *counter)?;
            }
        }
        self.write_last_words(out)?;
        self.write_coverage(out)?;
        self.write_expected(out)
    }

    fn write_verdict(&self, out: &mut Formatter<'_>, counts_failures: bool) -> fmt::Result {
        let title = title(&self.scenario, self.planted.as_deref());
        let beyond = if self.beyond { " beyond tolerance" } else { "" };
        write_line!(out, "{title}{beyond}: {}", self.conclusion(counts_failures))
    }

    fn write_size(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if self.fails_without_faults() {
            return writeln!(out, "  no seed was run, since {FAILS_WITHOUT_FAULT}");
        }
        write!(out, "{}", self.scope())?;
        self.write_sweep(out)?;
        if self.seeds_run == 0 && self.swept_runs() > 0 {
            return Ok(());
        }
        writeln!(
            out,
            "  {}{}, {} events, {:.0} events/s, {} simulated in {}, run hashes {}",
            counted(self.seeds_run, "seed"),
            match (self.interrupted, self.ended_early) {
                (true, _) if self.failures.is_empty() => " (interrupted)",
                (true, _) => " (stopped after a failure)",
                (_, true) => " (ended early: too many runs do not end)",
                _ => "",
            },
            self.events,
            self.events_per_s,
            rounded(self.simulated_s),
            rounded(self.elapsed_s),
            self.chains,
        )?;
        if self.failures.is_empty()
            && self.seeds_run > 0
            && !self.ended_early
            && let rarest @ 2.. = rarest_failure(self.seeds_run)
        {
            writeln!(out, "  none fails: at 95 % confidence, fewer than 1 seed in {rarest} would")?;
        }
        self.write_novelty(out)
    }

    /// Writes what further seeds would probably show.
    fn write_novelty(&self, out: &mut Formatter<'_>) -> fmt::Result {
        // The report of executables counts places instead.
        let novelty = self.novelty.filter(|_| !self.has_learned_plan());
        let Some(Novelty { seeds, orders }) = novelty else { return Ok(()) };
        if seeds == 0 {
            return writeln!(out, "  no seed showed an order of inputs that no other did");
        }
        let one_in = (self.seeds_run + seeds / 2) / seeds;
        writeln!(
            out,
            "  {} showed an order of inputs that no other did: about 1 in {one_in} of the next would, too",
            counted(seeds, "seed")
        )?;
        match orders {
            0 => Ok(()),
            _ => writeln!(out, "  twice as many seeds would show about {orders} more"),
        }
    }

    /// Passed or failed, with the reason if there is no violation.
    fn conclusion(&self, counts_failures: bool) -> String {
        let unseen = self.missed().count();
        if !self.missing.is_empty() {
            return format!("FAILED: the seeds {} are missing", self.missing);
        }
        let found = match self.known.is_empty() {
            true => "nothing is violated",
            false => "only known defects occur",
        };
        if self.seeds_run == 0 && self.failures.is_empty() && !self.passed {
            return match self.swept_runs() {
                0 => "FAILED: no seed was run".to_owned(),
                runs if self.interrupted => {
                    format!("interrupted; {found} in {}", counted(runs, "swept run"))
                }
                _ => format!("FAILED: {found}, but without faults {}", listed(self.unjudged())),
            };
        }
        if self.fails_without_faults() {
            return format!("FAILED: {FAILS_WITHOUT_FAULT}");
        }
        if self.unjudged().next().is_some() {
            let (seeds, reasons) = (counted(self.seeds_run, "seed"), listed(self.unjudged()));
            let advice = match self.known.iter().map(|it| it.count).sum::<u64>() == self.seeds_run {
                true => "; each run has had a known defect, so try more seeds",
                false => "",
            };
            return format!("FAILED: {found}, but in {seeds} {reasons}{advice}");
        }
        if let (Some(undecided), 0, 0) = (self.mostly_undecided(), self.failures.len(), unseen) {
            return format!(
                "FAILED: {found}, but in {} the history of the clients could not be checked",
                counted(undecided, "seed")
            );
        }
        match (self.passed, self.failures.len(), unseen) {
            (true, ..) => self.scope().pass(),
            (false, 0, 1..) => format!(
                "FAILED: {found}, but never seen in {} seeds: {}",
                self.seeds_run,
                listed(self.missed())
            ),
            (false, failures @ 2.., _) if counts_failures => {
                let causes = counted(self.cause_count() as u64, "cause");
                format!("FAILED: {failures} distinct failures, probably {causes}")
            }
            (false, ..) => "FAILED".to_owned(),
        }
    }

    fn write_failure(
        &self,
        out: &mut Formatter<'_>,
        found: &Found,
        commands: &LogCommands,
        form: Form,
    ) -> fmt::Result {
        let Found { signature, seed, .. } = found;
        let (extent, first) = match self.needs_no_fault(found) {
            true => ("without any fault".to_owned(), String::new()),
            false if self.swept_failures(found) > 0 => {
                (format!("in {}", self.extent(found)), String::new())
            }
            false => (format!("in {}", self.extent(found)), format!("seed {seed}: ")),
        };
        write_line!(out, "  VIOLATED {extent}: {}", self.heading(found))?;
        let mut detail = found.detail.lines();
        write_line!(out, "    {first}{}", detail.next().unwrap_or_default())?;
        let further = Vec::from_iter(detail.map(|line| format!("  {line}")));
        // The threads explain such an end better than the advice on ends in general.
        let (before, after) = match self.heading_of_threads(found) {
            Some(_) => (&[][..], &further[..]),
            None => (&further[..], &[][..]),
        };
        for line in before {
            write_line!(out, "{}", format!("    {line}").trim_end())?;
        }
        if let Some(ShrunkSize { before, after, attempts, minimal, .. }) = &found.shrunk {
            write_line!(
                out,
                "    {} shrunk to {} in {}{}",
                counted(before.deviations as u64, "deviation"),
                after.deviations,
                counted(*attempts, "run"),
                if *minimal { "" } else { ", not yet minimal" },
            )?;
        }
        if Need::of_printed(signature) == Some(Need::Forgotten) {
            writeln!(
                out,
                "    look for a missing timeout, or switch off the fault `connection forgotten`"
            )?;
        }
        if let Some(trouble) = &found.trouble {
            write_line!(out, "    {trouble}")?;
        }
        // The shrunk run may fail at another request than its seed.
        if let Some(Summary { violated, .. }) =
            found.summary.as_ref().filter(|_| self.has_learned_plan())
            && !found.detail.lines().next().is_some_and(|first| violated.ends_with(first))
        {
            write_line!(out, "    in the log: {violated}")?;
        }
        let reasons = |summary: &Summary| summary.reasons(form);
        let lines = found.summary.as_ref().map_or_else(|| found.story.clone(), reasons);
        for line in lines.iter().chain(after) {
            write_line!(out, "{}", format!("    {line}").trim_end())?;
        }
        if let Some(log) = &found.log {
            if found.is_shrinkable() {
                let shrink = commands.line("shrink", &self.scenario, log);
                write_line!(out, "    to shrink it further: {shrink}")?;
            }
            write_line!(out, "    {}", commands.line("replay", &self.scenario, log))?;
        }
        Ok(())
    }

    fn write_sometimes(&self, out: &mut Formatter<'_>) -> fmt::Result {
        // A sweep does not count them.
        for (name, count) in self.sometimes.iter().filter(|_| self.seeds_run > 0) {
            match count {
                0 => write_line!(out, "  NEVER SEEN: {name} (more seeds may reach it)")?,
                count => write_line!(out, "  sometimes, in {}: {name}", counted(*count, "seed"))?,
            }
        }
        Ok(())
    }

    fn write_unrecoverable(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if self.stuck_by_design == 0 {
            return Ok(());
        }
        let seeds = counted(self.stuck_by_design, "seed");
        writeln!(out, "  unrecoverable by design, liveness not checked: {seeds}")
    }

    /// The number of states, and of pairs with input kinds.
    fn reached_states(&self) -> String {
        let (states, pairs) = (self.coverage.states.len(), self.coverage.pairs.len());
        let states = counted(states as u64, "state");
        let pairs = counted(pairs as u64, "(state, input kind) pair");
        format!("reached {states}, {pairs}")
    }

    fn write_states(&self, out: &mut Formatter<'_>) -> fmt::Result {
        writeln!(out, "  {}:", self.reached_states())?;
        for state in self.coverage.states.keys() {
            write_line!(out, "    {state}: {}", self.coverage.kinds(state).join(", "))?;
        }
        Ok(())
    }

    fn write_coverage(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if !self.has_learned_plan() && self.seeds_run > 0 {
            self.write_states(out)?;
        }
        let (reached, others): (Vec<_>, Vec<_>) =
            self.coverage.sites.iter().partition(|it| it.1.reached > 0);
        if !reached.is_empty() {
            let fired = reached.iter().filter(|it| it.1.fired > 0).count();
            let points = if self.has_learned_plan() { "faults of calls" } else { "buggify points" };
            let times =
                counted(reached.iter().fold(0, |sum, it| it.1.fired.saturating_add(sum)), "time");
            writeln!(
                out,
                "  {points}: {fired} of {} fired, {times} in all; --coverage lists them",
                reached.len()
            )?;
        }
        for (site, _) in others {
            write_line!(out, "  buggify point NEVER REACHED: {}", without_parameters(site))?;
        }
        Ok(())
    }

    /// Writes the counters that the scenario expects.
    fn write_expected(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let expected = self.reached.len() + self.unreached.len();
        if expected > 0 {
            write_line!(out, "  reached {} of {expected} expected:", self.reached.len())?;
            write_line!(out, "    {}", self.reached.join(", "))?;
        }
        for name in &self.unreached {
            write_line!(out, "    NEVER REACHED: {name} (more seeds may reach it)")?;
        }
        Ok(())
    }
}

/// Braces stand for the parameters of a fault family.
fn without_parameters(site: &str) -> String {
    site.replace("{}", "N")
}

/// The first few names, and the number of the others.
fn listed<'n>(mut names: impl Iterator<Item = &'n str>) -> String {
    let first = Vec::from_iter(names.by_ref().take(3)).join("; ");
    match names.count() {
        0 => first,
        others => format!("{first}; and {others} more"),
    }
}

fn write_counter(out: &mut Formatter<'_>, name: &str, counter: Tally) -> fmt::Result {
    let Tally { runs, total, most } = counter;
    let runs = counted(runs, "seed");
    match total {
        0 => write_line!(out, "  {name}: up to {most}, in {runs}"),
        _ => write_line!(out, "  counted: {name}: {total} in {runs}, at most {most} in one"),
    }
}

fn write_recovery(out: &mut Formatter<'_>, name: &str, recovery: &Recovery) -> fmt::Result {
    let Recovery { count, min_s, median_s, p90_s, p99_s, max_s, .. } = *recovery;
    if count == 0 {
        return write_line!(out, "  recovery, in no seed: {name}");
    }
    let [min, median, p90, p99, max] = [min_s, median_s, p90_s, p99_s, max_s].map(rounded);
    write_line!(
        out,
        "  recovery, in {}: {min} at least, median {median}, 90 % {p90}, 99 % {p99}, {max} at \
         most: {name}",
        counted(count, "seed"),
    )
}
