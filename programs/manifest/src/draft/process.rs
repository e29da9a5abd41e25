//! A process of an application, and the command that starts it in a node.

use std::path::Path;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// Runs once, before all others.
    Migration,
    /// Runs once after the migration, and adds the first data.
    Seed,
    Web,
    Worker,
    Other,
}

pub(super) struct Process {
    pub(super) name: String,
    pub(super) role: Role,
    /// A line for a shell.
    pub(super) line: String,
    /// The command that starts this line, such as `npm start`, if the node needs that.
    pub(super) starter: Option<String>,
    /// The file that has suggested it.
    pub(super) source: String,
    /// Its working folder in the repository, which is empty or ends with a slash.
    pub(super) folder: String,
    pub(super) variables: Vec<(&'static str, String)>,
    /// A part of any other command that starts the same process.
    pub(super) mark: String,
    /// If false, its table is a comment.
    pub(super) is_active: bool,
    /// It keeps the sessions of its users in files, which a second instance would not see.
    pub(super) has_local_sessions: bool,
    /// The port at which it serves the other processes, if its line or its code has that.
    pub(super) service_port: Option<u16>,
    pub(super) build: Option<Build>,
}

/// A file that a process needs, and the command with which the user makes it. Both refer to the working folder.
pub(super) struct Build {
    pub(super) product: String,
    pub(super) command: String,
}

impl Process {
    pub(super) fn is_of_node(&self) -> bool {
        self.source.ends_with("package.json") || self.source.ends_with(".js")
    }

    pub(super) fn new(role: Role, line: &str, source: &str) -> Process {
        let name = match role {
            Role::Migration => "migrate",
            Role::Seed => "seed",
            Role::Web => "web",
            Role::Worker => "worker",
            Role::Other => "app",
        };
        Process {
            name: name.to_owned(),
            role,
            line: line.trim().to_owned(),
            starter: None,
            source: source.to_owned(),
            folder: String::new(),
            variables: Vec::new(),
            mark: line.trim().to_owned(),
            is_active: true,
            has_local_sessions: false,
            service_port: None,
            build: None,
        }
    }

    /// Gives it the nearest valid name, which leaves room for a number.
    pub(super) fn named(self, name: &str) -> Process {
        let is_other = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
        let mut name = name.to_lowercase().replace(is_other, "-");
        if !name.starts_with(char::is_alphabetic)
            || ["client", "anytime", "finally"].contains(&&*name)
        {
            name.insert_str(0, "own-");
        }
        name.truncate(32);
        Process { name, ..self }
    }

    /// The value of `run`. It works also if the project's environment is not activated.
    pub(super) fn command(&self, repository: &Path) -> String {
        let line = self.starter.as_ref().unwrap_or(&self.line);
        let mut folders = vec![&*self.folder, ""];
        folders.dedup();
        let mut bins = folders
            .iter()
            .flat_map(|folder| {
                [".venv/bin", "venv/bin", "node_modules/.bin"].map(|bin| format!("{folder}{bin}"))
            })
            .filter(|bin| repository.join(bin).is_dir());
        // A script looks for its programs itself.
        let is_script =
            line.split(' ').take(2).any(|it| it.ends_with(".sh")) && bins.clone().next().is_some();
        if needs_shell(line) || is_script {
            let path =
                String::from_iter(bins.rev().map(|bin| format!("PATH=/project/{bin}:$PATH; ")));
            return format!("sh -c '{path}{}'", line.replace('\'', r"'\''"));
        }
        let program = line.split(' ').next().unwrap_or_default();
        let prefix = match program.find('/') {
            Some(0) => None,
            Some(_) => Some(self.folder.clone()),
            None => {
                bins.find(|bin| repository.join(bin).join(program).is_file()).map(|bin| bin + "/")
            }
        };
        prefix.unwrap_or_default() + line
    }
}

pub(super) fn needs_shell(line: &str) -> bool {
    line.contains(['$', '&', '|', ';', '<', '>', '`', '*'])
        || line.split(' ').next().is_some_and(|first| first.contains('='))
}

/// True if the text has one of these words.
pub(super) fn has_word(text: &str, words: &[&str]) -> bool {
    text.split(|letter: char| !letter.is_alphanumeric()).any(|word| words.contains(&word))
}

/// True if the name of a process, a script or a file suggests a worker.
pub(super) fn names_worker(name: &str) -> bool {
    ["worker", "consume"].iter().any(|part| name.to_lowercase().contains(part))
}
