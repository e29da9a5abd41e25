use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use serde::Serialize;
use stormglass_campaign::internal::cut;
use stormglass_campaign::{Runnable, title};
use stormglass_replay::internal::shown_line;
use stormglass_replay::{Form, LogError, RawLog, Step, StoredStory, Verdict, write_whole};

use crate::arguments::Story;
use crate::exit::Exit;
use crate::form::replay_exactly;
use crate::problem::Problem;
use crate::project;
use crate::replaced::{self, Kind, STDOUT};
use crate::screen::lines;
use crate::session::{Session, folder};

const NO_MANIFEST: &str = "`story` runs the commands of a manifest only if you name it";
const NAME_MANIFEST: &str = "add --manifest FILE, such as --manifest stormglass.toml";

#[derive(Serialize)]
struct Output<'r> {
    scenario: &'r str,
    planted: Option<&'r str>,
    story: Vec<String>,
    /// `None` if the program cannot repeat the run of the log.
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<Vec<Step<'r>>>,
    #[serde(flatten)]
    written: Option<Written<'r>>,
}

/// The files that were written.
#[derive(Serialize)]
struct Written<'r> {
    /// `None` if the log was not replayed.
    #[serde(skip_serializing_if = "Option::is_none")]
    verdict: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    html: Option<&'r Path>,
    #[serde(skip_serializing_if = "Option::is_none")]
    svg: Option<&'r Path>,
}

/// Source of the story and its pages.
enum Source {
    /// The scenario, which can replay the log.
    Scenario(Box<dyn Runnable>),
    /// The log itself. Its scenario or planted bug is not in this program.
    Log(Box<StoredStory>),
}

pub(crate) fn story(session: &mut Session, arguments: &Story) -> Result<Exit, Problem> {
    let log = RawLog::open(&arguments.log)?;
    let source = match session.registry.of(&log, false) {
        Ok(scenario) => Source::Scenario(scenario),
        Err(_) => Source::Log(Box::new(stored_story(&log)?)),
    };
    if let Some(processor) = log.other_processor() {
        let _ = writeln!(
            std::io::stderr(),
            "note: this run took place on another processor, {}; a replay here adapts its faults, and may differ",
            shown_line(&cut(&processor, 40))
        );
    }
    let form = session.form(arguments.full);
    let has_pages = arguments.html.is_some() || arguments.svg.is_some();
    let replay = match &source {
        Source::Scenario(scenario) if session.json || (form != Form::default() && !has_pages) => {
            replay_exactly(&**scenario, &log)
        }
        _ => None,
    };
    let story = match (&replay, &source) {
        (Some(replay), _) => replay.timeline.story(form),
        (None, _) if arguments.full => return Err(not_in_full(session, &log, &source)),
        (None, Source::Scenario(scenario)) => scenario.story(&log)?,
        (None, Source::Log(story)) => story.lines().to_vec(),
    };
    let written = match (&arguments.html, &arguments.svg) {
        (None, None) => None,
        _ => Some(write_pages(session, &log, &source, arguments)?),
    };
    let verdict = written.as_ref().and_then(|written| written.verdict);
    let head = log.head();
    let output = Output {
        scenario: &head.scenario,
        planted: head.planted.as_deref(),
        story,
        steps: replay.as_ref().map(|replay| replay.timeline.steps()),
        written,
    };
    if !is_stdout(&arguments.html) && !is_stdout(&arguments.svg) {
        session.print(&output, || text(&output, &log));
    }
    Ok(Exit::of(verdict != Some(Verdict::Absent.name())))
}

fn stored_story(log: &RawLog) -> Result<StoredStory, Problem> {
    StoredStory::read(log).map_err(|error| match error {
        LogError::NeedsScenario { path } if is_of_manifest(log) => Problem::new(format!(
            "{}: the requests of a compact replay log are read with its manifest; {NAME_MANIFEST}",
            path.display()
        )),
        error => error.into(),
    })
}

/// The error for a log whose long values are not known, because its run cannot be repeated.
fn not_in_full(session: &Session, log: &RawLog, source: &Source) -> Problem {
    let path = log.path().display();
    Problem::new(match source {
        Source::Scenario(_) => format!(
            "{path}: --full repeats the run of the replay log, but the {} has changed; for the story of \
             today's run, try {} --story --full",
            if log.other_processor().is_some() { "processor" } else { "code" },
            session.log_commands().line("replay", &log.head().scenario, log.path())
        ),
        Source::Log(_) => {
            let [reason, advice] = obstacle(session, log);
            format!("{path}: --full repeats the run, but {reason}; {advice}")
        }
    })
}

/// The reason why a log is not replayed, and the remedy.
fn obstacle(session: &Session, log: &RawLog) -> [String; 2] {
    let head = log.head();
    match is_of_manifest(log) {
        true => [NO_MANIFEST, NAME_MANIFEST].map(str::to_owned),
        false => [unknown(&head.scenario, head.planted.as_deref()), project::advice(session, log)],
    }
}

pub(super) fn is_of_manifest(log: &RawLog) -> bool {
    matches!(log.input("manifest"), Ok(Some(_)))
}

/// True if a page goes to standard output, which then has nothing else.
fn is_stdout(page: &Option<PathBuf>) -> bool {
    page.as_deref() == Some(Path::new(STDOUT))
}

fn text(output: &Output, log: &RawLog) -> String {
    let Some(Written { verdict, html, svg }) = &output.written else {
        return lines(&output.story);
    };
    let mut text = String::new();
    for path in [html, svg].into_iter().flatten() {
        let _ = writeln!(text, "{} written", path.display());
    }
    let _ = match verdict {
        Some(verdict) => writeln!(text, "{verdict}"),
        None if is_of_manifest(log) => {
            writeln!(text, "not replayed: {NO_MANIFEST}; {NAME_MANIFEST}")
        }
        None => writeln!(text, "not replayed: {}", unknown(output.scenario, output.planted)),
    };
    text
}

/// The reason why a log cannot be replayed.
fn unknown(scenario: &str, planted: Option<&str>) -> String {
    format!("this program does not know the scenario {}", title(scenario, planted))
}

/// Checks that all pages can be written, and writes them.
fn write_pages<'r>(
    session: &mut Session,
    log: &RawLog,
    source: &Source,
    arguments: &'r Story,
) -> Result<Written<'r>, Problem> {
    let Story { html, svg, .. } = arguments;
    if let (Source::Log(_), Some(_)) = (source, svg) {
        let path = log.path().display();
        let [reason, advice] = obstacle(session, log);
        return Err(Problem::new(format!(
            "{path}: --svg repeats the run, but {reason}; --html writes its story to a page; {advice}"
        )));
    }
    for (path, option) in [(html, "--html"), (svg, "--svg")] {
        let Some(path) = path else { continue };
        if path == Path::new(STDOUT) {
            if session.json {
                return Err(Problem::new(format!(
                    "{option} -: is standard output, which --json needs for itself; name a file"
                )));
            }
            continue;
        }
        if is_same(path, &arguments.log) {
            let path = path.display();
            return Err(Problem::new(format!(
                "{path}: this file is the replay log itself; name another file"
            )));
        }
        replaced::check(path, Kind::Page, option)?;
    }
    if let (Some(html), Some(svg)) = (html, svg)
        && is_same(html, svg)
    {
        let path = html.display();
        return Err(Problem::new(format!("{path}: is named twice; name a file for each")));
    }
    let verdict = match source {
        Source::Scenario(scenario) => {
            let _start = scenario.keep_start(log);
            let picture = scenario.picture(log)?;
            write_page(session, html, || picture.html())?;
            write_page(session, svg, || picture.svg())?;
            Some(picture.verdict().name())
        }
        Source::Log(story) => {
            write_page(session, html, || story.html())?;
            None
        }
    };
    Ok(Written { verdict, html: html.as_deref(), svg: svg.as_deref() })
}

/// Writes a page if a path was named for it.
fn write_page(
    session: &mut Session,
    path: &Option<PathBuf>,
    page: impl Fn() -> String,
) -> Result<(), Problem> {
    match path {
        Some(path) if path == Path::new(STDOUT) => session.screen.page(&page()),
        Some(path) => write_whole(path, page().as_bytes())?,
        None => {}
    }
    Ok(())
}

/// True if two paths lead to the same file, even if it does not exist.
fn is_same(one: &Path, other: &Path) -> bool {
    let whole = |path: &Path| match std::fs::canonicalize(path) {
        Ok(found) => Some(found),
        Err(_) => Some(std::fs::canonicalize(folder(path)).ok()?.join(path.file_name()?)),
    };
    matches!((whole(one), whole(other)), (Some(one), Some(other)) if one == other)
}
