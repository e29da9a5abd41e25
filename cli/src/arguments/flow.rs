use std::path::PathBuf;

use clap::Args;

/// Replay the flows without faults, and list their steps, the origins of their values, and their changes.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass flow
  stormglass flow tests/shop.toml --only checkout --write

A step that fails is shown beside its recording, and the exit code is 1. --write works then, too, and replaces no file.")]
pub(crate) struct Flow {
    /// The manifest.
    #[arg(value_name = "FILE.toml", default_value = "stormglass.toml")]
    pub(crate) manifest: PathBuf,
    /// List or write only this flow.
    #[arg(long, value_name = "NAME")]
    pub(crate) only: Option<String>,
    /// Turn each recording NAME.har into NAME.toml, which you can edit, and put its secrets into NAME.env.
    #[arg(long)]
    pub(crate) write: bool,
}
