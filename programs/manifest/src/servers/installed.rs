//! Finds the programs of servers on this computer.

use std::path::PathBuf;
use std::{env, fs};

use stormglass_kernel::internal::Installed;

/// Has a folder for each version, in Debian.
const POSTGRES: &str = "/usr/lib/postgresql";

/// The word that starts a program: its name if the `PATH` has it, and otherwise its path.
pub(super) fn word_for(name: &str) -> Option<String> {
    let path = env::var("PATH").unwrap_or_default() + ":" + Installed::USUAL_PATH;
    let is_program = |path: &PathBuf| Installed::is_program(path);
    let found = env::split_paths(&path).map(|folder| folder.join(name)).find(is_program);
    let private = private_folders().map(|folder| folder.join(name)).find(is_program);
    match (found, private) {
        // Distributions have a wrapper there, which works only for root.
        (Some(found), Some(real)) if found.starts_with("/usr/sbin") => {
            Some(real.display().to_string())
        }
        (Some(found), _) => {
            let is_alias = name == "mysqld" && fs::canonicalize(found).ok()?.ends_with("mariadbd");
            (!is_alias).then(|| name.to_owned())
        }
        (None, real) => Some(real?.display().to_string()),
    }
}

/// The folders in which Debian keeps servers off the `PATH`. Of several versions, the newest counts.
fn private_folders() -> impl Iterator<Item = PathBuf> {
    let newest =
        postgres_versions().max().map(|version| format!("{POSTGRES}/{version}/bin").into());
    newest.into_iter().chain(["/usr/lib/rabbitmq/bin".into()])
}

fn postgres_versions() -> impl Iterator<Item = u32> {
    let folders = fs::read_dir(POSTGRES).into_iter().flatten().flatten();
    let with_server = folders.filter(|it| it.path().join("bin/postgres").exists());
    with_server.filter_map(|it| it.file_name().to_str()?.parse().ok())
}
