//! The layout of `stormglass --help`.

pub(crate) const EXIT_CODES: &str = "\
Exit codes:
  0    passed; for replay: the replay log still fails in the same way
  1    a property was violated, or something expected was never seen;
       for replay: the failure no longer happens;
       for doctor: this computer cannot run executables
  2    bad usage or unreadable input; standard error says what to do
  125  only with replay --bisect: this commit cannot be tested
  130  ended by Ctrl-C before anything failed (SIGTERM: 143, SIGHUP: 129)";

const FIRST_STEPS: &str = "\
First steps, in the folder of your application:
  stormglass new
  stormglass campaign stormglass.toml
  stormglass replay LOG --story
  stormglass help COMMAND";

/// The title of the last group. Its commands mostly serve the state machines that come with Stormglass.
pub(crate) const SHIPPED: &str = "The shipped machines and their planted bugs";

/// The subcommands by task, in the order of the help.
const GROUPS: [(&str, &[&str]); 8] = [
    ("Test an application", &["new", "record", "flow", "campaign", "replay", "accept", "confirm"]),
    ("Find the races in an existing test suite", &["test"]),
    (
        "Understand a failure",
        &["story", "explain", "exec", "files", "debug", "walk", "run", "shrink"],
    ),
    ("Set up", &["doctor", "images", "completions", "schema"]),
    ("Share a campaign among computers", &["merge", "worker", "status"]),
    ("Stored replay logs and histories", &["corpus", "convert", "history"]),
    ("State machines in Rust", &["exhaust", "incident"]),
    (SHIPPED, &["list", "planted", "mutants", "prove"]),
];

/// The groups of the help, each with the subcommands that this build has.
pub(crate) fn groups(all: &clap::Command) -> [(&str, Vec<&clap::Command>); GROUPS.len()] {
    let find = |name: &&str| all.find_subcommand(name);
    GROUPS.map(|(title, names)| (title, names.iter().filter_map(find).collect()))
}

/// The template of the help. Clap has only one list of subcommands, without headings.
pub(super) fn template(all: &clap::Command) -> String {
    let mut help = format!("{{about}}\n\n{{usage-heading}} {{usage}}\n\n{FIRST_STEPS}\n");
    for (title, commands) in groups(all) {
        help += &format!("\n{title}:\n");
        for command in commands {
            let about = command.get_about().unwrap_or_default();
            help += &format!("  {:13}{about}\n", command.get_name());
        }
    }
    help + "\nOptions:\n{options}{after-help}"
}
