//! The page `docs/reference/commands.md`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use clap::{Arg, Command, CommandFactory};

use crate::arguments::Arguments;
use crate::arguments::help::{EXIT_CODES, SHIPPED, groups};

const PAGE: &str = "../docs/reference/commands.md";

#[test]
fn golden_reference_of_commands() {
    let mut all = Arguments::command();
    // Only a build with the shipped machines has `prove`.
    if all.find_subcommand("prove").is_none() {
        all = all.subcommand(
            Command::new("prove")
                .about("Run a strategy of the fabric as a cluster and check its guarantees"),
        );
    }
    let groups = groups(&all);
    let described = groups.iter().filter(|(title, _)| *title != SHIPPED).flat_map(|it| &it.1);
    let rows = Vec::from_iter(described.flat_map(|it| it.get_arguments()).map(row));
    let shared = BTreeSet::from_iter(
        rows.iter().filter(|row| rows.iter().filter(|it| it == row).count() > 1).cloned(),
    );
    let forms = BTreeSet::from_iter(shared.iter().map(|(form, _)| form));
    assert_eq!(forms.len(), shared.len(), "a shared flag has two meanings: {shared:#?}");
    let mut sections = String::new();
    for (title, commands) in groups {
        sections += &format!("\n## {title}\n");
        for command in commands {
            sections += &format!("\n### {}\n\n{}\n", command.get_name(), summary(command));
            sections.extend((title != SHIPPED).then(|| details(command, &shared)));
        }
    }
    let (_, codes) = EXIT_CODES.split_once('\n').expect("they have a heading");
    let page = format!(
        "## Exit codes\n\n```text\n{codes}\n```\n\n## Shared arguments\n{}{sections}",
        list(shared)
    );
    stormglass_generated::check_section(PAGE, "commands", &page);
}

/// The form of an argument, and its meaning.
type Row = (String, String);

fn summary(command: &Command) -> String {
    format!("{}.", command.get_about().expect("it has a summary"))
}

/// The own arguments of a command, and the names of the shared ones.
fn details(command: &Command, shared: &BTreeSet<Row>) -> String {
    let (common, mut own): (Vec<_>, Vec<_>) = command
        .get_arguments()
        .filter(|it| !it.is_hide_set())
        .map(row)
        .partition(|it| shared.contains(it));
    for action in command.get_subcommands() {
        let name = action.get_name();
        own.push((name.to_owned(), summary(action)));
        own.extend(
            action
                .get_arguments()
                .map(row)
                .map(|(form, meaning)| (format!("{name} {form}"), meaning)),
        );
    }
    let mut text = if own.is_empty() { String::new() } else { list(own) };
    if !common.is_empty() {
        let names = common
            .iter()
            .map(|(form, _)| format!("`{}`", form.split([' ', ',']).next().unwrap_or(form)));
        text += &format!("\n[Shared](#shared-arguments): {}.\n", Vec::from_iter(names).join(", "));
    }
    text
}

fn list(rows: impl IntoIterator<Item = Row>) -> String {
    let item = |(form, meaning): Row| format!("* `{form}`: {}\n", meaning.replace('*', "\\*"));
    format!("\n{}", String::from_iter(rows.into_iter().map(item)))
}

fn row(argument: &Arg) -> Row {
    let mut form = Vec::from_iter(argument.get_short().map(|short| format!("-{short},")));
    form.extend(argument.get_long().map(|long| format!("--{long}")));
    let mut meaning = format!("{}.", argument.get_help().expect("it has a help text"));
    if argument.get_action().takes_values() {
        form.extend(argument.get_value_names().into_iter().flatten().map(ToString::to_string));
        let values = argument.get_possible_values();
        if !values.is_empty() {
            let names = Vec::from_iter(values.iter().map(|value| value.get_name()));
            meaning += &format!(" One of: {}.", names.join(", "));
        }
        for default in argument.get_default_values() {
            meaning += &format!(" Default: {}.", default.display());
        }
    }
    for alias in argument.get_visible_aliases().unwrap_or_default() {
        meaning += &format!(" Alias: `--{alias}`.");
    }
    if argument.is_required_set() && !argument.is_positional() {
        meaning += " Required.";
    }
    (form.join(" "), meaning)
}

/// The names that begin with `STORMGLASS_` right after a quotation mark.
fn variables(text: &str, mark: char) -> impl Iterator<Item = String> {
    let ends = |letter: char| !letter.is_ascii_uppercase() && letter != '_';
    let quoted = text.split(mark).filter(|part| part.starts_with("STORMGLASS_"));
    quoted.filter_map(move |part| part.split(ends).next().map(str::to_owned))
}

/// Collects the variables in the sources below a folder.
fn collect(folder: &Path, all: &mut BTreeSet<String>) {
    for entry in fs::read_dir(folder).expect("it is a folder").flatten() {
        let (path, name) = (entry.path(), entry.file_name().display().to_string());
        // The names in `nats` are those of streams.
        let skipped =
            ["benchmarks", "tools", "tests", "servers", "target", "nats"].contains(&&*name);
        if path.is_dir() && !skipped && !name.starts_with('.') {
            collect(&path, all);
        } else if name.ends_with(".rs") {
            all.extend(variables(&fs::read_to_string(path).expect("it is text"), '"'));
        }
    }
}

#[test]
fn the_reference_has_exactly_the_variables_of_the_sources() {
    let mut used = BTreeSet::new();
    collect(Path::new(".."), &mut used);
    let page = fs::read_to_string(PAGE).expect("the page exists");
    assert_eq!(BTreeSet::from_iter(variables(&page, '`')), used);
}
