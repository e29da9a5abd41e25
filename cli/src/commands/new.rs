mod existing;
pub(crate) mod origin;

use std::fs;
use std::path::Path;

use serde::Serialize;

use self::origin::{DEPENDENCIES, Origin};
use crate::arguments::New;
use crate::exit::Exit;
use crate::manifests;
use crate::problem::Problem;
use crate::session::{Session, folder};

const MANIFEST: &str = "Cargo.toml";

/// Files of a project, with `new-project` and `new_project` in place of its name.
const FILES: [(&str, &str); 7] = [
    (MANIFEST, include_str!("new/template/manifest.toml")),
    (".gitignore", include_str!("new/template/gitignore")),
    (".github/workflows/test.yml", include_str!("new/template/test.yml")),
    ("src/lib.rs", include_str!("new/template/src/lib.rs")),
    ("examples/simulate/main.rs", include_str!("new/template/examples/simulate/main.rs")),
    ("examples/simulate/scenarios.rs", include_str!("new/template/examples/simulate/scenarios.rs")),
    ("tests/simulation.rs", include_str!("new/template/tests/simulation.rs")),
];

#[derive(Serialize)]
struct Created<'n> {
    folder: &'n str,
    files: Vec<&'n str>,
}

pub(crate) fn new(session: &mut Session, arguments: &New) -> Result<Exit, Problem> {
    let New { name, path, git, executables, with, no_run } = arguments;
    let is_for_cargo = path.is_some() || git.is_some();
    let Some(name) = name.as_ref().filter(|name| *name != "." || is_for_cargo) else {
        return existing::new(session, with, !no_run);
    };
    if !with.is_empty() {
        return Err(Problem::new(format!(
            "{name}: --with adds servers to the manifest of the current folder; give no name, and commas between servers"
        )));
    }
    if *executables {
        return new_executables(session, name);
    }
    check_name(name)?;
    check_free(name)?;
    let origin = match (path, git) {
        (Some(path), _) => Origin::checkout(path),
        (_, Some(url)) => Origin::git(url),
        _ => Origin::of_command(),
    }?;
    let files = FILES.map(|(file, template)| {
        let text = template.replace("new-project", name);
        let mut text = text.replace("new_project", &name.replace('-', "_"));
        if file == MANIFEST {
            for (dependency, folder) in DEPENDENCIES {
                let line = |keys: &str| format!("\n{dependency} = {{ {keys}");
                text = text.replace(&line("version = \"0.1\""), &line(&origin.keys(folder)));
            }
        }
        (file, text)
    });
    let created = create(name, &files)?;
    session.print(&created, || {
        let mut text = format!(
            "{name}: created; next:\n  cd {name}\n  cargo test\n  \
             cargo run --example simulate -- campaign all\n"
        );
        if let Origin::Checkout(_) = origin {
            text.push_str(
                "the project depends on a checkout of stormglass: for CI, make that a submodule, or \
                 name a git URL in Cargo.toml\n",
            );
        }
        if is_in_workspace() {
            text.push_str(
                "this folder belongs to a Cargo workspace: add the project to its `members` or \
                 `exclude`\n",
            );
        }
        text
    });
    Ok(Exit::Fine)
}

/// Writes an example of executables.
fn new_executables(session: &mut Session, name: &str) -> Result<Exit, Problem> {
    let files = manifests::example(name)?;
    check_free(name)?;
    let (created, program) = (create(name, &files)?, session.program.clone());
    // A relative path of this program begins above the new folder.
    let is_relative = program.contains('/') && !program.trim_start_matches('\'').starts_with('/');
    let up = if is_relative { "../" } else { "" };
    session.print(&created, || {
        format!(
            "{name}: created; it needs python3 and redis-server; next:\n  cd {name}\n  \
             {up}{program} campaign stormglass.toml --seeds 20 --fail-fast\n\
             service.py has a bug, and its repair in a comment\n"
        )
    });
    Ok(Exit::Fine)
}

fn check_free(name: &str) -> Result<(), Problem> {
    match fs::symlink_metadata(name) {
        Ok(_) => Err(Problem::new(format!("{name}: exists already; choose another name"))),
        Err(_) => Ok(()),
    }
}

/// Longest name that crates.io accepts.
const LONGEST_NAME: usize = 64;

/// Names that Cargo refuses: keywords, crates of the standard library, and the project's
/// dependencies.
const RESERVED: &str = "\
    Self abstract alloc as async await become box break const continue core crate do dyn else enum \
    extern false final fn for gen if impl in let loop macro match mod move mut override priv \
    proc_macro pub ref return self serde static std stormglass stormglass_machine struct super test \
    trait true try type typeof unsafe unsized use virtual where while yield";

/// Checks that this can be the name of a package, which is also the name of its folder.
pub(crate) fn check_name(name: &str) -> Result<(), Problem> {
    let allowed = |letter: char| letter.is_ascii_alphanumeric() || letter == '-' || letter == '_';
    let problem = if !name.starts_with(|letter: char| letter.is_ascii_alphabetic())
        || !name.chars().all(allowed)
    {
        "a package name begins with a letter and has only letters, digits, - and _"
    } else if name.len() > LONGEST_NAME {
        "a package name has at most 64 characters"
    } else if RESERVED.split(' ').any(|reserved| reserved == name.replace('-', "_")) {
        "this name is reserved; choose another"
    } else {
        return Ok(());
    };
    Err(Problem::new(format!("{name:?}: {problem}")))
}

fn create<'n>(name: &'n str, files: &[(&'n str, String)]) -> Result<Created<'n>, Problem> {
    write(name, files).map_err(|error| {
        Problem::file(Path::new(name), &error, "run the command in a folder that can be written to")
    })?;
    Ok(Created { folder: name, files: files.iter().map(|(file, _)| *file).collect() })
}

/// Writes all files into a temporary folder, which is renamed when it is complete.
fn write(name: &str, files: &[(&str, String)]) -> std::io::Result<()> {
    let temporary = tempfile::Builder::new().prefix(".stormglass-new-").tempdir_in(".")?;
    let project = temporary.path().join(name);
    for (file, text) in files {
        let file = project.join(file);
        fs::create_dir_all(folder(&file))?;
        fs::write(file, text)?;
    }
    fs::rename(project, name)
}

/// True if Cargo would count the new project to a workspace.
fn is_in_workspace() -> bool {
    let Ok(here) = std::env::current_dir() else { return false };
    here.ancestors().any(|folder| {
        let manifest = fs::read_to_string(folder.join(MANIFEST));
        manifest.is_ok_and(|text| text.lines().any(|line| line.trim() == "[workspace]"))
    })
}
