//! Arguments of the commands that set up a computer, a shell or an editor.

use clap::Args;
use clap_complete::Shell;

/// Check what works on this computer, and print what to do.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass doctor
  stormglass doctor --json

The command starts one small process as a simulated node would, and asks Docker and Podman for their \
versions. It changes no file and no setting.

The exit code is 0 if this computer can run manifests and Compose files, even with limits, and 1 if it cannot.")]
pub(crate) struct Doctor {}

/// Print the script with which a shell completes this command.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass completions bash > ~/.local/share/bash-completion/completions/stormglass
  stormglass completions zsh > ~/.zfunc/_stormglass
  stormglass completions fish > ~/.config/fish/completions/stormglass.fish

The folder must exist, and zsh must have it in its fpath. New shells then complete commands and flags.")]
pub(crate) struct Completions {
    /// The shell.
    pub(crate) shell: Shell,
}

/// Print the JSON schema of stormglass.toml, for editors.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass schema > stormglass.schema.json

Begin the manifest with the line `#:schema ./stormglass.schema.json`. An editor that uses Taplo or \
Tombi then completes and explains keys, and marks unknown keys and wrong types. Only a run checks \
ranges, names and the combinations of keys.")]
pub(crate) struct Schema {}
