//! The inputs with which each check has last passed.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

use crate::Result;
use crate::checks::FILE;
use crate::mirror::Mirror;
use crate::process::output;

/// The files that can change the result of any check.
const CONFIGURATION: [&str; 2] = [FILE, ".config/nextest.toml"];

/// Today's inputs of a check, or of the tests of a package.
pub struct Inputs {
    record: PathBuf,
    /// A line for each input. That of a file ends with a tab and its path.
    description: String,
    /// The description at the last pass.
    recorded: Option<String>,
}

impl Inputs {
    /// Describes the files that match a list of pathspecs, and the built programs, by their contents.
    pub fn of(
        mirror: &Mirror,
        name: &str,
        files: &[&Vec<String>],
        programs: &[PathBuf],
    ) -> Result<Inputs> {
        let mut description = mirror.contents(&CONFIGURATION.map(String::from))?;
        for pathspecs in files {
            description += &mirror.contents(pathspecs)?;
        }
        let built = Vec::from_iter(programs.iter().filter(|it| it.exists()));
        if !built.is_empty() {
            description += &output(Command::new("cksum").args(built))?;
        }
        // Variables such as STORMGLASS_SEEDS change the runs of tests.
        let variables =
            env::vars_os().filter(|it| it.0.to_string_lossy().starts_with("STORMGLASS_"));
        description += &format!("{:?}\n", BTreeSet::from_iter(variables));
        let folder = mirror.root().join("target/passes");
        fs::create_dir_all(&folder)?;
        let record = folder.join(name);
        Ok(Inputs { recorded: fs::read_to_string(&record).ok(), record, description })
    }

    pub fn have_passed(&self) -> bool {
        self.recorded.as_ref() == Some(&self.description)
    }

    /// The files that are new or different since the last pass, if there was one.
    pub fn changed_files(&self) -> Vec<&str> {
        let old = BTreeSet::from_iter(self.recorded.as_ref().unwrap_or(&self.description).lines());
        let changed = self.description.lines().filter(|line| !old.contains(line));
        changed.filter_map(|line| Some(line.split_once('\t')?.1)).collect()
    }

    pub fn record(&self, has_passed: bool) -> Result {
        match &self.recorded {
            _ if has_passed => fs::write(&self.record, &self.description)?,
            // The check must run again, even if it has once passed with today's inputs.
            Some(recorded) => fs::write(&self.record, format!("{recorded}failed\n"))?,
            None => {}
        }
        Ok(())
    }
}
