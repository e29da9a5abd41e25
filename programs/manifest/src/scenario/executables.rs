//! Turns the nodes of a manifest into executables.

use stormglass_machine::NodeId;
use stormglass_process::Executable;

use crate::Manifest;
use crate::manifest::{Command, Content, FOLDER, Group, Node, Role};

/// The variable that only a faulty node has.
const FAULTY: &str = "STORMGLASS_FAULTY";

/// The variables of each node, unless the manifest sets them.
const VARIABLES: [(&str, &str); 3] = [
    ("ANTITHESIS_OUTPUT_DIR", "/dev"),
    ("ANTITHESIS_SDK_LOCAL_OUTPUT", "/dev/sdk.jsonl"),
    // Otherwise Python keeps its output until it exits.
    ("PYTHONUNBUFFERED", "1"),
];

impl Manifest {
    /// The function that returns the executable of each node of a group.
    pub(super) fn describe(
        &self,
        group: &Group,
        is_upgraded: bool,
    ) -> impl Fn(stormglass_process::Node) -> Executable + Send + Sync + use<> {
        let executables = Vec::from_iter(group.nodes.iter().map(|node| {
            if let (Role::Outside, Some(outside)) = (group.role, &self.outside) {
                return Executable::outside(outside.clone());
            }
            let node = node.old.as_deref().filter(|_| !is_upgraded).unwrap_or(node);
            let upgrade = node.upgrade.as_ref().filter(|_| is_upgraded);
            let executable = self.executable(node, upgrade.unwrap_or(&node.run));
            if group.role == Role::Server { executable } else { executable.driven() }
        }));
        let (varied, spares) = (self.varied.clone(), self.operators.spares.clone());
        move |node| {
            let executable = executables[node.index() as usize].clone();
            let executable = crate::settings::apply(&varied, node, executable);
            let executable =
                if spares.contains(&NodeId(node.id())) { executable.spare() } else { executable };
            if node.is_faulty() { executable.env(FAULTY, "1") } else { executable }
        }
    }

    fn executable(&self, node: &Node, command: &Command) -> Executable {
        if command.words.is_empty() {
            return Executable::none();
        }
        let words = self.words(command);
        let mut executable = Executable::new(&words[0]).args(&words[1..]);
        executable = executable.rules(node.rules.clone());
        if !node.is_service {
            executable = executable.mount(FOLDER, &self.folder).working_folder(FOLDER);
        }
        executable = self.open_ways(node, executable);
        executable = executable.sdk_library(true);
        executable = VARIABLES.iter().fold(executable, |it, (name, value)| it.env(name, value));
        executable = node.image.iter().fold(executable, crate::images::apply);
        executable = node.env.iter().fold(executable, |it, (name, value)| it.env(name, value));
        executable =
            node.secrets.0.iter().fold(executable, |it, (name, value)| it.env(name, value));
        executable =
            node.ready.iter().map(|it| self.words(it)).fold(executable, Executable::ready_if);
        for (path, content) in &node.files {
            executable = match content {
                Content::Path(real) => executable.mount(path, real),
                Content::Text(text) => executable.file(path, text),
            };
        }
        executable =
            node.prepare.iter().map(|it| self.words(it)).fold(executable, Executable::prepare);
        executable =
            node.inner.iter().map(|it| self.words(it)).fold(executable, Executable::inner_command);
        self.trusting_outside(node.options.apply(executable))
    }
}
