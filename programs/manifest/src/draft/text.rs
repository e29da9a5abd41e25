//! A draft, and the texts that the drafts of all repositories share.

use std::path::Path;

use crate::manifest::check_name;

/// Follows the name of each draft.
pub(super) const DRAFT: &str = "\
# With this line, the test fails if a server is never contacted, or if no request changes anything.
draft = true
";

/// A request often makes hundreds of queries, so the default latency would let it miss its timeouts without a fault.
pub(super) const LATENCY: &str = "
# The latency of a data centre. Faults add their delays to it.
[faults]
latency = \"500us\"
";

/// Names of folders that say nothing about their application.
const GENERIC_FOLDERS: [&str; 5] = ["docker", "compose", "docker-compose", "deploy", "deployment"];

/// The first manifest of a repository.
#[derive(Debug)]
pub struct Draft {
    /// The content of the file.
    pub text: String,
    /// Lines for the user: the processes that were found, and those that may be missing.
    pub notes: Vec<String>,
    /// It has processes of the application, and needs no images, so a trial is of use and downloads nothing.
    pub can_be_tried: bool,
    /// Its clients go through flows, so a campaign needs no number of seeds.
    pub has_flows: bool,
}

pub(super) fn commented(table: &str) -> String {
    let sign = |line: &str| if line.is_empty() || line.starts_with('#') { "" } else { "# " };
    String::from_iter(table.lines().map(|line| format!("{}{line}\n", sign(line))))
}

pub(super) fn name_of(folder: &Path) -> String {
    let mut names = folder.iter().rev().map(|it| it.to_string_lossy().to_lowercase());
    let name = names.find(|it| !GENERIC_FOLDERS.contains(&&**it)).unwrap_or_default();
    check_name(&name.replace([' ', '.'], "-")).unwrap_or("app").to_owned()
}
