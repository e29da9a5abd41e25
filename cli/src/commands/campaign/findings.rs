//! The failures of a campaign as findings, with their files and their places in the repository.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use stormglass_campaign::internal::{
    Excuse, LogCommands, Tried, damage_of, path_argument, strip_need,
};
use stormglass_campaign::{Found, Options, Report, Runnable, say};
use stormglass_findings::output::{self, Located};
use stormglass_findings::{Finding, Harm, by_cause};
use stormglass_replay::Form;
use stormglass_replay::internal::WholeFiles;
use stormglass_replay::internal::shown_line;

use crate::manifests::{Explainer, explain_all};
use crate::session::{Session, folder, out_option};

/// The findings of one campaign, the worst first.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) all: Vec<Finding>,
    manifest: Option<PathBuf>,
    /// The page of a campaign of flows. Only such a campaign prints findings in place of summaries.
    pub(super) page: Option<PathBuf>,
    /// The command that accepts them.
    pub(super) accept: String,
    scenario: String,
    commands: LogCommands,
    width: usize,
}

fn signature_of(Found { signature, .. }: &Found) -> String {
    Excuse::of(signature)
        .map(|it| it.1)
        .or_else(|| strip_need(signature))
        .unwrap_or(signature.clone())
}

/// A page or a report is not worth the verdict of its campaign.
fn write(files: &[(&Path, &str)]) {
    let mut whole = WholeFiles::default();
    let added = files.iter().try_for_each(|(path, text)| whole.replace(path, text.as_bytes()));
    if let Err(error) = added.and_then(|()| whole.commit()) {
        say(&shown_line(&error.to_string()));
    }
}

impl Findings {
    /// Explains the failures and the warnings of flows, and writes their pages. Other failures keep their summaries.
    pub(super) fn of(
        session: &Session,
        (scenario, options): (&dyn Runnable, &Options),
        report: &Report,
        (table, explainer): (&[Tried], Option<&Explainer<'_>>),
    ) -> Findings {
        let is_warning =
            |it: &&Found| matches!(Excuse::of(&it.signature), Some((Excuse::Warning, _)));
        let warnings = report.known.iter().filter(is_warning).map(|it| (it, true));
        let mut all = Vec::from_iter(
            report.failures.iter().map(|it| (it, false)).chain(warnings).map(|(it, is_warning)| {
                let plain = Finding::plain(
                    Harm::Other(damage_of(scenario.tested(), it)),
                    &signature_of(it),
                    &it.detail,
                );
                Finding {
                    is_warning,
                    needs_no_fault: report.needs_no_fault(it),
                    log: it.log.clone(),
                    ..plain
                }
            }),
        );
        let manifest = session.manifests.and_then(|it| it.called(&report.scenario));
        let mut findings = Findings {
            manifest: manifest.map(|it| it.file().to_owned()),
            scenario: report.scenario.clone(),
            commands: session.log_commands(),
            width: session.width.unwrap_or(output::WIDTH),
            ..Findings::default()
        };
        if let Some(explainer @ &Explainer { manifest, .. }) = explainer {
            let is_complete =
                !report.interrupted && report.scope().sweep.is_some_and(|it| it.complete);
            explain_all(explainer, scenario, &mut all, (&options.out, is_complete));
            all.iter().for_each(|it| findings.write_files(it));
            all = by_cause(all);
            let page = options.out.join(format!("{}.html", report.scenario));
            let verdict = report.verdict_without_count().to_string();
            let html =
                output::campaign_page(verdict.lines().next().unwrap_or_default(), &all, table);
            write(&[(&page, &html)]);
            findings.page = Some(page);
            let (file, out) = (path_argument(manifest.file()), out_option(&options.out));
            findings.accept = format!("{} accept {file}{out}", session.program);
        }
        let project = findings.manifest.as_deref().map_or(Path::new("."), folder);
        for finding in all.iter_mut().filter(|it| !is_explained(it)) {
            if let Some(found) = failure_of(finding, report) {
                super::threads::explain(finding, found, scenario, project);
            }
        }
        Findings { all, ..findings }
    }

    pub(super) fn verdict(&self, report: &Report) -> String {
        match self.page {
            // One finding of flows may stand for several failures.
            Some(_) => report.verdict_without_count().to_string(),
            None => report.verdict().to_string(),
        }
    }

    fn replay_command(&self, log: &Path) -> String {
        self.commands.line("replay", &self.scenario, log)
    }

    fn write_files(&self, finding: &Finding) {
        let Some(log) = &finding.log else { return };
        let page = log.with_extension("html");
        // The campaign has written the page of any other failure.
        if is_explained(finding) || !page.exists() {
            let story = [("story", self.replay_command(log) + " --story")];
            let (html, markdown) = (output::page(finding, &story), output::markdown(finding));
            write(&[(&page, &html), (&log.with_extension("md"), &markdown)]);
        }
    }

    /// The text of a finding, with or without the command that replays it.
    pub(super) fn text(
        &self,
        finding: &Finding,
        (report, form): (&Report, Form),
        has_command: bool,
    ) -> String {
        let log = finding.log.clone().filter(|_| has_command);
        let found = failure_of(finding, report);
        if let Some(found) = found.filter(|_| !is_explained(finding)) {
            return report
                .failure_with(&Found { log, ..found.clone() }, &self.commands, form)
                .to_string();
        }
        let replay = log.map(|it| ("replay", self.replay_command(&it)));
        let trouble = found.and_then(|it| Some(("note", it.trouble.clone()?)));
        output::text(finding, &Vec::from_iter(trouble.into_iter().chain(replay)), self.width)
    }

    /// Each finding at its line in the project, or else at the first line of its manifest or log.
    pub(super) fn located(&self) -> impl Iterator<Item = Located<'_>> {
        self.all.iter().map(|finding| {
            let whole = self.manifest.clone().or(finding.log.clone()).unwrap_or(".".into());
            let (file, line) = finding
                .own_line()
                .map_or((whole.clone(), 1), |it| (folder(&whole).join(&it.file), it.line));
            Located { finding, file: in_repository(&file), line }
        })
    }

    pub(super) fn json(&self) -> Vec<Value> {
        let json = |it: &Finding| {
            let mut json = json!({
                "title": it.title,
                "level": it.level(),
                "severity": it.harm.damage().name(),
                "rule": it.harm.rule(),
                "signatures": it.signatures,
                "file": it.culprit().map(|it| &it.file),
                "line": it.culprit().map(|it| it.line),
                "log": it.log.as_ref().map(|it| it.to_string_lossy()),
                "text": output::text(it, &[], output::WIDTH),
            });
            if let Harm::Stall(stall, _) = it.harm {
                json["stall_ms"] = json!(stall.as_millis() as u64);
            }
            json
        };
        let is_listed = |it: &&Finding| self.page.is_some() || !matches!(it.harm, Harm::Other(_));
        self.all.iter().filter(is_listed).map(json).collect()
    }
}

pub(super) fn failure_of<'r>(finding: &Finding, report: &'r Report) -> Option<&'r Found> {
    report
        .failures
        .iter()
        .find(|it| it.log == finding.log && signature_of(it) == finding.signatures[0])
}

/// True if the text of a finding replaces the summary of its failure.
pub(super) fn is_explained(finding: &Finding) -> bool {
    !matches!(finding.harm, Harm::ThreadRace(_) | Harm::Stall(..) | Harm::Other(_))
}

/// The path of a file from the root of its repository, or else from the working directory.
fn in_repository(file: &Path) -> String {
    let whole = file.canonicalize().unwrap_or(file.to_owned());
    let root = whole.ancestors().find(|it| it.join(".git").exists()).map(Path::to_owned);
    let relative = root.or(std::env::current_dir().ok()).and_then(|it| whole.strip_prefix(it).ok());
    relative.unwrap_or(file).to_string_lossy().into_owned()
}
