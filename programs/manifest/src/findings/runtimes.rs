//! Recognizes the frames of a language's standard library.

use std::path::Path;

use stormglass_decoders::stacks::Caller;

use super::node_files::{INSTALLATIONS, NodeFiles};

/// The files that mark the folder of a standard library, by the extension of its sources. Python finds its own library by
/// such a landmark, too.
const LANDMARKS: [(&str, [&str; 2]); 2] =
    [(".py", ["os.py", "encodings/__init__.py"]), (".rb", ["English.rb", "fileutils.rb"])];
/// The beginnings of the modules of the JDK, and of its packages before Java 9.
const JDK: [&str; 3] = ["java.", "jdk.", "sun."];
/// The top folders of Go's library that call other code. A build with `-trimpath` leaves no other sign of that library.
const GO_FOLDERS: &str = "archive bufio bytes compress context crypto database encoding fmt html internal io iter log maps \
                          mime net os path reflect runtime slices sort strings sync syscall testing text time vendor";

/// True if a frame of a stack is in the standard library of its language. `file` is its path on the node.
pub(super) fn is_standard(
    caller: &Caller,
    file: &str,
    stack: &[Caller],
    files: &dyn NodeFiles,
) -> bool {
    if file.ends_with(".java") {
        return JDK.iter().any(|it| caller.function.starts_with(it));
    }
    match stack.iter().find_map(root_of_go) {
        Some("") => GO_FOLDERS.split(' ').any(|it| Path::new(&caller.file).starts_with(it)),
        Some(root) => caller.file.starts_with(root),
        None => has_landmarks(file, files),
    }
}

/// The folder of Go's library at the time of the build, if a frame shows it. The node need not have that folder.
fn root_of_go(caller: &Caller) -> Option<&str> {
    let package = caller.function.split_once('.')?.0;
    let (folder, name) = caller.file.rsplit_once('/')?;
    let is_of_go = name.ends_with(".go") || name.ends_with(".s");
    folder.strip_suffix(package).filter(|_| is_of_go && matches!(package, "runtime" | "syscall"))
}

/// True if a folder above a file has the landmarks of its language, with no folder of packages between them.
fn has_landmarks(file: &str, files: &dyn NodeFiles) -> bool {
    let Some((_, landmarks)) = LANDMARKS.iter().find(|it| file.ends_with(it.0)) else {
        return false;
    };
    let has_packages = |folder: &Path| INSTALLATIONS.iter().any(|it| folder.ends_with(it));
    let mut folders = Path::new(file).ancestors().skip(1).take_while(|it| !has_packages(it));
    folders.any(|folder| {
        landmarks.iter().all(|it| files.content(&folder.join(it).to_string_lossy()).is_some())
    })
}
