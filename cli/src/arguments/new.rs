use std::path::PathBuf;

use clap::Args;

/// Write the manifest stormglass.toml for your application, or create a project.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass new
  stormglass new --with postgres,redis
  stormglass new counter --executables
  stormglass new rumours
  stormglass new rumours --path ../stormglass

Without a name, the command writes `stormglass.toml` for the application in the current folder. It takes the commands from a Procfile, from a \
project of Django, FastAPI, Flask or Celery, or from the scripts of `package.json`. Without --with, it also takes the services of a Compose file. \
It then tries a manifest of installed programs in one run without faults, and says what is missing.

With a name, it creates a Cargo project with a state machine, a test and a CI workflow. It runs its scenarios in two ways: by `cargo test`, and by a command of its own, `cargo \
run --example simulate`, which has the subcommands of this one.")]
pub(crate) struct New {
    /// Name of a new package and of its folder, which must not exist yet.
    pub(crate) name: Option<String>,
    /// Add these servers to the manifest: postgres, mysql, mongodb, redis or rabbitmq. sqlite adds none.
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    pub(crate) with: Vec<String>,
    /// Do not try the manifest in a run without faults.
    #[arg(long, conflicts_with = "name")]
    pub(crate) no_run: bool,
    /// Depend on the checkout of stormglass in this folder [default: the source of this command].
    #[arg(long, value_name = "DIR", requires = "name")]
    pub(crate) path: Option<PathBuf>,
    /// Depend on the git repository of stormglass at this URL.
    #[arg(long, value_name = "URL", requires = "name", conflicts_with = "path")]
    pub(crate) git: Option<String>,
    /// Write a manifest and a Python service on Redis in place of a Cargo project.
    #[arg(long, conflicts_with_all = ["path", "git"])]
    pub(crate) executables: bool,
}
