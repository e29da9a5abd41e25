//! Finds the test templates in the files of the nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use stormglass_machine::NodeId;

use super::files::Files;
use super::{Kind, TestCommand, templates};
use crate::error::excerpt;
use crate::manifest::{Command, Group, Node, Role};

/// The folder of the templates.
pub(crate) const TEMPLATES: &str = "/opt/antithesis/test/v1";

/// Folders that only images for Antithesis have.
const MARKS: [&str; 2] = ["/opt/antithesis", "/symbols"];

const PREFIXES: [(&str, Kind); 7] = [
    ("first_", Kind::First),
    ("parallel_driver_", Kind::Parallel),
    ("serial_driver_", Kind::Serial),
    ("singleton_driver_", Kind::Singleton),
    ("anytime_", Kind::Anytime),
    ("eventually_", Kind::Eventually),
    ("finally_", Kind::Finally),
];

/// Most commands of a node.
const MOST_COMMANDS: usize = 1_000;

/// True if a node runs an image that was made for Antithesis.
pub(crate) fn has_conventions(node: &Node, folder: &Path) -> bool {
    let files = node.image.is_some().then(|| Files::of(node, folder));
    files.is_some_and(|files| MARKS.iter().any(|mark| files.entries(mark).is_some()))
}

/// Adds the commands of these templates, or else of all, to the inner ones of the servers that have them.
pub(crate) fn find_commands(
    groups: &mut [Group],
    wanted: &[&str],
    folder: &Path,
) -> Result<Vec<TestCommand>, String> {
    let (mut found, mut known, mut ids) = (BTreeMap::new(), BTreeSet::new(), (0..).map(NodeId));
    for group in groups.iter_mut().filter(|it| it.role == Role::Server) {
        for (node, id) in group.nodes.iter_mut().zip(&mut ids) {
            let files = Files::of(node, folder);
            let own = files.entries(TEMPLATES).unwrap_or_default();
            for template in
                own.iter().filter(|it| wanted.is_empty() || wanted.contains(&it.as_str()))
            {
                for (name, kind) in commands_of(node, &files, template)
                    .map_err(|problem| format!("{}: {problem}", group.name))?
                {
                    let words = vec![format!("{TEMPLATES}/{name}")];
                    let command = found.entry(name.clone()).or_insert(TestCommand {
                        name,
                        kind,
                        nodes: BTreeMap::new(),
                    });
                    command.nodes.insert(id, node.inner.len());
                    node.inner.push(Command {
                        words,
                        line: node.run.line,
                        is_verbatim: true,
                        ..Command::default()
                    });
                }
            }
            known.extend(own);
        }
    }
    let commands = Vec::from_iter(found.into_values());
    if let Some(name) = wanted.iter().find(|name| commands.iter().all(|it| it.template() != **name))
    {
        let known = excerpt(&Vec::from_iter(known).join(", "), 500);
        return Err(format!(
            "no node has a command in {TEMPLATES}/{name}; correct `antithesis.templates`. The nodes have: {known}"
        ));
    }
    if let Some(name) = known.first().filter(|_| commands.is_empty()) {
        return Err(format!(
            "{TEMPLATES}/{name} has no test command; make it a folder with a driver"
        ));
    }
    if let Some(idle) = templates(&commands)
        .find(|all| !all.iter().any(|it| it.kind.meets_faults() || it.kind == Kind::First))
    {
        return Err(format!(
            "{TEMPLATES}/{} has no workload; add a driver, or a `first_` command that starts the workload of a container",
            idle[0].template()
        ));
    }
    Ok(commands)
}

fn commands_of(node: &Node, all: &Files, template: &str) -> Result<Vec<(String, Kind)>, String> {
    let folder = format!("{TEMPLATES}/{template}");
    let files = all.entries(&folder).unwrap_or_default();
    if node.inner.len() + files.len() > MOST_COMMANDS {
        return Err(format!(
            "it has more than {MOST_COMMANDS} test commands; choose some `antithesis.templates`"
        ));
    }
    let command = |file: &String| match PREFIXES.iter().find(|it| file.starts_with(it.0)) {
        Some((_, kind)) => Ok((format!("{template}/{file}"), *kind)),
        None => {
            let prefixes = PREFIXES.map(|it| it.0).join(", ");
            Err(format!(
                "{folder}/{file} is no test command; begin its name with helper_, or with one of: {prefixes}"
            ))
        }
    };
    files
        .iter()
        .filter(|file| all.entries(&format!("{folder}/{file}")).is_none())
        .map(command)
        .collect()
}
