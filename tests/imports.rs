//! No files of the listed crates import each other in a cycle.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const PACKAGES: &[&str] = &[
    "campaign",
    "linux/host",
    "linux/images",
    "linux/kernel",
    "linux/symbols",
    "programs",
    "programs/manifest",
    "protocols/conversations",
    "protocols/decoders",
    "protocols/http",
    "protocols/stores",
    "replay",
    "web/findings",
    "web/flows",
    "web/oracle",
    "web/outside",
];

/// The path of a module or an item, from the root of its crate.
type Name = Vec<String>;

/// The code of each module of a crate.
type Modules = BTreeMap<Name, String>;

fn read(folder: &Path, parent: &Name, modules: &mut Modules) {
    for entry in std::fs::read_dir(folder).expect("the folder exists") {
        let path = entry.expect("it can be listed").path();
        let stem = path.file_stem().expect("it has a name").to_string_lossy().into_owned();
        let mut name = parent.clone();
        name.extend(Some(stem).filter(|stem| stem != "lib" && stem != "mod"));
        if path.is_dir() {
            read(&path, &name, modules);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(&path).expect("it is text");
            let code = text.lines().take_while(|line| *line != "mod tests {");
            let code = code.filter(|line| !line.trim_start().starts_with("//"));
            let mut code = String::from_iter(code.map(|line| format!("{}\n", line.trim_start())));
            if let Some((outer, inner)) = code.split_once("pub mod internal {") {
                modules.insert(vec!["internal".to_owned()], inner.to_owned());
                code.truncate(outer.len());
            }
            // A file outside of the folder, such as one of the stub, is a module of its own.
            for declaration in code.split("#[path = ").skip(1) {
                let head = declaration.split(';').next().unwrap_or_default();
                let child = head.rsplit(' ').next().unwrap_or_default().to_owned();
                modules.entry([&name[..], &[child]].concat()).or_default();
            }
            modules.insert(name, code);
        }
    }
}

/// The paths in a piece of code: `a::b` and `a::c` for `a::{b, c}`.
fn paths(code: &str) -> Vec<Name> {
    let (mut paths, mut open, mut path) = (Vec::new(), Vec::<Name>::new(), Name::new());
    let ends_word = |letter: char| !letter.is_alphanumeric() && letter != '_';
    for piece in code.split_inclusive(ends_word) {
        let word = piece.trim_end_matches(ends_word);
        path.extend(Some(word.to_owned()).filter(|word| !word.is_empty()));
        match &piece[word.len()..] {
            ":" => {}
            "{" if word.is_empty() => open.push(std::mem::take(&mut path)),
            end => {
                let own = std::mem::take(&mut path);
                paths.extend((!own.is_empty()).then(|| [open.concat(), own].concat()));
                if end == "}" {
                    open.pop();
                }
            }
        }
    }
    paths
}

/// The re-exports of a module, and the rest of its code.
fn split(code: &str) -> (String, String) {
    let is_reexport = |statement: &&str| {
        statement.lines().any(|line| line.starts_with("pub") && line.contains(" use "))
    };
    code.split_inclusive(';').partition(is_reexport)
}

/// The module that defines the item with this path in the module `from`.
fn resolve(modules: &Modules, from: &Name, path: &Name) -> Name {
    let mut module = from.clone();
    for (place, part) in path.iter().enumerate() {
        let child = [&module[..], std::slice::from_ref(part)].concat();
        match part.as_str() {
            "crate" => module.clear(),
            "super" => drop(module.pop()),
            "self" => {}
            _ if modules.contains_key(&child) => module = child,
            _ if place == 0 => break,
            _ => {
                let reexports = paths(&split(&modules[&module]).0);
                let source = reexports.iter().find(|path| path.last() == Some(part));
                let Some(source) = source else { break };
                return resolve(modules, &module, &[source, &path[place + 1..]].concat());
            }
        }
    }
    module
}

/// The modules that are part of a cycle, or lie between two.
fn entangled(modules: &Modules) -> Vec<String> {
    let mut imports = BTreeSet::new();
    for (name, code) in modules {
        let used = paths(&split(code).1).into_iter().filter(|path| path.len() > 1);
        let used = used.map(|path| resolve(modules, name, &path));
        imports.extend(used.filter(|used| used != name).map(|used| (name.clone(), used)));
    }
    loop {
        let (users, used): (BTreeSet<_>, BTreeSet<_>) = imports.iter().cloned().unzip();
        let before = imports.len();
        imports.retain(|(from, to)| used.contains(from) && users.contains(to));
        if imports.len() == before {
            let show = |(from, to): &(Name, Name)| [from.join("::"), to.join("::")].join(" -> ");
            return imports.iter().map(show).collect();
        }
    }
}

#[test]
fn no_files_import_each_other() {
    for package in PACKAGES {
        let mut modules = Modules::new();
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(package).join("src");
        read(&folder, &Name::new(), &mut modules);
        // The module `processor` calls the folder of the target `this`.
        for processor in ["x86_64", "aarch64"] {
            let mut modules = modules.clone();
            for code in modules.values_mut() {
                *code = code.replace("self::this::", &format!("self::{processor}::"));
            }
            assert_eq!(entangled(&modules), [""; 0], "in {package} on {processor}");
        }
    }
}

#[test]
fn a_cycle_through_a_reexport_is_found() {
    let files = [
        ("", "pub use a::{One, Two};"),
        ("a", "use std::fmt::{Debug, Write as _}; use super::{b::Three, c};"),
        ("b", "fn f() { crate::Two::new() }"),
        ("c", ""),
    ];
    let name = |name: &str| name.split_terminator("::").map(str::to_owned).collect();
    let modules = files.map(|(file, code)| (name(file), code.to_owned())).into();
    assert_eq!(entangled(&modules), ["a -> b", "b -> a"]);
}
