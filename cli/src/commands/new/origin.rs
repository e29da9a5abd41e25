//! The source from which a new project gets Stormglass.

use std::path::{Path, PathBuf};

use crate::problem::Problem;

/// The dependencies of a project, each with its folder in a checkout.
pub(super) const DEPENDENCIES: [(&str, &str); 2] =
    [("stormglass-machine", "machine/core"), ("stormglass", "")];

#[derive(Debug, PartialEq)]
pub(crate) enum Origin {
    /// A checkout, by its path from the new project.
    Checkout(PathBuf),
    Git {
        url: String,
        revision: Option<String>,
    },
    Registry,
}

impl Origin {
    /// A checkout, by its path from the working folder.
    pub(super) fn checkout(path: &Path) -> Result<Origin, Problem> {
        let shown = path.display();
        if DEPENDENCIES.iter().any(|(_, folder)| !path.join(folder).join("Cargo.toml").is_file()) {
            return Err(Problem::new(format!(
                "--path {shown}: not a checkout of stormglass; name the folder with its Cargo.toml"
            )));
        }
        if path.to_str().is_none() {
            return Err(Problem::new(format!(
                "--path {shown}: a manifest cannot name a path that is not UTF-8; rename the folder"
            )));
        }
        // An absolute path replaces the dots.
        Ok(Origin::Checkout(Path::new("..").join(path)))
    }

    /// A git repository, at the newest commit of its default branch.
    pub(super) fn git(url: &str) -> Result<Origin, Problem> {
        if !url.contains("://") {
            return Err(Problem::new(format!(
                "--git {url}: Cargo needs a URL that begins with https://, ssh:// or file://"
            )));
        }
        Ok(Origin::Git { url: url.to_owned(), revision: None })
    }

    /// The source of the running command.
    pub(super) fn of_command() -> Result<Origin, Problem> {
        // `cargo install` lists its programs beside their folder.
        let installed = std::env::current_exe().ok().and_then(|program| {
            let list = std::fs::read_to_string(program.parent()?.with_file_name(".crates.toml"));
            Origin::installed(&list.ok()?)
        });
        let built_in = Path::new(env!("CARGO_MANIFEST_DIR")).parent();
        // Cargo marks the checkouts of its cache, which it deletes when it sees fit.
        let built_in = built_in.filter(|checkout| !checkout.join(".cargo-ok").exists());
        installed.or_else(|| Origin::checkout(built_in?).ok()).ok_or_else(|| {
            Problem::new("the source of this command is unknown; name that of stormglass with --path DIR or --git URL")
        })
    }

    /// The repository or the registry that Cargo's list of installed programs names for the command.
    pub(crate) fn installed(list: &str) -> Option<Origin> {
        let entry = list.lines().find_map(|line| line.strip_prefix("\"stormglass-cli "))?;
        let source = entry.split_once('(')?.1.split_once(")\"")?.0;
        match source.split_once('+')? {
            ("git", source) => {
                let (url, revision) = source.rsplit_once('#')?;
                let url = url.split_once('?').map_or(url, |(url, _branch)| url);
                Some(Origin::Git { url: without_login(url), revision: Some(revision.to_owned()) })
            }
            ("registry" | "sparse", _) => Some(Origin::Registry),
            _ => None,
        }
    }

    /// The keys of a manifest that name the package in this folder of the repository.
    pub(crate) fn keys(&self, folder: &str) -> String {
        // A JSON string is also a TOML string.
        let string = |text: &str| serde_json::Value::from(text);
        match self {
            Origin::Checkout(root) => {
                format!(
                    "path = {}",
                    string(root.join(folder).to_string_lossy().trim_end_matches('/'))
                )
            }
            Origin::Git { url, revision: None } => format!("git = {}", string(url)),
            Origin::Git { url, revision: Some(revision) } => {
                format!("git = {}, rev = {}", string(url), string(revision))
            }
            Origin::Registry => format!("version = {}", string(env!("CARGO_PKG_VERSION"))),
        }
    }
}

/// Removes user and token from a URL of HTTP, since the manifest will be committed.
fn without_login(url: &str) -> String {
    let public = url.split_once("://").and_then(|(scheme, rest)| {
        let at = rest.split('/').next()?.rfind('@')?;
        scheme.starts_with("http").then(|| format!("{scheme}://{}", &rest[at + 1..]))
    });
    public.unwrap_or_else(|| url.to_owned())
}
