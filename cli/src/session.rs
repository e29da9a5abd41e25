use std::ffi::OsString;
use std::path::Path;

use serde::Serialize;
use stormglass_campaign::internal::{Limit, LogCommands, path_argument};
use stormglass_campaign::{Entry, Registry, Runnable, UnknownName, quoted};

use crate::arguments::{ALL, DEFAULT_OUT};
use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::manifests::Manifests;
use crate::pattern::{closest, distance, is_pattern};
use crate::problem::Problem;
use crate::screen::Screen;

/// Context of a command.
pub(crate) struct Session<'t> {
    pub(crate) registry: &'t Registry,
    /// The manifests of the command, if it has any. The registry is then theirs.
    pub(crate) manifests: Option<&'t Manifests>,
    /// Name of this program, for lines to paste.
    pub(crate) program: String,
    /// The arguments after that name.
    pub(crate) line: &'t [OsString],
    pub(crate) screen: Screen<'t>,
    pub(crate) json: bool,
    /// Width of standard output, if it is a terminal.
    pub(crate) width: Option<usize>,
    pub(crate) progress: bool,
    pub(crate) interrupt: &'static Interrupt,
    /// Ctrl-C and `--for`, from the start of the command.
    pub(crate) limit: Limit,
}

/// True for `all` and for patterns.
pub(crate) fn is_many(name: &str) -> bool {
    name == ALL || is_pattern(name)
}

/// Folder of a file.
pub(crate) fn folder(file: &Path) -> &Path {
    match file.parent() {
        Some(folder) if !folder.as_os_str().is_empty() => folder,
        _ => Path::new("."),
    }
}

/// The option that names this folder of logs, after a space. Empty for the usual folder.
pub(crate) fn out_option(out: &Path) -> String {
    match out == Path::new(DEFAULT_OUT) {
        true => String::new(),
        false => format!(" --out {}", path_argument(out)),
    }
}

impl<'t> Session<'t> {
    /// Prints a result: the object with `--json`, otherwise the text.
    pub(crate) fn print(&mut self, object: &impl Serialize, text: impl FnOnce() -> String) {
        match self.json {
            true => self.screen.json(object),
            false => self.screen.text(text()),
        }
    }

    /// Writes the commands that take a log, with the options that find its manifest.
    pub(crate) fn log_commands(&self) -> LogCommands {
        let mut commands = LogCommands::of(&self.program);
        for (scenario, options) in self.manifests.iter().flat_map(|it| it.log_options()) {
            commands.add_options(scenario, options);
        }
        commands
    }

    /// The error for an unknown name. If it is the name of a bug, names the scenario of that bug.
    pub(crate) fn unknown(&self, mut unknown: UnknownName) -> Problem {
        let name = &*unknown.name.clone();
        let has_bug = |entry: &&Entry| entry.bugs.iter().any(|bug| bug.name == name);
        if let Some(Entry { name: scenario, .. }) = self.registry.entries().iter().find(has_bug) {
            let (program, [owner, bug]) =
                (&self.program, [*scenario, name].map(|it| quoted(it.as_ref())));
            return Problem::new(format!(
                "{name} is a bug of {scenario}; try {program} campaign {owner} --planted {bug}"
            ));
        }
        if unknown.what == "planted bug" && unknown.close.is_empty() {
            let bugs = self.registry.entries().iter().flat_map(|entry| &entry.bugs);
            unknown = UnknownName::new(unknown.what, name, bugs.map(|bug| bug.name));
        }
        UnknownName { all: format!("{} list all", self.program), ..unknown }.into()
    }

    /// Builds a scenario with this planted bug. Refuses it if another scenario has the same
    /// `Scenario::name`, since their logs and checkpoints would be mixed up.
    pub(crate) fn build(
        &self,
        entry: &Entry,
        planted: Option<&str>,
    ) -> Result<Box<dyn Runnable>, Problem> {
        let scenario = entry.build(planted).map_err(|unknown| self.unknown(unknown))?;
        let (name, own) = (entry.name, scenario.scenario_name());
        match self.registry.find(own) {
            Ok(found) if found.name == name => Ok(scenario),
            _ => Err(Problem::new(format!(
                "{name}: its replay logs have the name {own:?}, like those of another scenario of this \
                 program; return different names in Scenario::name"
            ))),
        }
    }

    /// The error for scenarios without bugs.
    pub(crate) fn no_bugs(&self, scenarios: &[String]) -> Problem {
        let (scenarios, program) = (scenarios.join(" "), &self.program);
        Problem::new(format!(
            "{scenarios}: has no bugs to plant; {program} list shows the scenarios that have some"
        ))
    }

    /// All scenarios that match these names and patterns, without duplicates.
    pub(crate) fn all_scenarios(&self, names: &[String]) -> Result<Vec<&'t Entry>, Problem> {
        let mut all: Vec<&Entry> = Vec::new();
        for name in names {
            for entry in self.scenarios(name)? {
                if all.iter().all(|known| known.name != entry.name) {
                    all.push(entry);
                }
            }
        }
        Ok(all)
    }

    /// All scenarios that match a name, a pattern or `all`.
    pub(crate) fn scenarios(&self, name: &str) -> Result<Vec<&'t Entry>, Problem> {
        let entries = self.registry.entries();
        match name {
            ALL => Ok(entries.iter().collect()),
            pattern if is_pattern(pattern) => {
                let matches = |entry: &&Entry| distance(pattern, entry.name) == Some(0);
                let found: Vec<_> = entries.iter().filter(matches).collect();
                match found.is_empty() {
                    true => Err(self.unknown(UnknownName {
                        what: "scenario",
                        name: pattern.to_owned(),
                        close: closest(pattern, entries.iter().map(|entry| entry.name)),
                        all: String::new(),
                    })),
                    false => Ok(found),
                }
            }
            name => Ok(vec![self.scenario(name)?]),
        }
    }

    /// The scenario of this name, or of this manifest.
    pub(crate) fn scenario(&self, name: &str) -> Result<&'t Entry, Problem> {
        let name = self.manifests.and_then(|read| read.name_of(name)).unwrap_or(name);
        self.registry.find(name).map_err(|unknown| self.unknown(unknown))
    }

    /// A condition that holds until Ctrl-C, or until the time limit has passed.
    pub(crate) fn keep_going(&self) -> impl Fn() -> bool + use<> {
        self.interrupt.heed();
        let limit = self.limit;
        move || !limit.is_reached()
    }

    /// Exit code of a command that Ctrl-C can end early; a failure counts more than the interrupt.
    pub(crate) fn exit(&self, fine: bool, failed: bool) -> Exit {
        match self.interrupt.is_raised() && !failed {
            true => Exit::Interrupted,
            false => Exit::of(fine),
        }
    }

    /// Checks that a file can be written, following links. `option` is the option that named it.
    pub(crate) fn probe_file(file: &Path, option: &str) -> Result<(), Problem> {
        let advice = format!("the file cannot be created there, name another with {option}");
        Session::probe(folder(&stormglass_replay::target(file)?), &advice)
    }

    /// Checks that logs can be written to a folder. `option` is the option that named it.
    pub(crate) fn probe_logs(folder: &Path, option: &str) -> Result<(), Problem> {
        let advice =
            format!("no replay log can be written there, name another folder with {option}");
        Session::probe(folder, &advice)
    }

    /// Checks that a folder can be written to, so that hours of work do not end in an error.
    pub(crate) fn probe(folder: &Path, advice: &str) -> Result<(), Problem> {
        stormglass_replay::probe(folder).map_err(|error| Problem::file(folder, &error, advice))
    }
}
