//! Names the paths that a program has missed, although they exist on the computer.

use std::path::{Path, PathBuf};

use stormglass_kernel::Kernel;
use stormglass_simulator::{Counters, GapKind};

use crate::ends::Rules;

/// Most paths in one message.
const MOST: usize = 2;

const HIDDEN: &str = "exists on this computer, but the node does not see it";

impl Rules {
    /// Raises a gap for each library that the node has missed, since its program may have taken another one.
    pub(crate) fn count_missed_libraries(&self, kernel: &Kernel, counters: &mut Counters) {
        for library in kernel.missed_libraries() {
            let text =
                format!("a program has looked for a library, and {} {HIDDEN}", library.display());
            let remedy = format!("show it with {}", self.switch(".mount", "files"));
            counters.raise(GapKind::Unsimulated.of(&text, &remedy));
        }
    }

    /// A further line of a message for each such path. `output` is the last output of the node.
    pub(crate) fn hidden_paths(&self, kernel: &Kernel, output: &str) -> String {
        let is_printed = |path: &Path| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            output
                .split(|it: char| it.is_whitespace() || "'\"`:,()[]".contains(it))
                .any(|word| word.rsplit_once('/').is_some_and(|(_, last)| last == name))
        };
        let (mut paths, others): (Vec<_>, Vec<_>) =
            kernel.hidden_paths().into_iter().partition(|(path, _)| is_printed(path));
        if paths.is_empty() {
            // The value of a variable may be a secret.
            if let Some(name) = others.iter().find_map(|(_, real)| variable_with(real, kernel)) {
                let switch = self.switch(".mount", "files");
                return format!("\nA path in the variable {name} {HIDDEN}; {switch} shows it.");
            }
            paths
                .extend(others.into_iter().filter(|(path, real)| path == real && !is_probed(path)));
        }
        // A search goes upwards from a missing path.
        let is_above = |path: &Path| paths.iter().any(|(it, _)| it != path && it.starts_with(path));
        let line = |(path, real): &(PathBuf, PathBuf)| {
            let switch = self.switch(
                &format!(".mount({path:?}, {real:?})"),
                &format!("files = {{ {path:?} = {real:?} }}"),
            );
            let real = real.display();
            format!("\n{real} {HIDDEN}; {switch} shows it.")
        };
        paths.iter().filter(|(path, _)| !is_above(path)).take(MOST).map(line).collect()
    }
}

/// The name of a variable of the node that has this path, or a folder above it.
fn variable_with<'k>(real: &Path, kernel: &'k Kernel) -> Option<&'k str> {
    kernel.launch().environment.iter().find_map(|variable| {
        let (name, value) = str::from_utf8(variable).ok()?.split_once('=')?;
        let mut paths = value.split(':').map(Path::new).filter(|it| !super::is_nodes_own(it));
        paths.any(|path| real.starts_with(path)).then_some(name)
    })
}

/// True for the places that many programs try, and do without.
fn is_probed(path: &Path) -> bool {
    ["/etc", "/run", "/usr", "/var"].iter().any(|folder| path.starts_with(folder))
        || path.parent().is_none_or(super::is_nodes_own)
}
