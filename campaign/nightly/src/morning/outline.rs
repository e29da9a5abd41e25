//! The words of the morning report, which all its formats share, and its plain text.

use std::fmt::Write as _;
use std::path::Path;

use stormglass_campaign::counted;
use stormglass_campaign::internal::LogCommands;
use stormglass_replay::internal::shown_line;
use stormglass_replay::write_line;

use super::{Failure, Frequency, Morning, Related, Searched, Status};

const HEADINGS: [(Status, &str); 7] = [
    (Status::New, "New"),
    (Status::Back, "Back"),
    (Status::Overdue, "Overdue"),
    (Status::Gone, "Gone"),
    (Status::NotSeen, "Not seen"),
    (Status::Rare, "Rare"),
    (Status::AsBefore, "As before"),
];

/// A heading with its entries.
pub(super) struct Section<'m> {
    pub(super) heading: &'static str,
    pub(super) entries: Vec<Entry<'m>>,
}

/// A failure, or a single line.
#[derive(Default)]
pub(super) struct Entry<'m> {
    pub(super) title: String,
    /// It fails the night.
    pub(super) is_worse: bool,
    /// Sentences, some with a log.
    pub(super) facts: Vec<(String, Option<&'m Path>)>,
    pub(super) summary: &'m [String],
    pub(super) command: Option<String>,
    pub(super) log: Option<&'m Path>,
    pub(super) page: Option<&'m Path>,
}

impl Entry<'_> {
    fn line(title: String, is_worse: bool) -> Self {
        Entry { title, is_worse, ..Entry::default() }
    }

    /// The lines below its title.
    pub(super) fn details(&self) -> Vec<String> {
        let facts = self.facts.iter().map(|(fact, log)| match log {
            Some(log) => format!("{fact} ({})", log.display()),
            None => fact.clone(),
        });
        let page =
            self.page.filter(|_| self.is_worse).map(|page| format!("page: {}", page.display()));
        let lines =
            facts.chain(self.summary.iter().cloned()).chain(self.command.clone()).chain(page);
        lines.map(|line| shown_line(&line)).collect()
    }
}

impl Morning {
    /// The night in one sentence.
    pub fn sentence(&self) -> String {
        let count = |(status, heading): (Status, &str)| match (status, self.with(status).count()) {
            (Status::New, 0) => Some("No new failure".to_owned()),
            (Status::New, count) => Some(counted(count as u64, "new failure")),
            (_, 0) => None,
            (_, count) => Some(format!("{count} {}", heading.to_lowercase())),
        };
        let mut changes: Vec<_> = HEADINGS.into_iter().filter_map(count).collect();
        if !self.regressions.is_empty() {
            changes.push(counted(self.regressions.len() as u64, "regression"));
        }
        let sum =
            |of: fn(&Searched) -> u64| self.searched.iter().map(of).fold(0, u64::saturating_add);
        let seeds = counted(sum(|searched| searched.seeds_run), "seed");
        let missing = match sum(|searched| searched.missing.ranges().len() as u64) {
            0 => String::new(),
            ranges => format!("; {} missing", counted(ranges, "range")),
        };
        let scenarios = counted(self.searched.len() as u64, "scenario");
        format!("{}; {seeds} in {scenarios}{missing}.", changes.join(", "))
    }

    /// The report as plain text. Command lines in it begin with this program.
    pub fn text(&self, program: &str) -> String {
        self.text_with(&LogCommands::of(program))
    }

    /// The same, with commands that may name a manifest.
    #[doc(hidden)]
    pub fn text_with(&self, commands: &LogCommands) -> String {
        let top = self.invalidity().into_iter().chain([self.sentence()]).chain(self.costs());
        let mut text: String = top.map(|line| shown_line(&line) + "\n").collect();
        for Section { heading, entries } in self.sections(commands) {
            let _ = writeln!(text, "\n{heading}");
            for entry in entries {
                let _ = write_line!(text, "  {}", entry.title);
                text.extend(entry.details().iter().map(|line| format!("    {line}\n")));
            }
        }
        text
    }

    fn with(&self, status: Status) -> impl Iterator<Item = &Failure> {
        self.failures.iter().filter(move |failure| failure.status == status)
    }

    /// The line above the sentence, if the night is not valid.
    pub(super) fn invalidity(&self) -> Option<String> {
        let reason =
            if self.interrupted { "the night was interrupted" } else { "the canary was NOT FOUND" };
        (!self.is_valid()).then(|| format!("NOT VALID: {reason}, so the ledger is unchanged."))
    }

    /// A line for each failure that has ended more than half of the runs.
    pub(super) fn costs(&self) -> impl Iterator<Item = String> {
        let costly =
            self.failures.iter().filter(|failure| failure.ended > failure.tonight.seeds / 2);
        costly.map(|Failure { signature, subject, ended, tonight, .. }| {
            format!(
                "{} of the runs of {subject} ended because of: {signature}",
                percent(*ended, tonight.seeds)
            )
        })
    }

    /// The sections that have entries.
    pub(super) fn sections(&self, commands: &LogCommands) -> Vec<Section<'_>> {
        let of_status = |(status, heading)| Section {
            heading,
            entries: self.with(status).map(|failure| failure.entry(commands)).collect(),
        };
        let mut sections = Vec::from(HEADINGS.map(of_status));
        let regressions = self
            .regressions
            .iter()
            .map(|it| Entry::line(format!("{}: {}", it.subject, it.description), true));
        sections.push(Section {
            heading: "No longer reached, or slower",
            entries: regressions.collect(),
        });
        sections.push(Section { heading: "Search", entries: self.search() });
        sections.retain(|section| !section.entries.is_empty());
        sections
    }

    fn search(&self) -> Vec<Entry<'_>> {
        let canary = self.canary.iter().map(|canary| {
            let found = if canary.found { "found" } else { "NOT FOUND" };
            Entry::line(format!("canary {found}: {}", canary.subject), !canary.found)
        });
        let gaps = self
            .searched
            .iter()
            .filter_map(|it| Some(Entry::line(format!("{}: {}", it.subject, it.gap()?), true)));
        let warnings = self.warnings.iter().map(|warning| Entry::line(warning.clone(), false));
        let rarest =
            self.searched.iter().map(|searched| searched.rarest).min().filter(|rarest| *rarest > 1);
        let rarest = rarest.map(|rarest| {
            Entry::line(format!("at 95 % confidence, fewer than 1 seed in {rarest} of a scenario fails in another way"), false)
        });
        canary.chain(gaps).chain(warnings).chain(rarest).collect()
    }
}

impl Searched {
    /// A sentence on the seeds that were not run, if there are any.
    pub(crate) fn gap(&self) -> Option<String> {
        match self.missing.is_empty() {
            true => self.ended_early.then(|| "ended early: too many runs do not end".to_owned()),
            false if self.seeds_run == 0 => Some("no seed was run".to_owned()),
            false => Some(format!("the seeds {} are missing", self.missing)),
        }
    }
}

impl Failure {
    pub(super) fn entry(&self, commands: &LogCommands) -> Entry<'_> {
        let is_worse = self.status.is_worse();
        let issue = self.issue.as_ref().map(|issue| format!("issue: {issue}"));
        let origin = self.origin.as_ref().map(ToString::to_string);
        let facts = [Some(self.frequencies()), self.verdict(), issue, origin, self.note.clone()];
        let related = self.related.iter().map(|Related { signature, count, log, follows }| {
            let relation = if *follows { "only after it" } else { "probably the same cause" };
            (format!("{relation}, in {}: {signature}", counted(*count, "seed")), log.as_deref())
        });
        let log = self.log.as_deref();
        Entry {
            title: format!("{}: {}", self.subject, self.signature),
            is_worse,
            facts: facts.into_iter().flatten().map(|fact| (fact, None)).chain(related).collect(),
            summary: if is_worse { &self.summary } else { &[] },
            command: log
                .filter(|_| self.status != Status::AsBefore)
                .map(|log| commands.line("replay", &self.subject.scenario, log)),
            log,
            page: self.page.as_deref(),
        }
    }

    /// Its frequency now and before, and its cost.
    fn frequencies(&self) -> String {
        let Frequency { count, seeds } = self.tonight;
        let mut text = format!("in {count} of {}", counted(seeds, "seed"));
        text.extend(self.seed.map(|seed| format!(" (first {seed})")));
        text.extend(
            self.before.map(|before| format!(", before in {} of {}", before.count, before.seeds)),
        );
        match (count, self.ended) {
            (0, _) if self.status.is_absent() => text,
            (0, _) => format!("{text}; its log fails"),
            (_, 0) => format!("{text}; these runs continued after it"),
            (_, ended) if self.related.iter().any(|other| other.follows) => {
                format!("{text}; its consequences ended {} of the runs", percent(ended, seeds))
            }
            (_, ended) => format!("{text}; it ended {} of the runs", percent(ended, seeds)),
        }
    }

    fn verdict(&self) -> Option<String> {
        let Failure { first_seen, until, .. } = self;
        Some(match self.status {
            Status::New => format!("in runs that continued after: {}", self.after.as_ref()?),
            Status::Back => format!("first seen on {first_seen}"),
            Status::Overdue => format!("tolerated until {until}; fix it, or change \"until\" in the ledger"),
            Status::Gone => "its log and similar ones pass, and chance would miss it in less than 1 night of 100".to_owned(),
            Status::NotSeen if self.note.is_some() => "it may still be there".to_owned(),
            Status::NotSeen => "its log and similar ones pass, but so few seeds may miss it by chance".to_owned(),
            Status::Rare | Status::AsBefore => format!("known since {first_seen}, tolerated until {until}"),
        })
    }
}

fn percent(count: u64, all: u64) -> String {
    match u128::from(count) * 100 / u128::from(all.max(1)) {
        0 => "less than 1 %".to_owned(),
        percent => format!("{percent} %"),
    }
}
